import { visibleText } from '../../lib/escape/terminal.ts';
import { sumBy } from '../../lib/sum.ts';
import type { PlanOverrides } from '../../load/editing.ts';
import { type Plan, schedulesOf } from '../../load/plans.ts';
import { formatCounted } from '../../lib/text/format-number.ts';
import { printJson, printLine } from '../output.ts';
import { loadPlanSilently } from './plan-file.ts';
import { describeLoadAndLength, describePlan, withWarnings } from '../../load/parsing.ts';
import { toStoredPlan } from '../../load/stored-plans.ts';
import { plotLoads } from './validate-plot.ts';

/** Runs `tutti validate`. Other programs read its first line and its JSON. */
export async function validate(file: string, options: PlanOverrides & { readonly json?: true }): Promise<void> {
  const { plan } = await loadPlanSilently(file, options);
  if (options.json) return printJson(toStoredPlan(withWarnings(plan, Infinity)), true);
  const steps = sumBy(plan.scenarios, (scenario) => scenario.steps.length);
  printLine(
    `${file}: valid. ${describeLoadAndLength(plan)}, ${formatCounted(plan.scenarios.length, 'scenario')} with ${formatCounted(steps, 'step')}, against ${plan.baseUrl}`,
  );
  for (const line of describeRun(plan)) printLine(line);
}

/** Plots the loads of a plan, and describes its run below that. */
export function describeRun(plan: Plan): readonly string[] {
  const plot = plotLoads(schedulesOf(plan)).map((text, at) => [at === 0 ? 'load' : '', text] as const);
  return [...plot, ...describePlan(plan)].map(([label, text]) => label.padEnd(10) + visibleText(text));
}
