import { coverageOf, figuresOfSamples, type Reading } from '../../measure/metrics/readings.ts';
import { isUpperLimit, type Threshold } from '../../plan/thresholds.ts';
import type { ThresholdReport } from '../../result/schema/report.ts';

/** Returns the reading of a metric. A run that was aborted has none. */
export const readingOf = (name: string, readings: readonly Reading[] = []): Reading =>
  readings.find((each) => each.name === name) ?? { name, series: [], missing: 'the run ended before it was read' };

/** Returns the item with the value that is furthest on the wrong side of a threshold. */
export const worstOf = <Item extends { readonly value: number }>(
  threshold: Pick<Threshold, 'operator'>,
  items: readonly Item[],
): Item | undefined =>
  items.toSorted((one, other) => (isUpperLimit(threshold) ? other.value - one.value : one.value - other.value))[0];

/** Like `measure`, for a metric with a query. A threshold holds for each series, so the worst one decides. */
export function measureReading(
  threshold: Threshold,
  reading: Reading,
  durationMs: number,
): Pick<ThresholdReport, 'actual' | 'series' | 'missing'> {
  const { fromMs = 0, toMs = Infinity, statistic } = threshold;
  const { name, series } = reading;
  const { missing } = coverageOf(reading, fromMs, Math.min(toMs, durationMs));
  // The first sample after the load describes its last seconds.
  const untilMs = toMs < durationMs ? toMs : Infinity;
  const values = series.flatMap(({ labels, samples }) => {
    const figures = figuresOfSamples(samples.filter(([atMs]) => atMs >= fromMs && atMs < untilMs));
    return figures ? { labels, value: figures[statistic as 'min' | 'mean' | 'max' | 'last'] } : [];
  });
  const worst = worstOf(threshold, values);
  const why = missing ?? (worst === undefined ? 'no sample falls into this time window' : undefined);
  return {
    actual: worst?.value ?? null,
    ...(worst?.labels && { series: name + worst.labels }),
    ...(why !== undefined && { missing: why }),
  };
}
