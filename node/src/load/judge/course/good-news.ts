import { overlap, type TimeSpan } from '../../result/rates.ts';
import {
  during,
  edgePoints,
  isMost,
  outside,
  partsOf,
  secondsIn,
  stretchesOf,
  thirdsOf,
  timeOf,
  total,
  within,
} from './division.ts';
import { type Share, sumOfShares, valueOf } from './shares.ts';
import { type Episode, isBrief, minResponses, minSeconds, reachOf, type Subject, victimsOf } from './episode.ts';
import { risesOf } from './backlogs.ts';
import { episodesOf } from './find-episodes.ts';
import { failedIn, medianMs, percentileMs, type Points, quickMs, slowerThan, upperQuartileMs } from './points.ts';
import { minWaves } from './waves.ts';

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
/**
 * The usual tail may hold trouble that went unnoticed. So the tail of a healthy step also stays within this multiple of
 * its usual upper quartile, or of the lower one if the run began in trouble.
 */
const maxTailFactor = 6;
/** A healthy share of failures is the usual one, within these bounds. */
const failedShare = { min: 0.002, max: 0.03 };
/** Failures and the tail have few requests, so they may exceed their share by this many standard errors. */
const standardErrors = 2.5;
/**
 * After recurring trouble, the calm must last this many times its longest gap. Two episodes do not make a rhythm yet.
 */
const calmGaps = { regular: 2, twice: 0.5 };
/** Trouble may fade slowly, so a recovery begins where each of these numbers of points is healthy. */
const settling = [1, 4, 12];
/** Trouble often begins a little before it shows, so only this share of the time before it is the standard. */
const trustedShare = 0.85;
/** A step shows that it is well with this many successes. */
const minSuccesses = 3;

const exceeds = ({ bad, count }: Share, share: number): boolean =>
  bad > count * share + standardErrors * Math.sqrt(count * share) + 1;

/**
 * Returns a test of whether some points of a subject show no sign of trouble, compared with its time before `sinceMs`.
 */
function healthTest(subject: Subject, sinceMs: number): (points: Points) => boolean {
  const ordinary = outside(subject.points, episodesOf(subject).map(reachOf));
  const firstTroubleMs = Math.min(sinceMs, ...episodesOf(subject).map(({ fromMs }) => fromMs));
  const earlier = ordinary.filter(({ toMs, isDelayed }) => toMs <= firstTroubleMs && !isDelayed);
  const before = earlier.slice(0, Math.ceil(earlier.length * trustedShare));
  const isKnown = total(before, 'timed') >= minResponses;
  const usual = isKnown ? before : quickestPart(ordinary);
  const allowed = Math.min(failedShare.max, failedShare.min + (valueOf(failedIn(usual)) || 0));
  const mostMs =
    subject.steps.length > 1
      ? Infinity
      : maxTailFactor * ((isKnown ? upperQuartileMs(usual) : quickMs(usual)) + slackMs);
  const [middleMs, ...tailMs] = healthy.map(({ percentile, ratio }) =>
    Math.min(mostMs, percentileMs(usual, percentile) * ratio + slackMs),
  );
  return (points) => {
    const slow = slowerThan(points, middleMs!);
    return (
      !exceeds(failedIn(points), allowed) &&
      total(points, 'unanswered') <= allowed * slow.count &&
      !isMost(slow.bad - 1, slow.count) &&
      tailMs.every((ms, at) => !exceeds(slowerThan(points, ms), 1 - healthy[at + 1]!.percentile / 100))
    );
  };
}

/** A part needs enough requests for a tail. */
const quickParts = { max: 6, minResponses: 100 };

const quickestPart = (points: Points): Points =>
  partsOf(points, Math.min(quickParts.max, total(points, 'timed') / quickParts.minResponses)).reduce(
    (best, part) => (medianMs(part) < medianMs(best) ? part : best),
    points,
  );

/** Returns whether a subject was well throughout a time, or null if it had too few requests to tell. */
function isWell(subject: Subject, time: TimeSpan): boolean | null {
  const points = during(subject.points, time);
  if (episodesOf(subject).some((each) => overlap(each, time)) || !healthTest(subject, time.fromMs)(points))
    return false;
  if (subject.doubts.some((each) => overlap(each, time))) return null;
  // The edges may lie outside the trouble.
  const inner = points.length > edgePoints ? points.slice(1, -1) : within(points, time);
  return total(inner, 'succeeded') >= minSuccesses ? true : null;
}

/** Another region is spared if it has less than this part of the share of bad requests. */
const maxRegionShare = 0.15;
/**
 * Brief pauses throughout a run become part of its usual tail. Few sound steps have this share of their requests above
 * this multiple of their median.
 */
const longTail = { share: 0.05, factor: 3 };

/** A step that is slow for nearly all of a run has no healthy time before, but its quickest responses give it away. */
const bestPercentile = 5;

const isFarFromBest = ({ points }: Subject, time: TimeSpan): boolean =>
  medianMs(during(points, time)) > maxTailFactor * (percentileMs(points, bestPercentile) + slackMs);

/** Returns whether all other steps, loads or regions were seen to be well during an episode, and during `time`. */
export function sufferedAlone(episode: Episode, time: TimeSpan, subjects: readonly Subject[]): boolean {
  const { subject, worst } = episode;
  // A brief trouble has only edges, in which the other parts may have been served just before or after it.
  if (isBrief(worst)) return false;
  const others = subjects.filter((each) => each !== subject && each.kind === subject.kind);
  const shareIn = ({ points }: Subject): number => valueOf(victimsOf(episode)(during(points, episode)));
  // The trouble of a rare step hardly moves the figures of a region. But regions send the same requests, so they can be
  // compared.
  if (subject.kind === 'region' && others.some((each) => shareIn(each) > maxRegionShare * shareIn(subject)))
    return false;
  // Each of thirty steps may have too few bad requests to stand out, so they are also counted together.
  const outliers = others.map(({ points }) => {
    const { percentile, ratio } = healthy.at(-1)!;
    const [then, usual] = [during(points, episode), outside(points, [time])];
    const slow = slowerThan(then, percentileMs(usual, percentile) * ratio + slackMs);
    const expected = (valueOf(failedIn(usual)) || 0) * failedIn(then).count;
    return { ...slow, bad: slow.bad + failedIn(then).bad - expected };
  });
  if (exceeds(sumOfShares(outliers), failedShare.min)) return false;
  const tails = others.map(({ points }) =>
    slowerThan(during(points, episode), longTail.factor * medianMs(points) + slackMs),
  );
  if (subject.kind === 'step' && valueOf(sumOfShares(tails)) > longTail.share) return false;
  if (subject.kind === 'step' && others.some((each) => isFarFromBest(each, episode))) return false;
  return others.length > 0 && others.every((each) => isWell(each, episode) === true && isWell(each, time) === true);
}

/** A shorter wait may be a miss of a cache, which many sound steps have. */
const minPauseMs = 1_000;

/** Returns whether a step still has the long tail of recurring pauses, which may have been there before too. */
function mayStillPause(points: Points): boolean {
  const slow = slowerThan(points, Math.max(minPauseMs, longTail.factor * medianMs(points)));
  return slow.bad - 1 > longTail.share * slow.count;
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
  const doubts = subjects.flatMap((each) => each.doubts).filter(({ fromMs }) => fromMs < untilMs);
  const troubleEndMs = [...others, ...doubts].reduce((ms, { toMs }) => Math.max(ms, toMs), 0);
  const first = later.findIndex(
    ({ fromMs }, at) => fromMs >= troubleEndMs && settling.every((length) => isHealthy(later.slice(at, at + length))),
  );
  const calm = first < 0 ? [] : later.slice(first);
  // Between two waves, a target looks well too.
  const longestGapMs = Math.max(0, ...episodes.slice(1).map(({ fromMs }, at) => fromMs - episodes[at]!.toMs));
  // Short waves may have become one episode, or gone unnoticed after the last one.
  const since = within(subject.points, { fromMs: episodes.at(-1)!.fromMs, toMs: calm[0]?.fromMs ?? 0 });
  const lulls = stretchesOf(since, (point) => isHealthy([point])).filter((lull) => lull.at(-1) !== since.at(-1));
  const neededSeconds = Math.max(
    minSeconds,
    calmGaps.regular * Math.max(0, ...lulls.map(secondsIn)),
    ((episodes.length >= minWaves ? calmGaps.regular : calmGaps.twice) * longestGapMs) / 1_000,
  );
  if (secondsIn(calm) < neededSeconds || total(calm, 'succeeded') < minResponses) return null;
  const time = { fromMs: timeOf(calm).fromMs, toMs: untilMs };
  const staysWell = (each: Subject): boolean => {
    const points = within([...each.points, ...each.afterLoad], time);
    const [test, own] = [healthTest(each, sinceMs), episodesOf(each)];
    if (own.some(({ fromMs, toMs }) => fromMs >= time.fromMs && toMs <= untilMs)) return false;
    if (own.some(({ fromMs }) => fromMs < time.fromMs) && total(points, 'succeeded') < minSuccesses) return false;
    if (risesOf(each).some((rise) => rise.growth === 'clear' && overlap(rise, time) && rise.toMs <= untilMs))
      return false;
    if (each.steps.length === 1 && mayStillPause(points)) return false;
    // A relapse in the last seconds would vanish among all the requests before it.
    const end = points.filter(({ toMs }) => toMs >= timeOf(calm).toMs - 1_000);
    return [points, ...(each === subject || each.kind === 'run' ? [end, ...thirdsOf(points)] : [])].every(test);
  };
  return subjects.every(staysWell) ? time.fromMs : null;
}
