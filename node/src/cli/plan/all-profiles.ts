import { clip } from '../../lib/text/clip.ts';
import { type LoadedPlan, otherProfilesIn, type PlanOverrides } from '../../load/editing.ts';
import { InvalidPlanError } from '../../load/parsing.ts';
import type { PlanProblem } from '../../load/plan/plan.ts';

/**
 * Loads a plan with its default profile, and checks it under each other one too, so that one command finds all of its
 * mistakes. Throws `InvalidPlanError`.
 */
export async function withAllProfiles(
  text: string,
  displayName: string,
  load: (chosen: Pick<PlanOverrides, 'profile'>) => Promise<LoadedPlan>,
): Promise<LoadedPlan> {
  const problemsOf = (thrown: unknown): readonly PlanProblem[] => {
    if (thrown instanceof InvalidPlanError) return thrown.problems;
    throw thrown;
  };
  const loading = load({});
  const own = await loading.then(() => [], problemsOf);
  const keyOf = ({ field, message }: PlanProblem): string => `${field} ${message}`;
  const known = new Set(own.map(keyOf));
  const ofOthers: PlanProblem[] = [];
  for (const profile of otherProfilesIn(text)) {
    const problems = await load({ profile }).then(() => [], problemsOf);
    // Only the files of the chosen profile need to exist.
    if (problems.some(({ code }) => code === 'missingFile')) continue;
    for (const problem of problems.filter((each) => !known.has(keyOf(each)))) {
      known.add(keyOf(problem));
      ofOthers.push({ ...problem, message: `with the profile "${clip(profile)}", ${problem.message}` });
    }
  }
  if (ofOthers.length > 0) throw new InvalidPlanError(displayName, [...own, ...ofOthers]);
  return loading;
}
