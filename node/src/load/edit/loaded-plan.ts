import type { PlanFiles } from '../plan/plan-files.ts';
import type { Plan } from '../plan/plan.ts';
import { checkPlanHere } from '../validate/check-plan.ts';
import { runningText } from '../plan/text.ts';

export interface LoadedPlan {
  /** The name of the file in error messages. */
  readonly displayName: string;
  /** With the overrides written into it. */
  readonly text: string;
  /** Absent if the plan names no files. */
  readonly files?: PlanFiles;
  /** The parsed plan, with the locations of its large files on this machine. */
  readonly plan: Plan;
}

/** Parses a changed text of a plan, whose large files stay where they are. Rejects with PLAN_INVALID. */
export async function withText({ displayName, files, plan: before }: LoadedPlan, text: string): Promise<LoadedPlan> {
  const plan = await checkPlanHere(text, displayName, files);
  const largeFiles = plan.largeFiles?.map(({ path }) => before.largeFiles!.find((file) => file.path === path)!);
  return { displayName, ...(files && { files }), text, plan: { ...plan, ...(largeFiles && { largeFiles }) } };
}

/** Returns a text whose scenarios and thresholds have the same positions as in the parsed plan. */
export const textToEdit = ({ text, files, plan }: LoadedPlan): string =>
  plan.turnedOff === undefined ? text : runningText(text, files);
