import { type Markup, markup } from '../../lib/escape/markup.ts';
import { mapTexts, visibleText } from '../../lib/escape/terminal.ts';
import { commentOf, headlineBlocks, inLine, markdownTable, section } from '../markdown/markdown-blocks.ts';
import { chart, stroke } from '../html/chart.ts';
import { xOf, yOf } from '../paths.ts';
import { documentOf } from '../html/document.ts';
import { note, table } from '../html/table.ts';
import { seriesColors } from '../series-colors.ts';
import { capitalized, formatCount } from '../../lib/text/format-number.ts';
import type { Capacity, SearchRun } from '../../load/comparisons.ts';
import { colorsFor, wrap, headlineLines, joinSections } from '../text/layout.ts';
import type { TextOptions } from '../text/render-report.ts';
import { clip } from '../text/width.ts';
import { shortRate } from '../../load/figures/run.ts';
import { chartLines, type Plot, plotOf } from './chart.ts';
import {
  gaugedRuns,
  headlineOfCapacity,
  listedRuns,
  runGaugeTitle,
  runTable,
  resultText,
  ruleNote,
  titleOf,
  toneOf,
} from './words.ts';
import { gaugeTables } from '../tables/gauges.ts';
import { gaugeLines, partsPerTable } from '../text/gauge-lines.ts';
import { alignTable, withoutMinorColumns } from '../text/table.ts';
import { timesText } from '../content/figures.ts';

/** Every HTML or Markdown report of a capacity search starts with one of these texts. */
export const capacityHtmlStart = '<!doctype html>\n<!-- tutti.capacity/1 -->\n';
export const capacityMarkdownStart = '<!-- tutti.capacity/1 -->\n';

/** Renders a capacity search for a terminal, with its result last. Control characters in names are escaped. */
export function renderCapacityText(given: Capacity, { color, width }: TextOptions): string {
  const capacity = mapTexts(given, visibleText);
  const colors = colorsFor(color);
  const [head = '', ...lines] = alignTable(
    withoutMinorColumns(runTable(capacity), width, ['p99', 'range', 'p50']),
    width,
    '',
  );
  const painted = lines.map((line, at) => {
    const tone = toneOf(listedRuns(capacity.runs)[at]!);
    return tone === 'bad' ? colors.red(line) : tone === 'warning' ? colors.yellow(line) : line;
  });
  const plot = plotOf(capacity, 'p95');
  const gauged = gaugedRuns(capacity, partsPerTable(runGaugeTitle, gaugedRuns(capacity, Infinity), width));
  return joinSections([
    [colors.bold(clip(titleOf(capacity), width)), ...wrap(ruleNote(capacity), width, '').map(colors.dim)],
    lines.length === 0 ? [] : [colors.bold(head), ...painted],
    gaugeLines(runGaugeTitle, gauged, colors, width),
    plot === null ? [] : chartLines(plot, colors, width),
    headlineLines(headlineOfCapacity(capacity), colors, width),
  ]);
}

const markdownWidth = 80;

/** Renders a capacity search as a pull request comment. */
export function renderCapacityMarkdown(capacity: Capacity): string {
  const headline = headlineOfCapacity(capacity);
  const plot = plotOf(capacity, 'p95');
  const gauges = gaugeTables(runGaugeTitle, gaugedRuns(capacity));
  return commentOf(capacityMarkdownStart, (rows) => [
    ...headlineBlocks(titleOf(capacity), { ...headline, reason: capitalized(headline.reason) }),
    ...(plot === null ? [] : [['```text', ...chartLines(plot, colorsFor(false), markdownWidth), '```'].join('\n')]),
    ...markdownTable(runTable(capacity), rows),
    ...section(
      runGaugeTitle,
      gauges.flatMap((each) => [...markdownTable(each, rows), ...(each.note ? [each.note] : [])]),
    ),
    inLine(ruleNote(capacity)),
  ]);
}

/** Renders a capacity search as one page that needs no scripts and no other files. */
export function renderCapacityHtml(capacity: Capacity): string {
  const { target, minPerSecond, maxPerSecond, runs } = capacity;
  const plot = plotOf(capacity, 'p50');
  const rows = table(runTable(capacity));
  const gauges = gaugeTables(runGaugeTitle, gaugedRuns(capacity)).map((each) => table(each));
  const document = documentOf({
    caption: 'Capacity test',
    title: titleOf(capacity),
    facts: [
      ['Target', target],
      ['Allowed rates', `${shortRate(minPerSecond)} to ${shortRate(maxPerSecond)} iterations/s`],
      ['Runs', formatCount(listedRuns(runs).length)],
    ],
    headline: headlineOfCapacity(capacity),
    explanation: note(ruleNote(capacity)),
    content:
      rows &&
      markup`<h2>Runs</h2>${plot && markup`${rateChart(plot, capacity.held)}<br>`}${rows}${gauges.length > 0 ? markup`<h2>${runGaugeTitle}</h2>${gauges}` : null}`,
  });
  return capacityHtmlStart + document;
}

function rateChart({ runs, line, x, y }: Plot, held: SearchRun | null): Markup {
  const names = ['p50', 'p95'] as const;
  const pointOf = (run: SearchRun, name: (typeof names)[number]): string =>
    `${xOf(x, run.ratePerSecond)} ${yOf(y, run.response[name])}`;
  // Each point is a line of zero length with round ends, because a circle would be stretched with the chart.
  const shapes = names.flatMap((name) => [
    stroke(`M${line.map((run) => pointOf(run, name)).join(' ')}`, seriesColors[name]),
    ...runs.map((run) => stroke(`M${pointOf(run, name)}h0`, seriesColors[run.result === 'held' ? name : 'failed'], 7)),
  ]);
  const rates = [...new Set(runs.map(({ ratePerSecond }) => ratePerSecond))].sort((one, other) => one - other);
  const halfWay = (at: number): number => ((rates[at - 1] ?? 0) + (rates[at] ?? Infinity)) / 2;
  const tip = 'the highest rate that passed';
  const hasFailed = runs.some(({ result }) => result !== 'held');
  return chart({
    title: 'Response time over iterations per second',
    x,
    y,
    shapes,
    legend: [
      ...names.map((name) => ({ name, color: seriesColors[name] })),
      ...(hasFailed ? [{ name: 'did not pass', color: seriesColors.failed }] : []),
    ],
    marks: held === null ? [] : [{ value: held.ratePerSecond, label: `${shortRate(held.ratePerSecond)}/s`, tip }],
    tips: rates.map((ratePerSecond, at) => {
      const own = runs.filter((run) => run.ratePerSecond === ratePerSecond);
      const results = own.map((run) => `${resultText(run)}: ${timesText(run.response)}`);
      return {
        from: halfWay(at),
        to: halfWay(at + 1),
        text: `${shortRate(ratePerSecond)}/s, ${results.join('; then ')}`,
      };
    }),
  });
}
