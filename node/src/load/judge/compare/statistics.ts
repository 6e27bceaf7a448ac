import { sum } from '../../../lib/sum.ts';
import type { ComparisonBatch } from '../../result/schema/report.ts';
import { bucketsPerOctave, mergeBuckets } from '../../measure/histogram/log-histogram.ts';

// A target has fast and slow periods, so its response times are not independent samples. Each run is therefore split
// into eight consecutive batches, and the noise is estimated from how these batches differ.

/** The comparison batches at the same position in both runs. Pairing cancels shared effects such as a warm-up. */
export type BatchPair = readonly [before: ComparisonBatch, after: ComparisonBatch];

/**
 * Estimates the standard error of a figure's difference with the block jackknife: it leaves out one pair of batches at
 * a time, and measures how far the difference moves. Batches stay whole, so their requests need not be independent.
 */
export function standardError<Batch>(
  pairs: readonly (readonly [before: Batch, after: Batch])[],
  figureOf: (batches: readonly Batch[]) => number,
): number {
  const differences = pairs.map((left) => {
    const rest = pairs.filter((pair) => pair !== left);
    return figureOf(rest.map(([, after]) => after)) - figureOf(rest.map(([before]) => before));
  });
  const mean = sum(differences) / pairs.length;
  return Math.sqrt((1 - 1 / pairs.length) * sum(differences.map((each) => (each - mean) ** 2)));
}

/** Returns the natural logarithm of a response time quantile. It interpolates, so that small changes show. */
export function logQuantile(batches: readonly ComparisonBatch[], q: number): number {
  const { first, counts } = mergeBuckets(batches);
  let rank = q * sum(counts);
  let at = 0;
  for (; at < counts.length - 1 && counts[at]! < rank; at++) rank -= counts[at]!;
  return ((first + at + rank / counts[at]!) / bucketsPerOctave) * Math.LN2;
}

/** Returns the probability that two random samples of these sizes from one source do not overlap. */
export function chanceOfSeparation(one: number, other: number): number {
  let orders = 1;
  for (let count = 1; count <= other; count++) orders *= (one + count) / count;
  return 2 / orders;
}

/** Returns the two-sided critical value of Student's t for these degrees of freedom and this probability. */
export function criticalT(degrees: number, probability: number): number {
  let [low, high] = [0, Math.PI / 2];
  for (let round = 0; round < 50; round++) {
    const middle = (low + high) / 2;
    if (shareWithin(middle, degrees) < 1 - probability) low = middle;
    else high = middle;
  }
  return Math.sqrt(degrees) * Math.tan(high);
}

/** The probability that |t| < √degrees × tan(angle). For whole degrees of freedom, this is a finite series. */
function shareWithin(angle: number, degrees: number): number {
  const isOdd = degrees % 2 === 1;
  let term = Math.sin(angle) * (isOdd ? Math.cos(angle) : 1);
  let series = 0;
  for (let power = isOdd ? 1 : 0; power <= degrees - 2; power += 2) {
    series += term;
    term *= (Math.cos(angle) ** 2 * (power + 1)) / (power + 2);
  }
  return isOdd ? ((angle + series) * 2) / Math.PI : series;
}
