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

/** Scrapes may fail for this share of the load, if no more than `maxLostSamples` do so in a row. */
const maxLostShare = 0.2;

/** The run times of the scrapes of one target that failed in a row. */
interface Streak {
  readonly target: string;
  readonly timesMs: readonly number[];
}

/**
 * Judges the answer to that query. Failed scrapes make a metric `missing` if they hide a part of the load that matters,
 * such as its end. Any others get a `note`. `intervalMs` is the usual time between two scrapes.
 */
export function failedScrapesIn(
  targets: readonly AnsweredSeries[],
  { startUnixMs, durationMs }: QueriedRun,
  { stepMs, intervalMs }: { readonly stepMs: number; readonly intervalMs: number },
): { readonly missing?: string; readonly note?: string } {
  const streaks = targets
    .flatMap((target) => streaksOf(target, startUnixMs, stepMs))
    .filter(({ timesMs }) => timesMs[0]! < durationMs + intervalMs);
  const hidesLoad = ({ timesMs }: Streak): boolean =>
    timesMs.length > maxLostSamples ||
    timesMs.length * intervalMs > maxLostShare * durationMs ||
    timesMs.at(-1)! + intervalMs > durationMs;
  // An instance that was down before the load did not fail because of it.
  const grave = streaks.find((each) => each.timesMs[0]! >= 0 && hidesLoad(each));
  if (grave !== undefined) return { missing: textOf(grave) };
  return streaks[0] ? { note: textOf(streaks[0]) } : {};
}

function streaksOf({ labels, values }: AnsweredSeries, startUnixMs: number, stepMs: number): readonly Streak[] {
  const target = clip(`${labels['instance'] ?? 'a target'} (job ${labels['job'] ?? 'unknown'})`, 120);
  const streaks: Set<number>[] = [];
  for (const [atMs, secs] of values) {
    if (!values.has(atMs - stepMs)) streaks.push(new Set());
    streaks.at(-1)!.add(Math.round(secs * 1_000 - startUnixMs));
  }
  return streaks.map((times) => ({ target, timesMs: [...times] }));
}

function textOf({ target, timesMs: [firstMs = 0, ...later] }: Streak): string {
  const from = `from ${clockTime(firstMs)} to ${clockTime(later.at(-1) ?? 0)}`;
  const when = firstMs < 0 ? 'when the load began' : later.length > 0 ? from : `at ${clockTime(firstMs)}`;
  return `Prometheus could not scrape ${target} ${when}`;
}
