import { isLowerBound, together, type Histogram } from './histogram.ts';
import type { Percentiles, Rank } from './report.ts';

const quantiles = { min: 0, p50: 0.5, p90: 0.9, p95: 0.95, p99: 0.99, p999: 0.999, max: 1 } as const;
const allRanks = Object.keys(quantiles) as readonly Rank[];

/** Returns the percentiles of times in microseconds, together with the waits of requests that got no answer. */
export function percentiles(answeredUs: Histogram, unansweredUs?: Histogram): Percentiles {
  const us = unansweredUs === undefined ? answeredUs : together(answeredUs, unansweredUs);
  if (us.count === 0) return { count: 0, min: 0, mean: 0, p50: 0, p90: 0, p95: 0, p99: 0, p999: 0, max: 0 };
  const [p50, p90, p95, p99, p999] = us.quantiles([0.5, 0.9, 0.95, 0.99, 0.999]).map((value) => value / 1_000);
  return {
    count: us.count,
    min: us.min / 1_000,
    mean: us.mean / 1_000,
    p50: p50!,
    p90: p90!,
    p95: p95!,
    p99: p99!,
    p999: p999!,
    max: us.max / 1_000,
    ...lowerBounds(allRanks, us.count, unansweredUs?.count ?? 0),
  };
}

export function lowerBounds(
  ranks: readonly Rank[],
  count: number,
  unanswered: number,
): Pick<Percentiles, 'unanswered' | 'atLeast'> {
  if (unanswered === 0) return {};
  return { unanswered, atLeast: ranks.filter((rank) => isLowerBound(quantiles[rank], count, unanswered)) };
}
