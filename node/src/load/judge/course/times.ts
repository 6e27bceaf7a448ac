import { sumBy } from '../../../lib/sum.ts';
import { overlap, type TimeSpan } from '../../result/rates.ts';
import type { CourseFigures } from './codes.ts';
import {
  between,
  cutAt,
  outside,
  partsOf,
  slices,
  rateOf,
  secondsIn,
  stretchesOf,
  timeOf,
  total,
  within,
} from './division.ts';
import { lead, minBad, minStandardErrors, raisedRanges, type Share, sumOfShares } from './shares.ts';
import { beside, type Episode, isBrief, minResponses, minSeconds, type Passes, type Subject } from './episode.ts';
import {
  medianMs,
  percentileMs,
  type Point,
  type Points,
  sharesSlowerThan,
  slowerThan,
  slowestMs,
  timedIn,
} from './points.ts';
import { minWaves } from './waves.ts';

/** A percentile is slow if it exceeds the usual one by both `ratio` and `riseMs`. */
interface Limit {
  readonly percentile: number;
  readonly ratio: number;
  readonly riseMs: number;
}

/** The median of a sound target wanders by up to a factor of two, and a few milliseconds bother nobody. */
export const middle: Limit = { percentile: 50, ratio: 2.2, riseMs: 10 };
/**
 * The tail varies more, and any busy machine adds some tens of milliseconds to it.
 */
const tail: Limit = { percentile: 95, ratio: 3, riseMs: 100 };
const limits: readonly Limit[] = [middle, tail, { ...tail, percentile: 99 }];
/** A brief spike must be one that people feel. Its tail says more about it than its median. */
const briefLimits = [tail, middle].map((limit) => ({ ...limit, ratio: 2, riseMs: 300 }));
/** Worse trouble within a slow stretch must stand out further. */
const strictLimits = limits.map(({ percentile }) => ({ percentile, ratio: 5, riseMs: 200 }));
/** The usual times need a tail as well as a median. */
const minUsualResponses = 3 * minResponses;
/** Each limit is this many times the last. That exceeds no `ratio`, so one falls between usual and slow times. */
const limitFactor = 2;
/** The quickest of this many parts of a run gives the first estimate of its usual median. */
const maxParts = 16;

/** Returns the figures of the lowest percentile that is slow beyond chance, or null. */
function contrastOf(slow: Points, usual: Points, asked: readonly Limit[]): CourseFigures | null {
  if (timedIn(usual) < minResponses) return null;
  const ownDelayMs = sumBy(slow, ({ span }) => span.ownDelayUs ?? 0) / 1_000;
  for (const { percentile, ratio, riseMs } of asked) {
    const [slowMs, usualMs] = [percentileMs(slow, percentile), percentileMs(usual, percentile)];
    if (!(slowMs >= Math.max(usualMs * ratio, usualMs + riseMs))) continue;
    const halfwayMs = Math.sqrt(slowMs * usualMs);
    const share = slowerThan(slow, halfwayMs);
    // A pause of the generators is small in the mean, but may be the whole tail.
    if (share.bad < minBad || ownDelayMs > share.bad * (halfwayMs - usualMs)) continue;
    if (lead(share, slowerThan(usual, halfwayMs)) >= minStandardErrors)
      return { ...(percentile !== middle.percentile && { percentile }), usualMs, slowMs };
  }
  return null;
}

/** Chance lifts fewer than one point in a thousand this far, so it does not explain one in a hundred. */
const spikes = { standardErrors: 3.2, minShareOfPoints: 0.01 };

/**
 * Returns single points that stand out too little to count alone, if there are many of them, as after regular pauses.
 */
function spikesIn(points: Points, shares: readonly Share[]): readonly Points[] {
  const all = sumOfShares(shares);
  const found = stretchesOf(
    points,
    (_, at) => shares[at]!.bad >= minBad && lead(shares[at]!, all) >= spikes.standardErrors,
  ).filter(isBrief);
  return found.length >= Math.max(minWaves, points.length * spikes.minShareOfPoints) ? found : [];
}

/**
 * Looks for too many requests above a limit, and doubles the limit until none are left. So it sees any part of the
 * tail.
 */
function* slowStretches(points: Points, asked: readonly Limit[]): Passes<readonly Points[]> {
  const count = Math.min(maxParts, secondsIn(points) / minSeconds, total(points, 'timed') / minResponses);
  if (count < 2) return [];
  const quietMs = Math.min(...partsOf(points, Math.floor(count)).map(medianMs));
  const slow = new Set<Point>();
  const { ratio, riseMs } = asked[0]!;
  const halfwayMs = quietMs * Math.sqrt(ratio) + riseMs / 2;
  for (let ms = halfwayMs; slowerThan(points, ms).bad >= minBad; ms *= limitFactor) {
    const shares = sharesSlowerThan(points, ms);
    const stretches = [...slices(points, raisedRanges(shares)), ...(asked === limits ? spikesIn(points, shares) : [])];
    if (stretches.length > 0) yield;
    const fresh = stretches.filter((stretch) => stretch.some((point) => !slow.has(point)));
    const rest = fresh.length === 0 ? [] : outside(points, stretches.map(timeOf)).filter((point) => !slow.has(point));
    for (const stretch of fresh)
      for (const point of slowCore(stretch, contrastOf(stretch, rest, isBrief(stretch) ? briefLimits : asked)))
        slow.add(point);
  }
  return stretchesOf(points, (point) => slow.has(point));
}

/** A low limit also takes in ordinary points beside the trouble. This leaves out the ends that have no slow request. */
function slowCore(stretch: Points, figures: CourseFigures | null): Points {
  if (figures === null) return [];
  const isSlow = sharesSlowerThan(stretch, Math.sqrt(middle.ratio) * figures.usualMs!).map(({ bad }) => bad > 0);
  return stretch.slice(isSlow.indexOf(true), isSlow.lastIndexOf(true) + 1);
}

/** Users that move in step can all reach a quick step at once, but a trouble goes on while its slow requests still wait. */
function acrossLulls(stretches: readonly Points[], points: Points, { isClosed }: Subject): readonly Points[] {
  if (!isClosed) return stretches;
  const lulls = stretches.slice(1).flatMap((next, at) => {
    const lull = { fromMs: timeOf(stretches[at]!).toMs, toMs: timeOf(next).fromMs };
    return stretches[at]!.some((point) => point.toMs + slowestMs([point]) > lull.toMs) ? within(points, lull) : [];
  });
  const slow = new Set([...stretches.flat(), ...lulls]);
  return stretchesOf(points, (point) => slow.has(point));
}

/** A step that gets no requests for a while, because an earlier step fails, is not slow in that time. */
function cutAtPauses(stretch: Points): readonly Points[] {
  const pieces: Point[][] = [];
  const maxPauseMs = 1_000 * Math.max(minSeconds, minResponses / rateOf(stretch, 'timed'));
  for (const [at, point] of stretch.entries()) {
    const before = stretch[at - 1];
    if (before && point.fromMs - before.toMs < maxPauseMs + slowestMs([before])) pieces.at(-1)!.push(point);
    else pieces.push([point]);
  }
  return pieces;
}

/**
 * Finds the stretches in which requests were slow, outside the times that are `explained`. Each point must have times.
 */
export function* slowSpells(
  timed: Points,
  explained: readonly TimeSpan[],
  failures: readonly TimeSpan[],
  subject: Subject,
): Passes<readonly Episode[]> {
  const points = outside(timed, explained);
  const slow = new Set(acrossLulls(yield* slowStretches(points, limits), points, subject).flat());
  const quick = points.filter((point) => !slow.has(point));
  // Failures distort the times, so they are part of the usual ones only if little else is left.
  const sound = outside(quick, failures);
  const ordinary = total(sound, 'timed') >= minUsualResponses && secondsIn(sound) >= minSeconds ? sound : quick;
  if (slow.size === 0 || secondsIn(ordinary) < minSeconds) return [];
  const stretches = stretchesOf(timed, (point) => slow.has(point)).flatMap(cutAtPauses);
  const calm = between(timed, [...explained, ...stretches.map(timeOf)]);
  const peaks: (readonly Points[])[] = [];
  for (const stretch of stretches)
    peaks.push(acrossLulls(yield* slowStretches(stretch, strictLimits), stretch, subject));
  const spells = stretches.flatMap((stretch, at) => {
    const usual = beside(timeOf(stretch), calm);
    const worse = peaks[at]!.filter((piece) => {
      const [own, rest] = [piece, outside(stretch, [timeOf(piece)])].map((some) => contrastOf(some, ordinary, limits));
      return (
        !isBrief(piece) &&
        own &&
        (own.percentile !== rest?.percentile || own.slowMs! > middle.ratio * (rest?.slowMs ?? 0))
      );
    });
    return cutAt(stretch, worse).flatMap((worst): Episode[] => {
      const figures = contrastOf(worst, ordinary, isBrief(worst) ? briefLimits : limits);
      if (figures === null) return [];
      const before = { fromMs: subject.points[0]!.fromMs, toMs: worst[0]!.fromMs };
      const isStart =
        stretches.length <= minWaves &&
        stretch.at(-1) !== timed.at(-1) &&
        secondsIn(subject.points.filter((point) => !point.isDelayed && overlap(point, before))) <= 1;
      // A slow start says that the target was well afterwards.
      const hasWarmedUp = isStart && subject.doubts.every(({ toMs }) => toMs <= worst.at(-1)!.toMs);
      const code = figures.percentile ? 'target_slow_tail' : hasWarmedUp ? 'target_slow_start' : 'target_slow';
      return [{ code, subject, ...timeOf(worst), ...(isStart && { fromMs: before.fromMs }), worst, usual, figures }];
    });
  });
  return stretches.length >= minWaves && spells.length >= minWaves
    ? spells
    : spells.filter(({ worst }) => !isBrief(worst));
}
