import { formatCounted } from '../../../lib/text/format-number.ts';
import type { Measurements } from '../../measure/measurements.ts';
import { rowWithoutValue, valueNames } from '../../measure/split-values.ts';
import { addRow, addRows, createRow, otherValues, type SplitRow, type SplitRows } from '../../measure/split-rows.ts';
import { choosesScenario } from '../../plan/metrics.ts';
import { splitLimits } from '../../plan/splits.ts';
import { choosesStep } from '../../plan/step-classes.ts';
import type { Threshold } from '../../plan/thresholds.ts';
import { createSample, type JudgedPlan, type Sample, type SampledThreshold } from './sample.ts';

/**
 * Returns a part for each value of a threshold's split, and for the requests that lack one in steps that otherwise have
 * one. `whole` decides which values are kept, and `regions` are the measurements that the threshold covers.
 */
export function partsByValue(
  threshold: Threshold & { readonly split: string },
  plan: JudgedPlan,
  whole: Measurements,
  regions: readonly Measurements[],
  showsPrivate: boolean,
): readonly SampledThreshold[] {
  const { split } = threshold;
  const [rows, withoutValue] = [new Map() as SplitRows, createRow('')];
  for (const [at, scenario] of plan.scenarios.entries()) {
    if (!choosesScenario(threshold, scenario)) continue;
    for (const [position, step] of scenario.steps.entries()) {
      if (!choosesStep(threshold, step) || !whole.scenarios[at]!.steps[position]!.splits?.has(split)) continue;
      for (const measured of regions.map(({ scenarios }) => scenarios[at]!.steps[position]!)) {
        addRows(rows, measured.splits?.get(split) ?? new Map());
        addRow(withoutValue, rowWithoutValue(split, measured));
      }
    }
  }
  const names = valueNames(split, whole, showsPrivate);
  const leftOut = createRow('');
  for (const [id, row] of rows) if (id === otherValues || !names.has(id)) addRow(leftOut, row);
  const partOf = (value: string, row: SplitRow | undefined): readonly SampledThreshold[] =>
    row === undefined || row.requests + row.failed + row.timesUs.count === 0
      ? []
      : [{ threshold: { ...threshold, value }, sample: sampleOf(threshold, row) }];
  const missing = `the split has more than ${splitLimits.values} values, and ${formatCounted(leftOut.requests, 'request')} had one that was left out; split by something with fewer values`;
  const parts = [
    ...[...names].flatMap(([id, name]) => partOf(JSON.stringify(name), rows.get(id))),
    ...partOf('(other values)', leftOut).map((part) => ({ ...part, missing })),
    ...partOf('(no value)', withoutValue),
  ];
  return parts.length > 0 ? parts : [{ threshold, sample: createSample() }];
}

function sampleOf({ metric }: Threshold, { requests, failed, timesUs, brokenUs }: SplitRow): Sample {
  // An attempt that could not be built has failed without being a request.
  const sample = { ...createSample(), all: Math.max(requests, failed) };
  if (metric !== 'responseTime') return { ...sample, matching: metric === 'requests' ? requests : failed };
  const times = { timesUs: timesUs.toHistogram(), ...(brokenUs && { brokenUs: brokenUs.toHistogram() }) };
  return { ...sample, ...times, unanswered: timesUs.unanswered };
}
