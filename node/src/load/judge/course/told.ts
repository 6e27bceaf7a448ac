import { groupBy } from '../../../lib/collections.ts';
import { sumBy } from '../../../lib/sum.ts';
import { overlap, type TimeSpan } from '../../result/rates.ts';
import { clearFactor, hardestHit } from './attribution.ts';
import type { FindingCode } from './codes.ts';
import { isMost, secondsOf, widened } from './division.ts';
import {
  type Episode,
  type Episodes,
  gravestFirst,
  harmOf,
  hasThroughput,
  idOf,
  isBrief,
  isFailure,
  isStall,
  lastsToEnd,
  periodMsOf,
  reachOf,
  type Subject,
} from './episode.ts';
import { statusOf } from './failures.ts';
import { recoveryMs, sufferedAlone } from './good-news.ts';
import { ledUpTo } from './order.ts';
import { slowestMs } from './points.ts';
import { minWaves, periodOf, startsOf } from './waves.ts';

// A "trouble" is a list of episodes that are recurrences of each other, in the order in which they began.

/** Enough for three troubles and a consequence. The table of episodes has the rest. */
const maxTold = 4;
const gradual: readonly Episode['code'][] = ['target_slowing', 'target_saturated', 'target_overloaded'];

const extentOf = (times: readonly TimeSpan[]): TimeSpan => ({
  fromMs: Math.min(...times.map(({ fromMs }) => fromMs)),
  toMs: Math.max(...times.map(({ toMs }) => toMs)),
});
const worstOf = (trouble: Episodes): Episode => gravestFirst(trouble)[0]!;

/**
 * Chooses the gravest troubles, and returns the worst episode of each, in the order in which they began. Stalls have
 * a sentence of their own, and so do the `others`, which limit a recovery all the same.
 */
export function episodesToTell(
  episodes: Episodes,
  subjects: readonly Subject[],
  others: readonly TimeSpan[],
): readonly Episode<FindingCode>[] {
  const positionOf = ([first]: Episodes): number => episodes.indexOf(first!);
  const byStart = (troubles: readonly Episodes[]): readonly Episodes[] =>
    troubles.toSorted((one, other) => positionOf(one) - positionOf(other));
  const needsSentence = (trouble: Episodes): boolean =>
    isMost(trouble.length - trouble.filter(isStall).length, trouble.length);
  const all = troublesIn(episodes);
  const ranked = all.filter(needsSentence);
  const [gravest] = ranked;
  if (gravest === undefined) return [];
  // What led up to the gravest trouble may be its cause, however little harm it did itself.
  const earlier = byStart(ranked).filter((trouble) => positionOf(trouble) < positionOf(gravest));
  const cause = earlier.find((trouble) => ledUpTo(worstOf(trouble), worstOf(gravest))) ?? gravest;
  const chosen = byStart([...new Set([cause, ...ranked])].slice(0, maxTold));
  const mentioned = all.filter((trouble) => chosen.includes(trouble) || trouble.some(isStall));
  return chosen.map((trouble) => {
    const rest = mentioned.filter((each) => each !== trouble).map((each) => extentOf(each.map(reachOf)));
    const nextMs = nextTroubleMs(trouble, [...rest, ...others]);
    // Trouble that comes gradually has begun before it shows, and a drift ends only in something worse.
    const creepsIn = episodes.some(({ code, fromMs }) => fromMs === nextMs && gradual.includes(code));
    const recoveredAtMs =
      creepsIn || trouble[0]!.code === 'target_slowing' ? null : recoveryMs(trouble, nextMs, subjects);
    const [worst, time] = [worstOf(trouble.filter((each) => !isStall(each))), extentOf(trouble)];
    const hasHitRun = episodes.some((each) => each.subject.kind === 'run' && overlap(each, time));
    return {
      ...worst,
      // A start that is slow again and again is no warm-up.
      code: worst.code === 'target_slow_start' && trouble.length > 1 ? 'target_slow' : (worst.code as FindingCode),
      figures: {
        ...worst.figures,
        spoiledRequests: sumBy(trouble, harmOf),
        ...(recoveredAtMs !== null && { recoveredAtMs }),
        ...recurrenceOf(trouble),
      },
      isAlone: !hasHitRun && sufferedAlone(worst, time, subjects),
      isOpen: lastsToEnd(trouble.at(-1)!),
      hardestHit: worst.code === 'target_slow' ? hardestHit(worst, subjects) : undefined,
    };
  });
}

/** Returns the start of the first of the `others` that outlasts a trouble, or Infinity. */
function nextTroubleMs(trouble: Episodes, others: readonly TimeSpan[]): number {
  const endMs = extentOf(trouble.map(reachOf)).toMs;
  return Math.min(...others.filter(({ toMs }) => toMs > endMs).map(({ fromMs }) => fromMs));
}

function recurrenceOf(trouble: Episodes): Episode['figures'] {
  if (trouble.length === 1) return {};
  const { fromMs: firstFromMs, toMs: lastToMs } = extentOf(trouble);
  const periodMs = periodOf(trouble, Math.max(...trouble.map(periodMsOf)));
  const waves = startsOf(trouble).length;
  // Episodes that follow each other without a break are one wave, but the table lists each of them.
  const occurrences = waves > 1 ? waves : trouble.length;
  const stalls = startsOf(trouble.filter(isStall)).length;
  return {
    occurrences,
    firstFromMs,
    lastToMs,
    ...(periodMs !== undefined && { periodMs }),
    ...(stalls > 0 && { stalls }),
  };
}

/** Groups the episodes that are recurrences of each other. The trouble that did most harm comes first. */
function troublesIn(episodes: Episodes): readonly Episodes[] {
  const kindOf = ({ code, worst }: Episode): string =>
    code === 'target_slow' && isBrief(worst) ? 'target_slow_tail' : code;
  const keyOf = (each: Episode): string => `${kindOf(each)} ${statusOf(each)} ${idOf(each.subject)}`;
  const groups = [...groupBy(episodes, keyOf).values()].flatMap(byPhase);
  const inOrder = (some: readonly Episodes[]): Episodes => {
    const members = new Set(some.flat());
    return episodes.filter((each) => members.has(each));
  };
  const worst = new Map(groups.map((group) => [group, worstOf(group)]));
  const troubles: Episodes[] = [];
  let left = byHarm(groups);
  while (left[0] !== undefined) {
    const [first, ...others] = left;
    // One wave may reach another step than the next, or show in another percentile.
    const alike = [first, ...others.filter((group) => mayBeSameWave(worst.get(group)!, worst.get(first)!))];
    const waves = inOrder(alike);
    const edges = others.filter((group) => group.every((each) => waves.some((wave) => isEdgeOf(wave, each))));
    // A slow time that begins while a stall drains is its sequel, and no second wave.
    const reaches = waves.map((each) => (isStall(each) ? widened(reachOf(each), periodMsOf(each) / 2) : each));
    // A warm-up and one later trouble are a coincidence.
    const needed = waves.some(({ code }) => code === 'target_slow_start') ? minWaves : 2;
    const joined = startsOf(reaches).length >= needed ? [...alike, ...edges] : [first];
    troubles.push(inOrder(joined));
    left = others.filter((group) => !joined.includes(group));
  }
  return byHarm(troubles);
}

/** A wave begins and ends with a second or two in which only some requests suffer. */
const isEdgeOf = (wave: Episode, other: Episode): boolean =>
  isBrief(other.worst) && isFailure(other) === isFailure(wave) && overlap(widened(wave, periodMsOf(wave)), other);

const byHarm = (troubles: readonly Episodes[]): readonly Episodes[] =>
  troubles
    .map((trouble) => ({ trouble, harm: sumBy(trouble, harmOf) }))
    .sort((one, other) => other.harm - one.harm)
    .map(({ trouble }) => trouble);

function mayBeSameWave(one: Episode, other: Episode): boolean {
  const isNear = (of: (episode: Episode) => number): boolean =>
    Math.max(of(one), of(other)) <= clearFactor * Math.min(of(one), of(other));
  const comesAndGoes = (episode: Episode): boolean => !hasThroughput(episode) && episode.code !== 'target_slowing';
  const sharesStep = one.subject.steps.some((step) => other.subject.steps.includes(step));
  const statuses = [one, other].map(statusOf);
  // Without its status, only its share tells an outage from some errors.
  const failsAlike = (): boolean =>
    statuses[0] === statuses[1] || (statuses.includes(undefined) && isNear(({ figures }) => figures.failedShare!));
  const isSameKind = isFailure(one)
    ? isFailure(other) && failsAlike()
    : !isFailure(other) && isNear(({ worst }) => slowestMs(worst));
  return comesAndGoes(one) && comesAndGoes(other) && sharesStep && isSameKind && isNear(secondsOf);
}

const maxPhases = 3;

/** A few adjoining episodes are phases, such as an outage and a partial recovery, and each needs its own sentence. */
function byPhase(group: Episodes): readonly Episodes[] {
  const adjoins = group.some((each, at) => each.fromMs === group[at - 1]?.toMs);
  // A drift that begins anew after a restart is no wave.
  const arePhases = adjoins || group[0]!.code === 'target_slowing';
  return arePhases && group.length <= maxPhases ? group.map((each) => [each]) : [group];
}
