import { coarseMiddleOf, emptyLogHistogram, type LogHistogram, mergeHistograms } from '../histogram/log-histogram.ts';
import type { Series, Span } from './timeline.ts';

/** A shorter request may have begun in the second in which it ended, so it stays there. */
const minMovedUs = 1e6;

/**
 * A span holds the requests that ended in it. This returns, for each span, the times of those that began in it, to within
 * one span. So a request that hung counts for the load that sent it, even if it ended after the load.
 */
export function byStart(series: Series, timesOf: (span: Span, at: number) => LogHistogram): readonly LogHistogram[] {
  const parts = series.map((): LogHistogram[] => []);
  series.forEach((span, at) => {
    const times = timesOf(span, at);
    if (times.max < minMovedUs) return void parts[at]!.push(times);
    let [start, first] = [at, 0];
    for (let bucket = 0; bucket < times.counts.length; bucket++) {
      const us = coarseMiddleOf(times.first + bucket);
      const second = (span.from + span.to) / 2 - us / 1e6;
      if (us < minMovedUs || start === 0 || series[start]!.from <= second) continue;
      parts[start]!.push(slice(times, first, bucket));
      first = bucket;
      while (start > 0 && series[start]!.from > second) start--;
    }
    parts[start]!.push(first === 0 ? times : slice(times, first, times.counts.length));
  });
  return parts.map(mergeHistograms);
}

/** Returns the values in some of the buckets. Their sum and extremes are estimates. */
function slice(times: LogHistogram, from: number, to: number): LogHistogram {
  while (from < to && times.counts[from] === 0) from++;
  while (from < to && times.counts[to - 1] === 0) to--;
  if (from === to) return emptyLogHistogram;
  const usAt = (at: number): number => Math.min(times.max, Math.max(times.min, coarseMiddleOf(times.first + at)));
  const counts = times.counts.slice(from, to);
  const sum = counts.reduce((all, count, at) => all + count * usAt(from + at), 0);
  return { first: times.first + from, counts, sum, min: usAt(from), max: usAt(to - 1) };
}
