import { sumBy } from '../../../lib/sum.ts';
import { during, overlap, secondsOf, sharedSeconds, timeOf, total, widened, within } from './division.ts';
import { minBad, sumOfShares, valueOf } from './shares.ts';
import {
  type Episode,
  hasThroughput,
  isBrief,
  isFailure,
  isStall,
  minSeconds,
  ordinaryFactor,
  periodMsOf,
  reachOf,
  slowdownOf,
  slowMsOf,
  type Subject,
  victimsOf,
} from './episode.ts';
import { failedShareOf, meanMs, percentileMs, type Points, quickMs } from './points.ts';

// Compares the timelines of a run's parts, to find out where a trouble belongs.

/** Trouble in more steps than this is told of the run, and further steps with the same trouble are not named. */
export const maxStepsNamed = 2;
/** Trouble of this many times the size is another trouble. */
const clearFactor = 3;
/** Any part has a few bad requests. It was spared if their share rose by less than this part of the sufferers' rise. */
const maxSparedShare = 1 / 9;

/** The other parts have some open requests too, so a queue is that of one part from this share on. */
const minOwnedShare = 0.75;
/** The edges of the same trouble differ from one timeline to the next. */
const minCoveredShare = 0.6;

/** Returns whether two episodes are at the same time, and both of failures or both of delays. */
export const isAlike = (one: Episode, other: Episode): boolean =>
  isFailure(one) === isFailure(other) && overlap(reachOf(one), reachOf(other));

/** Returns whether most of an episode lies within others, as far as the widths of their periods can tell. */
export const isCovered = (episode: Episode, others: readonly Episode[]): boolean =>
  sumBy(others, (each) => sharedSeconds(episode, widened(reachOf(each), periodMsOf(episode)))) >
  secondsOf(episode) * minCoveredShare;

/** Returns whether an episode says much more than another at the same time. */
export function addsTo(episode: Episode, other: Episode): boolean {
  if (isFailure(episode))
    return !hasThroughput(other) && episode.figures.failedShare! > clearFactor * other.figures.failedShare!;
  if (hasThroughput(episode) && !hasThroughput(other)) return !other.isSilent;
  return slowMsOf(episode) > clearFactor * slowMsOf(other) && slowdownOf(episode) > clearFactor * slowdownOf(other);
}

/** A shorter lead may come from the widths of the periods alone. */
export const leadMsOf = (episode: Episode): number => Math.max(1_000 * minSeconds, 2 * periodMsOf(episode));

/** Returns whether a step was in trouble while the others were still well, so that it may be the cause of theirs. */
export function brokeFirst(episode: Episode, found: readonly Episode[], steps: readonly Subject[]): boolean {
  const { subject, fromMs, usual } = episode;
  if (subject.kind !== 'step') return false;
  const followers = found.filter(
    (each) => each.subject.kind === 'step' && each.subject !== subject && isAlike(each, episode),
  );
  const time = { fromMs, toMs: Math.min(episode.toMs, ...followers.map((each) => each.fromMs)) };
  if (time.toMs - fromMs < leadMsOf(episode)) return false;
  const others = steps.filter((each) => each !== subject);
  const theirs = others.flatMap(({ points }) => during(points, time));
  // The edges may lie outside the trouble.
  const core = widened(time, -Math.min(periodMsOf(episode), leadMsOf(episode) / 3));
  if (
    total(
      theirs.filter((point) => overlap(point, core)),
      'succeeded',
    ) < minBad
  )
    return false;
  // A queue that all steps share shows first in the quickest of them, but it adds the same time to each.
  const levelOf = isFailure(episode) ? failedShareOf : meanMs;
  const riseOf = (then: Points, before: Points): number => levelOf(then) - (levelOf(before) || 0);
  const own = during(subject.points, time);
  // If the trouble began with the run, only the quick responses show the usual time.
  const rise = isBrief(usual) && !isFailure(episode) ? meanMs(own) - ordinaryFactor * quickMs(own) : 0;
  const theirUsual = others.flatMap((each) => pointsAt(each, usual));
  return Math.max(rise, riseOf(own, usual)) > clearFactor * Math.abs(riseOf(theirs, theirUsual));
}

/** Returns whether a few parts show the trouble themselves, while the others got requests and were spared. */
export function isOfParts(episode: Episode, parts: readonly Subject[], found: readonly Episode[]): boolean {
  const own = found.filter((each) => parts.includes(each.subject) && isAlike(each, episode) && !addsTo(episode, each));
  const suffering = new Set(own.map(({ subject }) => subject));
  const kind = parts[0]?.kind;
  // The other parts may have troubles of their own, but the queue belongs to the part that has nearly all of it.
  const backlogIn = ({ subject }: Episode): number =>
    sumBy(during(subject.points, episode), ({ queued, timeouts }) => queued + timeouts);
  const queues =
    episode.code === 'target_overloaded'
      ? own.filter((each) => each.code === episode.code || (each.isSilent && isCovered(episode, [each])))
      : [];
  if (queues.length === 1 && isCovered(episode, queues) && backlogIn(queues[0]!) > minOwnedShare * backlogIn(episode))
    return true;
  if (suffering.size > (kind === 'step' && !hasThroughput(episode) ? maxStepsNamed : 1) || !isCovered(episode, own))
    return false;
  // Trouble in one step of one region is told of the region.
  if (
    episode.subject.kind === 'region' &&
    found.every((each) => each.subject.kind !== 'region' || each.subject === episode.subject || !isAlike(each, episode))
  )
    return false;
  const victims = victimsOf(episode);
  const riseIn = (some: readonly Subject[]): number => {
    // The edges may lie outside the trouble.
    const core = timeOf(episode.worst.length > 2 ? episode.worst.slice(1, -1) : episode.worst);
    const worst = victims(some.flatMap(({ points }) => within(points, core)));
    const usual = victims(some.flatMap((part) => pointsAt(part, episode.usual)));
    return worst.count < minBad ? NaN : valueOf(worst) - (valueOf(usual) || 0);
  };
  const ofOthers = riseIn(parts.filter((each) => !suffering.has(each)));
  // The rates of the run would include those of a load that has nothing to do with the trouble.
  return Number.isNaN(ofOthers) ? kind === 'load' : ofOthers < maxSparedShare * (riseIn([...suffering]) || 1);
}

const pointsAt = ({ points }: Subject, time: Points): Points => (time.length === 0 ? [] : during(points, timeOf(time)));

/** Trouble is not told if another mix of requests explains this share of it. */
const maxShareOfMix = 0.4;
/** The quickest responses of a region show its distance best. */
const roundTripPercentile = 10;

/**
 * Returns whether the figures changed only because other steps or regions made the requests. For example, the times of a
 * run rise when its users reach a slow step, or when it loses the nodes that are nearest to the target.
 */
export function isChangeOfMix(episode: Episode, parts: readonly Subject[]): boolean {
  const { subject, worst, usual, figures } = episode;
  if (parts.length < 2 || parts.includes(subject) || (hasThroughput(episode) && subject.loads.length === 1))
    return false;
  // A step that always takes seconds looks like a stall among quick ones.
  if (isStall(episode)) return parts[0]!.kind === 'step' && !parts.some((part) => waitedLong(part, episode));
  const victims = victimsOf(episode);
  const isDistance = subject.kind !== 'run' && parts[0]!.kind === 'region' && !isFailure(episode);
  const mixes = parts.map((part) => {
    const [then, before] = [pointsAt(part, worst), pointsAt(part, usual)];
    const known = victims(before).count >= minBad ? before : part.points;
    // A longer round trip adds the same time to every step, which matters most to the quickest.
    const value = (isDistance ? percentileMs(known, roundTripPercentile) : valueOf(victims(known))) || 0;
    return [then, before].map(victims).map(({ count }) => ({ bad: count * value, count }));
  });
  const [expected, before] = [0, 1].map((at) => valueOf(sumOfShares(mixes.map((each) => each[at]!))));
  const rise = isDistance
    ? (figures.slowMs! - figures.usualMs!) / 2
    : valueOf(victims(worst)) - valueOf(victims(usual));
  return expected! - before! > maxShareOfMix * rise;
}

function waitedLong({ points }: Subject, stall: Episode): boolean {
  const then = during(points, widened(stall, periodMsOf(stall)));
  const longestMs = percentileMs(then, 100);
  return (
    longestMs > slowMsOf(stall) / 2 && (total(then, 'unanswered') > 0 || longestMs > clearFactor * quickMs(points))
  );
}
