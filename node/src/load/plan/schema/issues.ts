import type * as z from 'zod';
import { clipWord } from '../../../lib/text/clip.ts';
import { ourChoicesFor } from '../other-tools/words.ts';
import { translateThresholds } from '../other-tools/thresholds.ts';
import { fieldOf, type Violation, type Path } from '../problems.ts';
import { valueAt } from '../raw-values.ts';
import { optionsOf, schemaAt, typesOf, type JsonSchema } from './json-schema.ts';
import { unknownKeyHint } from './hints.ts';
import { exampleFor, meantChoice, valueHint } from './value-hints.ts';
import { notSupportedMessage } from './not-supported.ts';

type Issue = z.core.$ZodIssue;

/** Converts a zod issue to problems that say what was expected, what was found, and what to do. */
export function violationsOf(issue: Issue, root: unknown, base: Path = []): readonly Violation[] {
  const path: Path = [...base, ...(issue.path as (string | number)[])];
  // A threshold such as `http_req_duration: p(95)<500` has one problem, and not one for each key.
  const item = path.slice(0, 2);
  if (path[0] === 'thresholds' && path.length > 1 && translateThresholds(valueAt(root, item)) !== null)
    return [mismatch(item, root, valueAt(root, item))];
  // oxlint-disable-next-line typescript/switch-exhaustiveness-check -- every other issue is reported as a mismatch
  switch (issue.code) {
    case 'custom':
      return [{ path, message: issue.message }];
    case 'unrecognized_keys':
      return issue.keys.map((key) => unknownKey([...path, key], root, (issue.input as Mapping | undefined)?.[key]));
    case 'invalid_union':
      return unionViolations(issue, path, root);
    case 'too_small':
      if (issue.origin === 'string') return [{ path, message: 'must not be empty' }];
      if (issue.origin === 'array') return [{ path, message: `must not be empty; expected ${expected(path, root)}` }];
      return [mismatch(path, root, issue.input)];
    case 'too_big':
      if (issue.origin === 'string')
        return [{ path, message: `is longer than ${Number(issue.maximum)} characters; shorten it` }];
      if (issue.origin === 'array')
        return [{ path, message: `has more than ${Number(issue.maximum)} elements; remove some` }];
      return [mismatch(path, root, issue.input)];
    case 'invalid_value':
      return [mismatch(path, root, issue.input, didYouMean(issue.input, issue.values.map(String)), true)];
    default:
      return [mismatch(path, root, issue.input)];
  }
}

/** Leaves out the missing keys that the advice for an unknown key supplies, because following both would repeat a key. */
export function withoutConsequences(violations: readonly Violation[]): readonly Violation[] {
  const supplied = new Set(
    violations
      // A step such as `sleep: 1` needs no request once its key is corrected.
      .flatMap(({ meant }) => (meant ? [meant, meant.slice(0, -1), [...meant.slice(0, -1), 'request']] : []))
      .map(fieldOf),
  );
  // A load that is still to be written may have its own length.
  if (violations.some(({ meant }) => meant?.join() === 'load')) supplied.add('config.duration');
  return violations.filter(({ at, path }) => at !== 'parent' || !supplied.has(fieldOf(path)));
}

type Mapping = Readonly<Record<string, unknown>>;

/**
 * Describes a value, as in `the text "abc"`, `the number 3` or `a list`, and without `isQuoted` as in `text` or `a
 * number`.
 */
function describeValue(value: unknown, isQuoted: boolean): string {
  if (value === null || value === undefined) return 'nothing';
  if (typeof value === 'string') return isQuoted ? `the text "${clipWord(value)}"` : 'text';
  if (typeof value === 'number') return isQuoted ? `the number ${value}` : 'a number';
  if (typeof value === 'boolean') return String(value);
  return Array.isArray(value) ? 'a list' : 'a mapping';
}

function unionViolations(
  issue: Extract<Issue, { code: 'invalid_union' }>,
  path: Path,
  root: unknown,
): readonly Violation[] {
  if ('discriminator' in issue && typeof issue.discriminator === 'string') {
    return [wrongOption(issue.discriminator, path, root, issue.input)];
  }
  // The branch of the union that fits the type of the value gives the best explanation of what is wrong inside it.
  const fitting = issue.errors.find((issues) =>
    issues.every((inner) => isAboutContent(inner) || inner.path.length > 0),
  );
  if (fitting === undefined) return [mismatch(path, root, issue.input)];
  return fitting.flatMap((inner) => violationsOf(inner, root, path));
}

const isAboutContent = (issue: Issue): boolean =>
  issue.code === 'custom' || (issue.code === 'too_big' && issue.origin === 'array');

function wrongOption(discriminator: string, path: Path, root: unknown, input: unknown): Violation {
  const options = optionsOf(schemaAt(path.slice(0, -1), root), discriminator);
  const mapping = input as Mapping;
  const written = mapping[discriminator];
  if (written === undefined) {
    const hint = missingOptionHint(discriminator, options, mapping) ?? `add one of ${options.join(', ')}`;
    return { path, at: 'parent', message: `is missing; ${hint}` };
  }
  const hint = didYouMean(written, options);
  return { path, message: `expected one of ${options.join(', ')}, found ${describeValue(written, true)}${hint}` };
}

/**
 * Infers the `type` or `model` from the other keys, as in `statusCode: 200` or `executor: constant-vus`. The
 * documentation of the Rust tool shows such short forms, although its parser refuses them too.
 */
function missingOptionHint(discriminator: string, options: readonly string[], mapping: Mapping): string | null {
  for (const key of ['executor', 'type']) {
    const named = meantChoice(mapping[key], options);
    if (named !== null) return `write "${discriminator}: ${named}" instead of "${key}"`;
  }
  for (const [key, value] of Object.entries(mapping)) {
    const option = [key, ...(ourChoicesFor(key) ?? [])].find((each) => options.includes(each));
    if (option === undefined) continue;
    const main = mainKey[option];
    if (main === undefined || main === key) return `add "${discriminator}: ${option}"`;
    // Show only numbers, because a text may be part of a body.
    const shown =
      typeof value === 'number' ? `${value}${option === 'responseTime' && value >= 100 ? 'ms' : ''}` : '...';
    return `write the assertion as {type: ${option}, ${main}: ${shown}}`;
  }
  return null;
}

const mainKey: Readonly<Record<string, string>> = {
  statusCode: 'expected',
  responseTime: 'max',
  bodyContains: 'text',
  bodyMatches: 'regex',
  headerExists: 'header',
  expression: 'expect',
};

function unknownKey(path: Path, root: unknown, value: unknown): Violation {
  const refused = notSupportedMessage(path);
  if (refused !== null) return { path, at: 'key', message: refused };
  const key = String(path.at(-1));
  if (key === '<<')
    return { path, at: 'key', message: 'merge keys (<<) are not supported yet; repeat the keys instead' };
  const hint = unknownKeyHint(path, root);
  // In { path: /a,b } YAML reads b as a key of its own.
  if (value === null) {
    const message = `unknown key without a value; ${hint.message}; if it belongs to the text before it, put that text in quotes`;
    return { ...hint, path, shownPath: path.slice(0, -1), at: 'key', message };
  }
  return { ...hint, path, at: 'key', message: `unknown key "${clipWord(key)}"; ${hint.message}` };
}

function mismatch(path: Path, root: unknown, input: unknown, hint = '', isQuoted = isPublic(path, root)): Violation {
  const wanted = expected(path, root);
  if (input === undefined) {
    const example = exampleFor(path, root);
    const what = example === null ? wanted : `for example ${example}`;
    return { path, at: 'parent', message: `is missing; add "${String(path.at(-1))}", ${what}` };
  }
  if (input === null) return emptyValue(path, wanted);
  const described = describeValue(input, isQuoted);
  const type = Array.isArray(input) ? 'array' : typeof input;
  const hasOtherContent = typeof input === 'object' && typesOf(schemaAt(path, root) ?? {}).includes(type);
  const found = hasOtherContent ? `${described} with other content` : described;
  const remedy = hint === '' ? valueHint(path, root, input) : null;
  return { path, message: `expected ${wanted}, found ${found}${remedy === null ? hint : `; ${remedy}`}` };
}

function emptyValue(path: Path, wanted: string): Violation {
  const parent = path.at(-2);
  if (parent !== 'customHeaders' && parent !== 'queryParams' && parent !== 'form')
    return { path, message: `is empty; expected ${wanted}` };
  // In { Cookie: a,b } YAML reads b as a name of its own.
  const message = 'a name here has no value; add one, or put text that contains a comma in quotes';
  return { path, shownPath: path.slice(0, -1), at: 'key', message };
}

/** Returns whether the field takes a number, a switch or a fixed word, so that what was written there is not a secret. */
function isPublic(path: Path, root: unknown): boolean {
  const schema = schemaAt(path, root);
  const isHarmless = ({ type, const: fixed }: JsonSchema): boolean =>
    fixed !== undefined || type === 'number' || type === 'integer' || type === 'boolean';
  return schema !== null && (schema.anyOf?.every(isHarmless) ?? isHarmless(schema));
}

function expected(path: Path, root: unknown): string {
  const schema = schemaAt(path, root);
  // The title of a list also describes its items.
  return schema?.title ?? (schema?.type === 'object' ? 'a mapping' : expected(path.slice(0, -1), root));
}

function didYouMean(written: unknown, options: readonly string[]): string {
  const near = meantChoice(written, options);
  return near === null ? '' : `; did you mean "${near}"?`;
}
