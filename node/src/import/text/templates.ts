import { builtinVariables, isSecretName, scanTemplate } from '../../load/plan/template/template.ts';

/** Returns the template that stands for a text, whatever it contains. */
export const literal = (text: string): string => text.replaceAll('${', () => '$${');

/** Returns the text that a template stands for, or null if it has variables. */
export function literalOf(template: string): string | null {
  const { parts } = scanTemplate(template);
  return parts.every((part) => typeof part === 'string') ? parts.join('') : null;
}

export const placeholder = (expression: string): string => `\${${expression}}`;

/** Joins templates. A `$` at the end of one would turn the variable after it into text. */
export const joined = (templates: readonly string[]): string =>
  templates
    .filter((template) => template !== '')
    .map((text, at, all) =>
      text.endsWith('$') && /^\$?\{/.test(all[at + 1] ?? '') ? `${text.slice(0, -1)}\${'$'}` : text,
    )
    .join('');

/** Turns a text into a template. `replace` returns the template for a match of the global pattern, or null to keep it. */
export function substitute(text: string, pattern: RegExp, replace: (match: RegExpExecArray) => string | null): string {
  const templates: string[] = [];
  let at = 0;
  for (const match of text.matchAll(pattern)) {
    const template = replace(match);
    if (template === null) continue;
    templates.push(literal(text.slice(at, match.index)), template);
    at = match.index + match[0].length;
  }
  return joined([...templates, literal(text.slice(at))]);
}

/** Changes the text between the variables of a template. `change` returns a template. */
export const mapLiterals = (template: string, change: (text: string) => string): string =>
  joined(
    scanTemplate(template).parts.map((part) => (typeof part === 'string' ? change(part) : placeholder(part.variable))),
  );

export const escapeRegex = (text: string): string => text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');

/** Returns a text in the quotes of an expression. */
export const celText = (text: string): string => `'${JSON.stringify(text).slice(1, -1).replaceAll("'", "\\'")}'`;

/** Returns the text as it is if it is not percent-encoded UTF-8. */
export function percentDecoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

/** Returns the expression whose value is the text of a template. */
export const expressionOf = (template: string): string =>
  scanTemplate(template)
    .parts.map((part) => (typeof part === 'string' ? JSON.stringify(part) : asText(part.variable)))
    .join(' + ') || '""';

const asText = (name: string): string => (isSecretName(name) ? name : `string(${name})`);

/** Splits a name such as `X-CSRFToken` or `order_id` into words in lower case. */
export const wordsOf = (name: string): readonly string[] =>
  (
    name
      .normalize('NFD')
      .replace(/\p{M}/gu, '')
      .match(/[A-Z]+(?![a-z])\d*|[A-Z]?[a-z]+\d*|\d+/g) ?? []
  ).map((word) => word.toLowerCase());

/** Returns what a text has in common with the slug that a site makes of it. */
export const lettersOf = (text: string): string => wordsOf(text).join('');

export const singular = (word: string): string => word.replace(/ies$/, 'y').replace(/(?<![su])s$/, '');

/** Random values have digits or are long, and have no spaces. */
export const looksRandom = (value: string): boolean =>
  value.length >= 8 && !/\s/.test(value) && (/\d/.test(value) || /^(?=.*[A-Z].*[A-Z].*[A-Z]).{20,}$/.test(value));

/** Names that mean something else in a template or an expression. */
const reserved = new Set<string>([
  ...builtinVariables,
  ...'as break const continue else env event false for function if import in let loop message namespace null'.split(
    ' ',
  ),
  ...'package response return secret true type var vars void while int uint double bool string bytes list map'.split(
    ' ',
  ),
]);

/** Gives out each name once. */
export class Names {
  readonly #taken = new Set<string>();
  /** Where the search for a free number goes on, so that thousands of equal names do not take quadratic time. */
  readonly #nextNumbers = new Map<string, number>();

  /** Returns the name itself, or with a number in brackets or after `separator`. */
  unique(name: string, separator?: string): string {
    let free = name;
    const key = JSON.stringify([name, separator]);
    let number = this.#nextNumbers.get(key) ?? 2;
    for (; this.#taken.has(free); number++)
      free = separator === undefined ? `${name} (${number})` : `${name}${separator}${number}`;
    this.#nextNumbers.set(key, number);
    this.#taken.add(free);
    return free;
  }

  /** Returns a name in camel case that templates and expressions can use. */
  variable(hint: string): string {
    const words = wordsOf(hint.replace(/^x-/i, '')).slice(-5);
    const name = words.map((word, at) => (at === 0 ? word : word[0]!.toUpperCase() + word.slice(1))).join('');
    return this.unique(/^[a-z]/.test(name) ? (reserved.has(name) ? `${name}Value` : name) : `value${name}`, '');
  }
}

/** Returns the JSONPath of a value, given the keys and positions that lead to it. */
export function jsonPathOf(path: readonly (string | number)[]): string {
  const isPlain = (key: string | number): boolean => /^[A-Za-z_]\w*$/.test(String(key));
  return literal(`$${path.map((key) => (isPlain(key) ? `.${key}` : `[${JSON.stringify(key)}]`)).join('')}`);
}

/** The files have no schema that their writers obey, so the readers take what they can use. */
export const recordOf = (value: unknown): Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value) ? (value as Record<string, unknown>) : {};

export const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);

export const textOf = (value: unknown): string =>
  typeof value === 'string' ? value : typeof value === 'number' || typeof value === 'boolean' ? String(value) : '';
