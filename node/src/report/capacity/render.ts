import { type Markup, markup } from '../../lib/escape/markup.ts';
import { mapTexts, visibleText } from '../../lib/escape/terminal.ts';
import { commentOf, icons, inLine, tableOf } from '../markdown/markdown-blocks.ts';
import { chart, painted, xOf, yOf } from '../html/chart.ts';
import { documentOf } from '../html/document.ts';
import { note, table } from '../html/table.ts';
import { type Color, seriesColors } from '../series-colors.ts';
import { capitalized, formatCount } from '../../lib/text/format-number.ts';
import { headlineText } from '../../load/judge/findings/headline.ts';
import { shortRate } from '../../load/judge/findings/held-text.ts';
import { alignColumns, colorsFor, wrap } from '../text/layout.ts';
import { type TextOptions, toneColors } from '../text/render-report.ts';
import { timesText } from '../../load/result/times.ts';
import { clip } from '../text/width.ts';
import type { Capacity, SearchRun } from '../../load/judge/capacity/capacity.ts';
import { chartLines, type Plot, plotOf } from './chart.ts';
import { headlineOfCapacity, rateTable, resultText, ruleNote, titleOf } from './words.ts';

/** How every such file begins. */
export const capacityHtmlStart = '<!doctype html>\n<!-- tutti.capacity/1 -->\n';
export const capacityMarkdownStart = '<!-- tutti.capacity/1 -->\n';

/** Renders a search for a terminal, with its answer last. Names in it cannot control the terminal or add lines. */
export function renderCapacityText(given: Capacity, { color, width }: TextOptions): string {
  const capacity = mapTexts(given, visibleText);
  const colors = colorsFor(color);
  const { columns, rows } = rateTable(capacity);
  // The progress has said why each run failed, and the line would be too long.
  const cells = [columns.map(({ title }) => title.toLowerCase()), ...rows.map((row) => row.cells)];
  const [head = '', ...lines] = alignColumns(
    cells.map((row) => row.slice(0, -1)),
    width,
  );
  const plot = plotOf(capacity, 'p95');
  const { outcome, reason, tone, notes } = headlineOfCapacity(capacity);
  const paint = colors[toneColors[tone] ?? 'bold'];
  const sections = [
    [colors.bold(clip(titleOf(capacity), width)), ...wrap(ruleNote(capacity), width, '').map(colors.dim)],
    rows.length === 0
      ? []
      : [colors.bold(head), ...lines.map((line, at) => (rows[at]!.badColumn ? colors.red(line) : line))],
    plot === null ? [] : chartLines(plot, colors, width),
    [
      ...wrap(`${outcome.toUpperCase()}: ${reason}`, width, '  ').map((line) => colors.bold(paint(line))),
      ...notes.flatMap((each) => wrap(each, width, '  ')),
    ],
  ];
  return sections.flatMap((section) => (section.length === 0 ? [] : [section.join('\n')])).join('\n\n');
}

const markdownWidth = 80;

/** Renders a search as a comment for a pull request. */
export function renderCapacityMarkdown(capacity: Capacity): string {
  const { outcome, reason, tone, notes } = headlineOfCapacity(capacity);
  const plot = plotOf(capacity, 'p95');
  return commentOf(capacityMarkdownStart, (rows) => [
    `## ${icons[tone]} ${outcome}: ${inLine(titleOf(capacity))}`,
    `**${inLine(capitalized(reason))}**`,
    ...notes.map((each) => inLine(`${capitalized(each)}.`)),
    ...(plot === null ? [] : [['```text', ...chartLines(plot, colorsFor(false), markdownWidth), '```'].join('\n')]),
    ...tableOf(rateTable(capacity), rows),
    inLine(ruleNote(capacity)),
  ]);
}

/** Renders a search as one page that needs no scripts and no other files. */
export function renderCapacityHtml(capacity: Capacity): string {
  const { target, minPerSecond, maxPerSecond, runs } = capacity;
  const headline = headlineOfCapacity(capacity);
  const plot = plotOf(capacity, 'p50');
  const facts = Object.entries({
    Target: target,
    'Allowed rates': `${shortRate(minPerSecond)} to ${shortRate(maxPerSecond)} iterations/s`,
    Runs: formatCount(runs.length),
  });
  const rates = table('Rates', rateTable(capacity));
  const body = markup`<header>
<p class="note">Capacity test</p>
<h1>${titleOf(capacity)}</h1>
<dl class="facts">${facts.map(([label, value]) => markup`<div><dt>${label}</dt><dd>${value}</dd></div>`)}</dl>
</header>
<main>
<div class="verdict ${headline.tone}"><h2>${headlineText(headline)}</h2>
${headline.notes.map((each) => markup`<p>${capitalized(each)}.</p>`)}${note(ruleNote(capacity))}</div>
${rates && markup`<h2>Rates</h2>${plot && markup`${rateChart(plot, capacity.held)}<br>`}${rates}`}</main>
<footer>Made by tutti</footer>`;
  return capacityHtmlStart + documentOf(`${titleOf(capacity)} · ${headline.outcome}`, body);
}

function rateChart({ runs, x, y }: Plot, held: SearchRun | null): Markup {
  const names = ['p50', 'p95'] as const;
  const pointOf = (run: SearchRun, name: (typeof names)[number]): string =>
    `${xOf(x, run.ratePerSecond)} ${yOf(y, run.response[name])}`;
  const path = (outline: string, color: Color, width: number): Markup =>
    markup`<path ${painted(color)} d="${outline}" fill="none" stroke="currentColor" stroke-width="${width}" stroke-linejoin="round" stroke-linecap="round" vector-effect="non-scaling-stroke"/>`;
  // A circle would be stretched with the chart, but the round ends of a line without length are not.
  const shapes = names.flatMap((name) => [
    path(`M${runs.map((run) => pointOf(run, name)).join(' ')}`, seriesColors[name], 1.6),
    ...runs.map((run) => path(`M${pointOf(run, name)}h0`, seriesColors[run.result === 'held' ? name : 'failed'], 7)),
  ]);
  const halfWay = (at: number): number =>
    ((runs[at - 1]?.ratePerSecond ?? 0) + (runs[at]?.ratePerSecond ?? Infinity)) / 2;
  const hasFailed = runs.some(({ result }) => result !== 'held');
  return chart({
    title: 'Response time over iterations per second',
    x,
    y,
    shapes,
    legend: [
      ...names.map((name) => ({ name, color: seriesColors[name] })),
      ...(hasFailed ? [{ name: 'did not hold', color: seriesColors.failed }] : []),
    ],
    marks:
      held === null
        ? []
        : [
            {
              value: held.ratePerSecond,
              label: `${shortRate(held.ratePerSecond)}/s`,
              tip: 'the highest rate that held',
            },
          ],
    tips: runs.map((run, at) => ({
      from: halfWay(at),
      to: halfWay(at + 1),
      text: `${shortRate(run.ratePerSecond)}/s, ${resultText(run)}: ${timesText(run.response)}`,
    })),
  });
}
