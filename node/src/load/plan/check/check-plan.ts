import { TuttiError } from '../../../lib/errors.ts';
import type { PlanFiles } from '../files/plan-files.ts';
import { parsePlan } from '../parse.ts';
import type { Plan, PlanParseResult, PlanProblem } from '../plan.ts';
import { describePlanProblems } from '../problems.ts';

/** Checks the text of a plan and the files that came with it. Rejects with PLAN_INVALID; see `planOrThrow`. */
export type CheckPlan = (planText: string, fileName?: string, files?: PlanFiles) => Promise<Plan>;

/** PLAN_INVALID. Its message has one line for each problem, which begins with the file name. */
export class InvalidPlanError extends TuttiError {
  readonly problems: readonly PlanProblem[];

  constructor(fileName: string, problems: readonly PlanProblem[]) {
    super('PLAN_INVALID', describePlanProblems(fileName, problems));
    this.problems = problems;
  }
}

/** Returns the plan, or throws `InvalidPlanError`. */
export function planOrThrow(parsed: PlanParseResult, fileName = 'plan'): Plan {
  if (!parsed.ok) throw new InvalidPlanError(fileName, parsed.problems);
  return parsed.plan;
}

/** Checks a plan on the thread of the caller, which may take seconds. A node uses a `PlanChecker` instead. */
export const checkPlanHere: CheckPlan = (planText, fileName, files) =>
  Promise.resolve(planText).then((text) => planOrThrow(parsePlan(text, files), fileName));
