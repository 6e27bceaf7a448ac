import { orNull } from '../../lib/or-null.ts';
import { isSecretName, scanTemplate } from '../../load/syntax/template.ts';

/** Escapes a text, so that a plan does not read any of it as a variable. */
export const literal = (text: string): string => text.replaceAll('${', () => '$${');

/** Reverses `literal`. Returns null if the template has variables. */
export function literalOf(template: string): string | null {
  const { parts } = scanTemplate(template);
  return parts.every((part) => typeof part === 'string') ? parts.join('') : null;
}

export const placeholder = (expression: string): string => `\${${expression}}`;

export const randomText = (length: number, characters: string): string =>
  placeholder(`randomString(${length}, '${characters}')`);

/** Joins templates. Escapes a `$` at the end of a template, because it would turn the next variable into text. */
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

/** Returns a text as a CEL string literal. */
export const celText = (text: string): string =>
  `'${JSON.stringify(text)
    .slice(1, -1)
    .replace(/\\.|'/g, (found) => (found === '\\"' ? '"' : found === "'" ? "\\'" : found))}'`;

/** Decodes a percent-encoded text. Returns the text unchanged if it is not valid UTF-8. */
export function percentDecoded(text: string): string {
  return orNull(() => decodeURIComponent(text)) ?? text;
}

/** Decodes a value that is a text in Base64, perhaps after a scheme such as `Session `. Returns null for any other. */
export function fromBase64(value: string): { readonly scheme: string; readonly text: string } | null {
  const [, scheme = '', encoded = ''] = /^(\w+ )?([A-Za-z\d+/]{16,1000}={0,2})$/.exec(value) ?? [];
  const text = Buffer.from(encoded, 'base64').toString('latin1');
  return /^[ -~]+$/.test(text) && btoa(text) === encoded ? { scheme, text } : null;
}

/** Converts a template to a CEL expression with the same value. */
export const expressionOf = (template: string): string =>
  scanTemplate(template)
    .parts.map((part) => (typeof part === 'string' ? JSON.stringify(part) : asText(part.variable)))
    .join(' + ') || '""';

const asText = (name: string): string => (isSecretName(name) ? name : `string(${name})`);
