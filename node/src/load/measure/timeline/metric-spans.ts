import type { MetricPeriod } from '../../result/schema/report.ts';
import { bucketsPerOctave, mergeBuckets } from '../histogram/log-histogram.ts';
import type { Distribution } from '../metrics/distribution.ts';
import { addSums, meanOf, totalOf, type MetricValues } from '../metrics/metric-values.ts';
import { firstByName } from '../metrics/series.ts';

/** `counts[i]` is the number of magnitudes near 2^((first + i) / 16). */
type Buckets = ReturnType<typeof mergeBuckets>;

/** The values of a metric in a span, as plain JSON. There is at least one. */
export interface MetricSpan extends Readonly<Pick<MetricValues, 'count' | 'sum' | 'min' | 'max'>> {
  readonly isOptional?: true;
  /** The values below and above 0, for percentiles. */
  readonly buckets?: readonly [negative: Buckets, positive: Buckets];
}

export interface HasMetrics {
  /** Omitted if there are none. */
  readonly metrics?: Readonly<Record<string, MetricSpan>>;
}

/** Summarizes the metrics of one second. Only the series of the run has room for percentiles. */
export function metricSpansOf(metrics: ReadonlyMap<string, MetricValues>, hasPercentiles: boolean): HasMetrics {
  if (metrics.size === 0) return {};
  const spans = firstByName(metrics).flatMap(([name, { count, sum, min, max, isOptional, distribution }]) => {
    const buckets = hasPercentiles && distribution && { buckets: coarsen(distribution) };
    return count === 0
      ? []
      : [[name, { count, sum, min, max, ...(isOptional && { isOptional }), ...buckets }] as const];
  });
  return spans.length === 0 ? {} : { metrics: Object.fromEntries(spans) };
}

function coarsen(distribution: Distribution): readonly [Buckets, Buckets] {
  const [negative, positive] = [new Map<number, number>(), new Map<number, number>()];
  distribution.forEach((value, count) => {
    const side = value < 0 ? negative : positive;
    const bucket = Math.round(bucketsPerOctave * Math.log2(Math.abs(value)));
    if (value !== 0) side.set(bucket, (side.get(bucket) ?? 0) + count);
  });
  const dense = (side: ReadonlyMap<number, number>): Buckets =>
    mergeBuckets([...side].map(([first, count]) => ({ first, counts: [count] })));
  return [dense(negative), dense(positive)];
}

/** Merges the metrics of several spans by name. */
export function mergeMetrics(spans: readonly HasMetrics[]): HasMetrics {
  if (spans.every(({ metrics }) => metrics === undefined)) return {};
  const merged = new Map<string, MetricSpan>();
  for (const { metrics = {} } of spans)
    for (const [name, span] of Object.entries(metrics))
      merged.set(name, merged.has(name) ? mergeMetric(merged.get(name)!, span) : span);
  return { metrics: Object.fromEntries(firstByName(merged)) };
}

export function mergeMetric(one: MetricSpan, other: MetricSpan): MetricSpan {
  const side = (at: 0 | 1): Buckets => mergeBuckets([one, other].flatMap(({ buckets }) => buckets?.[at] ?? []));
  return {
    ...one,
    count: one.count + other.count,
    sum: addSums(one.sum, other.sum),
    min: Math.min(one.min, other.min),
    max: Math.max(one.max, other.max),
    ...(one.buckets && { buckets: [side(0), side(1)] }),
  };
}

export function metricPeriodOf(span: MetricSpan): MetricPeriod {
  const { count, sum, min, max, buckets } = span;
  const figures = { count, sum: totalOf(sum), min, mean: meanOf(span), max };
  if (buckets === undefined) return figures;
  const quantile = (q: number): number => {
    const rank = Math.ceil(q * count);
    if (rank === count) return max;
    const value = magnitudeAt(buckets[1], count + 1 - rank) - magnitudeAt(buckets[0], rank);
    return Math.min(max, Math.max(min, Number(value.toPrecision(4))));
  };
  return { ...figures, p50: quantile(0.5), p95: quantile(0.95) };
}

/** Returns the magnitude at a rank that counts from the largest, or 0 if there are fewer values. */
function magnitudeAt({ first, counts }: Buckets, rank: number): number {
  let seen = 0;
  const at = counts.findLastIndex((count) => (seen += count) >= rank);
  return at === -1 ? 0 : 2 ** ((first + at) / bucketsPerOctave);
}
