import type * as z from 'zod';
import { clipWord } from '../../../lib/text/clip.ts';
import type { Finding, Path } from '../problems.ts';
import { optionsOf, schemaAt, type JsonSchema } from './json-schema.ts';
import { nearest } from '../../../lib/text/nearest.ts';
import { unknownKeyHint, wrongTypeHint } from './hints.ts';
import { notSupportedMessage } from './not-supported.ts';

type Issue = z.core.$ZodIssue;

/** Converts a zod issue to problems that say what was expected, what was found, and what to do. */
export function findingsOf(issue: Issue, root: unknown, base: Path = []): readonly Finding[] {
  const path: Path = [...base, ...(issue.path as (string | number)[])];
  // oxlint-disable-next-line typescript/switch-exhaustiveness-check -- every other issue is reported as a mismatch
  switch (issue.code) {
    case 'custom':
      return [{ path, message: issue.message }];
    case 'unrecognized_keys':
      return issue.keys.map((key) => unknownKey([...path, key], root, (issue.input as Mapping | undefined)?.[key]));
    case 'invalid_union':
      return unionFindings(issue, path, root);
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

function unionFindings(
  issue: Extract<Issue, { code: 'invalid_union' }>,
  path: Path,
  root: unknown,
): readonly Finding[] {
  if ('discriminator' in issue && typeof issue.discriminator === 'string') {
    return [wrongOption(issue.discriminator, path, root, issue.input)];
  }
  // The branch of the union that fits the type of the value gives the best explanation of what is wrong inside it.
  const fitting = issue.errors.find((issues) =>
    issues.every((inner) => isAboutContent(inner) || inner.path.length > 0),
  );
  if (fitting === undefined) return [mismatch(path, root, issue.input)];
  return fitting.flatMap((inner) => findingsOf(inner, root, path));
}

const isAboutContent = (issue: Issue): boolean =>
  issue.code === 'custom' || (issue.code === 'too_big' && issue.origin === 'array');

function wrongOption(discriminator: string, path: Path, root: unknown, input: unknown): Finding {
  const options = optionsOf(schemaAt(path.slice(0, -1), root), discriminator);
  const mapping = input as Mapping;
  const written = mapping[discriminator];
  if (written === undefined) {
    const short = options.find((option) => Object.hasOwn(mapping, option));
    const hint =
      short === undefined ? `; add one of ${options.join(', ')}` : shortFormHint(discriminator, short, mapping[short]);
    return { path, at: 'parent', message: `is missing${hint}` };
  }
  const hint = didYouMean(written, options);
  return { path, message: `expected one of ${options.join(', ')}, found ${describeValue(written, true)}${hint}` };
}

/**
 * Suggests the full form for a short form such as `statusCode: 200`. The documentation of the Rust tool shows short
 * forms, although its parser refuses them too.
 */
function shortFormHint(discriminator: string, option: string, value: unknown): string {
  const isScalar = typeof value === 'string' || typeof value === 'number';
  // Show only numbers, because a text may be part of a body.
  const shown = typeof value === 'number' ? value : '...';
  const example = isScalar ? `, for example {type: ${option}, ${mainKey[option] ?? option}: ${shown}}` : '';
  return `; write "${discriminator}: ${option}"${example}`;
}

const mainKey: Readonly<Record<string, string>> = {
  statusCode: 'expected',
  responseTime: 'max',
  bodyContains: 'text',
  bodyMatches: 'regex',
  headerExists: 'header',
  expression: 'expect',
};

function unknownKey(path: Path, root: unknown, value: unknown): Finding {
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

function mismatch(path: Path, root: unknown, input: unknown, hint = '', isQuoted = isPublic(path, root)): Finding {
  const wanted = expected(path, root);
  if (input === undefined)
    return { path, at: 'parent', message: `is missing; add "${String(path.at(-1))}", ${wanted}` };
  if (input === null) return emptyValue(path, wanted);
  const found = describeValue(input, isQuoted);
  return { path, message: `expected ${wanted}, found ${found}${hint || wrongTypeHint(path, root, input)}` };
}

function emptyValue(path: Path, wanted: string): Finding {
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
  // There is no title if a wrong value selects no branch of a union, or a branch without one.
  return schema?.title ?? 'another value';
}

function didYouMean(written: unknown, options: readonly string[]): string {
  const near = typeof written === 'string' ? nearest(written, options) : null;
  return near === null ? '' : `; did you mean "${near}"?`;
}
