import {
  addSample,
  addToWindows,
  createWindows,
  decodeSample,
  type EncodedSample,
  isWindowCountOf,
  type JudgedPlan,
  type MeasuredRegion,
} from '../judge/thresholds/index.ts';
import { decodeMeasurements } from '../measure/encoding/encoding.ts';
import type { EncodedMeasurements, Measurements } from '../measure/measurements.ts';
import { addMeasurements, createMeasurements, sameShape } from '../measure/merge.ts';

export interface EncodedRegion {
  readonly region: string;
  readonly measurements: EncodedMeasurements;
  /** The samples of the thresholds with a time window (`MeasuredRegion`). Omitted if there are none. */
  readonly windows?: readonly EncodedSample[];
}

export function createRegion(region: string, plan: JudgedPlan): MeasuredRegion {
  const windows = createWindows(plan);
  return { region, measurements: createMeasurements(plan), ...(windows && { windows }) };
}

/** Adds the measurements of one second. Throws an InvariantViolation if they do not have the shape of the plan. */
export function addToRegion(into: MeasuredRegion, plan: JudgedPlan, second: number, measurements: Measurements): void {
  addMeasurements(into.measurements, measurements);
  addToWindows(into.windows, plan, second, measurements);
}

/** Returns the sums, sorted by name. It changes `added`, not `known`, which other code may still be reading. */
export function mergeRegions(known: readonly MeasuredRegion[], added: readonly MeasuredRegion[]): MeasuredRegion[] {
  const regions = new Map(known.map((each) => [each.region, each]));
  for (const each of added) {
    const before = regions.get(each.region);
    if (before !== undefined) addMeasurements(each.measurements, before.measurements);
    before?.windows?.forEach((sample, index) => addSample(each.windows![index]!, sample));
    regions.set(each.region, each);
  }
  return [...regions.values()].sort((one, other) => (one.region < other.region ? -1 : 1));
}

/** Throws INTERNAL if the measurements or the samples are malformed. */
export const decodeRegion = ({ region, measurements, windows = [] }: EncodedRegion): MeasuredRegion => ({
  region,
  measurements: decodeMeasurements(measurements),
  ...(windows.length > 0 && { windows: windows.map(decodeSample) }),
});

/** Returns why the regions cannot belong to a run of the plan, or null if they can. */
export function mismatchOf(regions: readonly MeasuredRegion[], plan: JudgedPlan): string | null {
  for (const { region, measurements, windows } of regions) {
    if (!sameShape(measurements, plan)) return `the measurements of region ${region} do not have the plan's shape`;
    if (!isWindowCountOf(plan, windows?.length ?? 0))
      return `region ${region} does not have a sample for each time window`;
  }
  return null;
}
