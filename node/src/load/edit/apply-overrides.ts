import { TuttiError } from '../../lib/errors.ts';
import { planLimits } from '../plan/limits.ts';
import { noFiles, type PlanFiles } from '../plan/plan-files.ts';
import { entriesAt, valueAt } from '../plan/raw-values.ts';
import type { PlanProblem } from '../plan/plan.ts';
import {
  assignmentOf,
  type Edit,
  editable,
  editAt,
  edited,
  editToPrepend,
  fieldOf,
  LineIndex,
  movedAddresses,
  valueAtOldOrigin,
  type Path,
  ResolvedDocument,
  textsOf,
} from '../plan/text.ts';
import type { PlanDocument } from '../plan/document.ts';
import { type Change, loadChanges, type PlanOverrides } from './load-overrides.ts';

export interface OverriddenPlan {
  readonly text: string;
  /** Returns a problem of `text` with its position in the original. Throws SETTINGS_INVALID if an option caused it. */
  readonly locate: (problem: PlanProblem) => PlanProblem;
}

/**
 * Writes the options into the text of a plan, so that every node, its hash and the reports see the plan that really
 * runs. All other text stays as it is. Throws SETTINGS_INVALID for options that do not fit the plan.
 */
export function applyOverrides(
  original: string,
  overrides: Omit<PlanOverrides, 'scenario'>,
  files = noFiles,
): OverriddenPlan {
  const readable = editable(original);
  // Leave such a text unchanged, so that the parser reports what is wrong with it.
  if (readable === null) return { text: original, locate: (problem) => problem };
  if (overrides.var !== undefined) checkVariables(new ResolvedDocument(readable.document, files), overrides.var);
  let { text } = readable;
  const edits: (Edit & Pick<Change, 'option' | 'path'>)[] = [];
  const apply = (change: Change): void => {
    const edit = editFor(text, change);
    if (edit === null) return;
    text = edited(text, edit);
    edits.unshift({ ...edit, option: change.option, path: change.path });
  };
  changesOf(readable.document, overrides).forEach(apply);
  // The profile and the variables decide what the old origin is.
  if (overrides.baseUrl !== undefined) baseUrlChanges(text, overrides.baseUrl, files).forEach(apply);
  declarationsFor(readable.text, text).forEach(apply);
  const locate = (problem: PlanProblem): PlanProblem => {
    let offset = new LineIndex(text).starts[problem.line - 1]! + problem.column - 1;
    for (const { start, end, text: written, option, path } of edits) {
      const [own, { field }] = [fieldOf(path), problem];
      if (offset >= start + written.length) offset += end - start - written.length;
      else if (offset < start) continue;
      else if (field.startsWith(own) || own.startsWith(field))
        throw new TuttiError('SETTINGS_INVALID', `${option} sets ${field}: ${problem.message}`);
      // A missing key is reported at the start of its mapping, where an option may have written another one.
      else offset = start;
    }
    return { ...problem, ...new LineIndex(readable.text).positionOf(offset) };
  };
  return { text, locate };
}

/** Lists the profiles that `--profile` can choose in place of a plan's default. */
export function otherProfilesIn(text: string): readonly string[] {
  const root = text.includes('profiles') ? editable(text)?.document.value : null;
  const names = entriesAt(root, 'profiles').map(([name]) => name);
  return names
    .filter((name) => name.trim() !== '' && name !== valueAt(root, ['profile']))
    .slice(0, planLimits.problems);
}

/** Sets a key in a text from `applyOverrides`, or removes it if there is no value. Throws SETTINGS_INVALID. */
export function withValue(text: string, path: Path, value?: Change['value']): string {
  const changed = withChange(text, { option: fieldOf(path), path, value });
  return declarationsFor(text, changed).reduce(withChange, changed);
}

function withChange(text: string, change: Change): string {
  const edit = editFor(text, change);
  return edit === null ? text : edited(text, edit);
}

/** Declares the variables of profiles whose last use an edit has replaced, so that they are not refused as typos. */
function declarationsFor(before: string, after: string): readonly Change[] {
  if (before === after || !after.includes('profiles')) return [];
  const root = editable(after)?.document.value;
  const namesIn = (text: string): ReadonlySet<string> =>
    new Set((text.match(/\$\{[^}]*/g) ?? []).flatMap((expression) => expression.split(/\W+/)));
  const [used, left] = [namesIn(before), namesIn(after)];
  const ofProfiles = entriesAt(root, 'profiles').flatMap(([, values]) => Object.keys(values ?? {}));
  return [...new Set(ofProfiles)]
    .filter((name) => used.has(name) && !left.has(name) && valueAt(root, ['variables', name]) === undefined)
    .map((name) => ({ option: `the variable ${name}`, path: ['variables', name], value: 'null', isBare: true }));
}

function checkVariables(
  { value: root, inclusionViolations }: ResolvedDocument,
  variables: NonNullable<PlanOverrides['var']>,
): void {
  // The parser reports a file that cannot be included, which may be the one that uses a variable.
  if (inclusionViolations.length > 0) return;
  // A minus counts as a word boundary, because an expression may have one next to a name: `${count-1}`.
  const unused = variables.find(([name]) => !new RegExp(`(?<!\\w)${name}(?!\\w)`).test(textsOf(root)));
  if (unused !== undefined)
    throw new TuttiError('SETTINGS_INVALID', `--var ${unused[0]}: the plan has no such variable; check its spelling`);
}

function changesOf(document: PlanDocument, overrides: PlanOverrides): readonly Change[] {
  const { profile, threshold = [], var: variables = [] } = overrides;
  const changes = [...loadChanges(document.value, overrides)];
  if (profile !== undefined) changes.push({ option: '--profile', path: ['profile'], value: profile });
  for (const value of threshold.toReversed())
    changes.push({ option: '--threshold', path: ['thresholds'], value, isItem: true });
  for (const [name, text] of variables) {
    const option = `--var ${name}`;
    changes.push({ option, ...assignmentOf(document, { name, text, profile, setter: option }), isBare: true });
  }
  return changes;
}

const pinPath = ['config', 'resolveTargetAddr'];

/** Steps that spell out the old origin move too, or a test of a copy would send some of its load to the original. */
function baseUrlChanges(text: string, baseUrl: string, files: PlanFiles): readonly Change[] {
  const option = '--base-url';
  const document = editable(text)?.document;
  const draft = document && new ResolvedDocument(document, files).draft;
  const stuck = draft && valueAtOldOrigin(draft, baseUrl);
  if (stuck)
    throw new TuttiError(
      'SETTINGS_INVALID',
      `${option} cannot move ${fieldOf(stuck)}, which names the origin of baseUrl for the address of a step; write only paths there`,
    );
  const moved = draft ? movedAddresses(draft, baseUrl) : [];
  const ofSteps = moved.map(({ path, from, to }): Change => {
    if (valueAt(document!.value, path) === from) return { option, path, value: to };
    throw new TuttiError(
      'SETTINGS_INVALID',
      `${option} cannot move ${fieldOf(path)}, which names the origin of baseUrl in an included file or a template; write only its path there`,
    );
  });
  // The address of one server behind the old host says nothing about another host.
  const [pinned, own] = [valueAt(document?.value, pinPath), valueAt(document?.value, ['config', 'baseUrl'])].map(
    String,
  );
  const isPinOf = (url: string): boolean => pinned!.toLowerCase().startsWith(`${URL.parse(url)?.hostname ?? ''}:`);
  const ofPin = isPinOf(own!) && !isPinOf(baseUrl) ? [{ option, path: pinPath, value: undefined }] : [];
  return [{ option, path: ['config', 'baseUrl'], value: baseUrl }, ...ofSteps, ...ofPin];
}

function editFor(text: string, { option, path, value, isBare = false, isItem = false }: Change): Edit | null {
  if (isItem) {
    const added = editToPrepend(text, fieldOf(path), JSON.stringify(value));
    if (added !== null) return added;
    throw new TuttiError('SETTINGS_INVALID', `${option}: "${fieldOf(path)}" in the plan must be written out as a list`);
  }
  const edit = editAt(text, path, value === undefined ? null : isBare ? (value as string) : JSON.stringify(value));
  if (edit !== 'notMapping') return edit;
  const section = fieldOf(path.slice(0, -1));
  throw new TuttiError('SETTINGS_INVALID', `${option}: "${section}" in the plan must be written out as a mapping`);
}
