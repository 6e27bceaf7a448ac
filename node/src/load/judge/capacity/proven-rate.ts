import { overlap, type TimeSpan } from '../../result/rates.ts';
import { type Backlog, backlogsIn } from '../course/backlogs.ts';
import { during, following, medianOf, partsOf, rateOf, secondsIn, total } from '../course/division.ts';
import {
  type Course,
  type Episode,
  isFailure,
  isStall,
  minResponses,
  ordinaryFactor,
  slowMsOf,
  type Subject,
} from '../course/episode.ts';
import { failureIn, isRefusal, refusesIn } from '../course/failures.ts';
import { episodesOf } from '../course/find-episodes.ts';
import { growthIn, isBusy, mayIdle } from '../course/open-work.ts';
import { endedIn, failedShareOf, meanMs, medianMs, percentileMs } from '../course/points.ts';
import { pointsBefore, usualMeanMs } from '../course/throughput.ts';

// Says which rate a few seconds of a growing load prove, by the course of the whole run.

/**
 * On a ramp, the responses trail the arrivals. The rate that held may exceed the one that was served by this factor.
 */
const maxLead = 1.03;
/**
 * A queue takes a while to show, so a rate does not count if the target later turned out to serve less. If the rate was
 * higher by more than this factor, the target has lost capacity since.
 */
const maxUnnoticedExcess = 1.5;
/** A window in which less of the load ended shows too little of what that load does. */
const minServedShare = 0.5;
/**
 * A busy step that is this much slower than usual may be at its limit. It may then have served a few requests quickly
 * by luck, so their standard error is taken off, as far as it exceeds the tolerance of the estimate.
 */
const strain = { slowdown: 1.3, standardErrors: 1.2, tolerance: 0.08 };

/** The iterations a second that a subject served while it had more than enough work. */
interface Limit extends TimeSpan {
  readonly subject: Subject;
  readonly perSecond: number;
}

export interface Proof {
  /** The iterations a second with which every step was seen to keep up. Null if the window proves no rate. */
  readonly perSecond: number | null;
  /** The subject that certainly fell behind, if one did. */
  readonly behind: Subject | undefined;
}

/**
 * Returns a judge for the windows of the load `whole`. It takes a window, and the iterations a second that started in
 * it.
 */
export function rateProver(course: Course, whole: Subject): (time: TimeSpan, started: number) => Proof {
  // The mix of several loads may change, so their requests say nothing about their iterations.
  const parts = course.subjects.filter(
    ({ kind, loads }) => kind !== 'region' && new Set([...loads, ...whole.loads]).size === 1,
  );
  const backlogs = backlogsIn(course);
  const certain = backlogs.filter(({ isCertain, subject }) => isCertain && parts.includes(subject));
  const queues = certain.flatMap(limitOfQueue);
  const lasting = certain.filter(({ drainedMs, subject }) => drainedMs >= subject.endMs).flatMap(limitOfQueue);
  const limits = [...parts.flatMap(episodesOf).flatMap(limitOfEpisode), ...lasting];
  const waited = course.episodes.filter((each) => !isFailure(each) || total(each.worst, 'timeouts') > 0);
  const suspects = new Set([...waited, ...backlogs].map(({ subject }) => subject)).add(whole);
  // A target can serve new requests at full speed while it starves the old ones.
  const hanging = course.episodes
    .filter(isStall)
    .map((each) => ({ fromMs: each.fromMs, toMs: each.fromMs + slowMsOf(each) }));
  return (time, started) => {
    // A queue that begins about here shows what its subject can serve, more exactly than it shows when that was
    // reached.
    const ahead = queues.filter(
      ({ fromMs, perSecond, subject }) =>
        isStillShort(subject, time) && started <= perSecond && fromMs > time.fromMs && fromMs < following(time).toMs,
    );
    const isCovered = ({ steps }: Subject): boolean =>
      ahead.some(({ subject }) => subject.steps.length === steps.length && subject.steps[0] === steps[0]);
    const met = backlogs.filter(
      (each) =>
        overlap(each, time) &&
        !(each.fromMs > time.fromMs && (isCovered(each.subject) || (ahead.length > 0 && each.subject.kind !== 'step'))),
    );
    if (met.length > 0 || hanging.some((each) => overlap(each, time)))
      return { perSecond: null, behind: met.find(({ isCertain, mayBeChance }) => isCertain && !mayBeChance)?.subject };
    // Slow responses can arrive in a wave, so they are counted for at least as long as they take.
    const fromMs = Math.min(time.fromMs, time.toMs - (percentileMs(during(whole.points, time), 95) || 0));
    const served = Math.min(
      ...parts.map((part) => (isCovered(part) ? Infinity : servedRate(part, { ...time, fromMs }, suspects.has(part)))),
    );
    const rate = started <= served * maxLead ? started : served;
    const isTooHigh = limits.some(
      ({ toMs, perSecond }) => toMs > time.fromMs && rate > perSecond && rate < perSecond * maxUnnoticedExcess,
    );
    const isBurst =
      isFollowedByRefusals(whole, time) &&
      !limits.some(({ toMs, perSecond }) => toMs > time.fromMs && rate <= perSecond);
    return {
      perSecond: rate > started * minServedShare && !isTooHigh && !isBurst && !inheritsWork(whole, time) ? rate : null,
      behind: undefined,
    };
  };
}

/** A window may hold the very beginning of a queue: a request or two, plus this share of its load, and little delay. */
const beginning = { requests: 2, share: 0.03, slowdown: 2 };

function isStillShort(subject: Subject, time: TimeSpan): boolean {
  const points = during(subject.points, time);
  if (points.length === 0 || growthIn(points) > beginning.requests + beginning.share * total(points, 'jobs'))
    return false;
  return medianMs(points) < beginning.slowdown * usualMeanMs(pointsBefore(points, subject.points));
}

/** A rate limit lets a burst pass, so its refusals come up to this many windows after the rate exceeded it. */
const burstWindows = 2;
/**
 * Stray failures with the status of a refusal are no limit, so they must exceed those at the lowest load by this share.
 */
const strayShare = 0.005;
/** The first of this many parts of a growing load is low, and still has enough requests to show stray failures. */
const strayParts = 4;

function isFollowedByRefusals({ points, steps }: Subject, time: TimeSpan): boolean {
  const own = during(points, time);
  const next = during(points, { ...time, toMs: time.toMs + burstWindows * (time.toMs - time.fromMs) });
  // After a jump, the refusals are those of the higher load.
  const hasJumped =
    rateOf(next.slice(own.length).slice(0, own.length), 'offered') > maxUnnoticedExcess * rateOf(own, 'offered');
  return (
    !hasJumped &&
    total(next, 'failed') > 1 &&
    failedShareOf(next) > strayShare + (failedShareOf(partsOf(points, strayParts)[0]!) || 0) &&
    isRefusal(failureIn(next, steps).status)
  );
}

/** Returns whether far more requests were open than the window's own load explains (Little's law). */
function inheritsWork({ points }: Subject, time: TimeSpan): boolean {
  const own = during(points, time);
  return (
    total(own, 'open') / own.length > minResponses + (ordinaryFactor * rateOf(own, 'arrived') * meanMs(own)) / 1_000
  );
}

function limitOfQueue(backlog: Backlog): readonly Limit[] {
  const { points, requestsPerIteration } = backlog.subject;
  const own = during(points, backlog);
  return total(own, 'succeeded') < minResponses
    ? []
    : [{ ...backlog, perSecond: rateOf(own, 'succeeded') / requestsPerIteration }];
}

function limitOfEpisode(episode: Episode): readonly Limit[] {
  const { code, worst, subject } = episode;
  const refuses = code === 'target_capped' || (isFailure(episode) && refusesIn(worst, subject));
  // Refusals in one step take the requests away from the steps after it.
  if (code !== 'target_overloaded' && !(refuses && subject.kind !== 'step')) return [];
  const served = episode.figures.servedPerSecond ?? medianOf(worst.map((point) => rateOf([point], 'succeeded')));
  return [{ ...episode, perSecond: served / subject.requestsPerIteration }];
}

/**
 * Returns the iterations a second that a subject has shown it can serve, or Infinity if it clearly had room. That may be
 * fewer than started: a late step of a journey meets a rising load later, and chance may have spared a rare step.
 */
function servedRate(subject: Subject, time: TimeSpan, isSuspect: boolean): number {
  const points = during(subject.points, time);
  // A rare step that queues at some time of the run may have no calm time to compare with.
  const isRare = isSuspect && subject.kind === 'step' && endedIn(points) < minResponses;
  const isStrained =
    isBusy(points) && (isRare || meanMs(points) > strain.slowdown * usualMeanMs(pointsBefore(points, subject.points)));
  const isGrowing = growthIn(points) > beginning.requests + strain.tolerance * total(points, 'jobs');
  if (!isSuspect && !isStrained && !isGrowing) return Infinity;
  const luck = isStrained ? Math.max(0, strain.standardErrors / Math.sqrt(endedIn(points)) - strain.tolerance) : 0;
  // A stream is served while it is open.
  const served = subject.steps.some(mayIdle) ? total(points, 'arrived') - total(points, 'queued') : endedIn(points);
  return ((1 - luck) * served) / secondsIn(points) / subject.requestsPerIteration || 0;
}
