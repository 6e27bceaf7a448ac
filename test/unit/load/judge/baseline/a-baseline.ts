import { expect } from 'vitest';
import { withLevel } from '../../../../../node/src/lib/progress.ts';
import { prepareBaseline } from '../../../../../node/src/load/baselines.ts';
import { withBaselineData } from '../../../../../node/src/load/editing.ts';
import type { Plan } from '../../../../../node/src/load/plan/plan.ts';
import type { RunReport } from '../../../../../node/src/load/result/schema/report.ts';
import { checkPlanHere } from '../../../../../node/src/load/validate/check-plan.ts';

/** Gives a plan the limits and responses of a result, even if that had another load. */
export async function withLimitsOf(report: RunReport, text: string): Promise<{ plan: Plan; said: string[] }> {
  const said: string[] = [];
  const written = await checkPlanHere(text);
  const say = (...line: Parameters<typeof withLevel>) => void said.push(withLevel(...line));
  const baseline = prepareBaseline(written, [{ report, isAccepted: false }], say, { takesOnlyLimits: true });
  const { plan, files } = withBaselineData({ text, displayName: 'plan', plan: written, files: {} }, baseline);
  // Nodes get only the text and the files.
  const { warnings: _, ...onNodes } = await checkPlanHere(text, 'plan', files);
  expect(plan).toMatchObject(onNodes);
  return { plan, said };
}
