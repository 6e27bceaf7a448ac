import { type Markup, markup } from '../../lib/escape/markup.ts';
import { area, chart } from '../html/chart.ts';
import { documentOf } from '../html/document.ts';
import { highest, linearScale, logScale } from '../scales.ts';
import { pictureMarkup } from '../html/picture.ts';
import { comparisonPicture } from '../picture/comparison-picture.ts';
import { type Both, type ComparedStep, type Comparison, distributionsOf, sides } from '../../load/comparisons.ts';
import { note, table } from '../html/table.ts';
import { seriesColors } from '../series-colors.ts';
import { capitalized, formatMs, formatShare } from '../../lib/text/format-number.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import { whatChanged } from './changes.ts';
import {
  comparedMetricTable,
  headlineOfComparison,
  methodNote,
  notableChanges,
  runText,
  stepTable,
  titleOf,
  valueText,
} from './words.ts';
import { withoutRepeat } from '../../load/figures/names.ts';

/** Every HTML comparison starts with this text. */
export const comparisonHtmlStart = '<!doctype html>\n<!-- tutti.comparison/1 -->\n';

/** Limits the size of the file: the chart of one step takes about 10 KB. */
const maxSteps = 100;

/** Renders a comparison as one page that needs no scripts and no other files. */
export function renderComparisonHtml(comparison: Comparison, runs: Both<RunReport>): string {
  const { steps, leftOut } = notableChanges(comparison, maxSteps);
  const { table: changes, sentences, changed } = whatChanged(comparison, maxSteps);
  const others = steps.filter((step) => !changed.has(step));
  const facts = [
    ...sides.map((side) => [capitalized(side), runText(comparison[side])] as const),
    ...(comparison.after.target === undefined ? [] : [['Target', comparison.after.target] as const]),
  ];
  const metrics = table(comparedMetricTable(comparison));
  const document = documentOf({
    caption: 'Comparison of two load tests',
    title: titleOf(comparison),
    facts,
    headline: headlineOfComparison(comparison),
    explanation: markup`<p class="note">${methodNote}</p>`,
    content: [
      pictureMarkup(comparisonPicture(runs)),
      markup`<section><h2>${changes.title}</h2>\n${table(changes)}${sentences.map(note)}</section>\n`,
      metrics && markup`<section><h2>Metrics</h2>\n${metrics}</section>\n`,
      folded(
        'Every statistic of the steps that changed',
        steps.filter((step) => changed.has(step)),
      ),
      folded(`Every statistic of ${changed.size > 0 ? 'the other steps' : 'each step'}`, others),
      leftOut.map(note),
    ],
  });
  return comparisonHtmlStart + document;
}

const folded = (title: string, steps: readonly ComparedStep[]): Markup | null =>
  steps.length === 0 ? null : markup`<details><summary><h2>${title}</h2></summary>\n${steps.map(section)}</details>\n`;

function section(step: ComparedStep): Markup {
  return markup`<section><h2>${withoutRepeat(step.title)}</h2>
<div class="compared">${table(stepTable(step))}${distributionChart(step)}</div></section>\n`;
}

/** Overlays both distributions. They are drawn as shares, so that runs of different lengths are comparable. */
function distributionChart(step: ComparedStep): Markup | null {
  const bins = distributionsOf(step);
  if (bins.length === 0) return null;
  const x = logScale(bins[0]!.fromMs, bins.at(-1)!.toMs);
  const y = linearScale(
    highest(bins.flatMap(({ before, after }) => [before, after])) * 100,
    (value) => `${Number(value.toPrecision(3))} %`,
  );
  const shapes = sides.map((side) => {
    const shares = bins.map((bin) => ({ ...bin, value: bin[side] * 100 }));
    return area(shares, x, y, seriesColors[side]);
  });
  const marks = sides.flatMap((side) => {
    const value = step.p95[side];
    const tip = `p95 ${side}: ${valueText(step.p95, 'p95', side)}`;
    return value === null ? [] : [{ value, label: 'p95', tip, color: seriesColors[side] }];
  });
  return chart({
    title: 'Share of responses by response time',
    x,
    y,
    legend: sides.map((side) => ({ name: side, color: seriesColors[side] })),
    shapes,
    marks: marks.sort((one, other) => one.value - other.value),
    tips: bins.map(({ fromMs, toMs, before, after }) => ({
      from: fromMs,
      to: toMs,
      text: `${formatMs(fromMs)} to ${formatMs(toMs)}: before ${formatShare(before, 1)}, after ${formatShare(after, 1)}`,
    })),
  });
}
