/** Nodes up to 0.5.0 write no status records, so only the result of a run can show that an upload changed its load. */

import { schedulesOf } from '../../../../node/src/load/plan/schedules.ts';
import type { RunReport } from '../../../../node/src/load/result/schema/report.ts';
import { termsOf } from '../../../../node/src/load/schedule/load-changes.ts';
import type { DeployedPlan } from '../../plan-file.ts';

/** The leader looks for a plan every ten seconds, and a change takes effect at the horizon. */
const appliedWithinMs = 40_000;

export type KnownPlan = Pick<DeployedPlan, 'hash' | 'plan'>;

const runTimeOf = ({ run }: RunReport, time: string): number => Date.parse(time) - Date.parse(run.startedAt ?? '');

/** Returns the changes of a run's load that an upload at this time may have caused. */
export function changesAfter(report: RunReport, uploadedAt: string): RunReport['loadChanges'] {
  const uploadMs = runTimeOf(report, uploadedAt);
  return report.loadChanges.filter(({ fromMs }) => fromMs >= uploadMs && fromMs <= uploadMs + appliedWithinMs);
}

/** Whether a run took on the load of this plan right after its upload, or was running the very same plan. */
export function wasAppliedTo(report: RunReport, uploadedAt: string, { hash, plan }: KnownPlan): boolean {
  const { durationMs, planHash } = report.run;
  if (planHash === hash && runTimeOf(report, uploadedAt) + appliedWithinMs < durationMs) return true;
  const loads = schedulesOf(plan).map(termsOf);
  return changesAfter(report, uploadedAt).some((change) =>
    loads.some(
      (load) =>
        load.ratePerSecond === change.ratePerSecond &&
        load.workers === change.workers &&
        Math.max(load.durationMs, change.fromMs) === change.durationMs,
    ),
  );
}
