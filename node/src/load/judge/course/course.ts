import { groupBy } from '../../../lib/collections.ts';
import { sumBy } from '../../../lib/sum.ts';
import {
  during,
  minBad,
  overlap,
  secondsOf,
  sharedSeconds,
  sumOfShares,
  timeOf,
  total,
  valueOf,
  widened,
} from './division.ts';
import {
  type Episode,
  harmOf,
  hasThroughput,
  isFailure,
  isStall,
  minSeconds,
  periodMsOf,
  reachOf,
  slowdownOf,
  slowMsOf,
  type Subject,
  victimsOf,
} from './episode.ts';
import { episodesOf } from './find-episodes.ts';
import { isWell } from './good-news.ts';
import { medianMs, percentileMs, type Points } from './points.ts';

// Joins what the timelines of the run, its loads, steps and regions show into one list of episodes
// (docs/adr/0154-the-course-of-a-run.md).

/** Bounds the work if a thousand steps show the same trouble. */
const maxCandidates = 400;
/** Trouble in more steps than this is told of the run, and further steps with the same trouble are not named. */
const maxStepsNamed = 2;
/** Trouble of this many times the size is another trouble, and a part with less than its inverse was spared. */
const clearFactor = 3;

const widths = ['run', 'load', 'region', 'step'];
const widthOf = ({ subject }: Episode): number => widths.indexOf(subject.kind);
const isAlike = (one: Episode, other: Episode): boolean =>
  isFailure(one) === isFailure(other) && overlap(reachOf(one), reachOf(other));

/** Returns what happened to the target, in the order in which it began. Trouble that several timelines show is listed once. */
export function courseOf(subjects: readonly Subject[]): readonly Episode[] {
  const byKind = groupBy(subjects, ({ kind }) => kind);
  const partsOf = ({ subject }: Episode, kind: Subject['kind']): readonly Subject[] =>
    (byKind.get(kind) ?? []).filter(({ loads }) => kind === 'region' || subject.loads.includes(loads[0]!));
  const found = subjects
    .flatMap(episodesOf)
    .map((episode) => ({ episode, harm: harmOf(episode) }))
    .sort((one, other) => other.harm - one.harm)
    .slice(0, maxCandidates)
    .map(({ episode }) => episode)
    .filter((each) => !isChangeOfMix(each, partsOf(each, 'step')) && !isChangeOfMix(each, partsOf(each, 'region')));
  const leaders = found.filter((each) => brokeFirst(each, found, byKind.get('step') ?? []));
  const isNarrower = (episode: Episode): boolean =>
    (['load', 'region', 'step'] as const).some(
      (kind) =>
        kind !== episode.subject.kind &&
        (kind === 'region' || episode.subject.kind !== 'step') &&
        isOfParts(episode, partsOf(episode, kind), found),
    );
  // A sentence about the whole run would date the trouble of all steps back to that of the first.
  const isBlend = (episode: Episode): boolean =>
    episode.subject.kind !== 'step' &&
    !hasThroughput(episode) &&
    leaders.some(
      (leader) =>
        isAlike(leader, episode) &&
        Math.abs(leader.fromMs - episode.fromMs) < leadMsOf(leader) &&
        leader.toMs + leadMsOf(leader) >= episode.toMs &&
        partsOf(episode, 'step').length <= maxStepsNamed,
    );
  const kept: Episode[] = [];
  for (const episode of found
    .filter((each) => !isNarrower(each) && !isBlend(each))
    .sort((one, other) => widthOf(one) - widthOf(other))) {
    const covering = kept.filter(
      (each) =>
        (!leaders.includes(episode) || (each.subject.kind === 'load' && each.subject.steps.length === 1)) &&
        each.subject !== episode.subject &&
        isAlike(each, episode) &&
        !addsTo(episode, each),
    );
    const wider = covering.filter((each) => widthOf(each) < widthOf(episode));
    if (isCovered(episode, wider)) continue;
    if (new Set(covering.map(({ subject }) => subject)).size < maxStepsNamed || !isCovered(episode, covering))
      kept.push(episode);
    else kept[kept.indexOf(covering.at(-1)!)] = { ...covering.at(-1)!, isShared: true };
  }
  return kept
    .filter(
      (stall) =>
        !isStall(stall) ||
        stall.isSilent ||
        !isCovered(
          stall,
          kept.filter(
            (each) => !isStall(each) && each.subject !== stall.subject && isAlike(each, stall) && !addsTo(stall, each),
          ),
        ),
    )
    .sort((one, other) => one.fromMs - other.fromMs || widthOf(other) - widthOf(one));
}

/** Returns whether most of an episode lies within others, as far as the widths of their periods can tell. */
const isCovered = (episode: Episode, others: readonly Episode[]): boolean =>
  sumBy(others, (each) => sharedSeconds(episode, widened(reachOf(each), periodMsOf(episode)))) >
  (secondsOf(episode) * 2) / 3;

/** Returns whether an episode says much more than another at the same time. */
function addsTo(episode: Episode, other: Episode): boolean {
  if (isFailure(episode))
    return !hasThroughput(other) && episode.figures.failedShare! > clearFactor * other.figures.failedShare!;
  if (hasThroughput(episode) && !hasThroughput(other)) return !other.isSilent;
  return slowMsOf(episode) > clearFactor * slowMsOf(other) && slowdownOf(episode) > clearFactor * slowdownOf(other);
}

/** A shorter lead may come from the widths of the periods alone. */
const leadMsOf = (episode: Episode): number => Math.max(1_000 * minSeconds, 2 * periodMsOf(episode));

/** Returns whether a step was in trouble while the others were still well, so that it may be the cause of theirs. */
function brokeFirst(episode: Episode, found: readonly Episode[], steps: readonly Subject[]): boolean {
  const { subject, fromMs } = episode;
  const time = { fromMs, toMs: fromMs + leadMsOf(episode) };
  if (subject.kind !== 'step' || episode.toMs < time.toMs) return false;
  if (
    found.some(
      (each) =>
        each.subject.kind === 'step' && each.subject !== subject && isAlike(each, episode) && each.fromMs < time.toMs,
    )
  )
    return false;
  const victims = victimsOf(episode);
  const others = steps.filter((each) => each !== subject);
  const theirs = others.flatMap(({ points }) => during(points, time));
  if (total(theirs, 'succeeded') < minBad) return false;
  if (isFailure(episode))
    return clearFactor * valueOf(victims(theirs)) < valueOf(victims(during(subject.points, time)));
  // A queue that all steps share shows first in the quickest of them.
  const isSlowest = percentileMs(during(subject.points, time), 95) > 2 * percentileMs(theirs, 95);
  return (
    isSlowest ||
    (medianMs(during(subject.points, time)) > 2 * medianMs(theirs) &&
      others.every((each) => isWell(each, time) !== false))
  );
}

/** Returns whether a few parts show the trouble themselves, while the others got requests and were spared. */
function isOfParts(episode: Episode, parts: readonly Subject[], found: readonly Episode[]): boolean {
  const own = found.filter((each) => parts.includes(each.subject) && isAlike(each, episode) && !addsTo(episode, each));
  const suffering = new Set(own.map(({ subject }) => subject));
  const kind = parts[0]?.kind;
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
    const [worst, usual] = [episode.worst.length > 2 ? episode.worst.slice(1, -1) : episode.worst, episode.usual].map(
      (time) => victims(some.flatMap((part) => pointsAt(part, time))),
    );
    return worst!.count < minBad ? NaN : valueOf(worst!) - (valueOf(usual!) || 0);
  };
  const ofOthers = riseIn(parts.filter((each) => !suffering.has(each)));
  // The rates of the run would include those of a load that has nothing to do with the trouble.
  return Number.isNaN(ofOthers) ? kind === 'load' : ofOthers * clearFactor ** 2 < (riseIn([...suffering]) || 1);
}

const pointsAt = ({ points }: Subject, time: Points): Points => (time.length === 0 ? [] : during(points, timeOf(time)));

/** Trouble is not told if another mix of requests explains this share of it. */
const maxShareOfMix = 0.4;

/**
 * Returns whether the figures changed only because other steps or regions made the requests. For example, the times of a
 * run rise when its users reach a slow step, or when it loses the nodes that are nearest to the target.
 */
function isChangeOfMix(episode: Episode, parts: readonly Subject[]): boolean {
  const { subject, worst, usual, figures } = episode;
  if (parts.length < 2 || parts.includes(subject) || hasThroughput(episode)) return false;
  // A step that always takes seconds looks like a stall among quick ones.
  if (isStall(episode)) return parts[0]!.kind === 'step' && !parts.some((part) => waitedLong(part, episode));
  const victims = victimsOf(episode);
  const isDistance = subject.kind !== 'run' && parts[0]!.kind === 'region' && !isFailure(episode);
  const mixes = parts.map((part) => {
    const [then, before] = [pointsAt(part, worst), pointsAt(part, usual)];
    const known = victims(before).count >= minBad ? before : part.points;
    // A longer round trip adds the same time to every step, which matters most to the quickest.
    const value = (isDistance ? percentileMs(known, 10) : valueOf(victims(known))) || 0;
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
    longestMs > slowMsOf(stall) / 2 &&
    (total(then, 'unanswered') > 0 || longestMs > clearFactor * percentileMs(points, 25))
  );
}
