import type { Assertion, Plan, Step } from './plan.ts';
import { scanTemplate, type Template } from './template.ts';
import { assertionTemplates, extractionTemplates, headerTemplates } from './used-variables.ts';

/** Returns whether a plan has variables where version 0.1.0 would use their names instead of their values. */
export function hasNewerTemplates(plan: Plan): boolean {
  const ofSteps = plan.scenarios.flatMap(({ steps }) => steps.flatMap(templatesOfStep));
  return [...headerTemplates(plan), ...ofSteps].some(hasVariables);
}

function templatesOfStep({ extract, assertions }: Step): readonly Template[] {
  return [...extract.flatMap(extractionTemplates), ...assertions.flatMap(templatesOfAssertion)];
}

function templatesOfAssertion(assertion: Assertion): readonly Template[] {
  return assertion.type === 'jsonPath' ? [scanTemplate(assertion.path).parts] : assertionTemplates(assertion);
}

const hasVariables = (template: Template): boolean => template.some((part) => typeof part !== 'string');
