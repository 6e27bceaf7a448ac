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

/** A time of the load that no sample covers. A brief one is two lost samples at most, before the end of the load. */
const gapShape = z
  .strictObject({
    fromMs: number,
    toMs: number,
    reason: z.string().exactOptional(),
    isBrief: z.literal(true).exactOptional(),
  })
  .readonly();
export type Gap = z.output<typeof gapShape>;

export const readingShape = z
  .strictObject({
    name: z.string(),
    /** `labels` tell a series from the others, as in `{instance="a"}`. They are empty for the only one. */
    series: z.array(z.strictObject({ labels: z.string(), samples: z.array(sample).readonly() }).readonly()).readonly(),
    /** The time between two samples, or the window of the query if that is longer. */
    resolutionMs: number.exactOptional(),
    /** Why no threshold can be judged, whatever its time. */
    missing: z.string().exactOptional(),
    /** Omitted by releases up to 0.9, which counted a gap as `missing`. */
    gaps: z.array(gapShape).readonly().exactOptional(),
    /** Why it may have further gaps. */
    unchecked: z.string().exactOptional(),
    notes: z.array(z.string()).readonly().exactOptional(),
  })
  .readonly();
export type Reading = z.output<typeof readingShape>;

/** Joins gaps that overlap, and all after the first `most`. */
function joined(gaps: readonly Gap[], most = Infinity): readonly Gap[] {
  const all: Gap[] = [];
  for (const gap of gaps.toSorted((one, other) => one.fromMs - other.fromMs)) {
    const last = all.at(-1);
    if (last === undefined || (gap.fromMs > last.toMs && all.length < most)) all.push(gap);
    else all[all.length - 1] = { ...last, toMs: Math.max(last.toMs, gap.toMs) };
  }
  return all;
}

/** Returns gaps that cover at least the same time of the load, and are few enough for the log. */
export function joinedGaps(gaps: readonly Gap[], durationMs: number): readonly Gap[] {
  const ofLoad = gaps.map((gap) => ({ ...gap, toMs: Math.min(gap.toMs, durationMs) }));
  const long = ofLoad.filter(({ isBrief }) => !isBrief);
  const brief = ofLoad.flatMap(({ fromMs, toMs, isBrief }) => (isBrief ? { fromMs, toMs, isBrief } : []));
  return [...joined(long, 10), ...joined(brief, 200)];
}

const minCoverage = 0.8;

/**
 * The rule of coverage: returns the share of a time of the load that samples cover, and why that is not enough, unless
 * all its gaps are brief, and take a fifth of it at most.
 */
export function coverageOf(
  { gaps = [], missing }: Reading,
  fromMs: number,
  toMs: number,
): { readonly share: number; readonly missing?: string } {
  const inside = gaps
    .map((gap) => ({ ...gap, fromMs: Math.max(fromMs, gap.fromMs), toMs: Math.min(toMs, gap.toMs) }))
    .filter((gap) => gap.fromMs < gap.toMs);
  const share = 1 - sumBy(joined(inside), (gap) => (gap.toMs - gap.fromMs) / (toMs - fromMs));
  const why =
    missing ??
    inside.find(({ isBrief }) => !isBrief)?.reason ??
    (share < minCoverage ? 'samples cover less than four fifths of its time' : undefined);
  return { share: Math.max(0, share), ...(why !== undefined && { missing: why }) };
}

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
