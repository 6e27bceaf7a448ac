import { buildReport } from '../../../../../node/src/load/aggregate/build-report.ts';
import { fingerprintOf } from '../../../../../node/src/load/baselines.ts';
import { describeLoad } from '../../../../../node/src/load/parsing.ts';
import type { Plan } from '../../../../../node/src/load/plan/plan.ts';
import type { RunReport } from '../../../../../node/src/load/result/schema/report.ts';
import { input } from '../../result/sample.ts';

/** Returns the sample's result as that of a plan. Results up to 0.9.0 have no fingerprint. */
export function resultOf(plan: Plan, hasFingerprint = true): RunReport {
  const report = buildReport(input());
  const { fingerprint: _, ...sample } = report.run;
  const run = { ...sample, load: describeLoad(plan), plannedDurationMs: plan.durationMs };
  if (hasFingerprint) return { ...report, run: { ...run, fingerprint: fingerprintOf(plan) } };
  const [scenario] = report.scenarios;
  const scenarios = plan.scenarios.map(({ name, weight, steps }) => ({
    ...scenario!,
    name,
    succeeded: 5 * weight,
    failed: 0,
    steps: steps.map(() => scenario!.steps[0]!),
  }));
  return { ...report, run, scenarios };
}
