import { sumBy } from '../../../lib/sum.ts';
import { mayIdle } from './open-work.ts';
import { overlap } from '../../result/rates.ts';
import {
  during,
  isMost,
  outside,
  secondsIn,
  secondsOf,
  sharedSeconds,
  timeOf,
  total,
  widened,
  within,
} from './division.ts';
import { driftIn, leadingTo } from './drift.ts';
import {
  type Episode,
  hasThroughput,
  isBrief,
  isFailure,
  isStall,
  lastsToEnd,
  minSeconds,
  ordinaryFactor,
  type Passes,
  periodMsOf,
  reachOf,
  settlingWaits,
  slowMsOf,
  type Subject,
} from './episode.ts';
import { failuresIn, refusesIn } from './failures.ts';
import { medianMs, percentileMs, type Point, type Points, slowestMs, upperQuartileMs } from './points.ts';
import { isMoving, slowIfMoving, stallsIn } from './stalls.ts';
import { saturationIn } from './saturation.ts';
import { overloadFrom, overloadsIn } from './throughput.ts';
import { slowSpells } from './times.ts';

/** Where more requests failed, the failures are the news, and the remaining times are a biased sample. */
const maxFailedShare = 0.7;

const known = new WeakMap<Subject, readonly Episode[]>();

/** Returns what one timeline shows. */
export function episodesOf(subject: Subject): readonly Episode[] {
  if (!known.has(subject)) Array.from(examine(subject));
  return known.get(subject)!;
}

/** Does the work of `episodesOf` ahead, and yields after each pass over the timeline, so that a caller can pause. */
export function* examine(subject: Subject): Passes<void> {
  known.set(subject, (yield* findEpisodes(subject)).map(withinLoad));
}

/** A wide period may reach beyond the load. Only failures can happen there. */
const withinLoad = (episode: Episode): Episode =>
  isFailure(episode) ? episode : { ...episode, toMs: Math.min(episode.toMs, episode.subject.endMs) };

function* findEpisodes(subject: Subject): Passes<readonly Episode[]> {
  if (subject.points.length === 0) return [];
  const hung = stallsIn(subject);
  let failures = failuresIn(subject);
  if (waitsForConnections(subject)) return [...failures, ...hung];
  yield;
  const saturation = saturationIn(outside(subject.points, failures), subject);
  const limits = saturation
    ? [saturation]
    : overloadsIn(subject, subject.kind !== 'step' && failures.length === 0 && refusesIn(subject.points, subject));
  const outages = failures.filter(({ figures }) => figures.failedShare! > maxFailedShare);
  yield;
  const timed = withoutFlattered(timedPoints(subject), subject);
  const spellsBeside = (some: readonly Episode[]): Passes<readonly Episode[]> =>
    slowSpells(timed, [...limits, ...outages, ...some.map(reachOf)], failures, subject);
  const first = yield* spellsBeside([]);
  const stalls = hung.filter((stall) => ![...limits, ...first].some((slow) => isPartOf(stall, slow)));
  const causes = [...limits, ...stalls.map(slowIfMoving)];
  // The timeouts after the load are those of the stall in which it ended, and no further trouble.
  if (causes.some((each) => isStall(each) && lastsToEnd(each)))
    failures = failures.filter(({ fromMs }) => fromMs < subject.endMs);
  const spells = (stalls.length > 0 ? yield* spellsBeside(stalls) : first).filter(
    (spell) => !causes.some((cause) => isFringe(spell, cause)),
  );
  const sloped = limits[0] ? leadingTo(limits[0], timed) : timed;
  const served = outside(sloped, [...stalls, ...outages].map(reachOf));
  const drifting = withDrift(spells, served, subject);
  // Requests that a proxy gives up on look like those above a limit, but the overload already has the rates.
  const withoutRates = (each: Episode): Episode => ({
    ...each,
    code: 'target_failing',
    figures: { failedShare: each.figures.failedShare! },
  });
  return [
    ...causes.map((each) => (drifting && each === limits[0] ? overloadFrom(timeOf(sloped).toMs, each) : each)),
    ...failures.map((each) =>
      limits.some((limit) => isMost(sharedSeconds(limit, each), secondsOf(each))) ? withoutRates(each) : each,
    ),
    ...withDriftBefore(outages[0], drifting ?? spells, served, subject),
  ];
}

/** A leak may end in a crash, after which the times begin anew. */
function withDriftBefore(
  outage: Episode | undefined,
  spells: readonly Episode[],
  points: Points,
  subject: Subject,
): readonly Episode[] {
  if (outage === undefined) return spells;
  const before = spells.filter(({ fromMs }) => fromMs < outage.fromMs);
  if (before.some(({ code, toMs }) => code === 'target_slowing' || toMs > outage.toMs)) return spells;
  return withDrift(spells, within(points, { fromMs: 0, toMs: outage.fromMs }), subject) ?? spells;
}

/** Returns a steady rise of the times in these points, with the spells that are no part of it. Null if there is none. */
function withDrift(spells: readonly Episode[], points: Points, subject: Subject): readonly Episode[] | null {
  if (points.length === 0) return null;
  const { fromMs, toMs } = timeOf(points);
  const later = spells.filter((spell) => spell.fromMs >= toMs);
  // A spell that has passed may lie on top of a drift, or be the part of it before a lull.
  const choices = [0, (fromMs + toMs) / 2, toMs - 1_000 * minSeconds].map(
    (ms) => spells.filter((spell) => spell.toMs < ms).length,
  );
  for (const count of new Set(choices)) {
    const passed = spells.slice(0, count);
    const drift = driftIn(outside(points, passed.map(reachOf)), subject);
    if (drift) return [...passed, drift, ...later];
  }
  return null;
}

/** Responses are already slow while a queue forms, and still slow while its last requests are served. */
const isFringe = (spell: Episode, cause: Episode): boolean =>
  overlap(widened(spell, periodMsOf(spell)), reachOf(cause)) &&
  (secondsOf(spell) < secondsOf(cause) ||
    (spell.fromMs >= cause.toMs && spell.toMs <= reachOf(cause).toMs + 1_000 * minSeconds)) &&
  slowMsOf(spell) <= slowMsOf(cause) &&
  (isBrief(spell.worst) || !lastsToEnd(spell));

/**
 * A stall stands out from the slow responses around it if its requests waited this many times longer than the slowest.
 */
const minStallFactor = { silent: 1.5, partial: 3 };

/** In a long queue or on a slow target, requests become overdue although the responses keep coming. */
function isPartOf(stall: Episode, slow: Episode): boolean {
  const around = widened(reachOf(stall), periodMsOf(stall));
  if (!overlap(around, reachOf(slow))) return false;
  if (hasThroughput(slow))
    return (
      !stall.isSilent &&
      slowMsOf(stall) < minStallFactor.partial * Math.max(slowMsOf(slow), percentileMs(slow.worst, 99))
    );
  if (isMoving(stall) && isMost(sharedSeconds(stall, slow), secondsOf(stall))) return true;
  // A cold target is silent until its first responses, and then just as slow for the next requests.
  if (slow.code === 'target_slow_start' && total(stall.worst, 'unanswered') === 0) {
    const next = slow.worst.filter(({ fromMs }) => fromMs >= stall.toMs);
    if (medianMs(stall.worst) < minStallFactor.silent * medianMs(next)) return true;
  }
  const rest = outside(slow.worst, [widened(stall, periodMsOf(stall))]);
  if (!stall.isSilent)
    return (
      isMost(secondsIn(rest), secondsOf(stall)) && slowMsOf(stall) < minStallFactor.partial * percentileMs(rest, 99)
    );
  // A target that has just become slow is silent until its first slow response, and so are users that wait in step.
  // After a real stall, each request waits less than the one before it, so only the later ones can tell the difference.
  const later = during(slow.worst, { fromMs: around.toMs, toMs: around.toMs + settlingWaits * slowMsOf(stall) });
  const hasResumed = during(slow.subject.points, { fromMs: stall.toMs, toMs: around.toMs + slowMsOf(stall) }).some(
    (point) => slowestMs([point]) < ordinaryFactor * slow.figures.usualMs!,
  );
  return !hasResumed && slowMsOf(stall) < minStallFactor.silent * upperQuartileMs(later);
}

/** Returns the points whose times describe the target. */
function timedPoints({ points, afterLoad, steps }: Subject): Points {
  const last = afterLoad.at(-1) ?? points.at(-1)!;
  // A stream that is still open has no time yet, so the latest points would show only the shortest streams.
  const endMs = steps.some(mayIdle) && last.span.waiting > 0 ? last.toMs - slowestMs(points) : Infinity;
  return points.filter((each) => each.timed > 0 && !each.isDelayed && each.toMs <= endMs);
}

/** Beside the times of a quick wrong page, the healthy times of the right one would look slow. */
function withoutFlattered(points: Points, { doubts }: Subject): Points {
  if (doubts.length === 0) return points;
  const isOfWrongPages = (point: Point): boolean =>
    isMost(
      sumBy(doubts, (doubt) => (overlap(doubt, point) ? doubt.share : 0)),
      1,
    );
  const rightMs = medianMs(points.filter((point) => !isOfWrongPages(point)));
  return points.filter((point) => !(isOfWrongPages(point) && medianMs([point]) < rightMs));
}

/** If requests spend this share of their time waiting for a connection, the queue is in tutti and not in the target. */
const maxBlockedShare = 1 / 3;

function waitsForConnections({ steps }: Subject): boolean {
  const blockedMs = sumBy(steps, ({ phases, response }) => (phases?.blocked?.perRequest ?? 0) * response.count);
  return blockedMs > maxBlockedShare * sumBy(steps, ({ response }) => response.mean * response.count);
}
