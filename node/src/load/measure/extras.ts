import { encodeHistogram } from './encoding/encode-histogram.ts';
import { Histogram } from './histogram/histogram.ts';
import { count, histogram, record, unreadable } from './encoding/unchecked.ts';
import { gauges, kindCounters, kindTimes } from './kinds/kinds.ts';
import { MetricValues, type EncodedMetric } from './metrics/metric-values.ts';

// Extras are the measurements that only some plans have. Each kind of step declares its extras in kinds/, and a
// plan declares its own under `metrics`.

/** The times of groups belong to a scenario. Their key is the position of the group in `groups` of the scenario. */
const timeNames = ['succeededGroups', 'failedGroups', ...kindTimes] as const;

/**
 * `timingsLeftOut` counts the server's timings that were not kept (metrics/series.ts), `failedAsLogged` the failures of
 * requests that an access log shows with a 5xx, `withoutRow` how often a scenario found no unused row, and `overIapQuota`
 * the responses with which Identity-Aware Proxy enforced its quota.
 */
const counterNames = [...kindCounters, 'timingsLeftOut', 'failedAsLogged', 'withoutRow', 'overIapQuota'] as const;

export type ExtraCounter = (typeof counterNames)[number];
export type ExtraTime = (typeof timeNames)[number];

/** Counters and histograms of microseconds, by name and key. Most have only the key 0. */
export interface Extras {
  readonly counts: Map<ExtraCounter, Map<number, number>>;
  readonly timesUs: Map<ExtraTime, Map<number, Histogram>>;
  /** The plan's metrics and the server's timings, by name. */
  readonly metrics: Map<string, MetricValues>;
}

/** A step or a scenario. `extras` is created with the first value, so plans without extras pay nothing for them. */
export interface HasExtras {
  extras?: Extras | undefined;
}

export type EncodedExtras = Readonly<Record<string, Readonly<Record<string, number | string | EncodedMetric>>>>;

/** Adds to a counter. Only a gauge takes a negative amount. */
export function countExtra(into: HasExtras, name: ExtraCounter, amount = 1, key = 0): void {
  const byKey = tableOf(extrasOf(into).counts, name);
  const sum = (byKey.get(key) ?? 0) + amount;
  if (sum === 0) byKey.delete(key);
  else byKey.set(key, sum);
}

export function recordExtra(into: HasExtras, name: ExtraTime, us: number, key = 0): void {
  histogramOf(into, name, key).record(us);
}

/** Records one pass through a group or a repeated step. `group` is its position in `groups` of the scenario. */
export function recordGroup(scenario: HasExtras, group: number, us: number, hasFailed: boolean): void {
  recordExtra(scenario, hasFailed ? 'failedGroups' : 'succeededGroups', us, group);
}

export const extraCount = ({ extras }: HasExtras, name: ExtraCounter): number => extras?.counts.get(name)?.get(0) ?? 0;

/** Returns the values of a counter, in the order of their keys. */
export function extraCounts({ extras }: HasExtras, name: ExtraCounter): readonly (readonly [number, number])[] {
  return [...(extras?.counts.get(name) ?? [])].sort(([one], [other]) => one - other);
}

/** Returns the recorded times, or an empty histogram if there are none. Do not modify the result. */
export function extraTimes({ extras }: HasExtras, name: ExtraTime, key = 0): Histogram {
  return extras?.timesUs.get(name)?.get(key) ?? new Histogram();
}

const noMetrics: ReadonlyMap<string, MetricValues> = new Map();

export const metricsOf = ({ extras }: HasExtras): ReadonlyMap<string, MetricValues> => extras?.metrics ?? noMetrics;

/** Returns the values of a metric, and creates them if there are none yet. */
export function metricOf(into: HasExtras, name: string): MetricValues {
  const { metrics } = extrasOf(into);
  let values = metrics.get(name);
  if (values === undefined) metrics.set(name, (values = new MetricValues()));
  return values;
}

export function addExtras(into: HasExtras, { extras }: HasExtras): void {
  if (extras === undefined) return;
  for (const [name, byKey] of extras.counts) for (const [key, amount] of byKey) countExtra(into, name, amount, key);
  for (const [name, byKey] of extras.timesUs) for (const [key, us] of byKey) histogramOf(into, name, key).add(us);
  for (const [name, values] of extras.metrics) metricOf(into, name).add(values);
}

/** Clears everything except the gauges. */
export function clearExtras(measured: HasExtras): void {
  const { extras } = measured;
  if (extras === undefined) return;
  measured.extras = undefined;
  for (const name of gauges) {
    const value = extraCount({ extras }, name);
    if (value !== 0) countExtra(measured, name, value);
  }
}

/** Returns the field `extras`, or nothing if there are none. Equal extras have equal JSON text. */
export function encodeExtras({ extras }: HasExtras): { readonly extras?: EncodedExtras } {
  if (extras === undefined) return {};
  const metrics = [...extras.metrics.keys()].sort().map((name) => [name, extras.metrics.get(name)!.encode()] as const);
  const tables = [
    ...counterNames.map((name) => [name, [...(extras.counts.get(name) ?? [])]] as const),
    ...timeNames.map((name) => {
      const byKey = [...(extras.timesUs.get(name) ?? [])];
      return [name, byKey.map(([key, us]) => [key, encodeHistogram(us)] as const)] as const;
    }),
    ['metrics', metrics] as const,
  ].filter(([, byKey]) => byKey.length > 0);
  if (tables.length === 0) return {};
  // JavaScript orders integer keys ascending, so the order of insertion does not matter.
  return {
    extras: Object.fromEntries(
      tables.map(([name, byKey]) => [name, Object.fromEntries<EncodedExtras[string][string]>(byKey)]),
    ),
  };
}

/** Decodes the field that `encodeExtras` returned, and throws INTERNAL for anything else. */
export function decodeExtras(encoded: unknown, at: string): Extras | undefined {
  if (encoded === undefined) return undefined;
  const decoded: HasExtras = {};
  const { metrics = {}, ...tables } = record(encoded, at);
  for (const [name, values] of Object.entries(record(metrics, at)))
    extrasOf(decoded).metrics.set(name, MetricValues.decode(values, at));
  for (const [name, byKey] of Object.entries(tables)) {
    const [counter, time] = [counterNames.find((each) => each === name), timeNames.find((each) => each === name)];
    if (counter === undefined && time === undefined) throw unreadable(at, 'unknown measurement');
    for (const [text, value] of Object.entries(record(byKey, at))) {
      const key = count(Number(text), at);
      if (counter !== undefined) countExtra(decoded, counter, count(value, at), key);
      else histogramOf(decoded, time!, key).add(histogram(value, at));
    }
  }
  return decoded.extras;
}

const extrasOf = (measured: HasExtras): Extras =>
  (measured.extras ??= { counts: new Map(), timesUs: new Map(), metrics: new Map() });

function tableOf<Name, Value>(tables: Map<Name, Map<number, Value>>, name: Name): Map<number, Value> {
  let byKey = tables.get(name);
  if (byKey === undefined) tables.set(name, (byKey = new Map<number, Value>()));
  return byKey;
}

function histogramOf(measured: HasExtras, name: ExtraTime, key: number): Histogram {
  const byKey = tableOf(extrasOf(measured).timesUs, name);
  let us = byKey.get(key);
  if (us === undefined) byKey.set(key, (us = new Histogram()));
  return us;
}
