import { TuttiError } from '../../../lib/errors.ts';
import { noFiles, type PlanFiles } from '../plan-files.ts';
import { fieldOf, type Path } from '../problems.ts';
import { at, entriesAt } from '../raw-values.ts';
import { spellsBoolean, spellsQuantity } from '../../syntax/values/spelling.ts';
import { readDocument, type PlanDocument } from '../yaml/document.ts';
import { editable, editAt, edited } from '../yaml/edit.ts';
import { isContainer } from './fields.ts';
import { ResolvedDocument } from './resolve.ts';

interface GivenVariable {
  readonly name: string;
  readonly text: string;
  /** Takes the place of the plan's own `profile`. */
  readonly profile?: string | undefined;
  /** Names the option or the key in errors. */
  readonly setter: string;
}

/** Returns where a variable must be written into a plan, and its value as YAML. Throws SETTINGS_INVALID. */
export function assignmentOf(
  document: PlanDocument,
  given: GivenVariable,
): { readonly path: Path; readonly value: string } {
  const root = document.value;
  const { name, text, profile = at(root, 'profile') } = given;
  const [chosen = '', ofProfile] = entriesAt(root, 'profiles').find(([each]) => each === profile) ?? [];
  // The profile takes precedence over `variables`, so its own value has to change.
  const path = at(ofProfile, name) === undefined ? ['variables', name] : ['profiles', chosen, name];
  const declared = [path, ...declarationsOf(root, name)].find((each) => valueAt(root, each) !== undefined) ?? path;
  const own = valueAt(root, declared);
  if (isContainer(own)) checkContainer(given, Array.isArray(own));
  const keepsType = isContainer(own) || hasSameType(own, document.sourceOf(declared) ?? String(own), text);
  return { path, value: keepsType ? text : JSON.stringify(text) };
}

const valueAt = (root: unknown, path: readonly string[]): unknown => path.reduce((part, key) => at(part, key), root);

const declarationsOf = (root: unknown, name: string): readonly string[][] =>
  [['variables', name], ...entriesAt(root, 'profiles').map(([profile]) => ['profiles', profile, name])].filter(
    (path) => valueAt(root, path) !== undefined,
  );

export interface PlanWithVariables {
  readonly text: string;
  /** The variables for which the plan had another value, or none. */
  readonly differing: readonly string[];
  /** Those that the plan declares. Any other name may also be a column of its data, and is no reason for a warning. */
  readonly declared: readonly string[];
  /** Why some of them could not be set. */
  readonly problems: readonly string[];
}

/** Sets those of a stack's variables that the plan declares or reads. A text that is no plan stays as it is. */
export function withStackVariables(
  original: string,
  variables: Readonly<Record<string, string>>,
  files: PlanFiles = noFiles,
): PlanWithVariables {
  const first = setVariables(original, variables, files);
  if (first.text === original) return first;
  // The new values may choose other included files, which read further variables.
  const second = setVariables(first.text, variables, files);
  return { ...second, declared: first.declared, differing: [...new Set([...first.differing, ...second.differing])] };
}

function setVariables(
  original: string,
  variables: Readonly<Record<string, string>>,
  files: PlanFiles,
): PlanWithVariables {
  const readable = editable(original);
  if (readable === null) return { text: original, differing: [], declared: [], problems: [] };
  const root = readable.document.value;
  const resolved = new ResolvedDocument(readable.document, files).value;
  const read = new Set(namesRead([root, resolved]));
  const differing: string[] = [];
  const problems: string[] = [];
  let { text } = readable;
  for (const [name, given] of Object.entries(variables)) {
    if (declarationsOf(root, name).length === 0 && !read.has(name)) continue;
    const setter = `tutti:variables.${name}`;
    try {
      const { path, value } = assignmentOf(readable.document, { name, text: given, setter });
      const own = at(at(resolved, 'variables'), name);
      if (JSON.stringify([own]) === JSON.stringify(readDocument(`[${value}]`).document?.value)) continue;
      const edit = editAt(text, path, value)!;
      if (edit !== 'notMapping') text = edited(text, edit);
      else problems.push(`${setter}: "${fieldOf(path.slice(0, -1))}" in the plan must be written out as a mapping`);
    } catch (thrown) {
      problems.push(TuttiError.from(thrown).message);
    }
    differing.push(name);
  }
  const declared = differing.filter((name) => declarationsOf(root, name).length > 0);
  return { text: differing.length === 0 ? original : text, differing, declared, problems };
}

/** Returns the names in all placeholders. A minus may be part of a name, or stand between two: `${count-1}`. */
const namesRead = (value: unknown): readonly string[] =>
  (textsOf(value).match(/\$\{[^${}]*/g) ?? [])
    .flatMap((placeholder) => placeholder.match(/(?<![\w.-])[\w-]+/g) ?? [])
    .flatMap((name) => [name, ...name.split('-')]);

/** Joins all keys and values of a document. */
export function textsOf(value: unknown): string {
  if (typeof value !== 'object' || value === null) return String(value);
  return Object.entries(value)
    .flatMap(([key, child]) => [key, textsOf(child)])
    .join(' ');
}

/** The text goes into the plan as it is, so it must be one complete value on one line. */
function checkContainer({ name, text, setter }: GivenVariable, isList: boolean): void {
  const isComplete = [text, `[${text}]`].every((each) => readDocument(each).violations.length === 0);
  if (isComplete && (isList ? /^\[.*\]$/ : /^\{.*\}$/).test(text.trim())) return;
  const kind = isList ? "list; write it like 'NAME=[a, b]'" : "mapping; write it like 'NAME={ a: 1 }'";
  throw new TuttiError('SETTINGS_INVALID', `${setter}: the variable is a ${kind.replace('NAME', name)}, on one line`);
}

/** Returns whether a text has the type of the number or boolean that it replaces, and so needs no quotes. */
function hasSameType(own: unknown, spelling: string, text: string): boolean {
  if (typeof own === 'boolean') return spellsBoolean(text);
  // YAML reads a code such as 01234 as a number, but as a variable it is text.
  return typeof own === 'number' && spellsQuantity(spelling) && spellsQuantity(text);
}
