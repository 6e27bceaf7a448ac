import * as z from 'zod';
import { groupBy } from '../../../lib/collections.ts';
import { sumBy } from '../../../lib/sum.ts';
import type { MetricPeriod } from '../../result/schema/report.ts';

// What the queries of a plan have returned for a run. The log of a cluster stores this.

const number = z.number();

/** One sample at its run time, or several merged ones at the time of the first. */
const sample = z.union([
  z.tuple([number, number]).readonly(),
  z.tuple([number, number, number, number, number, number]).readonly(),
]);
export type MetricSample =
  | readonly [atMs: number, value: number]
  | readonly [atMs: number, last: number, count: number, sum: number, min: number, max: number];

export const readingShape = z
  .strictObject({
    name: z.string(),
    /** `labels` tell a series from the others, as in `{instance="a"}`. They are empty for the only one. */
    series: z.array(z.strictObject({ labels: z.string(), samples: z.array(sample).readonly() }).readonly()).readonly(),
    /** The time between two samples, or the window of the query if that is longer. */
    resolutionMs: number.exactOptional(),
    /** Why the values do not cover the run. */
    missing: z.string().exactOptional(),
    notes: z.array(z.string()).readonly().exactOptional(),
  })
  .readonly();
export type Reading = z.output<typeof readingShape>;

/** Sums up samples, which must be in order. Returns null if there are none. */
export function figuresOfSamples(samples: readonly MetricSample[]): (MetricPeriod & { readonly last: number }) | null {
  if (samples.length === 0) return null;
  let [count, sum, min, max] = [0, 0, Infinity, -Infinity];
  for (const [, value, times = 1, total = value, least = value, most = value] of samples)
    [count, sum, min, max] = [count + times, sum + total, Math.min(min, least), Math.max(max, most)];
  return { count, sum, min, mean: Math.min(max, Math.max(min, sum / count)), max, last: samples.at(-1)![1] };
}

/** Keeps an entry of the log below a megabyte. */
const maxSamples = 12_000;

/**
 * Merges neighbouring samples until the readings are small enough. No merged sample reaches across one of the `edgesOf`
 * its metric, so the figures of a time window between those stay exact.
 */
export function compacted(
  readings: readonly Reading[],
  edgesOf: (metric: string) => readonly number[],
): readonly Reading[] {
  const all = readings.flatMap(({ series }) => series);
  if (sumBy(all, ({ samples }) => samples.length) <= maxSamples) return readings;
  const lastMs = Math.max(...all.map(({ samples }) => samples.at(-1)?.[0] ?? 0));
  const widthMs = 1_000 * Math.ceil((lastMs * all.length) / maxSamples / 1_000);
  return readings.map((reading) => {
    const edges = edgesOf(reading.name);
    const keyOf = ([atMs]: MetricSample): string =>
      `${Math.floor(atMs / widthMs)} ${edges.filter((edgeMs) => edgeMs <= atMs).length}`;
    const series = reading.series.map(({ labels, samples }) => ({
      labels,
      samples: [...groupBy(samples, keyOf).values()].map(merged),
    }));
    return { ...reading, series };
  });
}

function merged(samples: readonly MetricSample[]): MetricSample {
  const { last, count, sum, min, max } = figuresOfSamples(samples)!;
  return count === 1 ? samples[0]! : [samples[0]![0], last, count, sum, min, max];
}
