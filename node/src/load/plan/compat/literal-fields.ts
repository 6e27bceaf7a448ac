import type { Plan } from '../plan.ts';
import type { LenientSyntax } from '../kinds/declare.ts';
import { escapes, hasOpening, type LenientField, mapLenientFields } from '../template/literal-text.ts';

/** Returns whether a lenient field has a variable or an escape, which version 0.1.0 would both take literally. */
export function hasTemplatesInLenientFields(plan: Plan): boolean {
  return someLenientField(plan, (text, { syntax, isVariable }) => {
    const hasEscape = syntax !== 'jsonPath' && unescape(text, syntax) !== text;
    return hasEscape || hasOpening(text, syntax, ({ name }) => name !== null && isVariable(name));
  });
}

/**
 * Converts a plan whose lenient fields are plain text, as in version 0.1.0, so that the text keeps its meaning. Returns
 * null if there is nothing to convert.
 */
export function fromLiteralFields(plan: Plan): Plan | null {
  // If `$${` is all that the plan has, leave it alone: the plan may come from version 0.2.0, where `$${` already was an
  // escape.
  if (!someLenientField(plan, (text, { syntax }) => hasOpening(text, syntax, () => true))) return null;
  return mapLenientFields(plan, (text, { syntax }) =>
    text.replace(syntax === 'regex' ? /\\[^]|\$\{/g : /\$\{/g, (found) => (found === '${' ? escapes[syntax] : found)),
  );
}

/** The reverse of `fromLiteralFields`, for a plan without variables in its lenient fields. */
export const toLiteralFields = (plan: Plan): Plan =>
  mapLenientFields(plan, (text, { syntax }) => unescape(text, syntax));

function unescape(text: string, syntax: LenientSyntax): string {
  const escaped = { text: /\$\$\{/g, regex: /\\[^]|\$\$\{/g, jsonPath: /\\u0024\{|\\[^]/g }[syntax];
  return text.replace(escaped, (found) => (found === escapes[syntax] ? '${' : found));
}

function someLenientField(plan: Plan, matches: (text: string, field: LenientField) => boolean): boolean {
  let isFound = false;
  mapLenientFields(plan, (text, field) => {
    isFound ||= matches(text, field);
    return text;
  });
  return isFound;
}
