import { mapSequences } from '../flow.ts';
import type { Assertion, Extraction, Plan, Scenario } from '../plan.ts';

/** Before this log format, general headers, assertions on the body and JSONPaths are plain text, not templates. */
const templatesFormat = 10;

/** Escapes these fields of a plan that was stored as in version 0.1.0, so that their text keeps its meaning. */
export function fromLiteralFields(plan: Plan, format: number): Plan {
  if (format >= templatesFormat) return plan;
  const texts: string[] = [];
  const escape = (text: string): string => {
    texts.push(text);
    return text.replaceAll('${', '$$${');
  };
  const ofExtraction = (each: Extraction): Extraction =>
    each.type === 'jsonPath' ? { ...each, jsonPath: escape(each.jsonPath) } : each;
  const ofAssertion = (each: Assertion): Assertion => {
    if (each.type === 'bodyContains') return { ...each, text: escape(each.text) };
    if (each.type === 'jsonPath') return { ...each, path: escape(each.path) };
    if (each.type !== 'bodyMatches') return each;
    return {
      ...each,
      regex: each.regex.replace(/\\[^]|\$?\$\{/g, (found) => (found[0] === '$' ? escape(found) : found)),
    };
  };
  const escaped = mapSequences(
    { ...plan, headers: plan.headers.map(({ name, value }) => ({ name, value: escape(value) })) },
    (scenario: Scenario): Scenario => ({
      ...scenario,
      steps: scenario.steps.map((step) => ({
        ...step,
        extract: step.extract.map(ofExtraction),
        assertions: step.assertions.map(ofAssertion),
      })),
    }),
  );
  // If `$${` is all that the plan has, it may come from version 0.2.0, where that already was an escape.
  return texts.some((text) => /(?<!\$)\$\{/.test(text)) ? escaped : plan;
}
