import { failedThresholds } from '../../load/figures/thresholds.ts';
import type { RunReport } from '../../load/result/schema/report.ts';

/** A test without a plan has no place for an assertion or a threshold that the report advises, so this says what to do. */
export function adviseWithoutPlan(report: RunReport): void {
  if (report.responseChanges !== undefined)
    console.error(
      'a test needs a plan for that assertion: write one with "tutti init URL", which takes the same options',
    );
  if (failedThresholds(report).some(({ isDefault, isBeyondAllowing }) => isDefault && !isBeyondAllowing))
    console.error("without a plan, allow failures with an option such as --threshold 'failedRequests <= 10%'");
}
