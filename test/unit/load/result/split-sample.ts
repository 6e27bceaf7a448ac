import type { ReportInput } from '../../../../node/src/load/aggregate/build-report.ts';
import { createRow } from '../../../../node/src/load/measure/split-rows.ts';
import { StepSplits } from '../../../../node/src/load/measure/splits.ts';
import { input } from './sample.ts';

/** The usual input, in which one request of the first step has the value `pod-a` of the split `instance`. */
export function inputWithSplit(): ReportInput {
  const given = input();
  const row = { ...createRow('pod-a'), requests: 1 };
  row.timesUs.record(5_000);
  const splits = (given.regions[0]!.measurements.scenarios[0]!.steps[0]!.splits = new StepSplits());
  splits.recorded.set('instance', new Map([[1, row]]));
  return { ...given, plan: { ...given.plan, splits: [{ name: 'instance', header: 'x-served-by' }] } };
}
