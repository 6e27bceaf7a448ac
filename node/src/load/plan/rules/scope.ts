import { clip } from '../../../lib/text/clip.ts';
import { nearest } from '../../../lib/text/nearest.ts';
import type { Place } from '../../syntax/expression/check.ts';
import { planLimits } from '../limits.ts';
import { environmentAdvice } from '../other-tools/words.ts';
import { type Path, didYouMean } from '../problems.ts';
import type { StepDraft } from '../draft/draft.ts';

/** The variables at some place of the plan. */
export interface Scope {
  /** The variables that are set on every path to this place. */
  readonly known: Set<string>;
  /** The variables that are set on some paths only. */
  readonly possible: Set<string>;
  /** Whether any name may be a variable here, because the data cannot be read and its columns are unknown. */
  readonly isOpen: boolean;
  /** Every variable that the scenario sets, with the first row that extracts it, or null if no row does. */
  readonly everSet: ReadonlyMap<string, string | null>;
  readonly typeOf: Place['typeOf'];
  readonly belowTitle: () => readonly string[];
  /** The step that opens the innermost conversation around this place. */
  opener?: StepDraft | undefined;
  /** Present where fewer variables exist than in `steps`. `end` stands for `finally` and `pacing`. */
  readonly part?: 'hook' | 'end' | 'onStop';
  /** In `onStop`, the variables that the iterations had. */
  readonly gone?: ReadonlySet<string>;
}

/** What templates can use of a data set. */
export interface SetColumns extends Pick<Scope, 'belowTitle'> {
  /** Null if the data cannot be read, or if only the setup will show its columns. */
  readonly columns: readonly string[] | null;
  readonly isPerUser: boolean;
  readonly isText: boolean;
}

export type Sets = ReadonlyMap<string, SetColumns>;

/** Copies a scope for steps that may not run. */
export const branchOf = (scope: Scope): Scope => ({
  ...scope,
  known: new Set(scope.known),
  possible: new Set(scope.possible),
});

/** Adds the variables that a branch has set. `isCertain` says which of them are set on every path. */
export function merge(into: Scope, branch: Scope, isCertain: (name: string) => boolean): void {
  for (const name of branch.possible) into.possible.add(name);
  for (const name of branch.known) (isCertain(name) ? into.known : into.possible).add(name);
}

/** Says why a variable is not set at a place, and what to do. `spell` writes a name as this place needs it. */
export function unsetMessage(
  name: string,
  path: Path,
  scope: Scope,
  sets: Sets,
  spell: (name: string) => string,
  asText: string,
): string {
  const shown = clip(name);
  if (scope.possible.has(name)) {
    const test = name.includes('-') ? `'${shown}' in vars` : `has(vars.${shown})`;
    if (scope.part === 'end')
      return `${spell(shown)} may be unset here, because an iteration can fail before it is set; test it with "${path.at(-1) === 'pacing' ? `${test} ? ... : ...` : `if: ${test}`}"`;
    return `${spell(shown)} is not always set here; give it a value with "set" first, or test it with "if: ${test}"`;
  }
  if (scope.gone?.has(name) === true)
    return `${spell(shown)} belongs to an iteration, and "onStop" sees only the user's variables; give it a value in "onStart", or move the step to "finally"`;
  const steps = path.includes('auth') || path[0] === 'config' ? 'no step' : 'no earlier step of the scenario';
  return `${steps} sets ${spell(shown)}${asText}; ${variableHint(name, scope, sets, spell)}`;
}

const titleHint =
  'it is in the second row of the data; if the first row is a title, remove it, so that the names of the columns come first';

function variableHint(
  name: string,
  { known, everSet, belowTitle }: Scope,
  sets: Sets,
  spell: (name: string) => string,
): string {
  const row = everSet.get(name);
  if (row === null) return 'it is set later, in another branch, or only within a loop';
  if (row !== undefined) return `${row} extracts it, so use it only in later steps`;
  if (belowTitle().includes(name)) return titleHint;
  const owner = [...sets].find(([, { columns }]) => columns?.includes(name))?.[0];
  if (owner !== undefined) return `did you mean ${spell(clip(`${owner}.${name}`))}?`;
  if (/^[A-Z][A-Z0-9_]+$/.test(name)) return environmentAdvice(clip(name), spell);
  if (/^(?:secrets|envs?|environment)$/i.test(name))
    return `did you mean ${spell(name.startsWith('s') ? 'secret.NAME' : 'env.NAME')}?`;
  const names = [...known, ...sets.keys()];
  const near = nearest(name, names.slice(-planLimits.itemsPerList));
  if (near !== null) return `did you mean ${spell(near)}?`;
  return `add it to "variables", or extract it in an earlier step; known variables: ${names.slice(0, 20).join(', ')}`;
}

/** Returns why a column of the set `name` cannot be used at a place, or null if it can. */
export function columnProblem(name: string, column: string | undefined, { part }: Scope, sets: Sets): string | null {
  const { columns, isPerUser, isText, belowTitle } = sets.get(name)!;
  const set = `the set "${clip(name)}"`;
  if (part === 'hook')
    return `the setup and the teardown get no row of ${set}; use "variables", or move the step to "onStart" or "onStop"`;
  if (part === 'onStop' && !isPerUser)
    return `"onStop" gets no row of ${set}, whose rows belong to iterations; add "per: user" to the set, or move the step to "finally"`;
  if (column === undefined && !isText) return null;
  if (column === undefined)
    return `${set} has no value of its own, because CSV has no JSON types; use JSON Lines to send whole rows, or name a column, as in ${clip(`${name}.${columns?.[0] ?? 'id'}`)}`;
  if (columns === null || columns.includes(column)) return null;
  const near = nearest(column, columns);
  const hint =
    near === null ? `its columns: ${clip(columns.join(', '), 300)}` : `did you mean ${clip(`${name}.${near}`)}?`;
  return `${set} has no column "${clip(column)}"; ${belowTitle().includes(column) ? titleHint : hint}`;
}

/** Returns why `nextRow` cannot take a row of the set `name` at a place, or null if it can. */
export function nextRowProblem(name: string, { part }: Scope, sets: Sets): string | null {
  const set = sets.get(name);
  if (set === undefined) {
    const hint =
      didYouMean(name, [...sets.keys()]) ?? 'declare the rows under "data", and write their name without ${}';
    return `no data set is named "${clip(name)}"; ${hint}`;
  }
  if (part === 'hook' || part === 'onStop')
    return 'only iterations take rows; move the step to the "steps" or "finally" of a scenario';
  return set.isPerUser ? `each user keeps its row of the set "${clip(name)}"; remove "per: user" from the set` : null;
}
