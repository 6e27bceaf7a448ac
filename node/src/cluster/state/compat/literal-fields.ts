import type { Plan } from '../../../load/plan/plan.ts';
import { fromLiteralFields, toLiteralFields } from '../../../load/plan/stored.ts';
import type { Run } from '../state.ts';

/** Before this log format, general headers, assertions on the body and JSONPaths are plain text, not templates. */
export const templatesFormat = 10;

type PlanOfRun = Pick<Run, 'plan' | 'hasLiteralFields'>;

/** Reads the plan of a log entry or snapshot with the meaning that it has in its format. */
export function readPlan(plan: Plan, format: number): PlanOfRun {
  const converted = format < templatesFormat ? fromLiteralFields(plan) : null;
  return converted === null ? { plan } : { plan: converted, hasLiteralFields: true };
}

/** Returns the plan of a run as the readers of a snapshot in this format expect it. */
export const writePlan = ({ plan, hasLiteralFields }: PlanOfRun, format: number): Plan =>
  hasLiteralFields === true && format < templatesFormat ? toLiteralFields(plan) : plan;
