import { parseTemplate, type Template, variablesOf } from '../../syntax/template.ts';
import { columnVariables, variablesUnsetAt } from '../flow.ts';
import { requestOf } from '../kinds/kinds.ts';
import type { Plan, Step } from '../plan.ts';

export interface HeaderTemplate {
  readonly name: string;
  readonly value: Template;
}

/** Returns the headers of `customHeaders` that a step sends. */
export function generalHeaders(plan: Plan, step: Step): readonly HeaderTemplate[] {
  const names = headerNamesOf(step);
  const unset = plan.headers.some(({ value }) => value.includes('${')) ? variablesUnsetAt(plan, step) : new Set();
  return plan.headers
    .map(({ name, value }) => ({ name, value: parseTemplate(value) }))
    .filter(
      ({ name, value }) =>
        !names.has(name.toLowerCase()) && !variablesOf(value, columnVariables(plan)).some((each) => unset.has(each)),
    );
}

/** Returns the headers that the step sets or leaves out, in lower case. */
export function headerNamesOf(step: Step): Set<string> {
  const { headers = [], withoutHeaders = [] } = requestOf(step) ?? {};
  return new Set([...headers.map(({ name }) => name.toLowerCase()), ...withoutHeaders]);
}
