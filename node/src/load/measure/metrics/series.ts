import { sumBy } from '../../../lib/sum.ts';
import { planLimits } from '../../plan/limits.ts';
import { addsToMetric, type MeasuredScenario } from '../../plan/metrics.ts';
import { countExtra, metricOf, metricsOf, type HasExtras } from '../extras.ts';
import type { Measurements } from '../measurements.ts';
import type { MetricValues } from './metric-values.ts';

// A series is one metric of one step, or of a scenario if it is recorded between steps. The target chooses the names
// of its timings, so only the first few by `byName` are kept. A name that is among the first of the whole run is also
// among the first of each generator and each second, so a series that remains has all its values.

/** Shorter names come first, because names that contain an id are usually long. */
export const byName = (one: string, other: string): number => one.length - other.length || (one < other ? -1 : 1);

/** Returns how many optional timings each step of a plan keeps. */
export function timingLimitOf(scenarios: readonly { readonly steps: readonly unknown[] }[]): number {
  const rows = sumBy(scenarios, ({ steps }) => steps.length);
  return Math.max(2, Math.min(planLimits.serverTimings, Math.floor(planLimits.metricSeries / rows)));
}

type Named<Values> = readonly (readonly [name: string, values: Values])[];

/** Sorts metrics by name, and leaves out the optional ones beyond the limit. */
export function firstByName<Values extends { readonly isOptional?: boolean }>(
  metrics: Iterable<readonly [string, Values]>,
  limit: number = planLimits.serverTimings,
): Named<Values> {
  let optional = 0;
  return [...metrics]
    .sort(([one], [other]) => byName(one, other))
    .filter(([, { isOptional }]) => isOptional !== true || ++optional <= limit);
}

/** Removes the timings of a step that are beyond the limit, counts their values, and returns their names. */
export function limitTimings(step: HasExtras, limit: number): readonly string[] {
  const metrics = step.extras?.metrics;
  if (metrics === undefined || metrics.size <= limit) return [];
  const kept = new Map(firstByName(metrics, limit));
  const removed = [...metrics.keys()].filter((name) => !kept.has(name));
  for (const name of removed) {
    countExtra(step, 'timingsLeftOut', metrics.get(name)!.count);
    metrics.delete(name);
  }
  return removed;
}

/** Merges the series of several scenarios by name. A scenario with `measured: false` adds no server timings. */
export function sumOfMetrics(
  { scenarios }: Measurements,
  planned: readonly MeasuredScenario[] = [],
): ReadonlyMap<string, MetricValues> {
  const sum: HasExtras = {};
  for (const [at, scenario] of scenarios.entries())
    for (const part of [scenario, ...scenario.steps])
      for (const [name, values] of metricsOf(part))
        if (addsToMetric(planned[at], name)) metricOf(sum, name).add(values);
  return metricsOf(sum);
}

/** Lists the positions of the scenarios that have recorded a metric. Its rate counts the time of their loads. */
export const scenariosWith = (name: string, { scenarios }: Measurements): readonly number[] =>
  scenarios.flatMap((each, at) => ([each, ...each.steps].some((part) => metricsOf(part).has(name)) ? [at] : []));
