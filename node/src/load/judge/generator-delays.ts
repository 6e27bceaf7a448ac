import { isBuiltin, isCountStatistic, quantileOf, type TimeStatistic } from '../plan/thresholds.ts';
import type { Histogram } from '../measure/histogram/histogram.ts';
import type { JudgedThreshold } from './thresholds/judge.ts';

// Decides whether late requests affect a run's figures. A histogram does not show which times belong to the late
// requests, so this assumes the worst case: that they are the slowest.

const maxChange = 0.05;
/** Timers are no more exact than this. */
const minChangeMs = 1;

export interface Delays {
  /** The number of requests that were sent late, and of responses that were read late. */
  readonly sent: number;
  readonly read: number;
  /** The most that the generators may have added to the time of one request. */
  readonly longestMs: number;
}

/** Returns whether the delays may have raised p50 or p95 of these response times by more than 5 %. */
export function changesPercentiles({ sent, read, longestMs }: Delays, responseUs: Histogram): boolean {
  return (['p50', 'p95'] as const).some((statistic) => {
    const actualMs = responseUs.quantile(quantileOf(statistic)) / 1_000;
    const lowestMs = lowestWithout(sent + read, longestMs, statistic, actualMs, responseUs);
    return actualMs - lowestMs > Math.max(minChangeMs, lowestMs * maxChange);
  });
}

/** Returns whether the threshold might have had the other outcome without the delays. */
export function changesOutcome({ sent, read, longestMs }: Delays, judged: JudgedThreshold): boolean {
  if (!isBuiltin(judged.threshold)) return false;
  const { metric, statistic, limit } = judged.threshold;
  const { actual, passed } = judged.report;
  if (actual === null) return false;
  if (isCountStatistic(statistic)) {
    // A late request may have begun just after the time window that the rate covers.
    const highest = actual * (1 + sent / Math.max(1, judged.sample.matching));
    return statistic === 'perSecond' && passed === false && actual <= limit && limit <= highest && sent > 0;
  }
  const isOfSending = metric === 'lateness' || metric === 'blocked';
  const isOfBoth = metric === 'responseTime' || metric === 'iterationDuration' || metric === 'firstEvent';
  const count = isOfBoth ? sent + read : isOfSending ? sent : read;
  // Several late requests may belong to one iteration.
  const eachMs = metric === 'iterationDuration' ? longestMs * count : longestMs;
  return (
    count > 0 && limit <= actual && limit >= lowestWithout(count, eachMs, statistic, actual, judged.sample.timesUs)
  );
}

/** Returns how low a statistic could have been if `count` of the times were each too long by up to `eachMs`. */
function lowestWithout(
  count: number,
  eachMs: number,
  statistic: TimeStatistic,
  actualMs: number,
  timesUs: Histogram,
): number {
  if (statistic === 'mean') return actualMs - (eachMs * count) / timesUs.count;
  const rank = Math.max(1, Math.ceil(quantileOf(statistic) * (timesUs.count - count)));
  const ofOthersMs = count < timesUs.count ? timesUs.quantile((rank - 0.5) / timesUs.count) / 1_000 : 0;
  return Math.max(ofOthersMs, actualMs - eachMs);
}
