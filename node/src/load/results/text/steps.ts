import type { RunReport, StepReport } from '../report.ts';
import { formatCount } from './format.ts';

export interface NamedStep extends StepReport {
  readonly scenario: string;
  /** The name of the step, after that of its scenario if the plan has several. */
  readonly title: string;
}

/** Lists the steps of all scenarios, in the order of the plan. */
export function stepsOf({ scenarios }: Pick<RunReport, 'scenarios'>): readonly NamedStep[] {
  return scenarios.flatMap(({ name: scenario, steps }) =>
    steps.map((step) => ({
      ...step,
      scenario,
      title: scenarios.length > 1 ? `${scenario} / ${step.name}` : step.name,
    })),
  );
}

/** Chooses the steps that failed most often, then the slowest ones. They stay in the order of the plan. */
export function notableSteps(steps: readonly NamedStep[], count: number): readonly NamedStep[] {
  const worstFirst = steps.toSorted((a, b) => b.failed - a.failed || b.response.p95 - a.response.p95);
  const chosen = new Set(worstFirst.slice(0, count));
  return steps.filter((step) => chosen.has(step));
}

/** Returns, for example, "200 × 1,204, 503 × 12". */
export const statusesText = (statuses: StepReport['statuses']): string =>
  Object.entries(statuses)
    .map(([status, count]) => `${status} × ${formatCount(count)}`)
    .join(', ');
