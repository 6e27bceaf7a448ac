import { clearFactor, isAlike, isCovered, maxStepsNamed, minOwnedShare, pointsAt } from './attribution.ts';
import { overlap } from '../../result/rates.ts';
import { during, outside, secondsIn, timeOf, total, widened } from './division.ts';
import {
  type Episode,
  hasThroughput,
  isBrief,
  isFailure,
  minSeconds,
  ordinaryFactor,
  periodMsOf,
  type Subject,
  victimsOf,
} from './episode.ts';
import { episodesOf } from './find-episodes.ts';
import { failedShareOf, meanMs, percentileMs, type Points, quickMs } from './points.ts';
import { minBad } from './shares.ts';
import { minLevelSeconds, overloadFrom } from './throughput.ts';

// Finds the step that broke before the others, and keeps the episodes of the whole run from hiding it.

/** Each of two starts may be wrong by a period, so a shorter lead may come from the widths of the periods alone. */
const minLeadPeriods = 2;
const leadMsOf = (episode: Episode): number => Math.max(1_000 * minSeconds, minLeadPeriods * periodMsOf(episode));
/** The edges of a lead may lie outside the trouble. Each takes at most this share, so that a core is left. */
const maxEdgeShare = 1 / 3;
/** Without a clear lead, a step must have slowed by this many times the factor of the others. */
const minOwnSlowdown = 1.5;

/** Returns when the trouble of a step showed in another step, or Infinity. */
const spreadMsOf = (episode: Episode, found: readonly Episode[]): number =>
  Math.min(
    ...found
      .filter((each) => each.subject.kind === 'step' && each.subject !== episode.subject && isAlike(each, episode))
      .map(({ fromMs }) => fromMs),
  );

/** Returns whether a step was in trouble while the others were still well, so that it may be the cause of theirs. */
export function brokeFirst(episode: Episode, found: readonly Episode[], steps: readonly Subject[]): boolean {
  const { subject, fromMs, usual } = episode;
  if (subject.kind !== 'step') return false;
  const [spreadMs, clearMs] = [spreadMsOf(episode, found), fromMs + leadMsOf(episode)];
  const isClose = spreadMs < clearMs;
  if (spreadMs <= fromMs || episode.toMs < clearMs || (isClose && isFailure(episode))) return false;
  const time = { fromMs, toMs: Math.max(clearMs, Math.min(episode.toMs, spreadMs)) };
  const others = steps.filter((each) => each !== subject);
  const theirs = others.flatMap(({ points }) => during(points, time));
  const core = widened(time, -Math.min(periodMsOf(episode), maxEdgeShare * leadMsOf(episode)));
  const inCore = theirs.filter((point) => overlap(point, core));
  if (total(inCore, 'succeeded') < minBad) return false;
  const [own, theirUsual] = [during(subject.points, time), others.flatMap((each) => pointsAt(each, usual))];
  // A slowdown of all steps adds most to the slowest of them, but multiplies the times of each alike.
  if (isClose && !(meanMs(own) / meanMs(usual) > (minOwnSlowdown * meanMs(theirs)) / meanMs(theirUsual))) return false;
  // A queue that all steps share shows first in the quickest of them, but it adds the same time to each.
  const levelOf = isFailure(episode) ? failedShareOf : meanMs;
  const riseOf = (then: Points, before: Points): number => levelOf(then) - (levelOf(before) || 0);
  // If the trouble began with the run, only the quick responses show the usual time.
  const rise = isBrief(usual) && !isFailure(episode) ? meanMs(own) - ordinaryFactor * quickMs(own) : 0;
  return Math.max(rise, riseOf(own, usual)) > clearFactor * Math.abs(riseOf(theirs, theirUsual));
}

/**
 * A sentence about the whole run would date the trouble of all its steps back to that of the first. It is needed only
 * if many steps suffered badly.
 */
export const isBlendWith = (episode: Episode, first: Episode): boolean =>
  first.isFirst === true &&
  episode.subject.steps.length > 1 &&
  (episode.subject.steps.length <= maxStepsNamed || episode.code === 'target_slow_tail') &&
  !hasThroughput(episode) &&
  isAlike(first, episode) &&
  episode.fromMs < first.fromMs + leadMsOf(first) &&
  isCovered(episode, [first]) &&
  first.toMs + leadMsOf(first) >= episode.toMs;

/**
 * The run has more requests than a step, so it can show the step's trouble earlier. Such an overload of the run begins
 * only when it reached a second step, and such a tail is told of the step.
 */
export function afterFirst(episode: Episode, found: readonly Episode[]): Episode {
  const { code, subject, fromMs } = episode;
  if (subject.kind === 'region' || subject.steps.length < 2) return episode;
  const firsts = found.filter(
    (each) =>
      each.isFirst && !isFailure(each) && each.fromMs >= fromMs && subject.steps.includes(each.subject.steps[0]!),
  );
  if (code === 'target_slow_tail') return firsts.flatMap((each) => tailOf(each.subject, episode) ?? [])[0] ?? episode;
  const first = code === 'target_overloaded' && firsts.find((each) => overlap(each, episode));
  return (first && overloadAfter(first, episode, spreadMsOf(first, found))) || episode;
}

/** Returns the rest of an overload, if the backlog before it was that of the first step. */
function overloadAfter(first: Episode, overload: Episode, spreadMs: number): Episode | null {
  const worst = overload.worst.filter(({ fromMs }) => fromMs >= spreadMs);
  const queuedIn = ({ subject }: Episode): number =>
    total(during(subject.points, { fromMs: overload.fromMs, toMs: spreadMs }), 'queued');
  if (secondsIn(worst) < minLevelSeconds || total(worst, 'queued') <= 0) return null;
  if (queuedIn(first) < queuedIn(overload) - queuedIn(first)) return null;
  return overloadFrom(worst[0]!.fromMs, overload);
}

/** A step has too few requests for a higher percentile. */
const stepPercentile = 95;

/** Returns a slow tail with the figures of a step, if nearly all of its slow requests were those of that step. */
function tailOf(step: Subject, tail: Episode): Episode | null {
  const [worst, victims] = [during(step.points, tail), victimsOf(tail)];
  const usual = outside(step.points, [step, tail.subject].flatMap(episodesOf));
  const [slowMs, usualMs] = [percentileMs(worst, stepPercentile), percentileMs(usual, stepPercentile)];
  const isOwn = victims(worst).bad > minOwnedShare * victims(tail.worst).bad && slowMs > ordinaryFactor * usualMs;
  if (!isOwn || episodesOf(step).some((each) => isAlike(each, tail))) return null;
  return {
    ...tail,
    ...timeOf(worst),
    subject: step,
    worst,
    usual,
    figures: { percentile: stepPercentile, usualMs, slowMs },
  };
}
