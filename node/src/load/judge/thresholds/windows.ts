import type { Threshold } from '../../plan/thresholds.ts';
import type { Measurements } from '../../measure/measurements.ts';
import { countsBeginnings, measureRate } from './measure-rate.ts';
import { measure, measureStragglers } from './measure.ts';
import { addSample, createSample, type JudgedPlan, type Sample } from './sample.ts';

/** The measurements of a region, for the whole run or for one interval batch. */
export interface MeasuredRegion {
  readonly region: string;
  readonly measurements: Measurements;
  /**
   * A sample for each threshold with a time window, in the order of the plan. The samples are collected second by
   * second, because `measurements` does not record when a request ended. Omitted if there are none.
   */
  readonly windows?: readonly Sample[];
}

const hasWindow = ({ fromMs, toMs }: Threshold): boolean => fromMs !== undefined || toMs !== undefined;

/** Returns an empty sample for each threshold with a time window, or undefined if there are none. */
export function createWindows({ thresholds = [] }: Pick<JudgedPlan, 'thresholds'>): readonly Sample[] | undefined {
  const windowed = thresholds.filter(hasWindow);
  return windowed.length === 0 ? undefined : windowed.map(createSample);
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
  plan.thresholds!.filter(hasWindow).forEach((threshold, index) => {
    const { fromMs = 0, toMs = Infinity } = threshold;
    if (countsBeginnings(threshold, measurements)) measureRate(windows[index]!, threshold, plan, measurements);
    else if (second * 1_000 >= toMs) measureStragglers(windows[index]!, threshold, plan, measurements);
    else if (second * 1_000 >= fromMs) measure(windows[index]!, threshold, plan, measurements);
  });
}

/** Returns the sample by which each threshold is judged. */
export function samplesOf(plan: JudgedPlan, regions: readonly MeasuredRegion[]): readonly Sample[] {
  let window = 0;
  return (plan.thresholds ?? []).map((threshold) => {
    const index = hasWindow(threshold) ? window++ : null;
    const sample = createSample();
    for (const { region, measurements, windows } of regions) {
      if (threshold.region !== undefined && threshold.region !== region) continue;
      if (index === null)
        (countsBeginnings(threshold, measurements) ? measureRate : measure)(sample, threshold, plan, measurements);
      else if (windows !== undefined) addSample(sample, windows[index]!);
    }
    return sample;
  });
}
