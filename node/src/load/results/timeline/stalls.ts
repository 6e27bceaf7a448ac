import type { Stall } from '../report.ts';
import {
  coarseMiddleOf,
  countOf,
  emptyLogHistogram,
  mergeHistograms,
  percentilesOf,
  type LogHistogram,
} from './log-histogram.ts';

/** The part of a `Span` that tells whether requests were stuck. */
interface Waits {
  readonly from: number;
  readonly to: number;
  readonly errors: { readonly timeout_error?: number };
  readonly responseUs: LogHistogram;
  readonly unansweredUs?: LogHistogram;
  readonly longWaitsUs?: LogHistogram;
  readonly stall?: Stall;
}

const minStuckShare = 0.1;
/** A target that always takes seconds is slow, but does not stall. */
const minTimesUsual = 3;

/** Returns the waits that count among the times of a span: those that were given up, and those that are overdue. */
export function stuckIn(span: Waits): LogHistogram {
  return mergeHistograms([span.unansweredUs ?? emptyLogHistogram, overdueIn(span)]);
}

/**
 * Returns the longest waits at the end of the span that exceed all its responses. Requests that hang pile up, so counting
 * all of them would make 1 % that hang for 30 seconds look like a quarter. Only as many count as got stuck in a time of
 * the span's length.
 */
function overdueIn({ from, to, responseUs, unansweredUs, longWaitsUs }: Waits): LogHistogram {
  if (longWaitsUs === undefined) return emptyLogHistogram;
  const { first, counts, min, max } = longWaitsUs;
  const waitAt = (at: number): number => Math.round(Math.min(max, Math.max(min, coarseMiddleOf(first + at))));
  const overdue = counts.map((count, at) => (waitAt(at) > responseUs.max ? count : 0));
  const bySecond: number[] = [];
  overdue.forEach((count, at) => {
    const second = Math.floor(waitAt(at) / 1e6);
    bySecond[second] = (bySecond[second] ?? 0) + count;
  });
  let left = Math.max(...Object.values(bySecond)) * (to - from) - countOf(unansweredUs ?? emptyLogHistogram);
  let sum = 0;
  for (let at = overdue.length - 1; at >= 0; at--) {
    overdue[at] = Math.max(0, Math.min(left, overdue[at]!));
    left -= overdue[at]!;
    sum += overdue[at]! * waitAt(at);
  }
  const lowest = overdue.findIndex((count) => count > 0);
  if (lowest === -1) return emptyLogHistogram;
  return { first: first + lowest, counts: overdue.slice(lowest), sum, min: waitAt(lowest), max };
}

/** Returns the stall in a span, if there is one. A wider span has kept what its seconds showed. */
export function stallIn(span: Waits): Stall | undefined {
  if (span.to - span.from > 1 || (span.unansweredUs ?? span.longWaitsUs) === undefined) return span.stall;
  const { count, p50, max } = percentilesOf(stuckIn(span));
  if (count === 0 || count < (count + countOf(span.responseUs)) * minStuckShare) return undefined;
  // The end of a run may cut off requests that have only just been sent.
  if (max < 1_000 && span.errors.timeout_error === undefined) return undefined;
  // The requests were sent within a second, half of them before their median.
  return { fromMs: Math.max(0, Math.round(span.to * 1_000 - p50 - 500)), toMs: span.to * 1_000, longestWaitMs: max };
}

/** Returns one stall from the start of the first to the end of the last. */
export function joinStalls(one: Stall, other: Stall): Stall {
  return {
    fromMs: (one.toMs <= other.toMs ? one : other).fromMs,
    toMs: Math.max(one.toMs, other.toMs),
    longestWaitMs: Math.max(one.longestWaitMs, other.longestWaitMs),
  };
}

/** Returns the stalls of a series. `usualMs` is what a quick response of the run took. */
export function stallsOf(series: readonly Waits[], usualMs: number): readonly Stall[] {
  const stalls: Stall[] = [];
  for (const stall of series.flatMap((span) => stallIn(span) ?? [])) {
    const last = stalls.at(-1);
    if (last === undefined || stall.fromMs > last.toMs) stalls.push(stall);
    else stalls[stalls.length - 1] = joinStalls(last, stall);
  }
  return stalls.filter(({ longestWaitMs }) => longestWaitMs >= usualMs * minTimesUsual);
}
