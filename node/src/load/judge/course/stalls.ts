import { joinStalls, type SpanStall, stallIn } from '../../measure/timeline/stalls.ts';
import { drainedAtMs } from './backlog.ts';
import {
  during,
  lead,
  minStandardErrors,
  between,
  partsOf,
  rateOf,
  secondsOf,
  timeOf,
  total,
  widened,
  within,
} from './division.ts';
import { beside, type Episode, minResponses, type Subject } from './episode.ts';
import { percentileMs, type Points, slowerThan } from './points.ts';

/** Wait times are sampled once a second, so shorter stalls and shorter gaps between stalls cannot be detected. */
export const resolutionMs = 1_000;
/** A step that always takes seconds is slow, but does not stall. Its usual time is a low percentile, which a long stall spares. */
const usualPercentile = 25;
const minTimesUsual = 3;
/** A few users cannot send enough for statistics. Their stall must outlast all other responses by this factor, or lose this many requests. */
const minTimesSlowest = 5;
const minAbandoned = 3;
/** In a silent stall, fewer responses arrive than this share of the requests. */
const maxSilentShare = 0.1;

/** Finds the times in which requests hung. Each span has kept its own evidence, which is more exact than its width. */
export function stallsIn(subject: Subject): readonly Episode[] {
  const { points, afterLoad } = subject;
  if (!points.some(({ span }) => span.stall ?? span.longWaitsUs ?? span.unansweredUs)) return [];
  const all = [...points, ...afterLoad];
  const answered = points.filter(({ unanswered, timed }) => unanswered < timed / 2);
  const usualMs = percentileMs(answered, usualPercentile) || 0;
  const candidates = candidatesIn(points, usualMs);
  const calm = between(
    points,
    candidates.map((each) => widened(each, resolutionMs)),
  );
  const ordinary = calm.flat();
  const [tailMs, slowestMs] = [percentileMs(ordinary, 95) || 0, percentileMs(ordinary, 100) || 0];
  return candidates.flatMap((stall): Episode[] => {
    const time = {
      fromMs: stall.fromMs,
      toMs: Math.min(timeOf(points).toMs, Math.max(stall.toMs, stall.fromMs + resolutionMs)),
    };
    const [worst, longestWaitMs] = [during(points, time), longestWaitOf(stall, all)];
    if (worst.length === 0 || longestWaitMs < usualMs * minTimesUsual) return [];
    const lengthMs = 1_000 * secondsOf(time);
    // A lock may hold up one step at first, and all others once it has used up a pool.
    const inner = partsOf(within(points, { ...time, fromMs: time.fromMs + usualMs }), 2).at(-1) ?? [];
    const isSilent = inner.length > 0 && total(inner, 'succeeded') <= maxSilentShare * total(inner, 'arrived');
    const hungMs = Math.max(
      resolutionMs,
      usualMs * minTimesUsual,
      isSilent ? 0 : tailMs,
      longestWaitMs / minTimesUsual,
    );
    const around = during(points, widened(time, resolutionMs));
    const isAbandoned = total(around, 'unanswered') >= minAbandoned;
    // Requests that end long before the time is over were slow, or met several stalls that a wide span has joined.
    if (!isAbandoned && longestWaitMs + resolutionMs < lengthMs / 2) return [];
    const hung = slowerThan(around, hungMs).bad;
    const sent = { bad: hung, count: Math.max(hung, rateOf(around, 'timed') * secondsOf(widened(time, resolutionMs))) };
    const isBeyondChance =
      isAbandoned ||
      Math.min(longestWaitMs, lengthMs) > slowestMs * minTimesSlowest ||
      (hung >= minResponses &&
        !worst.every(({ isDelayed }) => isDelayed) &&
        lead(sent, slowerThan(ordinary, hungMs)) >= minStandardErrors);
    if (!isBeyondChance) return [];
    const drainedMs = isAbandoned ? time.toMs : Math.max(time.toMs, drainedAtMs(worst, all));
    const usual = beside(time, calm);
    return [
      {
        code: 'target_stalled',
        subject,
        ...time,
        worst,
        usual,
        isSilent,
        drainedMs: Math.min(drainedMs, time.toMs + lengthMs),
        figures: { longestWaitMs },
      },
    ];
  });
}

function candidatesIn(points: Points, usualMs: number): readonly SpanStall[] {
  const found: SpanStall[] = [];
  /** A request that was sent at this time or later has received a response. */
  let answeredMs = -Infinity;
  for (const { span } of points) {
    const stall = stallIn(span);
    // Silence is no stall if the target has since responded to a later request. The other users may just be thinking.
    const isOver = (stall?.lastSentMs ?? Infinity) + resolutionMs < answeredMs;
    // Skip normal wait times, so that they do not count as the start of a stall that follows them.
    if (stall !== undefined && !isOver && stall.longestWaitMs > (usualMs * minTimesUsual) / 2) found.push(stall);
    if (span.responseUs.counts.length > 0) answeredMs = span.from * 1_000 - span.responseUs.min / 1_000;
  }
  const stalls: SpanStall[] = [];
  for (const stall of found.sort((one, other) => one.fromMs - other.fromMs)) {
    const last = stalls.at(-1);
    if (last === undefined || stall.fromMs > last.toMs + resolutionMs) stalls.push(stall);
    else stalls[stalls.length - 1] = joinStalls(last, stall);
  }
  return stalls;
}

/** The requests of a stall may go on waiting long after it. */
function longestWaitOf({ fromMs, toMs, longestWaitMs }: SpanStall, points: Points): number {
  return points.reduce((longest, point) => {
    const waitMs = Math.max(point.span.longWaitsUs?.max ?? 0, point.span.unansweredUs?.max ?? 0) / 1_000;
    return waitMs > longest && point.fromMs - waitMs <= toMs && point.toMs - waitMs >= fromMs ? waitMs : longest;
  }, longestWaitMs);
}
