import { getOrAdd } from '../../../lib/collections.ts';
import { sum, sumBy } from '../../../lib/sum.ts';
import {
  bucketsPerOctave,
  coarseMiddleOf,
  countOf,
  emptyLogHistogram,
  type LogHistogram,
  mergeHistograms,
  slowest,
} from '../../measure/histogram/log-histogram.ts';
import { byStart } from '../../measure/timeline/by-start.ts';
import type { Series, Span } from '../../measure/timeline/timeline.ts';
import { errorCategories, type ErrorCategory } from '../../plan/statuses.ts';
import type { Work } from './open-work.ts';
import { total } from './division.ts';
import type { Share } from './shares.ts';

/** What the target did in one span of a timeline. */
export interface Responses {
  /** The requests that ended in the span. */
  readonly succeeded: number;
  readonly failed: number;
  readonly timeouts: number;
  /** The times of the requests that began in it, their number, and how many of them got no response. */
  readonly times: Times;
  readonly timed: number;
  readonly unanswered: number;
  /**
   * Whether the generators have lengthened the times. They can then show that the target was quick, but not that it was
   * slow.
   */
  readonly isDelayed: boolean;
}

export interface Point extends Work, Responses {
  readonly span: Span;
  /** The requests that the load asked for, whether or not they could be sent. */
  readonly offered: number;
  /** The jobs that were dropped because so many requests waited. */
  readonly dropped: number;
  /** The jobs that random arrivals added to the planned rate. It is negative in a lull. */
  readonly surplus: number;
  /** The virtual users, summed over the seconds. */
  readonly users: number;
  /**
   * Whether the throughput is unknown, because the load ended or the target may still have been serving a lost node.
   */
  readonly isPartial: boolean;
}

export type Points = readonly Point[];

/** `atLeast[i]` counts the times in the bucket `first + i` and above, which makes a percentile of many points cheap. */
interface Times extends Pick<LogHistogram, 'first' | 'sum' | 'min' | 'max'> {
  readonly atLeast: readonly number[];
}

const ownErrors: readonly ErrorCategory[] = ['template_error', 'local_error', 'auth_error', 'code_error'];
export const targetErrors = errorCategories.filter((error) => !ownErrors.includes(error));
/**
 * A span is delayed if the generators may have added the first share to its times, and the second to those of a
 * neighbour.
 */
const ownShare = { harmless: 0.05, max: 0.2 };
/**
 * Judged by their own times alone, only the slowest of the delayed spans would remain, and look like a slow stretch.
 */
const neighbours = 5;
/** Hardly any proxy gives up sooner. */
export const minProxyTimeoutUs = 1e6;
/** Errors that all take the same time can still fall on both sides of the edge of a bucket. */
const timeoutBuckets = 2;

type Ended = Pick<Responses, 'succeeded' | 'failed' | 'timeouts'> & {
  readonly us: LogHistogram;
  readonly medianUs: number;
};

/** Caches, because a report shares nearly all of its spans with the report of a second earlier. */
const knownEnded = { quick: new WeakMap<Span, Ended>(), slow: new WeakMap<Span, Ended>() };
const knownTimes = new WeakMap<LogHistogram, Times>();

/**
 * Reads each span of a timeline. The requests that are still open at its end count with the time that they have waited.
 */
export function responsesOf(series: Series, failsSlowly: boolean): readonly Responses[] {
  const ended = series.map((span) =>
    getOrAdd(knownEnded[failsSlowly ? 'slow' : 'quick'], span, () => endedOf(span, failsSlowly)),
  );
  const delayed = series.map(({ ownDelayUs = 0, requests }, at) => {
    const shareOf = ({ medianUs }: Ended): number => ownDelayUs / requests / medianUs;
    return (
      shareOf(ended[at]!) > ownShare.harmless &&
      ended.slice(Math.max(0, at - neighbours), at + neighbours + 1).some((each) => shareOf(each) > ownShare.max)
    );
  });
  const answered = byStart(
    series,
    ended.map(({ us }, at) => (delayed[at] ? emptyLogHistogram : us)),
  );
  const waits = series.map((span, at) => {
    const { unansweredUs = emptyLogHistogram, longWaitsUs, excusedTimeouts } = span;
    if (excusedTimeouts) return emptyLogHistogram;
    const isOpen = longWaitsUs && at === series.length - 1 && span.waiting > 0;
    return isOpen ? mergeHistograms([unansweredUs, longWaitsUs]) : unansweredUs;
  });
  const unanswered = byStart(series, waits);
  return ended.map(({ succeeded, failed, timeouts, us }, at) => {
    const isDelayed = delayed[at]!;
    const times = timesOf(mergeHistograms([answered[at]!, unanswered[at]!, isDelayed ? us : emptyLogHistogram]));
    const timed = times.atLeast[0] ?? 0;
    return { succeeded, failed, timeouts, times, timed, unanswered: countOf(unanswered[at]!), isDelayed };
  });
}

function endedOf(
  { requests, notBuilt = 0, errors, responseUs, excusedTimeouts = 0 }: Span,
  failsSlowly: boolean,
): Ended {
  const errorsOf = (categories: readonly ErrorCategory[]): number => sumBy(categories, (error) => errors[error] ?? 0);
  const succeeded = Math.max(0, requests + notBuilt - errorsOf(errorCategories));
  // Errors are often quick, so as many of the quickest responses are left out as have failed.
  // The exception is the timeout of a proxy, whose errors all take the same long time.
  const longest =
    failsSlowly && responseUs.max >= minProxyTimeoutUs ? sum(responseUs.counts.slice(-timeoutBuckets)) : 0;
  const givenUp = Math.max(0, Math.min(longest, countOf(responseUs) - succeeded));
  const kept = succeeded + givenUp;
  const us = kept >= countOf(responseUs) ? responseUs : slowest(responseUs, kept);
  return {
    succeeded,
    failed: errorsOf(targetErrors) - excusedTimeouts,
    timeouts: givenUp + (errors.timeout_error ?? 0) - excusedTimeouts,
    us,
    medianUs: 1_000 * medianMs([{ times: timesOf(us), timed: countOf(us) }]),
  };
}

const timesOf = (histogram: LogHistogram): Times =>
  getOrAdd(knownTimes, histogram, () => {
    const { first, min, max, counts } = histogram;
    let left = countOf(histogram);
    return { first, sum: histogram.sum, min, max, atLeast: counts.map((count) => count + (left -= count)) };
  });

type Timed = readonly Pick<Point, 'times' | 'timed'>[];

const countIn = ({ first, atLeast }: Times, bucket: number): number =>
  Math.max(0, bucket - first) < atLeast.length ? atLeast[Math.max(0, bucket - first)]! : 0;

function countFrom(points: Timed, bucket: number): number {
  let count = 0;
  for (let at = 0; at < points.length; at++) count += countIn(points[at]!.times, bucket);
  return count;
}

export const timedIn = (points: Timed): number => points.reduce((all, { timed }) => all + timed, 0);

/** Many episodes are compared with the same long list of ordinary points. A shorter list is quicker to read again. */
const knownPercentiles = new WeakMap<Timed, Map<number, number>>();
const minPointsKept = 50;

/** Returns a percentile, such as 95, of the requests that began in these points. NaN if there are none. */
export function percentileMs(points: Timed, percentile: number): number {
  if (points.length < minPointsKept) return findPercentileMs(points, percentile);
  const known = getOrAdd(knownPercentiles, points, () => new Map<number, number>());
  return getOrAdd(known, percentile, () => findPercentileMs(points, percentile));
}

function findPercentileMs(points: Timed, percentile: number): number {
  let [count, low, high, minUs, maxUs] = [0, Infinity, 0, Infinity, 0];
  for (const { times, timed } of points) {
    if (timed === 0) continue;
    count += timed;
    low = Math.min(low, times.first);
    high = Math.max(high, times.first + times.atLeast.length - 1);
    minUs = Math.min(minUs, times.min);
    maxUs = Math.max(maxUs, times.max);
  }
  if (count === 0) return NaN;
  const longer = count - Math.ceil((percentile * count) / 100);
  while (low < high) {
    const middle = (low + high + 1) >> 1;
    if (countFrom(points, middle) > longer) low = middle;
    else high = middle - 1;
  }
  return Math.min(maxUs, Math.max(minUs, coarseMiddleOf(low))) / 1_000;
}

export const meanMs = (points: Timed): number =>
  points.reduce((all, { times }) => all + times.sum, 0) / timedIn(points) / 1_000;
/** A low percentile stands for the usual time where no time was calm, because most troubles spare some requests. */
const quickPercentile = 25;
export const quickMs = (points: Timed): number => percentileMs(points, quickPercentile);
export const medianMs = (points: Timed): number => percentileMs(points, 50);
/** Stands for the slower requests where there are too few for a tail. */
export const upperQuartileMs = (points: Timed): number => percentileMs(points, 75);
export const slowestMs = (points: Timed): number => percentileMs(points, 100);

const bucketOf = (ms: number): number => Math.round(bucketsPerOctave * Math.log2(ms * 1_000));

export const slowerThan = (points: Timed, ms: number): Share => ({
  bad: countFrom(points, bucketOf(ms)),
  count: timedIn(points),
});

/** Like `slowerThan`, for each point. */
export function sharesSlowerThan(points: Timed, ms: number): readonly Share[] {
  const bucket = bucketOf(ms);
  return points.map(({ times, timed }) => ({ bad: countIn(times, bucket), count: timed }));
}

/** Counts the successes that ended in these points after a longer time. The failures are taken to be the slowest. */
export const succeededAfter = (points: Points, ms: number): number =>
  sumBy(points, ({ span, succeeded }) => {
    const quick = countOf(span.responseUs) - countIn(timesOf(span.responseUs), bucketOf(ms));
    return Math.max(0, succeeded - quick);
  });

export const endedIn = (points: Points): number => total(points, 'succeeded') + total(points, 'failed');
export const failedIn = (points: Points): Share => ({ bad: total(points, 'failed'), count: endedIn(points) });
export const failedShareOf = (points: Points): number => total(points, 'failed') / endedIn(points);
