/** If `count` is 0, all values are 0, because JSON has no NaN. */
export interface Percentiles {
  readonly count: number;
  readonly min: number;
  readonly mean: number;
  readonly p50: number;
  readonly p90: number;
  readonly p95: number;
  readonly p99: number;
  readonly p999: number;
  readonly max: number;
  /**
   * How many of `count` got no answer: they timed out, or were still unanswered at the end. They count with the time that
   * they waited. Omitted if there are none.
   */
  readonly unanswered?: number;
  /** The values that fall among those requests, and so are lower bounds. Omitted with `unanswered`. */
  readonly atLeast?: readonly Rank[];
}

export type Rank = 'min' | 'p50' | 'p90' | 'p95' | 'p99' | 'p999' | 'max';

/**
 * Response times in bins of equal width on a logarithmic scale. `counts[i]` belongs to the bin `first + i`, and bin `n`
 * holds the times from 2^(n / 4) to 2^((n + 1) / 4) microseconds (`binStartMs`).
 */
export interface Bins {
  readonly first: number;
  readonly counts: readonly number[];
}

/** Returns the shortest response time of a bin, which is also where the bin before it ends. */
export const binStartMs = (bin: number): number => 2 ** (bin / 4) / 1_000;
