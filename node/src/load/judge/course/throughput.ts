import { sumBy } from '../../../lib/sum.ts';
import { mergeHistograms, percentilesOf } from '../../measure/histogram/log-histogram.ts';
import { stuckIn } from '../../measure/timeline/stalls.ts';
import type { TimeSpan } from '../../result/rates.ts';
import { drainedAtMs, type Growth, judgeGrowth, queuesIn } from './backlog.ts';
import {
  during,
  medianOf,
  partsOf,
  rateOf,
  secondsIn,
  secondsOf,
  timeOf,
  total,
  unusualStretches,
} from './division.ts';
import { type Episode, minResponses, minSeconds, type Subject } from './episode.ts';
import { meanMs, medianMs, percentileMs, type Point, type Points } from './points.ts';

/** A smaller gap between the load and the throughput does not show in the chart, and is told by its times. */
const minExcess = 1.05;
/** A queue makes responses at least this many times slower. Without that, requests hang or were dropped for another reason. */
const minSlowdown = 1.7;
/** Below this share of its throughput, a target has stopped serving. That is a stall, or an episode of failures. */
const minServing = 0.25;
/** A shorter time has no throughput to speak of, and is told by its times. */
const minLevelSeconds = 5;

const shedOf = ({ dropped, timeouts }: Point): number => dropped + timeouts;
/** The median ignores the dips that a lost node or a short outage leaves. */
const servedIn = (points: Points): number => medianOf(partsOf(points, 3).map((part) => rateOf(part, 'succeeded')));

/** Finds the stretches in which the target kept responding, but fell further and further behind. */
export function overloadsIn(subject: Subject): readonly Episode[] {
  // Users wait for their responses, so they offer no more than the target serves.
  const points = subject.isClosed ? [] : subject.points.filter(({ isPartial }) => !isPartial);
  return queuesIn(points, shedOf).flatMap((queue) => {
    const usual = pointsBefore(queue.points, points);
    return whileServing(queue.points)
      .map(fromOnset)
      .filter((worst) => isOverload(worst, usual))
      .flatMap((worst) => overloadOf(worst, usual, points, subject) ?? []);
  });
}

/** A backlog counts from when requests take this many times longer. Before that, it may be an accident of counting. */
const minWaitFactor = 1.3;

/** A time in which a backlog grew, and when it was gone again. */
export interface Backlog extends TimeSpan {
  readonly growth: Growth;
  readonly drainedMs: number;
}

/** Lists every backlog that grew, also those that are too small or too doubtful for an episode. They rule out good news. */
export function backlogsOf(subject: Subject): readonly Backlog[] {
  const whole = subject.points.filter(({ isPartial }) => !isPartial);
  return queuesIn(whole, ({ timeouts }) => timeouts).flatMap(({ points, growth }) => {
    const usualMs = Math.min(usualMeanMs(pointsBefore(points, whole)) || 0, (maxSpread / 2) * percentileMs(points, 25));
    const isSlow = (some: Points): boolean => meanMs(some) > minWaitFactor * usualMs;
    if (!partsOf(points, 2).some(isSlow)) return [];
    const { fromMs } = points.find((point) => isSlow([point]))!;
    return { ...timeOf(points), fromMs, growth, drainedMs: drainedAtMs(points, [...whole, ...subject.afterLoad]) };
  });
}

/** Returns the points with times before a queue. If it begins with the run, the earliest times stand for them. */
const pointsBefore = (queue: Points, points: Points): Points =>
  points
    .filter(({ timed, isDelayed }) => timed > 0 && !isDelayed)
    .filter(({ toMs }, at) => at === 0 || toMs <= queue[0]!.fromMs);

function isOverload(points: Points, usual: Points): boolean {
  if (usual.length === 0 || secondsIn(points) < minLevelSeconds || total(points, 'succeeded') < minResponses)
    return false;
  if (judgeGrowth(points, shedOf) !== 'clear' || total(points, 'offered') < total(points, 'succeeded') * minExcess)
    return false;
  const thirds = partsOf(points, 3);
  const rates = thirds.map((third) => rateOf(third, 'succeeded'));
  // A queue that serves the newest first is at its worst from the start, but then its times lie far apart.
  const isSlower =
    thirds.some((third) => meanMs(third) > minSlowdown * usualMeanMs(usual)) ||
    percentileMs(points, 95) > maxSpread * percentileMs(points, 25);
  return isSlower && Math.min(...rates) > minServing * Math.max(...rates) && !isJump(points);
}

/** The median over several parts leaves out earlier trouble. */
const usualMeanMs = (usual: Points): number =>
  medianOf(partsOf(usual, Math.min(5, total(usual, 'timed') / minResponses)).map(meanMs));

function overloadOf(worst: Points, usual: Points, points: Points, subject: Subject): Episode | null {
  const all = [...subject.points, ...subject.afterLoad];
  const [servedPerSecond, offeredPerSecond] = [rateOf(worst, 'succeeded'), rateOf(worst, 'offered')];
  // A backlog shows only once responses have arrived, so a few seconds before it are part of it if their load was as high.
  const early = points.slice(0, points.indexOf(worst[0]!));
  const isFromStart = secondsIn(early) < minSeconds && rateOf(early, 'offered') > servedPerSecond;
  const { fromMs } = (isFromStart ? early : worst)[0]!;
  const toMs = points[points.indexOf(worst.at(-1)!) + 1]?.fromMs ?? timeOf(subject.points).toMs;
  const drainedMs = Math.max(
    toMs,
    Math.min(drainedAtMs(worst, all), toMs + percentileMs(worst.slice(-1), 100) || Infinity),
  );
  const answered = all.filter(({ succeeded, isDelayed }) => succeeded > 0 && !isDelayed);
  const answers = during(answered, { fromMs, toMs: drainedMs });
  const before = answered.filter((point, at) => at === 0 || point.toMs <= timeOf(usual).toMs);
  // If all responses stay quick, the other requests hang, as they do on one dead server among several.
  if (!(Math.max(...answers.map(answeredMeanMs)) > minSlowdown * medianOf(before.map(answeredMeanMs)))) return null;
  const figures = { servedPerSecond, offeredPerSecond, slowMs: Math.max(...answers.map(shownP95Ms)) };
  return { code: 'target_overloaded', subject, fromMs, toMs, drainedMs, worst, usual, figures };
}

/** The times of a slow target lie within this factor of each other. An unfair queue spreads them much further. */
const maxSpread = 10;

/** After a jump in its times, a target falls behind until the slower responses arrive. But its later requests wait no longer than the first. */
function isJump(points: Points): boolean {
  const [early = [], , late = []] = partsOf(points.slice(1), 3);
  const [quickMs, slowMs] = [percentileMs(points.slice(1), 25), percentileMs(points, 95)];
  return (
    secondsIn(points) < (2 * slowMs) / 1_000 + minSeconds &&
    slowMs < maxSpread * quickMs &&
    medianMs(late) < Math.sqrt(minSlowdown) * medianMs(early) &&
    sumBy(points, shedOf) === 0
  );
}

const answeredMeanMs = ({ span }: Point): number => percentilesOf(span.responseUs).mean;
const shownP95Ms = ({ span }: Point): number => percentilesOf(mergeHistograms([span.responseUs, stuckIn(span)])).p95;

/** Cuts out the times in which hardly anything was served, unless they are shorter than an episode. */
function whileServing(points: Points): readonly Points[] {
  const rates = partsOf(points, Math.min(points.length, total(points, 'succeeded') / minResponses)).map((part) =>
    rateOf(part, 'succeeded'),
  );
  const least = minServing * (medianOf(rates.filter((rate) => rate > 0)) ?? Infinity);
  return unusualStretches(points, (point) => point.succeeded - least * secondsOf(point), 1 + least * minSeconds);
}

/** Leaves out the first points if the load was still below the later throughput, or the throughput still above it. */
function fromOnset(points: Points): Points {
  const served = servedIn(partsOf(points, 2).at(-1)!);
  const evidenceOf = (point: Point): number => {
    const excess = point.offered - served * secondsOf(point);
    return Math.min(excess, point.offered - point.succeeded - excess / 2);
  };
  let [first, lowest, sum] = [0, 0, 0];
  for (const [at, point] of points.entries()) if ((sum += evidenceOf(point)) < lowest) [first, lowest] = [at + 1, sum];
  return first < points.length / 2 ? points.slice(first) : points;
}

/** The search for the number of users at which the throughput stops rising. */
const knee = {
  /** The bend is round, so the users between these multiples of the knee belong to neither side. */
  below: 0.85,
  above: 1.1,
  /** The estimate settles within this many rounds. */
  rounds: 8,
  /** Only a knee below this share of the most users shows a level beyond it. */
  maxShare: 0.8,
};

/** Returns an episode if the throughput rose with the users up to some number, and then only the times did. */
export function saturationIn(points: Points, subject: Subject): Episode | null {
  const usersOf = (point: Point): number => point.users / secondsOf(point);
  const active = points.filter(({ users, isPartial, isDelayed }) => users > 0 && !isDelayed && !isPartial);
  const mostUsers = Math.max(...active.map(usersOf));
  const between = (low: number, high: number): Points =>
    active.filter((point) => usersOf(point) > low && usersOf(point) <= high);
  const worst = between(knee.below * mostUsers, mostUsers);
  if (worst.length === 0) return null;
  // The knee is where the throughput of the first users, continued as a line, meets that of the most users.
  let users = mostUsers;
  let usual: Points = active;
  for (let round = 0; round < knee.rounds; round++) {
    const fewer = between(0, knee.below * users);
    if (total(fewer, 'timed') < minResponses) break;
    usual = fewer;
    users =
      (servedIn(between(Math.min(knee.above * users, knee.below * mostUsers), mostUsers)) * total(usual, 'users')) /
      total(usual, 'succeeded');
  }
  const beyond = between(users, mostUsers);
  const [fewer, more] = [between(users, (users + mostUsers) / 2), between((users + mostUsers) / 2, mostUsers)];
  if (
    !(users < knee.maxShare * mostUsers) ||
    secondsIn(beyond) < minLevelSeconds ||
    total(beyond, 'timed') < 4 * minResponses
  )
    return null;
  const riseOf = (amount: 'users' | 'succeeded'): number => Math.log(rateOf(more, amount) / rateOf(fewer, amount));
  const isLevel = Math.abs(riseOf('succeeded')) < riseOf('users') / 2;
  const isSlower =
    Math.log(medianMs(more) / medianMs(fewer)) > riseOf('users') / 2 && medianMs(worst) > 2 * medianMs(usual);
  const isUnbroken = secondsIn(beyond) > knee.below * secondsOf(timeOf(beyond));
  if (!isLevel || !isSlower || !isUnbroken) return null;
  const times = { usualMs: medianMs(usual), slowMs: medianMs(worst) };
  const figures = {
    servedPerSecond: servedIn(beyond),
    users: Math.max(1, Math.round(users)),
    mostUsers: Math.round(mostUsers),
    ...times,
  };
  const before = usual.filter(({ toMs }) => toMs <= beyond[0]!.fromMs);
  return before.length === 0
    ? null
    : { code: 'target_saturated', subject, ...timeOf(beyond), worst, usual: before, figures };
}
