import { shownSplits } from '../../load/figures/split-rows.ts';
import { type Markup, markup } from '../../lib/escape/markup.ts';
import type { RunReport, SplitReport } from '../../load/result/schema/report.ts';
import { percent } from '../paths.ts';
import { highest, linearScale, type Scale } from '../scales.ts';
import { seriesColors } from '../series-colors.ts';
import { shortMs } from '../series.ts';
import { splitStepTable } from '../tables/split-details.ts';
import { splitTable, type ValueRow } from '../tables/splits.ts';
import { key, painted } from './chart.ts';
import { table } from './table.ts';

/** Limits the size of the file: all splits share these rows of steps, of which each takes up to 600 bytes. */
const maxStepRows = 600;

/** Draws the values of each split on a common axis of time. Returns null if the run has no splits. */
export function splitSection(report: RunReport): Markup | null {
  const splits = shownSplits(report);
  if (splits.length === 0) return null;
  return markup`${splits.map((split) => drawn(report, split, maxStepRows / splits.length))}`;
}

function drawn(report: RunReport, split: SplitReport, maxRows: number): Markup {
  const content = splitTable(split);
  const scale = linearScale(highest(split.rows.map(({ response }) => response.p95)), shortMs);
  const labels = scale.ticks.map(
    ({ value, label }) => markup`<text x="${percent(scale.at(value))}" y="12" text-anchor="middle">${label}</text>`,
  );
  const axis = markup`<svg aria-hidden="true" width="100%" height="14" overflow="visible" font-size="11" fill="currentColor">${labels}</svg>`;
  const bars = content.rows.map(({ item }) => bar(item, scale));
  const steps = table(splitStepTable(report, split, maxRows), { maxRows });
  return markup`<h3>${content.title}</h3><p class="legend">${key('bar: p50', seriesColors.p50)}${key('line: p95', seriesColors.p95)}</p>
${table(content, { bars, axis })}${steps && markup`<details class="rest"><summary>Each step</summary>${steps}</details>\n`}`;
}

function bar({ response: { count, p50, p95 }, standsOut }: ValueRow, { at, ticks }: Scale): Markup {
  const [middle, end] = [percent(at(p50)), percent(at(p95))];
  const grid = ticks.map(({ value }) => markup`<rect x="${percent(at(value))}" width="1" height="16" opacity=".18"/>`);
  const shapes = markup`<g ${painted(seriesColors.p95)} fill="currentColor"><rect y="7" width="${end}" height="2"/><rect x="${end}" y="3" width="2" height="10"/></g><rect ${painted(standsOut === 'slow' ? 'red' : seriesColors.p50)} y="2" width="${middle}" height="12" fill="currentColor"/>`;
  return markup`<svg aria-hidden="true" width="100%" height="16" fill="currentColor">${grid}${count > 0 ? shapes : null}</svg>`;
}
