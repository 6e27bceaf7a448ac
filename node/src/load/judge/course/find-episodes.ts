import { getOrAdd } from '../../../lib/collections.ts';
import { sumBy } from '../../../lib/sum.ts';
import { mayIdle } from './backlog.ts';
import { outside, overlap, secondsIn, secondsOf, sharedSeconds, timeOf, total, widened } from './division.ts';
import { driftIn } from './drift.ts';
import {
  type Episode,
  hasThroughput,
  isBrief,
  lastsToEnd,
  minSeconds,
  periodMsOf,
  reachOf,
  slowMsOf,
  type Subject,
} from './episode.ts';
import { failuresIn } from './failures.ts';
import { percentileMs, type Points } from './points.ts';
import { stallsIn } from './stalls.ts';
import { overloadsIn, saturationIn } from './throughput.ts';
import { slowSpells } from './times.ts';

const known = new WeakMap<Subject, readonly Episode[]>();

/** Returns what one timeline shows. The result is kept, so a caller can do this work ahead, one subject at a time. */
export const episodesOf = (subject: Subject): readonly Episode[] =>
  getOrAdd(known, subject, () => findEpisodes(subject));

function findEpisodes(subject: Subject): readonly Episode[] {
  if (subject.points.length === 0) return [];
  const [failures, hung] = [failuresIn(subject), stallsIn(subject)];
  if (waitsForConnections(subject)) return [...failures, ...hung];
  const saturation = saturationIn(outside(subject.points, failures), subject);
  const limits = saturation ? [saturation] : overloadsIn(subject);
  const timed = timedPoints(subject);
  const spellsBeside = (some: readonly Episode[]): readonly Episode[] =>
    slowSpells(timed, [...limits, ...some.map(reachOf)], failures, subject);
  const first = spellsBeside([]);
  const stalls = hung.filter((stall) => ![...limits, ...first].some((slow) => isPartOf(stall, slow)));
  const causes = [...limits, ...stalls];
  const spells = (stalls.length > 0 ? spellsBeside(stalls) : first).filter(
    (spell) => !causes.some((cause) => isFringe(spell, cause)),
  );
  // A spell that has passed may lie on top of a drift, or be the part of it before a lull.
  const { fromMs, toMs } = timeOf(subject.points);
  for (const untilMs of limits.length > 0 ? [] : [(fromMs + toMs) / 2, toMs - 1_000 * minSeconds]) {
    const passed = spells.filter((spell) => spell.toMs < untilMs);
    const drift = driftIn(outside(timed, [...passed, ...stalls].map(reachOf)), subject);
    if (drift) return [...causes, ...failures, ...passed, drift];
  }
  // Requests that a proxy gives up on look like those above a limit, but the overload already has the rates.
  const withoutRates = (each: Episode): Episode => ({
    ...each,
    code: 'target_failing',
    figures: { failedShare: each.figures.failedShare! },
  });
  return [
    ...causes,
    ...failures.map((each) =>
      limits.some((limit) => sharedSeconds(limit, each) > secondsOf(each) / 2) ? withoutRates(each) : each,
    ),
    ...spells,
  ];
}

/** Responses are already slow while a queue forms, and still slow while its last requests are served. */
const isFringe = (spell: Episode, cause: Episode): boolean =>
  overlap(widened(spell, periodMsOf(spell)), reachOf(cause)) &&
  secondsOf(spell) < secondsOf(cause) &&
  slowMsOf(spell) <= slowMsOf(cause) &&
  (isBrief(spell.worst) || !lastsToEnd(spell));

/** A stall stands out from the slow responses around it if its requests waited this many times longer than the slowest. */
const minStallFactor = { silent: 1.3, partial: 3 };

/** In a long queue or on a slow target, requests become overdue although the responses keep coming. */
function isPartOf(stall: Episode, slow: Episode): boolean {
  const around = widened(reachOf(stall), periodMsOf(stall));
  if (!overlap(around, reachOf(slow))) return false;
  if (hasThroughput(slow))
    return (
      !stall.isSilent &&
      slowMsOf(stall) < minStallFactor.partial * Math.max(slowMsOf(slow), percentileMs(slow.worst, 99))
    );
  const rest = outside(slow.worst, [widened(stall, periodMsOf(stall))]);
  // After a stall, each request waits less than the one before it, so only the later ones show that the target stays slow.
  if (stall.isSilent)
    return (
      slowMsOf(stall) <
        minStallFactor.silent *
          percentileMs(
            outside(rest, [around]).filter(({ fromMs }) => fromMs > stall.toMs),
            95,
          ) &&
      stall.fromMs < slow.fromMs + 2 * periodMsOf(stall) &&
      total(stall.worst, 'unanswered') === 0
    );
  return secondsIn(rest) > secondsOf(stall) / 2 && slowMsOf(stall) < minStallFactor.partial * percentileMs(rest, 99);
}

/** Returns the points whose times describe the target. */
function timedPoints({ points, afterLoad, steps }: Subject): Points {
  const last = afterLoad.at(-1) ?? points.at(-1)!;
  // A stream that is still open has no time yet, so the latest points would show only the shortest streams.
  const endMs = steps.some(mayIdle) && last.span.waiting > 0 ? last.toMs - percentileMs(points, 100) : Infinity;
  // Where most requests were refused, the failures are the news, and the remaining times are a biased sample.
  return points.filter(
    (each) => each.timed > 0 && !each.isDelayed && each.toMs <= endMs && each.failed - each.timeouts <= each.succeeded,
  );
}

/** If requests spend this share of their time waiting for a connection, the queue is in tutti and not in the target. */
const maxBlockedShare = 1 / 3;

function waitsForConnections({ steps }: Subject): boolean {
  const blockedMs = sumBy(steps, ({ phases, response }) => (phases?.blocked?.perRequest ?? 0) * response.count);
  return blockedMs > maxBlockedShare * sumBy(steps, ({ response }) => response.mean * response.count);
}
