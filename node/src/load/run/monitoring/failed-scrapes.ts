import { clip } from '../../../lib/text/clip.ts';
import { clockTime } from '../../../lib/text/format-number.ts';
import { maxLostSamples, type QueriedRun } from './place-samples.ts';
import type { AnsweredSeries } from './query-range.ts';

// If one of several instances is too busy to serve its metrics, `max()` and `sum()` go on with the healthy ones. Only
// Prometheus's own metric `up` tells such an instance from one that was removed.

/** Returns a query for the time of each failed scrape that has cost one of these selectors a series. */
export function failedScrapesQuery(selectors: readonly string[]): string {
  const lost = selectors.map((selector) => `(last_over_time(${selector}[5m]) unless ${selector})`);
  return `timestamp(up) and up == 0 and on (job, instance) (${lost.join(' or ')})`;
}

/** Names a target that has failed too many scrapes in a row, given the answer to that query. */
export function outageIn(
  targets: readonly AnsweredSeries[],
  { startUnixMs, durationMs }: QueriedRun,
  stepMs: number,
): string | undefined {
  for (const { labels, values } of targets) {
    const streaks: Set<number>[] = [];
    for (const [atMs, secs] of values) {
      if (!values.has(atMs - stepMs)) streaks.push(new Set());
      const failedMs = Math.round(secs * 1_000 - startUnixMs);
      if (failedMs >= 0) streaks.at(-1)!.add(failedMs);
    }
    const times = streaks
      .map((each) => [...each])
      .find((each) => each.length > maxLostSamples && each[0]! < durationMs);
    if (times === undefined) continue;
    const target = clip(`${labels['instance'] ?? 'a target'} (job ${labels['job'] ?? 'unknown'})`, 120);
    return `Prometheus could not scrape ${target} from ${clockTime(times[0]!)} to ${clockTime(times.at(-1)!)}`;
  }
  return undefined;
}
