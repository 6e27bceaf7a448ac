import { sumBy } from '../../../lib/sum.ts';
import {
  during,
  onsetIn,
  partsOf,
  rateOf,
  secondsIn,
  secondsOf,
  thirdsOf,
  timeOf,
  total,
  trendParts,
} from './division.ts';
import { type Episode, minResponses, type Subject } from './episode.ts';
import { medianMs, percentileMs, type Points } from './points.ts';
import { minLevelSeconds } from './throughput.ts';
import { middle } from './times.ts';

/** Fewer parts cannot tell a line from a jump, and more only cost time. A rise must cover the last few. */
const partCount = { min: 10, max: 24, rising: 4 };
/** The smaller a rise is, the straighter it must be, because a level that wanders also rises for a while. */
const clearRises = [
  { ratio: middle.ratio, timesError: 6 },
  { ratio: 1.3, timesError: 15 },
];
/** A line from the start is the simpler story, so it may fit this much worse than one that begins later. */
const startBonus = 1.3;
/** The error of the line must be below this share of that of the best jump. */
const maxErrorOfJump = 0.9;
/** From one third to the next, a line rises by a third of its height. A steady rise must make at least this share. */
const minRiseInThird = 0.15;
/** A steep line may begin below zero, so its start counts as at least this share of the lowest value. */
const minStartShare = 0.5;

interface Fit {
  readonly fromMs: number;
  readonly usualMs: number;
  readonly slowMs: number;
  /** The typical relative distance between the medians and the fitted curve. */
  readonly error: number;
}

/**
 * The median alone jumps between the times of quick and slow steps, so the fit takes the geometric mean of these
 * percentiles.
 */
const fitted = [10, 30, 50, 70, 90];
const levelMs = (points: Points): number =>
  Math.exp(sumBy(fitted, (each) => Math.log(percentileMs(points, each))) / fitted.length);

/** A leak makes the times rise faster once requests queue. That may take one of these shares of the points. */
const steepShares = [0.15, 0.25, 0.35];
/** A jump is no such bend, so each third of it must be this many times slower than the one before. */
const minSteepFactor = 1.1;
/** The rise still counts as steady if its flatter half makes this share of it. */
const minFlatRise = 0.04;

/** Returns an episode if the median rose until the end, along a line that may bend upwards. Each point must have times. */
export function driftIn(points: Points, subject: Subject): Episode | null {
  return steepShares.reduce((found, share) => found ?? bentLineIn(points, share, subject), lineIn(points, subject));
}

function bentLineIn(points: Points, steepShare: number, subject: Subject): Episode | null {
  const bend = Math.round(points.length * (1 - steepShare));
  const steep = thirdsOf(points.slice(bend));
  const levelsMs = steep.map(medianMs);
  const keepsRising =
    steep.length === trendParts &&
    steep.every((part) => total(part, 'timed') >= minResponses) &&
    levelsMs.slice(1).every((ms, at) => ms > minSteepFactor * levelsMs[at]!);
  const line = keepsRising ? lineIn(points.slice(0, bend), subject) : null;
  if (line === null || levelsMs[0]! < line.figures.slowMs!) return null;
  const time = { fromMs: line.fromMs, toMs: timeOf(points).toMs };
  const figures = { usualMs: line.figures.usualMs!, slowMs: levelsMs.at(-1)! };
  const bent = { ...line, ...time, worst: steep.flat(), figures };
  return isSteady(bent, minFlatRise) ? bent : null;
}

/** Returns whether the median made this share of its rise from each third to the next. */
function isSteady({ subject, fromMs, toMs, figures }: Episode, minShare: number): boolean {
  const [early, mid, late] = thirdsOf(during(subject.points, { fromMs, toMs })).map(medianMs);
  const riseMs = Math.max(figures.slowMs! - figures.usualMs!, late! - early!);
  return Math.min(mid! - early!, late! - mid!) > minShare * riseMs;
}

function lineIn(points: Points, subject: Subject): Episode | null {
  const parts = partsOf(points, Math.min(partCount.max, Math.floor(total(points, 'timed') / minResponses)));
  if (
    parts.length < partCount.min ||
    medianMs(parts.at(-1)!) <
      Math.max(medianMs(parts[0]!) + middle.riseMs, medianMs(parts[0]!) * Math.sqrt(clearRises.at(-1)!.ratio))
  )
    return null;
  const [times, valuesMs, { toMs }] = [parts.map(timeOf), parts.map(levelMs), timeOf(points)];
  /** Fits a curve that is flat, and then rises from 0 to 1 in the given shape, for each possible start of the rise. */
  const fitsOf = (shape: (progress: number) => number): readonly Fit[] =>
    times.map(({ fromMs }) => {
      const heights = times.map((time) => shape(Math.max(0, (time.fromMs + time.toMs) / 2 - fromMs) / (toMs - fromMs)));
      return { fromMs, ...fitLine(heights, valuesMs) };
    });
  const bestOf = (fits: readonly Fit[]): Fit => fits.reduce((best, fit) => (fit.error < best.error ? fit : best));
  const lines = fitsOf((progress) => progress).slice(0, -partCount.rising);
  const { fromMs, usualMs, slowMs, error } =
    lines[0]!.error < startBonus * bestOf(lines).error ? lines[0]! : bestOf(lines);
  const rise = Math.log(slowMs / usualMs);
  const isClear = clearRises.some(({ ratio, timesError }) => rise >= Math.max(Math.log(ratio), timesError * error));
  if (!isClear || error > maxErrorOfJump * bestOf(fitsOf(Math.sign).slice(1)).error) return null;
  const [usual, worst] = [parts.slice(0, partCount.rising).flat(), parts.slice(-partCount.rising).flat()];
  // The ends of the line may lie beyond all that was measured.
  const rising = parts.filter((part) => part[0]!.fromMs >= fromMs);
  const first = parts.find((part) => part.at(-1)!.toMs === fromMs) ?? rising[0]!;
  const figures = { usualMs: medianMs(first), slowMs: medianMs(rising.at(-1)!) };
  const line: Episode = { code: 'target_slowing', subject, fromMs, toMs, usual, worst, figures };
  return isSteady(line, minRiseInThird) && figures.slowMs >= figures.usualMs * clearRises.at(-1)!.ratio ? line : null;
}

/** Once a leak has used up the workers, the backlog grows at least this many times as fast as before. */
const minKnee = 2;
/** Any target loses a request now and then. */
const maxStrayShare = 0.01;

/**
 * Returns the points in which a leak may have led up to a limit. A fixed limit makes the backlog grow evenly, or with the
 * load. So it takes a bend in the backlog that comes from a falling throughput.
 */
export function leadingTo({ code, toMs }: Episode, timed: Points): Points {
  const points = timed.filter((point) => point.toMs <= toMs && !point.isPartial);
  const meanGrowth = rateOf(points, 'queued');
  const bend = onsetIn(points, (point) => point.queued - meanGrowth * secondsOf(point));
  const [before, after] = [points.slice(0, bend), points.slice(bend)];
  const hasKnee = secondsIn(after) >= minLevelSeconds && rateOf(after, 'queued') > minKnee * rateOf(before, 'queued');
  const riseOf = (amount: 'arrived' | 'succeeded'): number => rateOf(after, amount) - rateOf(before, amount);
  const isOfThroughput = -riseOf('succeeded') > Math.max(0, riseOf('arrived'));
  // Timeouts hide the growth of a backlog that has long begun.
  const wasServing = total(before, 'timeouts') <= maxStrayShare * total(before, 'arrived');
  return code === 'target_overloaded' && hasKnee && isOfThroughput && wasServing ? before : [];
}

/** Least squares with relative errors, because longer times vary more. */
function fitLine(heights: readonly number[], valuesMs: readonly number[]): Omit<Fit, 'fromMs'> {
  const weighted = (of: (height: number, ms: number) => number): number =>
    valuesMs.reduce((all, ms, at) => all + of(heights[at]!, ms) / (ms * ms), 0);
  const weight = weighted(() => 1);
  const [meanHeight, meanMs] = [weighted((height) => height) / weight, weighted((_, ms) => ms) / weight];
  const riseMs =
    weighted((height, ms) => (height - meanHeight) * ms) / weighted((height) => (height - meanHeight) ** 2);
  const startMs = meanMs - riseMs * meanHeight;
  const squares = weighted((height, ms) => (startMs + riseMs * height - ms) ** 2);
  const usualMs = Math.max(startMs, minStartShare * Math.min(...valuesMs));
  return { usualMs, slowMs: startMs + riseMs, error: Math.sqrt(squares / (valuesMs.length - 2)) };
}
