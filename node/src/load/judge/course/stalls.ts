import { joinStalls, minStuckShare, type SpanStall, stallIn } from '../../measure/timeline/stalls.ts';
import type { TimeSpan } from '../../result/rates.ts';
import { drainedAtMs } from './open-work.ts';
import {
  between,
  during,
  following,
  halvesOf,
  isMost,
  outside,
  rateOf,
  secondsIn,
  secondsOf,
  stretchesOf,
  thirdsOf,
  timeOf,
  total,
  widened,
  within,
} from './division.ts';
import { lead, minStandardErrors } from './shares.ts';
import { beside, type Episode, isBrief, minResponses, ordinaryFactor, slowMsOf, type Subject } from './episode.ts';
import {
  medianMs,
  percentileMs,
  type Point,
  type Points,
  quickMs,
  slowerThan,
  slowestMs,
  succeededAfter,
  upperQuartileMs,
} from './points.ts';
import { maxSpread } from './throughput.ts';

/** Wait times are sampled once a second, so shorter stalls and shorter gaps between stalls cannot be detected. */
const resolutionMs = 1_000;
/** A step that always takes seconds is slow, but does not stall. */
const minTimesUsual = 3;
/**
 * A few users cannot send enough for statistics. Their stall must outlast all other responses by this factor, or lose
 * this many requests.
 */
const minTimesSlowest = 5;
const minAbandoned = 3;
/** In a silent stall, fewer responses arrive than this share of the requests. */
const maxSilentShare = 0.1;
/** A queue moves if it releases this share of the requests that join it. That allows for one that still grows. */
const minMovingShare = 1 / 3;
/** A gap of up to this length does not end a stall whose requests go on waiting through it. */
const maxGapMs = 3_000;
/** A target may have become slow in the meantime, so a stall is also compared with this many points before it. */
const recentPoints = 10;
/** Up to this many requests arrive while a busy worker serves one of its slowest. */
const maxChanceQueue = 15;
/** The requests of a stall's last second never become overdue, and end in the second after it. */
const aftermathMs = 2 * resolutionMs;
/** A stall begins once its requests have waited for half of the time that makes it one. */
const onsetTimesUsual = minTimesUsual / 2;
/** A wait is known only to the width of its bucket, so it may seem to begin this long before its stall. */
const waitErrorMs = resolutionMs / 2;

/** Finds the times in which requests hung. Each span has kept its own evidence, which is more exact than its width. */
export function stallsIn(subject: Subject): readonly Episode[] {
  const { points, afterLoad } = subject;
  if (!points.some(({ span }) => span.stall ?? span.longWaitsUs ?? span.unansweredUs)) return [];
  const all = [...points, ...afterLoad];
  const answered = points.filter(({ unanswered, timed }) => isMost(timed - unanswered, timed));
  const usualMs = quickMs(answered) || 0;
  const candidates = candidatesIn(points, all, usualMs);
  const troubled = candidates.map(({ fromMs, toMs }) => ({
    fromMs: fromMs - resolutionMs,
    toMs: toMs + aftermathMs,
  }));
  const calm = between(points, troubled);
  const ordinary = outside(points, troubled);
  return candidates.flatMap(({ fromMs, longestWaitMs, ...stall }): Episode[] => {
    const time = { fromMs, toMs: Math.min(subject.endMs, Math.max(stall.toMs, fromMs + resolutionMs)) };
    const worst = during(points, time);
    if (worst.length === 0 || time.toMs <= fromMs || longestWaitMs < usualMs * minTimesUsual) return [];
    const isSilent = isSilentIn(within(worst, { ...time, fromMs: fromMs + usualMs }));
    const found: Episode = {
      code: 'target_stalled',
      subject,
      ...time,
      worst,
      usual: beside(time, calm),
      isSilent,
      figures: { longestWaitMs },
    };
    if (!isRealStall(found, ordinary, usualMs)) return [];
    // A queue that takes longer to drain than to form is told as an episode of its own.
    const drainedMs = Math.max(time.toMs, Math.min(drainedAtMs(worst, all), following(time).toMs));
    return [total(worst, 'unanswered') >= minAbandoned ? found : { ...found, drainedMs }];
  });
}

/**
 * A queue looks like a stall if it holds a few requests, or most users. But requests that hang end together or never,
 * while those of a queue keep ending while further ones join it.
 */
export function isMoving({ fromMs, toMs, usual, subject, isSilent }: Episode): boolean {
  const lateMs = ordinaryFactor * (medianMs(usual) || quickMs(subject.points));
  const later = during([...subject.points, ...subject.afterLoad], { fromMs: fromMs + resolutionMs, toMs });
  // In the first third, the queue still fills.
  const [, ...parts] = thirdsOf(later);
  const keepsUp = (part: Points): boolean =>
    succeededAfter(part, lateMs) > minMovingShare * slowerThan(part, lateMs).bad;
  return !isSilent && parts.length > 1 && succeededAfter(later, lateMs) >= minAbandoned && parts.every(keepsUp);
}

/** Tells a stall that `isMoving` by its times. */
export function slowIfMoving(stall: Episode): Episode {
  const { worst, usual } = stall;
  const figures = { usualMs: medianMs(usual), slowMs: medianMs(worst) };
  const isSlow = isMoving(stall) && figures.slowMs > ordinaryFactor * figures.usualMs;
  return isSlow ? { ...stall, code: 'target_slow', ...timeOf(worst), figures } : stall;
}

/**
 * Half of a stall is enough. A lock may hold up one step at first, and all others once it has used up a pool. And if it is
 * not fair, some requests still hang after its release.
 */
function isSilentIn(points: Points): boolean {
  const later = halvesOf(points).at(-1);
  if (later && total(later, 'succeeded') <= maxSilentShare * total(later, 'arrived')) return true;
  return stretchesOf(points, ({ succeeded }) => succeeded === 0).some(
    (each) => !isBrief(each) && isMost(secondsIn(each), secondsIn(points)),
  );
}

/** If response times have a long tail, a few slow requests sometimes meet by chance. */
function isRealStall(stall: Episode, ordinary: Points, usualMs: number): boolean {
  const { subject, isSilent, worst } = stall;
  const [waitMs, lengthMs, time] = [slowMsOf(stall), stall.toMs - stall.fromMs, widened(stall, resolutionMs)];
  const around = during(subject.points, time);
  const sentIn = (span: TimeSpan): number => rateOf(around, 'timed') * secondsOf(span);
  const overdue = Math.max(
    total(around, 'unanswered'),
    slowerThan(around, Math.max(resolutionMs, ordinaryFactor * usualMs)).bad,
  );
  // A single slow request is a stall only if the whole run waits for it.
  const unusual = Math.max(
    total(around, 'unanswered'),
    slowerThan(around, ordinaryFactor * percentileMs(ordinary, 95) || resolutionMs).bad,
  );
  if (subject.kind !== 'run' && Math.min(overdue, unusual) < minAbandoned) return false;
  if (!isSilent && overdue > 0 && overdue < minStuckShare * sentIn(stall)) return false;
  if (total(around, 'unanswered') >= minAbandoned) return true;
  // Requests that end long before the time is over were slow, or met several stalls that a wide span has joined.
  if (!isSilent && !isMost(waitMs + resolutionMs, lengthMs)) return false;
  // If the times always lie far apart, most of the run looks stalled, and what is left shows only the quick ones.
  const isHabit = isMost(secondsIn(subject.points) - secondsIn(ordinary), secondsIn(subject.points));
  if (!isSilent && isHabit && percentileMs(worst, 100 * (1 - minStuckShare)) < maxSpread * usualMs) return false;
  // One long response elsewhere does not make it chance that all users wait at once, and are released together.
  const holdsAllUsers = subject.isClosed && overdue >= Math.max(minAbandoned, Math.round(rateOf(around, 'users')));
  const isPause = holdsAllUsers && waitMs < lengthMs + aftermathMs;
  const longMs = isPause ? percentileMs(ordinary, 95) : slowestMs(ordinary);
  if (Math.min(waitMs, lengthMs) > minTimesSlowest * (longMs || 0)) return true;
  // A few requests may just have queued behind a slow one.
  if (sentIn(stall) < maxChanceQueue && lengthMs < minTimesUsual * percentileMs(ordinary, 95)) return false;
  const before = ordinary.filter(({ toMs }) => toMs <= stall.fromMs).slice(-recentPoints);
  const tailMs = isSilent ? 0 : Math.max(percentileMs(ordinary, 95), upperQuartileMs(before) || 0);
  const hungMs = Math.max(resolutionMs, usualMs * minTimesUsual, tailMs, waitMs / minTimesUsual);
  const { bad } = slowerThan(around, hungMs);
  if (bad < minResponses || waitMs < minTimesUsual * tailMs || worst.every(({ isDelayed }) => isDelayed)) return false;
  return lead({ bad, count: Math.max(bad, sentIn(time)) }, slowerThan(ordinary, hungMs)) >= minStandardErrors;
}

function candidatesIn(points: Points, all: Points, usualMs: number): readonly SpanStall[] {
  const stalls: SpanStall[] = [];
  const add = (stall: SpanStall): void => {
    while (stall.fromMs <= (stalls.at(-1)?.toMs ?? -Infinity) + resolutionMs) stall = joinStalls(stalls.pop()!, stall);
    stalls.push(stall);
  };
  /** A request that was sent at this time or later has received a response. */
  let answeredMs = -Infinity;
  for (const { span, fromMs, toMs, succeeded, open } of points) {
    const [stall, last] = [stallIn(span), stalls.at(-1)];
    // The errors of a proxy that gives up are responses, but they do not end a stall.
    const isGivenUp =
      last !== undefined && succeeded === 0 && open > 0 && isMost(span.responseUs.min / 1_000, last.longestWaitMs);
    if (isGivenUp && fromMs <= last.toMs + resolutionMs) add({ ...last, toMs });
    // Silence is no stall if the target has since responded to a later request. The other users may just be thinking.
    const isOver = (stall?.lastSentMs ?? Infinity) + resolutionMs < answeredMs;
    // Skip normal wait times, so that they do not count as the start of a stall that follows them.
    if (stall !== undefined && !isOver && stall.longestWaitMs > usualMs * onsetTimesUsual) add(stall);
    if (span.responseUs.counts.length > 0) answeredMs = fromMs - span.responseUs.min / 1_000;
  }
  const whole: SpanStall[] = [];
  for (const each of stalls) {
    const [stall, last] = [{ ...each, longestWaitMs: longestWaitOf(each, all) }, whole.at(-1)];
    whole.push(last && goesOn(last, stall.fromMs, points) ? joinStalls(whole.pop()!, stall) : stall);
  }
  return whole;
}

/** Returns whether a stall lasts through the gap before the next one. */
function goesOn({ toMs, longestWaitMs }: SpanStall, nextMs: number, points: Points): boolean {
  const [gap, gapMs] = [during(points, { fromMs: toMs, toMs: nextMs }), nextMs - toMs];
  const stillWaits = ({ span }: Point): boolean => (span.longWaitsUs?.max ?? 0) / 1_000 > span.to * 1_000 - toMs;
  if (gap.length > 0 && gapMs < maxGapMs && gap.every(stillWaits)) return true;
  // After their timeouts, users pause before they try again. Nothing waits then, but nothing shows a recovery either.
  const isUnanswered = ({ succeeded, span: { responseUs } }: Point): boolean =>
    succeeded === 0 && (responseUs.counts.length === 0 || isMost(responseUs.min / 1_000, longestWaitMs));
  return gapMs < maxGapMs + longestWaitMs && total(gap, 'failed') > 0 && gap.every(isUnanswered);
}

/** The requests of a stall may go on waiting long after it. */
function longestWaitOf({ fromMs, toMs, longestWaitMs }: SpanStall, points: Points): number {
  return during(points, { fromMs, toMs: toMs + slowestMs(points) + aftermathMs || toMs }).reduce((longest, point) => {
    const waitMs = Math.max(point.span.longWaitsUs?.max ?? 0, point.span.unansweredUs?.max ?? 0) / 1_000;
    return waitMs > longest && point.fromMs - waitMs <= toMs && point.toMs - waitMs + waitErrorMs >= fromMs
      ? waitMs
      : longest;
  }, longestWaitMs);
}
