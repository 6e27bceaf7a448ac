import { TuttiError } from '../../lib/errors.ts';
import { closingBrace, namesIn, type Columns } from './expression-text.ts';
import { planLimits } from '../plan/limits.ts';

/**
 * A parsed template such as `/items/${id}`: its text and variables, in order. An empty text has no parts. A `variable`
 * that is not a name is an expression. A generator adds `encode` where the place of a value needs that.
 */
export type Template = readonly (string | { readonly variable: string; readonly encode?: (value: string) => string })[];

/**
 * The variables that every iteration has. `timestamp` is Unix time in milliseconds; the generator supplies the others.
 * A new one needs a log format (cluster/state/formats.ts), because a node that lacks it cannot send its value.
 */
export const builtinVariables = ['timestamp', 'iteration', 'uuid', 'newUuid', 'user', 'scenarioIteration'] as const;

export const variableNameSyntax = 'a letter or _ followed by letters, digits, _ and -';

export function isVariableName(name: string): boolean {
  return /^[A-Za-z_][A-Za-z0-9_-]*$/.test(name);
}

/**
 * Returns whether `${name}` stands for a value that the node supplies: an environment variable (`env.API_TOKEN`) or a
 * file with a secret (`secret.password`).
 */
export const isSecretName = (name: string): boolean => /^(?:env|secret)\.[A-Za-z_][A-Za-z0-9_-]*$/.test(name);

/** Splits a name such as `account.name`, which is a column if the plan has that set. Returns null for other texts. */
export function splitColumnName(name: string): { readonly set: string; readonly column: string } | null {
  const [, set, column] = /^([A-Za-z_]\w*)\.([A-Za-z_][\w-]*)$/.exec(name) ?? [];
  return set === undefined ? null : { set, column: column! };
}

/** Returns whether the text in `${...}` is an expression, and not just the name of a variable or a secret. */
export const isExpression = (text: string): boolean => !isVariableName(text) && !isSecretName(text);

export interface ScannedTemplate {
  readonly parts: Template;
  readonly problems: readonly TemplateProblem[];
}

interface TemplateProblem {
  /** The part of the text that causes the problem. It may belong to a header or a body, so no message quotes it. */
  readonly fragment: string;
  readonly message: string;
}

/**
 * Splits a template into text and variables. `${...}` holds a variable or an expression, and `$${` is a literal `${`.
 * Everything else is plain text, including `$name`. The Rust tool replaces `$name` too, which turns `$id_token` into
 * the value of `id` followed by `_token`, and corrupts GraphQL queries.
 */
export function scanTemplate(text: string): ScannedTemplate {
  const parts: (string | { readonly variable: string })[] = [];
  const problems: TemplateProblem[] = [];
  let literal = '';
  let at = 0;
  while (at < text.length) {
    const open = text.indexOf('${', at);
    if (open === -1) break;
    if (open > at && text[open - 1] === '$') {
      literal += text.slice(at, open - 1) + '${';
      at = open + 2;
      continue;
    }
    const close = endOfOpening(text, open);
    const name = close === -1 ? '' : text.slice(open + 2, close);
    const problem = problemOf(text.slice(open, open + 20), close === -1 ? null : name);
    if (problem !== null) problems.push(problem);
    if (close === -1) {
      at = open;
      break;
    }
    literal += text.slice(at, open);
    if (literal !== '') parts.push(literal);
    literal = '';
    parts.push({ variable: name });
    at = close + 1;
  }
  literal += text.slice(at);
  if (literal !== '') parts.push(literal);
  return { parts, problems };
}

/** Returns the position of the brace that closes the `${` at `open`, or -1. */
function endOfOpening(text: string, open: number): number {
  const first = text.indexOf('}', open);
  if (first === -1 || !/["'{]/.test(text.slice(open + 2, first))) return first;
  return closingBrace(text, open, planLimits.expressionLength);
}

/** Parses a template of a validated plan. Throws PLAN_INVALID if the template has problems. */
export function parseTemplate(text: string): Template {
  const { parts, problems } = scanTemplate(text);
  if (problems.length > 0) throw new TuttiError('PLAN_INVALID', problems.map((problem) => problem.message).join('; '));
  return parts;
}

/** Lists each variable of a template once, including the variables in its expressions. */
export function variablesOf(template: Template, columns?: Columns): readonly string[] {
  const namesOf = (text: string): readonly string[] =>
    isExpression(text) && columns?.has(text) !== true ? namesIn(text, columns).variables : [text];
  return [...new Set(placeholdersOf(template).flatMap(namesOf))];
}

/** Returns the text of a template with `sample` for each variable, to check its syntax before the values are known. */
export const sampleText = (template: Template, sample = '1'): string =>
  template.map((part) => (typeof part === 'string' ? part : sample)).join('');

/** Lists the texts in the `${...}` of a template. */
export const placeholdersOf = (template: Template): readonly string[] =>
  template.flatMap((part) => (typeof part === 'string' ? [] : [part.variable]));

function problemOf(start: string, name: string | null): TemplateProblem | null {
  const literally = 'or $${ for a literal ${';
  if (name === null) return { fragment: start, message: `a "\${" has no closing brace; write \${name}, ${literally}` };
  if (name.trim() !== '') return null;
  return { fragment: `\${${name}}`, message: `"\${}" does not name a variable; write \${name}, ${literally}` };
}

/**
 * Splits a regular expression that may contain variables, as `scanTemplate` does with other text. After a backslash, a
 * dollar sign is a character like any other: in `\$${price}`, the variable `price` follows a literal dollar sign, and
 * `\${2}` matches two dollar signs.
 */
export function scanRegexTemplate(text: string): ScannedTemplate {
  const pieces = text
    .split(/(\\[^])/)
    .map((piece) => (piece.startsWith('\\') ? { parts: [piece], problems: [] } : scanTemplate(piece)));
  return { parts: pieces.flatMap(({ parts }) => parts), problems: pieces.flatMap(({ problems }) => problems) };
}

/** Returns the name or expression of a template that is just one `${...}`, and null for any other template. */
export function solePlaceholder(template: Template): string | null {
  const [first] = template;
  return template.length === 1 && typeof first === 'object' ? first.variable : null;
}
