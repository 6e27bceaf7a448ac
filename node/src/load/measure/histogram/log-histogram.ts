import { sumBy } from '../../../lib/sum.ts';
import { bucketCount, bucketOf, middleOf, type Histogram } from './histogram.ts';
import { lowerBounds } from './percentiles.ts';
import type { Bins, Period } from '../../result/schema/report.ts';

/** At this resolution, the middle of a bucket is within 2.2 % of each value in the bucket. */
export const bucketsPerOctave = 16;
/** The bins of a report are a quarter of an octave wide. */
const bucketsPerBin = bucketsPerOctave / 4;

/**
 * A small histogram of microseconds, of which a run keeps thousands. It is plain JSON and never changes. `counts[i]`
 * belongs to the bucket `first + i`, and bucket `n` begins at 2^(n / 16). If it is empty, all numbers are 0.
 */
export interface LogHistogram {
  readonly first: number;
  readonly counts: readonly number[];
  readonly sum: number;
  readonly min: number;
  readonly max: number;
}

type Buckets = Pick<LogHistogram, 'first' | 'counts'>;

export const emptyLogHistogram: LogHistogram = { first: 0, counts: [], sum: 0, min: 0, max: 0 };

/** Maps each bucket of a `Histogram` to a bucket of a `LogHistogram`. */
const coarseBuckets = Uint16Array.from({ length: bucketCount }, (_, bucket) =>
  Math.floor(bucketsPerOctave * Math.log2(Math.max(1, middleOf(bucket)))),
);

/** Returns the bucket of a `LogHistogram` for a whole number of microseconds. */
export const coarseBucketOf = (whole: number): number => coarseBuckets[bucketOf(whole)]!;
export const coarseMiddleOf = (bucket: number): number => 2 ** ((bucket + 0.5) / bucketsPerOctave);
export const countOf = ({ counts }: LogHistogram): number => counts.reduce((all, count) => all + count, 0);

/** Returns the same values in wider buckets. */
export function coarsen(histogram: Histogram): LogHistogram {
  if (histogram.count === 0) return emptyLogHistogram;
  const counts: number[] = [];
  let first = 0;
  histogram.forEachBucket((bucket, count) => {
    if (counts.length === 0) first = coarseBuckets[bucket]!;
    const at = coarseBuckets[bucket]! - first;
    while (counts.length <= at) counts.push(0);
    counts[at]! += count;
  });
  return { first, counts, sum: histogram.sum, min: histogram.min, max: histogram.max };
}

/** Adds up the counts of several histograms, bucket by bucket. */
export function mergeBuckets(histograms: readonly Buckets[]): Buckets {
  const filled = histograms.filter(({ counts }) => counts.length > 0);
  if (filled.length === 0) return { first: 0, counts: [] };
  const first = Math.min(...filled.map((each) => each.first));
  const end = Math.max(...filled.map((each) => each.first + each.counts.length));
  const counts = new Array<number>(end - first).fill(0);
  for (const each of filled) {
    for (let at = 0; at < each.counts.length; at++) counts[each.first - first + at]! += each.counts[at]!;
  }
  return { first, counts };
}

/** Merges histograms. The result does not depend on their order or grouping. */
export function mergeHistograms(histograms: readonly LogHistogram[]): LogHistogram {
  const filled = histograms.filter(({ counts }) => counts.length > 0);
  if (filled.length <= 1) return filled[0] ?? emptyLogHistogram;
  return {
    ...mergeBuckets(filled),
    sum: sumBy(filled, (each) => each.sum),
    min: Math.min(...filled.map(({ min }) => min)),
    max: Math.max(...filled.map(({ max }) => max)),
  };
}

/**
 * Returns nearest-rank percentiles, in milliseconds with three decimals. `unanswered` says how many of the values are
 * wait times of requests that got no response.
 */
export function percentilesOf(histogram: LogHistogram, unanswered = 0): Period['response'] {
  const { first, counts, min, max } = histogram;
  const count = countOf(histogram);
  if (count === 0) return { count, min: 0, mean: 0, p50: 0, p90: 0, p95: 0, p99: 0, max: 0 };
  const toMs = (us: number): number => Math.round(us) / 1_000;
  const quantileMs = (q: number): number => {
    const rank = Math.ceil(q * count);
    if (rank === count) return toMs(max);
    let at = 0;
    for (let seen = counts[0]!; seen < rank; seen += counts[at]!) at++;
    return toMs(Math.min(max, Math.max(min, coarseMiddleOf(first + at))));
  };
  return {
    count,
    min: toMs(min),
    mean: toMs(histogram.sum / count),
    p50: quantileMs(0.5),
    p90: quantileMs(0.9),
    p95: quantileMs(0.95),
    p99: quantileMs(0.99),
    max: toMs(max),
    ...lowerBounds(['min', 'p50', 'p90', 'p95', 'p99', 'max'], count, unanswered),
  };
}

export function binsOf({ first, counts }: LogHistogram): Bins {
  const firstBin = Math.floor(first / bucketsPerBin);
  const bins: number[] = [];
  for (const [at, count] of counts.entries()) {
    const bin = Math.floor((first + at) / bucketsPerBin) - firstBin;
    bins[bin] = (bins[bin] ?? 0) + count;
  }
  return { first: firstBin, counts: bins };
}

/** Returns the highest values, up to `most` of them. */
export function slowest(times: LogHistogram, most: number): LogHistogram {
  if (most <= 0) return emptyLogHistogram;
  let taken = most - countOf(times);
  return withCounts(times, (count) => Math.max(0, Math.min(count, (taken += count))));
}

/** Returns some of the values, chosen from the fastest bucket on. Their sum and extremes are estimates. */
export function withCounts(times: LogHistogram, keep: (count: number, bucket: number) => number): LogHistogram {
  const kept = times.counts.map((count, at) => keep(count, times.first + at));
  const [first, last] = [kept.findIndex(Boolean), kept.findLastIndex(Boolean)];
  if (first < 0) return emptyLogHistogram;
  const usAt = (at: number): number => Math.min(times.max, Math.max(times.min, coarseMiddleOf(times.first + at)));
  const total = kept.reduce((all, count, at) => all + (count && count * usAt(at)), 0);
  return {
    first: times.first + first,
    counts: kept.slice(first, last + 1),
    sum: total,
    min: usAt(first),
    max: usAt(last),
  };
}
