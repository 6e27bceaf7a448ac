import type { TimeSpan } from '../../result/rates.ts';
import {
  during,
  outside,
  overlap,
  partsOf,
  secondsIn,
  type Share,
  timeOf,
  total,
  valueOf,
  within,
} from './division.ts';
import { type Episode, minResponses, minSeconds, reachOf, type Subject } from './episode.ts';
import { episodesOf } from './find-episodes.ts';
import { failedIn, percentileMs, type Points, slowerThan } from './points.ts';

// "Only" and "recovered" are claims. That no trouble was found does not prove them, because finding trouble takes much
// evidence. Here a slight sign of trouble is enough to withhold the claim.

/** A healthy percentile stays below this multiple of its usual value, plus `slackMs`. */
const healthy = [
  { percentile: 50, ratio: 1.5 },
  { percentile: 95, ratio: 2 },
  { percentile: 99, ratio: 2.5 },
];
/** The noise of a fast target. */
const slackMs = 10;
/** A healthy share of failures is the usual one, within these bounds. */
const failedShare = { min: 0.002, max: 0.03 };
/** Failures and the tail have few requests, so they may exceed their share by this many standard errors. */
const standardErrors = 2.5;
/** A step shows that it is well with this many successes. */
const minSuccesses = 3;

const exceeds = ({ bad, count }: Share, share: number): boolean =>
  bad > count * share + standardErrors * Math.sqrt(count * share) + 1;

/** Returns a test of whether some points of a subject show no sign of trouble, compared with its time before `sinceMs`. */
function healthTest(subject: Subject, sinceMs: number): (points: Points) => boolean {
  const ordinary = outside(subject.points, episodesOf(subject).map(reachOf));
  const before = ordinary.filter(({ toMs, isDelayed }) => toMs <= sinceMs && !isDelayed);
  const usual = total(before, 'timed') >= minResponses ? before : ordinary;
  const allowed = Math.min(failedShare.max, failedShare.min + (valueOf(failedIn(usual)) || 0));
  const [middleMs, ...tailMs] = healthy.map(
    ({ percentile, ratio }) => percentileMs(usual, percentile) * ratio + slackMs,
  );
  return (points) => {
    const slow = slowerThan(points, middleMs!);
    return (
      !exceeds(failedIn(points), allowed) &&
      total(points, 'unanswered') <= allowed * slow.count &&
      slow.bad <= slow.count / 2 + 1 &&
      tailMs.every((ms, at) => !exceeds(slowerThan(points, ms), 1 - healthy[at + 1]!.percentile / 100))
    );
  };
}

/** Returns whether a subject was well throughout a time, or null if it had too few requests to tell. */
export function isWell(subject: Subject, time: TimeSpan): boolean | null {
  const points = during(subject.points, time);
  if (episodesOf(subject).some((each) => overlap(each, time)) || !healthTest(subject, time.fromMs)(points))
    return false;
  // The edges may lie outside the trouble.
  const inner = points.length > 2 ? points.slice(1, -1) : within(points, time);
  return total(inner, 'succeeded') >= minSuccesses ? true : null;
}

/** Returns whether all other steps, loads or regions were seen to be well during a time. */
export function sufferedAlone(subject: Subject, time: TimeSpan, subjects: readonly Subject[]): boolean {
  const others = subjects.filter((each) => each !== subject && each.kind === subject.kind);
  return others.length > 0 && others.every((each) => isWell(each, time) === true);
}

/**
 * Returns from when the whole target was as well as before the episodes, if it then stayed so until `untilMs`. That
 * includes the requests that ended after the load, or never. The episodes are recurrences of one trouble, in order.
 */
export function recoveryMs(episodes: readonly Episode[], untilMs: number, subjects: readonly Subject[]): number | null {
  const { subject, fromMs: sinceMs } = episodes[0]!;
  const isHealthy = healthTest(subject, sinceMs);
  const later = within(subject.points, { fromMs: reachOf(episodes.at(-1)!).toMs, toMs: untilMs });
  const others = subjects
    .flatMap(episodesOf)
    .map(reachOf)
    .filter(({ fromMs }) => fromMs <= (later[0]?.fromMs ?? 0));
  const troubleEndMs = others.reduce((ms, { toMs }) => Math.max(ms, toMs), 0);
  const first = later.findIndex((point) => point.fromMs >= troubleEndMs && isHealthy([point]));
  const calm = first < 0 ? [] : later.slice(first);
  // Between two waves, a target looks well too.
  const longestGapMs = Math.max(0, ...episodes.slice(1).map(({ fromMs }, at) => fromMs - episodes[at]!.toMs));
  const neededSeconds = Math.max(minSeconds, episodes.length > 2 ? (2 * longestGapMs) / 1_000 : 0);
  if (secondsIn(calm) < neededSeconds || total(calm, 'succeeded') < minResponses) return null;
  const time = { fromMs: timeOf(calm).fromMs, toMs: untilMs };
  const staysWell = (each: Subject): boolean => {
    const points = within([...each.points, ...each.afterLoad], time);
    const [test, own] = [healthTest(each, sinceMs), episodesOf(each)];
    if (own.some(({ fromMs, toMs }) => fromMs >= time.fromMs && toMs <= untilMs)) return false;
    if (own.some(({ fromMs }) => fromMs < time.fromMs) && total(points, 'succeeded') < minSuccesses) return false;
    // A relapse in the last seconds would vanish among all the requests before it.
    const end = points.filter(({ toMs }) => toMs >= timeOf(calm).toMs - 1_000);
    return [points, ...(each === subject || each.kind === 'run' ? [end, ...partsOf(points, 3)] : [])].every(test);
  };
  return subjects.every(staysWell) ? time.fromMs : null;
}
