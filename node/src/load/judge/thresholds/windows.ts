import type { Threshold } from '../../plan/thresholds.ts';
import type { Measurements } from '../../measure/measurements.ts';
import { getOrAdd } from '../../../lib/collections.ts';
import { hasWindow, judgedStepsOf } from './allowances.ts';
import { dilutedSelections, splitByPlan, splitByRegion } from './each.ts';
import { countsBeginnings, measureRate } from './measure-rate.ts';
import { measure, measureStragglers } from './measure.ts';
import { addSample, createSample, type JudgedPlan, partOf, type Sample, type SampledThreshold } from './sample.ts';
import { partsByValue } from './measure-split.ts';
import { addMeasurements, createMeasurements } from '../../measure/merge.ts';
import { measureMetric } from './measure-metric.ts';
import { scenariosWith } from '../../measure/metrics/series.ts';

/** The measurements of a region, for the whole run or for one interval batch. */
export interface MeasuredRegion {
  readonly region: string;
  readonly measurements: Measurements;
  /**
   * A sample for each threshold with a time window, in the order of the plan, and then for the steps' `windows`. The samples are collected second by
   * second, because `measurements` does not record when a request ended. Omitted if there are none.
   */
  readonly windows?: readonly Sample[];
}

const ownWindowsOf = (plan: JudgedPlan): readonly Threshold[] =>
  (plan.thresholds ?? []).filter(hasWindow).flatMap((threshold) => splitByPlan(threshold, plan));

const windowed = new WeakMap<JudgedPlan, readonly Threshold[]>();

/** The plan's own windows come first, because the runs of earlier releases have no others. */
const windowedIn = (plan: JudgedPlan): readonly Threshold[] =>
  getOrAdd(windowed, plan, () => [...ownWindowsOf(plan), ...judgedStepsOf(plan).flatMap(({ windows }) => windows)]);

/** Returns whether a region of this plan can have this many samples. */
export const isWindowCountOf = (plan: JudgedPlan, count: number): boolean =>
  count === windowedIn(plan).length || count === ownWindowsOf(plan).length;

/** Returns a function that finds the sample for one of the `windows` of a judged step. */
export const allowedSamplesIn =
  (plan: JudgedPlan, { windows = [] }: MeasuredRegion) =>
  (window: Threshold): Sample =>
    windows[windowedIn(plan).indexOf(window)] ?? createSample();

/** Returns an empty sample for each threshold with a time window, or undefined if there are none. */
export function createWindows(plan: JudgedPlan): readonly Sample[] | undefined {
  const all = windowedIn(plan);
  return all.length === 0 ? undefined : all.map(createSample);
}

/**
 * Adds one second of measurements to the windows that are open in that second. A request that began in an earlier
 * window is also added to that window.
 */
export function addToWindows(
  windows: readonly Sample[] | undefined,
  plan: JudgedPlan,
  second: number,
  measurements: Measurements,
): void {
  if (windows === undefined) return;
  windowedIn(plan).forEach((threshold, index) => {
    const { fromMs = 0, toMs = Infinity } = threshold;
    const isInside = second * 1_000 >= fromMs && second * 1_000 < toMs;
    if (isInside || countsBeginnings(threshold, measurements)) addTo(windows[index]!, threshold, plan, measurements);
    else if (second * 1_000 >= toMs && threshold.type === undefined)
      addTo(windows[index]!, threshold, plan, measurements, measureStragglers);
  });
}

function measureFor(threshold: Threshold, measurements: Measurements): typeof measure {
  if (threshold.type !== undefined) return measureMetric;
  return countsBeginnings(threshold, measurements) ? measureRate : measure;
}

/** Adds measurements to a sample and to its parts. */
function addTo(
  sample: Sample,
  threshold: Threshold,
  plan: JudgedPlan,
  measurements: Measurements,
  add = measureFor(threshold, measurements),
): void {
  add(sample, threshold, plan, measurements);
  for (const only of dilutedSelections(threshold, plan))
    add(partOf(sample, only), { ...threshold, only }, plan, measurements);
}

/**
 * Returns the parts of each threshold of the plan. A threshold without `each` is its own only part. `whole` is the sum of
 * the regions, if the caller has it, and `showsPrivate` says how the values of splits are named.
 */
export function samplesOf(
  plan: JudgedPlan,
  regions: readonly MeasuredRegion[],
  whole?: Measurements,
  showsPrivate = false,
): readonly (readonly SampledThreshold[])[] {
  const byValue = (threshold: Threshold, split: string): readonly SampledThreshold[] => {
    whole ??= sumOf(plan, regions);
    const own = regions.filter(({ region }) => region === threshold.region).map((each) => each.measurements);
    return partsByValue(
      { ...threshold, split },
      plan,
      whole,
      threshold.region === undefined ? [whole] : own,
      showsPrivate,
    );
  };
  const sampled = (threshold: Threshold, index: number | null): SampledThreshold => {
    const sample = createSample();
    for (const { region, measurements, windows } of regions) {
      if (threshold.region !== undefined && threshold.region !== region) continue;
      if (index === null) addTo(sample, threshold, plan, measurements);
      else if (windows !== undefined) addSample(sample, windows[index]!);
    }
    if (sample.values === undefined || threshold.statistic !== 'perSecond') return { threshold, sample };
    const recordedBy = regions.flatMap(({ measurements }) => scenariosWith(threshold.metric, measurements));
    return { threshold, sample, recordedBy };
  };
  let window = 0;
  return (plan.thresholds ?? []).map((written) => {
    const parts = splitByPlan(written, plan).flatMap((threshold) => {
      const index = hasWindow(threshold) ? window++ : null;
      return splitByRegion(threshold, regions).flatMap((part) =>
        part.split === undefined ? sampled(part, index) : byValue(part, part.split),
      );
    });
    // With `each`, most steps have nothing to do with a given metric.
    const recorded = parts.filter(({ sample }) => sample.values !== undefined);
    return recorded.length > 0 ? recorded : parts;
  });
}

function sumOf(plan: JudgedPlan, regions: readonly MeasuredRegion[]): Measurements {
  const sum = createMeasurements(plan);
  for (const { measurements } of regions) addMeasurements(sum, measurements);
  return sum;
}
