import { isSecretName, scanTemplate } from '../../load/plan/template/template.ts';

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

/**
 * Turns a text into a template. `replace` returns the template for one of the `parts` of the text, or null to keep it.
 * A part that overlaps a replaced part is skipped.
 */
export function replaceParts<Part extends { readonly index: number; readonly value: string }>(
  text: string,
  parts: Iterable<Part>,
  replace: (part: Part) => string | null,
): string {
  const templates: string[] = [];
  let at = 0;
  for (const part of parts) {
    const template = part.index < at ? null : replace(part);
    if (template === null) continue;
    templates.push(literal(text.slice(at, part.index)), template);
    at = part.index + part.value.length;
  }
  return joined([...templates, literal(text.slice(at))]);
}

/** Like `replaceParts`, for the matches of a global pattern. */
export function substitute(text: string, pattern: RegExp, replace: (match: RegExpExecArray) => string | null): string {
  const parts = Array.from(text.matchAll(pattern), (match) => ({ index: match.index, value: match[0], match }));
  return replaceParts(text, parts, ({ match }) => replace(match));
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
