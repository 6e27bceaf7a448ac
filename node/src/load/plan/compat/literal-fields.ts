import type { Plan } from '../plan.ts';
import { escapes, hasOpening, type LenientField, mapLenientFields } from '../template/literal-text.ts';

/** Before this log format, general headers, assertions on the body and JSONPaths are plain text, not templates. */
const templatesFormat = 10;

/** Escapes the lenient fields of a plan that was stored as in version 0.1.0, so that their text keeps its meaning. */
export function fromLiteralFields(plan: Plan, format: number): Plan {
  if (format >= templatesFormat) return plan;
  // If `$${` is all that the plan has, leave it alone: the plan may come from version 0.2.0, where `$${` already was an
  // escape.
  if (!someLenientField(plan, (text, { syntax }) => hasOpening(text, syntax, () => true))) return plan;
  return mapLenientFields(plan, (text, { syntax }) =>
    text.replace(syntax === 'regex' ? /\\[^]|\$\{/g : /\$\{/g, (found) => (found === '${' ? escapes[syntax] : found)),
  );
}

function someLenientField(plan: Plan, matches: (text: string, field: LenientField) => boolean): boolean {
  let isFound = false;
  mapLenientFields(plan, (text, field) => {
    isFound ||= matches(text, field);
    return text;
  });
  return isFound;
}
