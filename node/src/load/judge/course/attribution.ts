import { sumBy } from '../../../lib/sum.ts';
import { overlap } from '../../result/rates.ts';
import { during, edgePoints, isMost, secondsOf, sharedSeconds, timeOf, total, widened, within } from './division.ts';
import { minBad, sumOfShares, valueOf } from './shares.ts';
import {
  type Episode,
  hasThroughput,
  isFailure,
  isStall,
  minResponses,
  minSeconds,
  ordinaryFactor,
  periodMsOf,
  reachOf,
  slowdownOf,
  slowMsOf,
  type Subject,
  victimsOf,
} from './episode.ts';
import { medianMs, percentileMs, type Points, quickMs, slowestMs, upperQuartileMs } from './points.ts';

// Compares the timelines of a run's parts, to find out where a trouble belongs.

/** Trouble in more steps than this is told of the run, and further steps with the same trouble are not named. */
export const maxStepsNamed = 2;
/** Trouble of this many times the size is another trouble. */
export const clearFactor = 3;
/** Any part has a few bad requests. It was spared if their share rose by less than this part of the sufferers' rise. */
const maxSparedShare = 1 / 9;

/** The other parts have some open requests too, so a queue is that of one part from this share on. */
export const minOwnedShare = 0.75;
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
  // The longest wait of a stall cannot be compared with a median.
  if (
    isStall(episode) &&
    other.code === 'target_slow' &&
    slowMsOf(episode) < clearFactor * upperQuartileMs(other.worst)
  )
    return false;
  return slowMsOf(episode) > clearFactor * slowMsOf(other) && slowdownOf(episode) > clearFactor * slowdownOf(other);
}

/** Returns whether a few parts show the trouble themselves, while the others were spared. */
export function isOfParts(episode: Episode, parts: readonly Subject[], found: readonly Episode[]): boolean {
  const own = found.filter((each) => parts.includes(each.subject) && isAlike(each, episode) && !addsTo(episode, each));
  const suffering = new Set(own.map(({ subject }) => subject));
  const kind = parts[0]?.kind;
  // A region that is the last to send has all of any trouble, so it takes another region that went on and was spared.
  const lastMs = Math.min(episode.toMs, episode.subject.endMs - 1_000 * minSeconds);
  const isWitness = (part: Subject): boolean =>
    !suffering.has(part) && part.points.some(({ toMs, arrived }) => toMs >= lastMs && arrived > 0);
  if (kind === 'region' && !parts.some(isWitness)) return false;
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
  // Users that wait in one queue leave a step without responses for a while, which only the run shows to be no stall.
  if (episode.code === 'target_slow' && episode.subject.isClosed && suffering.size > 1 && own.some(isStall))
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
    const core = timeOf(episode.worst.length > edgePoints ? episode.worst.slice(1, -1) : episode.worst);
    const worst = victims(some.flatMap(({ points }) => within(points, core)));
    const usual = victims(some.flatMap((part) => pointsAt(part, episode.usual)));
    return worst.count < minBad ? NaN : valueOf(worst) - (valueOf(usual) || 0);
  };
  const others = parts.filter((each) => !suffering.has(each));
  const ofOthers = riseIn(others);
  // Users that all wait in one step send nothing to the others.
  if (Number.isNaN(ofOthers) && kind === 'step' && isStall(episode) && episode.subject.isClosed)
    return suffering.size === 1 && own.some(isStall) && !others.some((step) => waitedLong(step, episode));
  // The rates of the run would include those of a load that has nothing to do with the trouble.
  return Number.isNaN(ofOthers) ? kind === 'load' : ofOthers < maxSparedShare * (riseIn([...suffering]) || 1);
}

export const pointsAt = ({ points }: Subject, time: Points): Points =>
  time.length === 0 ? [] : during(points, timeOf(time));

/** Trouble is not told if another mix of requests explains this share of it. */
const maxShareOfMix = 0.4;
/** The quickest responses of a region show its distance best. */
const roundTripPercentile = 10;
/** A median can jump by the whole distance between two regions, while the mean moves by only this share of it. */
const distanceShare = 0.5;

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
    ? distanceShare * (figures.slowMs! - figures.usualMs!)
    : valueOf(victims(worst)) - valueOf(victims(usual));
  return expected! - before! > maxShareOfMix * rise;
}

function waitedLong(step: Subject, stall: Episode): boolean {
  const then = during(step.points, widened(stall, periodMsOf(stall)));
  const longestMs = slowestMs(then);
  // Under many more users, most requests of a step may be those of the trouble.
  const usualMs = Math.min(quickMs(step.points), medianMs(pointsAt(step, stall.usual)) || Infinity);
  return isMost(longestMs, slowMsOf(stall)) && (total(then, 'unanswered') > 0 || longestMs > clearFactor * usualMs);
}

/** Returns the step that a delay of several steps lengthened far more than any other, if there is one. */
export function hardestHit(episode: Episode, subjects: readonly Subject[]): Subject | undefined {
  const { subject, usual } = episode;
  if (isFailure(episode) || subject.kind === 'region' || subject.steps.length < 2) return undefined;
  const [first, second] = subjects
    .filter(({ kind, steps }) => kind === 'step' && subject.steps.includes(steps[0]!))
    .map((step) => {
      const [then, before] = [during(step.points, episode), pointsAt(step, usual)];
      const addedMs = medianMs(then) - (medianMs(before) || quickMs(step.points)) || 0;
      return { step, addedMs, isClear: total(then, 'timed') >= minResponses && addedMs > slowMsOf(episode) / 2 };
    })
    .sort((one, other) => other.addedMs - one.addedMs);
  return second && first!.isClear && first!.addedMs > ordinaryFactor * second.addedMs ? first!.step : undefined;
}
