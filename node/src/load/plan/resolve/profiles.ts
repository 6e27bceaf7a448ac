import { clip, clipWord } from '../../../lib/text/clip.ts';
import { nearest } from '../../../lib/text/nearest.ts';
import { planLimits } from '../limits.ts';
import { type Violation, atKey } from '../problems.ts';
import { at, entriesAt } from '../raw-values.ts';
import { type Container, isMapping } from './fields.ts';
import type { Origins } from './origins.ts';

/** Gives the variables of a plan the values of its `profile`. */
export function applyProfile(root: Container, origins: Origins): void {
  const { profile, profiles, variables = {} } = root;
  if (typeof profile !== 'string' || !isMapping(variables)) return;
  for (const [name, value] of entriesAt(profiles, profile)) {
    variables[name] = value;
    origins.note(variables, name, origins.of(root, ['profiles', profile, name]));
  }
  root['variables'] = variables;
}

/** Finds the names in profiles that the plan neither declares nor uses. */
export const unusedInProfiles = (written: unknown, isUsed: (variable: string) => boolean): readonly Violation[] =>
  strayNames(written, isUsed).map(({ profile, name }) =>
    atKey(
      ['profiles', profile, name],
      `the plan does not use ${clipWord(name)}; check its spelling, or declare it under "variables" to keep it`,
    ),
  );

function strayNames(
  written: unknown,
  isUsed: (variable: string) => boolean,
): readonly { readonly profile: string; readonly name: string }[] {
  const names = entriesAt(written, 'profiles').flatMap(([profile]) =>
    entriesAt(at(written, 'profiles'), profile).map(([name]) => ({ profile, name })),
  );
  const times = new Map<string, number>();
  for (const { name } of names) times.set(name, (times.get(name) ?? 0) + 1);
  // A name that several profiles agree on is no typo, even if an option has replaced the figure that uses it.
  return names
    .filter(({ name }) => times.get(name) === 1)
    .filter(({ name }) => at(at(written, 'variables'), name) === undefined && !isUsed(name))
    .slice(0, planLimits.problems);
}

/** Finds a `profile` that does not exist, and misspelled variables in any profile. */
export function profileViolations(written: unknown, isUsed: (variable: string) => boolean): readonly Violation[] {
  const profiles = entriesAt(written, 'profiles').map(([name]) => name);
  const declared = entriesAt(written, 'variables')
    .slice(0, planLimits.itemsPerList)
    .map(([name]) => clipWord(name));
  const violations: Violation[] = [];
  const refuse = (keys: readonly string[], message: string): number =>
    violations.push({ path: ['profiles', ...keys], at: 'key', message });
  for (const profile of profiles)
    if (profile.trim() === '' || profile.length > planLimits.nameLength)
      refuse([profile], `expected a name of 1 to ${planLimits.nameLength} characters`);
  for (const { profile, name } of strayNames(written, isUsed)) {
    const meant = nearest(clipWord(name), declared);
    if (meant !== null) refuse([profile, name], `the plan has no such variable; did you mean "${meant}"?`);
  }
  const chosen = at(written, 'profile');
  if (typeof chosen !== 'string' || profiles.includes(chosen)) return violations;
  const listed = profiles.slice(0, planLimits.itemsPerList).map((name) => clip(name));
  const near = nearest(clip(chosen), listed);
  const choice = near === null ? `choose one of ${listed.join(', ')}` : `did you mean "${near}"?`;
  const remedy = profiles.length === 0 ? 'add it under "profiles"' : choice;
  return [{ path: ['profile'], message: `the plan has no profile "${clip(chosen)}"; ${remedy}` }, ...violations];
}
