import { sum } from '../../../lib/sum.ts';
import type { ComparisonBatch, StepReport } from '../../result/schema/report.ts';
import { isLowerBound } from '../../figures/times.ts';
import { type Both, type Change, type ComparedFigure, plainFactor } from './comparison.ts';
import { type BatchPair, chanceOfSeparation, criticalT, logQuantile, standardError } from './statistics.ts';

/** The noise cannot be estimated from fewer pairs of non-empty batches than this. */
export const minPairs = 3;
/** Fewer batches or requests than this may all be slow, or all fail, by chance. */
const minInRow = 5;
/** A percentile is judged only if at least this many requests of each run lie above it. */
export const minBeyond = 10;
/** Widens the standard error, because neighbouring batches share some drift and so are not independent. */
export const driftAllowance = 1.2;
/** Smaller changes are irrelevant, even if they are statistically significant. */
export const minChangeMs = 0.5;
export const minChangeInShare = 0.001;
const halfWidthOfMinute = 0.1;

export const quantiles = { p50: 0.5, p95: 0.95, p99: 0.99 } as const;

/** The requests of a step, or of all steps. */
export interface Measured extends Pick<StepReport, 'duringLoad' | 'requests' | 'failed' | 'response'> {
  readonly durationMs: number;
  readonly attempts: number;
  readonly batches?: readonly ComparisonBatch[] | undefined;
}

/** A change that can be judged only once the total number of tests is known. */
export interface Estimate {
  readonly unjudged: Change;
  /** `risk` is the accepted probability of a false positive. Null if the results do not allow a judgement. */
  readonly judge: ((risk: number) => Change) | null;
}

export function estimate(runs: Both<Measured>, figure: ComparedFigure): Estimate {
  return figure === 'failed' ? estimateFailures(runs) : estimateTime(runs, figure);
}

function pairsOf(
  { before, after }: Both<Measured>,
  isFilled: (batch: ComparisonBatch) => boolean,
): readonly BatchPair[] {
  return (before.batches ?? []).flatMap((batch, at): BatchPair[] => {
    const other = after.batches?.[at];
    return other !== undefined && isFilled(batch) && isFilled(other) ? [[batch, other]] : [];
  });
}

function estimateTime(runs: Both<Measured>, name: keyof typeof quantiles): Estimate {
  const q = quantiles[name];
  const [before, after] = [runs.before, runs.after].map(({ response }) =>
    response.count === 0 ? null : response[name],
  ) as [number | null, number | null];
  const atLeast = (['before', 'after'] as const).filter((run) => isLowerBound(runs[run].response, name));
  const values = { before, after, ...(atLeast.length > 0 && { atLeast }) };
  if (!before || !after) return { unjudged: { ...values, change: null, interval: null, judgement: null }, judge: null };
  const unjudged = { ...values, change: after / before - 1, interval: null, judgement: null };
  // If the faster of the two values is only a lower bound, its true value may be much higher.
  if (atLeast.includes(after > before ? 'before' : 'after')) return { unjudged, judge: null };
  const pairs = pairsOf(runs, hasTimes);
  const beyond = Math.round(Math.min(runs.before.response.count, runs.after.response.count) * (1 - q));
  const hasEnough = beyond >= minBeyond;
  const byNoise = (risk: number): Interval | null => {
    if (!hasEnough || pairs.length < minPairs) return null;
    const error = driftAllowance * standardError(pairs, (batches) => logQuantile(batches, q));
    const least = Math.log1p(minHalfWidth(runs));
    // The drift that a run is too short to show comes on top of the noise of its requests.
    const unseen = Math.sqrt(Math.max(0, least ** 2 - Math.log1p(halfWidthOfMinute) ** 2));
    const halfWidth = Math.max(Math.hypot(criticalT(pairs.length - 1, risk) * error, unseen), least);
    return [(after / before) * Math.exp(-halfWidth) - 1, (after / before) * Math.exp(halfWidth) - 1];
  };
  const gap = hasEnough || name === 'p50' ? gapBetween(runs, q, after / before) : null;
  if (gap === null && (!hasEnough || pairs.length < minPairs)) return { unjudged, judge: null };
  const judge = (risk: number): Change => {
    // A wide gap is no chance, even if the step is rare, or a very slow target has left most of its batches empty.
    const isWide = gap !== null && gap.factor >= plainFactor && (hasEnough || gap.slowBatches >= minInRow);
    const isGapClear = gap !== null && (isWide || gap.chance <= gapShareOfRisk * risk);
    const noise = byNoise(risk);
    const interval = isGapClear && (noise === null || judgementOf(noise) === 'unclear') ? gap.interval : noise;
    if (interval === null) return unjudged;
    const matters = Math.abs(after - before) >= minChangeMs;
    return { ...unjudged, interval, judgement: matters ? judgementOf(interval) : 'unclear' };
  };
  return { unjudged, judge };
}

type Interval = NonNullable<Change['interval']>;

const hasTimes = ({ counts }: ComparisonBatch): boolean => sum(counts) > 0;

/** A gap is a second way to a judgement, so it must add little to the risk of a false alarm. */
const gapShareOfRisk = 0.2;

/** The distance between the best batch of the slower run and the worst batch of the faster one. */
interface Gap {
  readonly factor: number;
  /** How many batches of the slower run have requests. */
  readonly slowBatches: number;
  /** The probability that the batches of two equal runs fall into such an order. */
  readonly chance: number;
  readonly interval: Interval;
}

/**
 * A run that goes from slow to very slow has much noise, which makes the size of its change uncertain, but not the
 * direction. Returns null unless each batch of one run is clearly slower than each batch of the other.
 */
function gapBetween(runs: Both<Measured>, q: number, ratio: number): Gap | null {
  const quantilesOf = ({ batches = [] }: Measured): readonly number[] =>
    batches.filter(hasTimes).map((batch) => Math.exp(logQuantile([batch], q)));
  const [before, after] = [quantilesOf(runs.before), quantilesOf(runs.after)];
  const [fast, slow] = ratio > 1 ? [before, after] : [after, before];
  if (fast.length < minInRow || slow.length === 0) return null;
  const factor = Math.min(...slow) / Math.max(...fast);
  if (factor <= 1 + minHalfWidth(runs)) return null;
  // The batches round their times, so the exact ratio may lie just outside their range.
  const least = Math.min(ratio, Math.min(...after) / Math.max(...before));
  const most = Math.max(ratio, Math.max(...after) / Math.min(...before));
  return {
    factor,
    slowBatches: slow.length,
    chance: chanceOfSeparation(fast.length, slow.length),
    interval: [least - 1, most - 1],
  };
}

/**
 * Returns the minimum half-width of a confidence interval, because drift that is slower than a run does not show in its
 * batches. It is 25 % for runs of a few seconds, and falls to 10 % at one minute and 5 % at four.
 */
export function minHalfWidth({ before, after }: Both<Pick<Measured, 'durationMs'>>): number {
  const minutes = Math.min(before.durationMs, after.durationMs) / 60_000;
  return Math.min(0.25, halfWidthOfMinute / Math.sqrt(Math.min(4, minutes)));
}

function estimateFailures(runs: Both<Measured>): Estimate {
  const shareOf = ({ failed, attempts }: Measured): number | null => (attempts === 0 ? null : failed / attempts);
  const [before, after] = [shareOf(runs.before), shareOf(runs.after)];
  const change = before === null || after === null ? null : after - before;
  const unjudged = { before, after, change, interval: null, judgement: null };
  const pairs = pairsOf(runs, ({ attempts }) => attempts > 0);
  const hasEnough = pairs.length >= minPairs && Math.min(runs.before.attempts, runs.after.attempts) >= minInRow;
  if (change === null || !hasEnough || runs.before.failed + runs.after.failed === 0) return { unjudged, judge: null };
  const judge = (risk: number): Change => {
    const ofBatches = standardError(
      pairs,
      (all) => sum(all.map(({ failed }) => failed)) / sum(all.map(({ attempts }) => attempts)),
    );
    // A few failures may be spread evenly by chance, so use at least the binomial standard error.
    const variances = [runs.before, runs.after].map((run) => (shareOf(run)! * (1 - shareOf(run)!)) / run.attempts);
    const halfWidth = criticalT(pairs.length - 1, risk) * Math.max(ofBatches, Math.sqrt(sum(variances)));
    const interval = [Math.max(-before!, change - halfWidth), Math.min(1 - before!, change + halfWidth)] as const;
    return {
      ...unjudged,
      interval,
      judgement: Math.abs(change) >= minChangeInShare ? judgementOf(interval) : 'unclear',
    };
  };
  return { unjudged, judge };
}

export const judgementOf = ([low, high]: readonly [number, number]): Change['judgement'] =>
  low > 0 ? 'worse' : high < 0 ? 'better' : 'unclear';
