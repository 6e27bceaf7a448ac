import {
  coarseMiddleOf,
  emptyLogHistogram,
  type LogHistogram,
  mergeHistograms,
  countOf,
  slowest,
  withCounts,
} from '../histogram/log-histogram.ts';
import type { Series, Span } from './timeline.ts';

/** A shorter request may have begun in the second in which it ended, so it stays there. */
const minMovedUs = 1e6;
const stays = ({ max }: LogHistogram, { from, to }: Span): boolean =>
  max < Math.max(minMovedUs, ((to - from) * 1e6) / 2);

/**
 * A span holds the requests that ended in it. This returns, for each span, the times of those that began in it, to within
 * one span. So a request that hung counts for the load that sent it, even if it ended after the load.
 */
export function byStart(series: Series, ended: readonly LogHistogram[]): readonly LogHistogram[] {
  if (ended.every((times, at) => stays(times, series[at]!))) return ended;
  const parts = series.map((): LogHistogram[] => []);
  series.forEach((span, at) => {
    const times = ended[at]!;
    if (stays(times, span)) return void parts[at]!.push(times);
    let [start, first] = [at, 0];
    for (let bucket = 0; bucket < times.counts.length; bucket++) {
      if (times.counts[bucket] === 0) continue;
      const us = coarseMiddleOf(times.first + bucket);
      const second = (span.from + span.to) / 2 - us / 1e6;
      if (us < minMovedUs || start === 0 || series[start]!.from <= second) continue;
      parts[start]!.push(slice(times, first, bucket));
      first = bucket;
      while (start > 0 && series[start]!.from > second) start--;
    }
    parts[start]!.push(first === 0 ? times : slice(times, first, times.counts.length));
  });
  return withinWaiting(series, ended, parts.map(mergeHistograms));
}

const slice = (times: LogHistogram, from: number, to: number): LogHistogram =>
  withCounts({ ...times, first: times.first + from, counts: times.counts.slice(from, to) }, (count) => count);

/**
 * The start of a request is an estimate, and half a second of hung requests would ruin the p99 of the healthy span
 * before them. So this lets no more requests cross the end of a span than were waiting in it.
 */
function withinWaiting(
  series: Series,
  ended: readonly LogHistogram[],
  begun: readonly LogHistogram[],
): readonly LogHistogram[] {
  let [crossing, tooEarly] = [0, emptyLogHistogram];
  return series.map(({ waiting }, at) => {
    if (begun[at] === ended[at] && crossing === 0 && tooEarly.max === 0) return begun[at]!;
    const all = mergeHistograms([begun[at]!, tooEarly]);
    crossing += countOf(begun[at]!) - countOf(ended[at]!);
    tooEarly = slowest(all, crossing - waiting);
    const { first, counts } = tooEarly;
    return counts.length === 0 ? all : withCounts(all, (count, bucket) => count - (counts[bucket - first] ?? 0));
  });
}
