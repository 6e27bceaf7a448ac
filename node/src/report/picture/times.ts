import { sum } from '../../lib/sum.ts';
import { binStartMs, type RunPeriod } from '../../load/result/schema/report.ts';
import { columnsOf } from '../columns.ts';
import { isSparse } from '../series-choice.ts';
import { addHistograms, percentileSeries } from '../series.ts';
import type { Trace } from './picture.ts';

const ranks = { p50: 0.5, p95: 0.95, p99: 0.99 } as const;

/**
 * Measures a percentile in columns that are at least `widthMs` wide. It merges the histograms of a column, because the
 * highest of its percentiles would make every long run look slower at its end, where the periods are single seconds.
 */
export function timeTrace(
  periods: readonly RunPeriod[],
  widthMs: number,
  name: keyof typeof ranks,
  look: Trace['look'],
): Trace {
  const each = percentileSeries(name);
  const points = columnsOf(periods, widthMs).map(({ fromMs, toMs, parts }) => {
    const values = parts.flatMap((part) => each.measure(part) ?? []);
    // The bins are coarse, but a percentile of the whole always lies between those of its parts.
    const value = Math.min(Math.max(...values), Math.max(Math.min(...values), percentileOf(parts, ranks[name])));
    return { fromMs, toMs, value: values.length === 0 ? null : value, isLowerBound: parts.some(each.isLowerBound!) };
  });
  return { name, color: each.color, look, points, isSparse: isSparse(periods, each) };
}

function percentileOf(periods: readonly RunPeriod[], rank: number): number {
  const counts = addHistograms(periods.map(({ histogram }) => histogram));
  let below = rank * sum([...counts.values()]);
  for (const [bin, count] of [...counts].sort(([one], [other]) => one - other)) {
    if (below <= count) return binStartMs(bin + below / count);
    below -= count;
  }
  return Infinity;
}
