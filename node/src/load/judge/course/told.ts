import { groupBy } from '../../../lib/collections.ts';
import { sumBy } from '../../../lib/sum.ts';
import { overlap, type TimeSpan } from '../../result/rates.ts';
import type { FindingCode } from './codes.ts';
import { timeOf, widened } from './division.ts';
import {
  type Episode,
  gravestFirst,
  harmOf,
  idOf,
  isBrief,
  isStall,
  lastsToEnd,
  periodMsOf,
  reachOf,
  type Subject,
} from './episode.ts';
import { recoveryMs, sufferedAlone } from './good-news.ts';

/** An episode that gets a sentence. It stands for all recurrences of its trouble. */
export interface Incident extends Episode {
  readonly code: FindingCode;
  /** Whether the other parts of the same kind were seen to be well. */
  readonly isAlone: boolean;
  /** Whether the trouble went on until the end of the load, or until now. */
  readonly isOpen: boolean;
}

/** Enough for three troubles and a consequence. The table of episodes has the rest. */
const maxIncidents = 4;
const gradual: readonly Episode['code'][] = ['target_slowing', 'target_saturated', 'target_overloaded'];

/**
 * Chooses the gravest troubles, in the order in which they began. Stalls have a sentence of their own, and so do the
 * `others`, which limit a recovery all the same.
 */
export function incidentsOf(
  episodes: readonly Episode[],
  subjects: readonly Subject[],
  others: readonly TimeSpan[],
): readonly Incident[] {
  const groups = groupBy(
    episodes.filter((each) => !isStall(each)),
    ({ code, subject, worst }) =>
      `${code === 'target_slow' && isBrief(worst) ? 'target_slow_tail' : code} ${idOf(subject)}`,
  );
  const told = [...groups.values()]
    .flatMap(byPhase)
    .map((group) => ({ group, harm: sumBy(group, harmOf) }))
    .sort((one, other) => other.harm - one.harm)
    .map(({ group }) => group);
  // What began first may be the cause of all the rest, however little harm it did itself.
  const first = told.find(
    ([each]) => each === episodes.find((early) => overlap(widened(early, periodMsOf(early)), told[0]![0]!)),
  );
  const chosen = [...new Set([...(first ? [first] : []), ...told])]
    .slice(0, maxIncidents)
    .sort(([one], [other]) => episodes.indexOf(one!) - episodes.indexOf(other!));
  return chosen.map((group) => {
    const [worst, last, time] = [gravestFirst(group)[0]!, group.at(-1)!, timeOf(group)];
    const endMs = reachOf(last).toMs;
    const troubles = [
      ...chosen.filter((each) => each !== group).map((each) => timeOf(each.map(reachOf))),
      ...episodes.filter(isStall),
      ...others,
    ];
    const nextMs = Math.min(...troubles.flatMap(({ fromMs, toMs }) => (toMs > endMs ? fromMs : [])));
    // Trouble that comes gradually has begun before it shows.
    const creepsIn = episodes.some(({ code, fromMs }) => fromMs === nextMs && gradual.includes(code));
    const recoveredAtMs = creepsIn ? null : recoveryMs(group, nextMs, subjects);
    const figures = {
      ...worst.figures,
      ...(recoveredAtMs !== null && { recoveredAtMs }),
      ...(group.length > 1 && { occurrences: group.length, firstFromMs: time.fromMs, lastToMs: time.toMs }),
    };
    return {
      ...worst,
      code: worst.code as FindingCode,
      figures,
      isAlone:
        !episodes.some((each) => each.subject.kind === 'run' && overlap(each, time)) &&
        sufferedAlone(worst, time, subjects),
      isOpen: lastsToEnd(last),
    };
  });
}

/**
 * Two or three adjoining episodes are phases of one trouble, such as an outage and a partial recovery, and no
 * recurrences.
 */
function byPhase(group: readonly Episode[]): readonly (readonly Episode[])[] {
  const adjoins = group.some((each, at) => each.fromMs === group[at - 1]?.toMs);
  return adjoins && group.length < maxIncidents ? group.map((each) => [each]) : [group];
}
