import { isLowerBound, together, type Histogram } from './histogram.ts';
import type { Percentiles, Rank } from '../../result/schema/report.ts';

const quantiles = { min: 0, p50: 0.5, p90: 0.9, p95: 0.95, p99: 0.99, p999: 0.999, max: 1 } as const;
const allRanks = Object.keys(quantiles) as readonly Rank[];

/**
 * Returns percentiles in milliseconds. They include the wait times of unanswered requests. The wait times of requests
 * whose connection broke count only where they make a value worse.
 */
export function percentiles(answeredUs: Histogram, unansweredUs?: Histogram, brokenUs?: Histogram): Percentiles {
  const us = unansweredUs === undefined ? answeredUs : together(answeredUs, unansweredUs);
  const count = us.count + (brokenUs?.count ?? 0);
  if (count === 0) return { count: 0, min: 0, mean: 0, p50: 0, p90: 0, p95: 0, p99: 0, p999: 0, max: 0 };
  const [min, p50, p90, p95, p99, p999, max] = quantilesWith(us, brokenUs, Object.values(quantiles)).map(
    (value) => value / 1_000,
  );
  return {
    count,
    min: min!,
    mean: meanWith(us, brokenUs) / 1_000,
    p50: p50!,
    p90: p90!,
    p95: p95!,
    p99: p99!,
    p999: p999!,
    max: max!,
    ...lowerBounds(allRanks, us.count, unansweredUs?.count ?? 0),
  };
}

/**
 * Returns quantiles of `us`. Each quantile also counts the values of `brokenUs` that lie above it. Counting the shorter
 * values too would make a target look faster the more connections it resets.
 */
export function quantilesWith(
  us: Histogram,
  brokenUs: Histogram | undefined,
  ascending: readonly number[],
): readonly number[] {
  if (brokenUs === undefined || brokenUs.count === 0) return us.quantiles(ascending);
  if (us.count === 0) return brokenUs.quantiles(ascending);
  const both = together(us, brokenUs);
  return us.quantiles(ascending).map((value, at) => {
    const longer = brokenUs.countAbove(value);
    if (longer === 0 || ascending[at] === 0) return value;
    const rank = Math.ceil(ascending[at]! * (us.count + longer)) + brokenUs.count - longer;
    return Math.max(value, both.quantile((rank - 0.5) / both.count));
  });
}

/** Returns the mean of `us` and `brokenUs`, or the mean of `us` alone if that is higher. */
export function meanWith(us: Histogram, brokenUs: Histogram | undefined): number {
  if (brokenUs === undefined) return us.mean;
  return Math.max(us.count === 0 ? 0 : us.mean, (us.sum + brokenUs.sum) / (us.count + brokenUs.count));
}

export function lowerBounds(
  ranks: readonly Rank[],
  count: number,
  unanswered: number,
): Pick<Percentiles, 'unanswered' | 'atLeast'> {
  if (unanswered === 0) return {};
  return { unanswered, atLeast: ranks.filter((rank) => isLowerBound(quantiles[rank], count, unanswered)) };
}
