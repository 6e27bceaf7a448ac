import { mapTexts, visibleText } from '../../lib/escape/terminal.ts';
import { formatCounted, formatRate } from '../../lib/text/format-number.ts';
import { colorsFor, toneColors, wrap } from './layout.ts';
import type { TextOptions } from './render-report.ts';
import { paddingOf, shortenAll, widthOf } from './width.ts';
import { type KeptRun, nameOf, type Trend, trendsOf } from '../../load/comparisons.ts';
import { formatTime } from '../content/figures.ts';
import { labelledId } from '../title.ts';
import { shareText } from '../../load/figures/undiluted.ts';

const headings = ['run', 'started (UTC)', 'plan', 'outcome', 'per s', 'p95', 'failed'];
const planColumn = 2;
const firstFigure = 4;
const minPlanWidth = 16;
const minLabelWidth = 16;
/** About what the table needs without labels. */
const usualWidth = 96;
const bars = '▁▂▃▄▅▆▇█';
const maxBars = 30;

/** Renders the first `limit` runs as a table for a terminal, and below it the trends of their plans. */
export function renderRuns(all: readonly KeptRun[], limit: number, { color, width }: TextOptions): string {
  const colors = colorsFor(color);
  const runs = mapTexts(all, visibleText);
  const shown = runs.slice(0, limit);
  const labels = shortenAll(
    shown.map(({ label = '' }) => label),
    Math.max(minLabelWidth, width - usualWidth),
  );
  const rows = shown.map((run, at) => [
    labelledId({ id: nameOf(run, runs), ...(run.label && { label: labels[at]! }) }),
    run.at.slice(0, 16).replace('T', ' '),
    run.plan,
    run.headline.outcome,
    formatRate(run.requestsPerSecond),
    formatTime(run.response, 'p95'),
    shareText(run.undiluted ?? run),
  ]);
  const widths = headings.map((_, at) => Math.max(...[headings, ...rows].map((row) => widthOf(row[at]!))));
  const excess = widths.reduce((sum, each) => sum + each + 2, -2) - width;
  if (excess > 0)
    widths[planColumn] = Math.max(Math.min(minPlanWidth, widths[planColumn]!), widths[planColumn]! - excess);
  const plans = shortenAll(
    shown.map(({ plan }) => plan),
    widths[planColumn]!,
  );
  const aligned = (row: readonly string[]): readonly string[] =>
    row.map((cell, at) =>
      at < firstFigure ? cell + paddingOf(cell, widths[at]!) : paddingOf(cell, widths[at]!) + cell,
    );
  const lines = shown.flatMap(({ headline, load, isLoadChanged }, index) => {
    const tint = colors[toneColors[headline.tone] ?? 'dim'];
    const cells = aligned(rows[index]!.with(planColumn, plans[index]!));
    return [
      cells.map((cell, at) => (headings[at] === 'outcome' ? tint(cell) : cell)).join('  '),
      ...(isLoadChanged ? wrap(`  ${load!}`, width, '  ') : []),
    ];
  });
  const older = runs.length - shown.length;
  const trends = trendsOf(runs).filter((trend) => shown.includes(trend.at(-1)!));
  return [
    colors.bold(aligned(headings).join('  ')),
    ...lines,
    ...(older > 0 ? [colors.dim(`and ${formatCounted(older, 'older run')}; --limit shows more`)] : []),
    ...(trends.length > 0 ? ['', colors.bold('trend of p95, oldest run first'), ...trends.flatMap(trendLines)] : []),
  ].join('\n');
}

/** The scale starts at zero, so that small differences between runs do not look large. */
function trendLines(trend: Trend): readonly string[] {
  const runs = trend.slice(-maxBars);
  const [first, last] = [runs[0]!, runs.at(-1)!];
  const highest = Math.max(...runs.map(({ response }) => response.p95)) || 1;
  const line = runs.map(({ response }) => bars[Math.round((response.p95 / highest) * (bars.length - 1))]).join('');
  const ends = `${formatTime(first.response, 'p95')} to ${formatTime(last.response, 'p95')}`;
  return [
    `  ${[...new Set([last.plan, last.load, last.target])].filter(Boolean).join(' · ')}`,
    `    ${line}  ${ends} over ${runs.length} runs`,
  ];
}
