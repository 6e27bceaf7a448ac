import { sum } from '../../../lib/sum.ts';
import {
  coarseMiddleOf,
  countOf,
  emptyLogHistogram,
  type LogHistogram,
  mergeHistograms,
  slowest,
  withCounts,
} from '../../measure/histogram/log-histogram.ts';
import { byStart } from '../../measure/timeline/by-start.ts';
import type { Series, Span } from '../../measure/timeline/timeline.ts';

/** What became of the requests that began in a span. */
export interface SentSpan extends Pick<Span, 'from' | 'to'> {
  readonly sent: number;
  readonly failed: number;
  readonly responseUs: LogHistogram;
  /** The wait times of the requests that timed out, broke off, were lost with their node, or are still open. */
  readonly unansweredUs: LogHistogram;
  /** Unlike the other fields, this counts the requests that ended in the span. */
  readonly succeeded: number;
}

/** Generators record how long an open request has waited only after a second. */
export const longWaitUs = 1e6;

/**
 * Moves the times and failures of a series to the spans in which their requests began. A span does not say which of its
 * responses failed: if `failsSlowly`, they are taken to be the slowest, and otherwise they stay where they ended.
 * `lostSeconds` are the seconds at which the measurements of a lost node end.
 */
export function sentSpans(series: Series, failsSlowly: boolean, lostSeconds: readonly number[]): readonly SentSpan[] {
  const slowFailures = series.map((span) => {
    const timeouts = slowest(unansweredIn(span), span.errors.timeout_error ?? 0);
    const responses = failsSlowly ? failedIn(span) - (span.notBuilt ?? 0) - countOf(timeouts) - untimedIn(span) : 0;
    return mergeHistograms([timeouts, slowest(span.responseUs, responses)]);
  });
  // A request that broke off or was lost has no time in the timeline, but the span before knows how long it had waited.
  const broken = series.map((span, at) => {
    const next = series[at + 1];
    return next && untimedIn(next) > 0
      ? slowest(waitsIn(span), Math.min(untimedIn(next), vanished(span, next)))
      : emptyLogHistogram;
  });
  const neverEnded = series.map((span, at) => {
    const [next, waits] = [series[at + 1], waitsIn(span)];
    if (next === undefined) return waits;
    if (!lostSeconds.some((second) => span.to <= second && second < next.to)) return emptyLogHistogram;
    return portion(waits, 0, (vanished(span, next) - countOf(broken[at]!)) / Math.max(1, countOf(waits)));
  });
  // Waits count back from the end of their span, and `byStart` counts back from its middle.
  const centredOnEnds = series.map((span) => ({ ...span, to: 2 * span.to - span.from }));
  const begun = {
    responses: byStart(
      series,
      series.map(({ responseUs }) => responseUs),
    ),
    unanswered: byStart(series, series.map(unansweredIn)),
    failures: byStart(series, slowFailures),
    broken: byStart(centredOnEnds, broken),
    neverEnded: byStart(centredOnEnds, neverEnded),
  };
  let open = 0;
  return series.map((span, at) => {
    const { from, to, waiting, requests, notBuilt = 0, failedByClose = 0 } = span;
    const responseUs = begun.responses[at]!;
    const unansweredUs = mergeHistograms([begun.unanswered[at]!, begun.broken[at]!, begun.neverEnded[at]!]);
    const brokenHere = at === 0 ? 0 : countOf(broken[at - 1]!);
    const timedHere = countOf(span.responseUs) + countOf(unansweredIn(span)) + brokenHere;
    // The requests that the end of the run cuts off count as ended, and still as waiting.
    const isEnd = at === series.length - 1 && span.longWaitsUs === undefined && unansweredIn(span).min >= longWaitUs;
    const givenUp = isEnd ? Math.min(waiting, span.errors.timeout_error ?? 0) : 0;
    // Only a span of one second knows exactly how many requests were open at its end.
    const growth = to - from === 1 ? waiting - givenUp - open : countOf(responseUs) + countOf(unansweredUs) - timedHere;
    open += growth - countOf(neverEnded[at]!);
    const failedAtOnce = failedIn(span) - countOf(slowFailures[at]!) - brokenHere;
    return {
      from,
      to,
      sent: Math.max(0, requests + notBuilt - failedByClose + growth),
      failed: failedAtOnce + countOf(begun.failures[at]!) + countOf(begun.broken[at]!),
      responseUs,
      unansweredUs,
      succeeded: Math.max(0, requests + notBuilt - failedIn(span)),
    };
  });
}

const failedIn = ({ errors }: Span): number => sum(Object.values(errors));
const unansweredIn = ({ unansweredUs = emptyLogHistogram }: Span): LogHistogram => unansweredUs;
const waitsIn = ({ longWaitsUs, waiting }: Span): LogHistogram => (waiting > 0 && longWaitsUs) || emptyLogHistogram;

/** Counts the requests that failed with neither a response nor a timeout. */
function untimedIn(span: Span): number {
  const { requests, responseUs, errors, notBuilt = 0 } = span;
  return Math.max(0, Math.min(requests - countOf(responseUs), failedIn(span) - notBuilt) - (errors.timeout_error ?? 0));
}

/** Counts the long waits of a span that neither go on after the next span, nor end in it with a time. */
function vanished(span: Span, next: Span): number {
  if (span.longWaitsUs === undefined) return 0;
  const above = ({ first, counts }: LogHistogram, us: number): number =>
    sum(counts.filter((count, at) => count > 0 && coarseMiddleOf(first + at) >= us));
  const ended = above(next.responseUs, longWaitUs) + above(unansweredIn(next), longWaitUs);
  return Math.max(0, countOf(waitsIn(span)) - ended - above(waitsIn(next), longWaitUs + (next.to - span.to) * 1e6));
}

/** Its multiples spread evenly between whole numbers, so buckets of a single value do not all round the same way. */
const goldenRatio = (1 + Math.sqrt(5)) / 2;

/** Returns the part of each bucket between two shares, in whole values. Adjacent parts add up to the whole. */
export function portion(times: LogHistogram, fromShare: number, toShare: number): LogHistogram {
  if (toShare - fromShare === 1) return times;
  return withCounts(times, (count, bucket) => {
    if (count === 0) return 0;
    const offset = (bucket * goldenRatio) % 1;
    return Math.floor(count * toShare + offset) - Math.floor(count * fromShare + offset);
  });
}
