import { sumBy } from '../../../lib/sum.ts';
import { countOf } from '../../measure/histogram/log-histogram.ts';
import { shownPercentiles } from '../../measure/timeline/stalls.ts';
import { drainedAtMs, judgeGrowth, maxDip, queuesIn } from './open-work.ts';
import {
  during,
  halvesOf,
  isMost,
  medianOf,
  onsetIn,
  outside,
  partsOf,
  rateOf,
  secondsIn,
  secondsOf,
  thirdsOf,
  timeOf,
  total,
  trendParts,
  unusualStretches,
} from './division.ts';
import { minBad } from './shares.ts';
import { type Episode, isBrief, minResponses, minSeconds, settlingWaits, type Subject } from './episode.ts';
import {
  failedShareOf,
  meanMs,
  medianMs,
  percentileMs,
  type Point,
  type Points,
  quickMs,
  slowestMs,
} from './points.ts';
import { mayBeChance } from './chance.ts';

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
/** A real backlog visibly grows or drains within this share of the time that it took to form. */
const aftermathShare = 0.5;

type ShedOf = (point: Point) => number;

/** The median ignores the dips that a lost node or a short outage leaves. */
export const servedIn = (points: Points): number => medianOf(thirdsOf(points).map((part) => rateOf(part, 'succeeded')));

/**
 * Finds the stretches in which the target kept responding, but fell further and further behind. If it `sheds`, its
 * failures count as the overflow of a full queue.
 */
export function overloadsIn(subject: Subject, sheds: boolean): readonly Episode[] {
  const shedOf: ShedOf = ({ dropped, timeouts, failed, open }) =>
    dropped + (sheds && open >= minBad ? failed : timeouts);
  // Users wait for their responses, so they offer no more than the target serves.
  const points = subject.isClosed ? [] : subject.points.filter(({ isPartial }) => !isPartial);
  const found: Episode[] = [];
  for (const queue of queuesIn(points, shedOf)) {
    const usual = pointsBefore(queue.points, points);
    for (const serving of whileServing(queue.points)) {
      const fresh = outside(serving, found);
      const worst = fresh.length === 0 ? [] : fromOnset(fresh, usual);
      if (!isOverload(worst, usual, shedOf)) continue;
      const whole = prolonged(worst, points, shedOf);
      if (subject.isRandom && !sheds && mayBeChance(whole)) continue;
      const overload = overloadOf(whole, usual, points, subject);
      if (overload) found.push(overload);
    }
  }
  return found;
}

/** Throughputs within this factor of each other are those of the same limit. */
const sameLevel = 1.25;

/**
 * The waits in a queue can stop growing for a while, because it is full or a node was lost. This adds the later points
 * in which the backlog stayed, and the target went on falling behind at the same throughput.
 */
function prolonged(worst: Points, points: Points, shedOf: ShedOf): Points {
  const later = points.slice(points.indexOf(worst.at(-1)!) + 1);
  const leastQueued = -maxDip * total(worst, 'queued');
  let [count, highest, shortfall, queued] = [0, 0, 0, 0];
  for (const [at, point] of later.entries()) {
    if ((queued += point.queued) < leastQueued) break;
    shortfall += point.queued + shedOf(point) - (minExcess - 1) * point.jobs;
    if (shortfall > highest) [count, highest] = [at + 1, shortfall];
  }
  const added = later.slice(0, count);
  const isLevel = partsOf(added, Math.min(trendParts, secondsIn(added) / minLevelSeconds)).every(
    (part) => Math.abs(Math.log(rateOf(part, 'succeeded') / servedIn(worst))) < Math.log(sameLevel),
  );
  return isLevel ? [...worst, ...added] : worst;
}

/** Returns the points with times before a queue. If it begins with the run, the earliest times stand for them. */
export const pointsBefore = (queue: Points, points: Points): Points =>
  points
    .filter(({ timed, isDelayed }) => timed > 0 && !isDelayed)
    .filter(({ toMs }, at) => at === 0 || toMs <= queue[0]!.fromMs);

function isOverload(points: Points, usual: Points, shedOf: ShedOf): boolean {
  if (usual.length === 0 || secondsIn(points) < minLevelSeconds || total(points, 'succeeded') < minResponses)
    return false;
  // Stray failures widen the gap between the load and the throughput, but no queue has caused them.
  const strayShare = Math.min(failedShareOf(usual), failedShareOf(points)) || 0;
  const excess = (total(points, 'offered') * (1 - strayShare)) / total(points, 'succeeded');
  if (judgeGrowth(points, shedOf) !== 'clear' || excess < minExcess) return false;
  if (points.every(({ open }) => open < minBad)) return false;
  const thirds = thirdsOf(points);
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
  const isFromStart =
    (isBrief(early) ||
      (secondsIn(early) < minLevelSeconds && rateOf(early, 'succeeded') <= servedPerSecond * minExcess)) &&
    rateOf(early, 'offered') > servedPerSecond;
  const { fromMs } = (isFromStart ? early : worst)[0]!;
  const toMs = points[points.indexOf(worst.at(-1)!) + 1]?.fromMs ?? timeOf(subject.points).toMs;
  const emptyMs = Math.max(toMs, drainedAtMs(worst, all));
  const answeredMs = Math.min(emptyMs, toMs + slowestMs(worst.slice(-1)) || Infinity);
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
  const next = during(points, {
    fromMs: toMs,
    toMs: toMs + Math.max(1_000 * minLevelSeconds, aftermathShare * (toMs - fromMs)),
  });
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

/** Leaves out the part of an overload before a time within it. */
export function overloadFrom(ms: number, overload: Episode): Episode {
  const worst = overload.worst.filter(({ toMs }) => toMs > ms);
  if (ms <= overload.fromMs || worst.length === 0) return overload;
  const rates = { servedPerSecond: rateOf(worst, 'succeeded'), offeredPerSecond: rateOf(worst, 'offered') };
  return { ...overload, fromMs: worst[0]!.fromMs, worst, figures: { ...overload.figures, ...rates } };
}

/** The times of a slow target lie within this factor of each other. An unfair queue spreads them much further. */
export const maxSpread = 10;

/**
 * After a jump in its times, a target falls behind until the slower responses arrive. But its later requests wait no
 * longer than the first.
 */
function isJump(points: Points): boolean {
  const [early = [], , late = []] = thirdsOf(points.slice(1));
  const [lowMs, slowMs] = [quickMs(points.slice(1)), percentileMs(points, 95)];
  return (
    secondsIn(points) < (settlingWaits * slowMs) / 1_000 + minSeconds &&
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
/** A target serves all of the excess before it loses capacity, and none afterwards. This share divides the two. */
const minUnservedShare = 0.5;
/** If more of a backlog grew before some time, it began earlier, whatever a lull in the load suggests. */
const maxPreludeShare = 1 / 3;

/**
 * Leaves out the first points if the load was still below the later throughput, the throughput still above it, or the
 * times as usual.
 */
function fromOnset(points: Points, usual: Points): Points {
  const served = servedIn(halvesOf(points).at(-1)!);
  const byRates = onsetIn(points, (point) => {
    const excess = point.offered - served * secondsOf(point);
    return Math.min(excess, point.offered - point.succeeded - minUnservedShare * excess);
  });
  const limitMs = isBrief(usual) ? 0 : onsetSlowdown * Math.min(meanMs(usual), minSlowdown * usualMeanMs(usual));
  const byTimes = onsetIn(points, (point) => Math.sign(meanMs([point]) - limitMs) || 0);
  const isPrelude =
    isMost(points.length - byRates, points.length) &&
    (['queued', 'laggedSeconds'] as const).every(
      (growth) => total(points.slice(0, byRates), growth) <= maxPreludeShare * total(points, growth),
    );
  return points.slice(Math.max(isPrelude ? byRates : 0, byTimes));
}
