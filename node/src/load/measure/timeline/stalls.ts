import { getOrAdd } from '../../../lib/collections.ts';
import { sumBy } from '../../../lib/sum.ts';
import type { Period, Stall } from '../../result/schema/report.ts';
import {
  coarseMiddleOf,
  countOf,
  emptyLogHistogram,
  mergeHistograms,
  percentilesOf,
  type LogHistogram,
} from '../histogram/log-histogram.ts';
import type { ErrorCategory } from '../../plan/statuses.ts';

/**
 * A possible stall, judged from one span alone. judge/course/stalls.ts checks it against other spans and the usual
 * times.
 */
export interface SpanStall extends Omit<Stall, 'subject'> {
  /** When the last stuck request was sent. Present if the span has neither responses nor newly stuck requests. */
  readonly lastSentMs?: number;
  /** The most requests that were overdue at once. The spans of earlier releases lack it. */
  readonly mostOverdue?: number;
}

/** The part of a `Span` that tells whether requests were stuck. */
export interface Waits {
  readonly from: number;
  readonly to: number;
  readonly errors: Readonly<Partial<Record<ErrorCategory, number>>>;
  /** The sum, over the seconds of the span, of the requests waiting at the end of each second. */
  readonly waiting: number;
  readonly responseUs: LogHistogram;
  /** The optional fields are omitted if they are empty. `longWaitsUs` describes the end of the span's last second. */
  readonly unansweredUs?: LogHistogram;
  readonly longWaitsUs?: LogHistogram;
  readonly excusedTimeouts?: number;
  /** Present only in a span of several seconds, whose merged figures no longer reveal the stall. */
  readonly stall?: SpanStall;
}

/** Fewer stuck requests are the tail of the response times. */
export const minStuckShare = 0.1;

interface Bucket {
  readonly bucket: number;
  readonly count: number;
  readonly waitUs: number;
}

/** Requests are overdue once they have waited for over a second, and longer than any response of the span took. */
const overdueAfterUs = ({ responseUs }: Waits): number => Math.max(1e6, responseUs.max);
const countIn = (buckets: readonly Bucket[]): number => sumBy(buckets, ({ count }) => count);

/**
 * Returns the wait times of the requests that are overdue at the end of a span, shortest first. `fresh` has only the
 * requests that became overdue in the span's last second.
 */
function overdueIn(span: Waits): { readonly all: readonly Bucket[]; readonly fresh: readonly Bucket[] } {
  const { first, counts, min, max } = span.longWaitsUs ?? emptyLogHistogram;
  const all = counts.flatMap((count, at) => {
    const waitUs = Math.round(Math.min(max, Math.max(min, coarseMiddleOf(first + at))));
    return count > 0 && waitUs > span.responseUs.max ? [{ bucket: first + at, count, waitUs }] : [];
  });
  return { all, fresh: all.filter(({ waitUs }) => waitUs <= overdueAfterUs(span) + 1e6) };
}

/**
 * Returns the wait times that count towards a span's percentiles: the abandoned requests, and the longest overdue
 * requests. Hung requests pile up, and remain after the target has recovered. So a second that also has responses
 * counts only as many overdue requests as became overdue in it.
 */
export function stuckIn(span: Waits): LogHistogram {
  const { from, to, responseUs, unansweredUs = emptyLogHistogram, longWaitsUs } = span;
  if (longWaitsUs === undefined) return unansweredUs;
  const { all, fresh } = overdueIn(span);
  const isSilent = fresh.length === 0 && responseUs.counts.length === 0;
  let left = (isSilent ? countIn(all) : countIn(fresh) * (to - from)) - (span.errors.timeout_error ?? 0);
  const longest = all.toReversed().flatMap(({ bucket, count, waitUs }): LogHistogram[] => {
    const taken = Math.min(left, count);
    left -= taken;
    return taken > 0
      ? [{ first: bucket, counts: [taken], sum: taken * waitUs, min: waitUs, max: longWaitsUs.max }]
      : [];
  });
  return mergeHistograms([unansweredUs, ...longest]);
}

const known = new WeakMap<Waits, Period['response']>();

/** Returns the percentiles that the charts show for a span. */
export const shownPercentiles = (span: Waits): Period['response'] =>
  getOrAdd(known, span, () => {
    const stuckUs = stuckIn(span);
    return percentilesOf(mergeHistograms([span.responseUs, stuckUs]), countOf(stuckUs));
  });

/**
 * Returns the stall in a span, if there is one. The stall covers the time in which the newly stuck requests were sent.
 * If there are only older stuck requests and no responses, it covers the whole span. A span of several seconds returns
 * the stall that was stored when its seconds were merged.
 */
export function stallIn(span: Waits): SpanStall | undefined {
  const { from, to, responseUs, unansweredUs, longWaitsUs = emptyLogHistogram } = span;
  if (to - from > 1 || (unansweredUs ?? span.longWaitsUs) === undefined) return span.stall;
  const { all, fresh } = overdueIn(span);
  const timeoutUs = unansweredUs?.max ?? 0;
  const longestWaitMs = Math.max(longWaitsUs.max, timeoutUs) / 1_000;
  const beforeEnd = (us: number): number => Math.max(0, Math.round(to * 1_000 - us / 1_000));
  // If the timeout is longer, the requests that timed out were already counted when they became overdue.
  const timedOut =
    timeoutUs < overdueAfterUs(span) + 1e6 ? (span.errors.timeout_error ?? 0) - (span.excusedTimeouts ?? 0) : 0;
  const stuck = countIn(fresh) + timedOut;
  const answered = countOf(responseUs);
  const mostOverdue = countIn(all) + timedOut;
  if (stuck === 0) {
    if (answered > 0 || all.length === 0) return undefined;
    return {
      fromMs: from * 1_000,
      toMs: to * 1_000,
      longestWaitMs,
      mostOverdue,
      lastSentMs: beforeEnd(all[0]!.waitUs),
    };
  }
  const isOutlier = answered > 0 && mostOverdue === 1;
  if (isOutlier || stuck < (stuck + answered) * minStuckShare) return undefined;
  const waitsUs = [...fresh.map(({ waitUs }) => waitUs), ...(timedOut > 0 ? [timeoutUs, timeoutUs + 1e6] : [])];
  // Requests sent in the last second are not overdue yet. If they pile up like the stuck ones, the stall is still going
  // on.
  const goesOn = fresh.length > 0 && (answered === 0 || span.waiting - countOf(longWaitsUs) >= stuck / 2);
  const toMs = beforeEnd(goesOn ? overdueAfterUs(span) - 1e6 : Math.min(...waitsUs));
  return { fromMs: beforeEnd(Math.max(...waitsUs)), toMs, longestWaitMs, mostOverdue };
}

/** Returns one stall from the start of the first to the end of the last. */
export function joinStalls(one: SpanStall, other: SpanStall): SpanStall {
  return {
    fromMs: Math.min(one.fromMs, other.fromMs),
    toMs: Math.max(one.toMs, other.toMs),
    longestWaitMs: Math.max(one.longestWaitMs, other.longestWaitMs),
    ...(one.mostOverdue !== undefined &&
      other.mostOverdue !== undefined && { mostOverdue: Math.max(one.mostOverdue, other.mostOverdue) }),
    ...(one.lastSentMs !== undefined &&
      other.lastSentMs !== undefined && { lastSentMs: Math.max(one.lastSentMs, other.lastSentMs) }),
  };
}
