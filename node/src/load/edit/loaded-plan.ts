import { skippedBaselines, withBaseline } from '../judge/baseline/index.ts';
import { baselineFile, type PlanFiles } from '../plan/plan-files.ts';
import type { Baseline, Plan } from '../plan/plan.ts';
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

/** Adds a baseline to the files of a plan, with which it reaches the nodes. The text stays as it is. */
export function withBaselineData<Loaded extends Pick<LoadedPlan, 'plan' | 'files'>>(
  loaded: Loaded,
  baseline: Baseline,
): Loaded {
  const files = { ...loaded.files, [baselineFile]: Buffer.from(JSON.stringify(baseline)).toString('base64') };
  const { warnings = [], ...plan } = withBaseline(loaded.plan, baseline);
  const rest = [...warnings.filter(({ code }) => code !== 'baseline_missing'), ...skippedBaselines(plan)];
  return { ...loaded, files, plan: { ...plan, ...(rest.length > 0 && { warnings: rest }) } };
}

/** Returns a text whose scenarios and thresholds have the same positions as in the parsed plan. */
export const textToEdit = ({ text, files, plan }: LoadedPlan): string =>
  plan.turnedOff === undefined ? text : runningText(text, files);
