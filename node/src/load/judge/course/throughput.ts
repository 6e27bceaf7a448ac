import { sumBy } from '../../../lib/sum.ts';
import { countOf } from '../../measure/histogram/log-histogram.ts';
import { shownPercentiles } from '../../measure/timeline/stalls.ts';
import { drainedAtMs, judgeGrowth, queuesIn } from './open-work.ts';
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
import { minBad } from './shares.ts';
import { type Episode, isBrief, minResponses, minSeconds, type Subject } from './episode.ts';
import { meanMs, medianMs, percentileMs, type Point, type Points, quickMs } from './points.ts';

/** A smaller gap between the load and the throughput does not show in the chart, and is told by its times. */
const minExcess = 1.05;
/**
 * A queue makes responses at least this many times slower. Without that, requests hang or were dropped for another
 * reason.
 */
const minSlowdown = 1.7;
/** Below this share of its throughput, a target has stopped serving. That is a stall, or an episode of failures. */
const minServing = 0.25;
/** A shorter time has no throughput to speak of, and is told by its times. */
export const minLevelSeconds = 5;
/** The throughput of a busy target varies, so this share of it still counts as full speed. */
const minDrainSpeed = 0.85;

type ShedOf = (point: Point) => number;

/** The median ignores the dips that a lost node or a short outage leaves. */
export const servedIn = (points: Points): number =>
  medianOf(partsOf(points, 3).map((part) => rateOf(part, 'succeeded')));

/**
 * Finds the stretches in which the target kept responding, but fell further and further behind. If it `sheds`, its
 * failures count as the overflow of a full queue.
 */
export function overloadsIn(subject: Subject, sheds: boolean): readonly Episode[] {
  const shedOf: ShedOf = ({ dropped, timeouts, failed }) => dropped + (sheds ? failed : timeouts);
  // Users wait for their responses, so they offer no more than the target serves.
  const points = subject.isClosed ? [] : subject.points.filter(({ isPartial }) => !isPartial);
  return queuesIn(points, shedOf).flatMap((queue) => {
    const usual = pointsBefore(queue.points, points);
    return whileServing(queue.points)
      .map((serving) => fromOnset(serving, usual))
      .filter((worst) => isOverload(worst, usual, shedOf))
      .flatMap((worst) => overloadOf(worst, usual, points, subject) ?? []);
  });
}

/** Returns the points with times before a queue. If it begins with the run, the earliest times stand for them. */
export const pointsBefore = (queue: Points, points: Points): Points =>
  points
    .filter(({ timed, isDelayed }) => timed > 0 && !isDelayed)
    .filter(({ toMs }, at) => at === 0 || toMs <= queue[0]!.fromMs);

function isOverload(points: Points, usual: Points, shedOf: ShedOf): boolean {
  if (usual.length === 0 || secondsIn(points) < minLevelSeconds || total(points, 'succeeded') < minResponses)
    return false;
  if (judgeGrowth(points, shedOf) !== 'clear' || total(points, 'offered') < total(points, 'succeeded') * minExcess)
    return false;
  if (points.every(({ open }) => open < minBad)) return false;
  const thirds = partsOf(points, 3);
  const rates = thirds.map((third) => rateOf(third, 'succeeded'));
  // A queue that serves the newest first is at its worst from the start, but then its times lie far apart.
  const isSlower =
    thirds.some((third) => meanMs(third) > minSlowdown * usualMeanMs(usual)) ||
    percentileMs(points, 95) > maxSpread * quickMs(points);
  return (
    isSlower && Math.min(...rates) > minServing * Math.max(...rates) && (sumBy(points, shedOf) > 0 || !isJump(points))
  );
}

/** The quickest of a few parts leaves out earlier trouble. Each has enough requests for a steady mean. */
const usualParts = { max: 5, minResponses: 20 };
export const usualMeanMs = (usual: Points): number =>
  Math.min(...partsOf(usual, Math.min(usualParts.max, total(usual, 'timed') / usualParts.minResponses)).map(meanMs));

function overloadOf(worst: Points, usual: Points, points: Points, subject: Subject): Episode | null {
  const all = [...subject.points, ...subject.afterLoad];
  const [servedPerSecond, offeredPerSecond] = [rateOf(worst, 'succeeded'), rateOf(worst, 'offered')];
  // A backlog shows only once responses have arrived, so a few seconds before it are part of it if their load was as
  // high.
  const early = points.slice(0, points.indexOf(worst[0]!));
  const isFromStart = secondsIn(early) < minSeconds && rateOf(early, 'offered') > servedPerSecond;
  const { fromMs } = (isFromStart ? early : worst)[0]!;
  const toMs = points[points.indexOf(worst.at(-1)!) + 1]?.fromMs ?? timeOf(subject.points).toMs;
  const emptyMs = Math.max(toMs, drainedAtMs(worst, all));
  const answeredMs = Math.min(emptyMs, toMs + percentileMs(worst.slice(-1), 100) || Infinity);
  // A backlog that the target works off at full speed is part of the overload. One that lingers is trouble of its own.
  const isWorkedOff =
    rateOf(during(all, { fromMs: toMs, toMs: emptyMs }), 'succeeded') > minDrainSpeed * servedPerSecond;
  const drainedMs = isWorkedOff && emptyMs < subject.endMs ? emptyMs : answeredMs;
  const answered = all.filter(({ succeeded, isDelayed }) => succeeded > 0 && !isDelayed);
  const answers = during(answered, { fromMs, toMs: answeredMs });
  const before = answered.filter((point, at) => at === 0 || point.toMs <= timeOf(usual).toMs);
  // If all responses stay quick, the other requests hang, as they do on one dead server among several.
  if (
    !(
      Math.max(...answers.map(answeredMeanMs)) >
      minSlowdown * Math.min(...partsOf(before, usualParts.max).map((part) => medianOf(part.map(answeredMeanMs))))
    )
  )
    return null;
  // A target that then serves the same load in full, with the same backlog, has only become slower.
  const next = during(points, { fromMs: toMs, toMs: toMs + Math.max(1_000 * minLevelSeconds, (toMs - fromMs) / 2) });
  const isAbsorbed = !isBrief(next) && Math.abs(total(next, 'queued')) < minServing * total(worst, 'queued');
  if (
    isAbsorbed &&
    rateOf(next, 'succeeded') * minExcess > offeredPerSecond &&
    rateOf(next, 'succeeded') > servedPerSecond * minExcess
  )
    return null;
  const figures = { servedPerSecond, offeredPerSecond, slowMs: Math.max(...answers.map(shownP95Ms)) };
  return { code: 'target_overloaded', subject, fromMs, toMs, drainedMs, worst, usual, figures };
}

/** The times of a slow target lie within this factor of each other. An unfair queue spreads them much further. */
export const maxSpread = 10;

/**
 * After a jump in its times, a target falls behind until the slower responses arrive. But its later requests wait no
 * longer than the first.
 */
function isJump(points: Points): boolean {
  const [early = [], , late = []] = partsOf(points.slice(1), 3);
  const [lowMs, slowMs] = [quickMs(points.slice(1)), percentileMs(points, 95)];
  return (
    secondsIn(points) < (2 * slowMs) / 1_000 + minSeconds &&
    slowMs < maxSpread * lowMs &&
    medianMs(late) < Math.sqrt(minSlowdown) * medianMs(early)
  );
}

const answeredMeanMs = ({ span }: Point): number => span.responseUs.sum / Math.max(1, countOf(span.responseUs)) / 1_000;
const shownP95Ms = ({ span }: Point): number => shownPercentiles(span).p95;

/** Cuts out the times in which hardly anything was served, unless they are shorter than an episode. */
function whileServing(points: Points): readonly Points[] {
  if (total(points, 'succeeded') === 0) return [];
  const rates = partsOf(points, Math.min(points.length, total(points, 'succeeded') / minResponses)).map((part) =>
    rateOf(part, 'succeeded'),
  );
  const least = minServing * medianOf(rates.filter((rate) => rate > 0));
  return unusualStretches(points, (point) => point.succeeded - least * secondsOf(point), 1 + least * minSeconds);
}

/** A queue has begun once requests take this many times longer. */
const onsetSlowdown = 1.15;

/**
 * Leaves out the first points if the load was still below the later throughput, the throughput still above it, or the
 * times as usual.
 */
function fromOnset(points: Points, usual: Points): Points {
  const served = servedIn(partsOf(points, 2).at(-1)!);
  const onsetBy = (evidenceOf: (point: Point) => number): number => {
    let [first, lowest, sum] = [0, 0, 0];
    for (const [at, point] of points.entries())
      if ((sum += evidenceOf(point)) < lowest) [first, lowest] = [at + 1, sum];
    return first;
  };
  const byRates = onsetBy((point) => {
    const excess = point.offered - served * secondsOf(point);
    return Math.min(excess, point.offered - point.succeeded - excess / 2);
  });
  const limitMs = isBrief(usual) ? 0 : onsetSlowdown * Math.min(meanMs(usual), minSlowdown * usualMeanMs(usual));
  const byTimes = onsetBy((point) => Math.sign(meanMs([point]) - limitMs) || 0);
  return points.slice(Math.max(byRates < points.length / 2 ? byRates : 0, byTimes));
}
