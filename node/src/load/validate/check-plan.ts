import { TuttiError } from '../../lib/errors.ts';
import { parseJson } from '../../lib/text/parse-json.ts';
import { withBaseline } from '../judge/baseline/index.ts';
import { baselineFile, type PlanFiles } from '../plan/plan-files.ts';
import { baselineShape } from '../plan/stored.ts';
import { describePlanProblems, parsePlan } from '../plan/text.ts';
import type { Plan, PlanParseResult, PlanProblem } from '../plan/plan.ts';
import { withWarnings } from './warnings/plan-warnings.ts';
import { findMistakes } from './mistakes/find-mistakes.ts';

/** Checks the text of a plan and the files that came with it, and adds its warnings. Rejects with PLAN_INVALID; see `planOrThrow`. */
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

/** Parses a plan, refuses it if it would not do what it says, and adds its baseline and its warnings. */
export function parseAndWarn(text: string, files?: PlanFiles): PlanParseResult {
  const parsed = parsePlan(text, files, findMistakes);
  if (!parsed.ok) return parsed;
  const sent = files?.[baselineFile];
  if (sent === undefined) return { ok: true, plan: withWarnings(parsed.plan) };
  const baseline = typeof sent === 'string' ? parseJson(baselineShape, Buffer.from(sent, 'base64').toString()) : null;
  if (baseline !== null) return { ok: true, plan: withWarnings(withBaseline(parsed.plan, baseline)) };
  const message = `the file ${baselineFile} is not a baseline; only --baseline should send it`;
  return { ok: false, problems: [{ line: 1, column: 1, field: '', message }] };
}

/** Checks a plan on the thread of the caller, which may take seconds. A node uses a `PlanChecker` instead. */
export const checkPlanHere: CheckPlan = (planText, fileName, files) =>
  Promise.resolve(planText).then((text) => planOrThrow(parseAndWarn(text, files), fileName));
