import { parseExactly } from '../../../syntax/expression/values.ts';
import { columnVariables, variablesUnsetAt } from '../../../plan/flow.ts';
import { bodyOf, generalFields, readsOf, requestOf, sentFields, withQuotedVariables } from '../../../plan/steps.ts';
import type { NameValue, Plan, Scenario, Step } from '../../../plan/plan.ts';

/** The templates of a request, in a form that is the same however the plan spells them. */
export interface RequestFields {
  /** One that is known only during the run counts as one that may write. */
  readonly method: string;
  /** Without the query. */
  readonly path: string;
  /** The fields of the query and the body. A text without fields has an empty name. */
  readonly fields: readonly NameValue[];
  /** The headers, and the keys of `auth`. */
  readonly headers: readonly NameValue[];
}

/** Splits what a step sends into fields, so that the requests of two scenarios can be compared. */
export function requestFieldsOf(plan: Plan, scenario: Scenario, step: Step): RequestFields {
  const { method = 'GET', path = '' } = requestOf(step) ?? {};
  const [, location = path, query] = /^([^?]*)\?([\w.-]+=.*)$/s.exec(path) ?? [];
  const [sent, { content }] = [sentFields(step), bodyOf(step)];
  const fields = sent.flatMap(({ place, syntax, name, value, file = '' }) => {
    if (place === 'query' || place === 'form') return { name, value: `${value}${file}` };
    if (place !== 'body' && place !== 'message') return [];
    return syntax === 'json' ? jsonFields(value) : textFields(value);
  });
  if (content?.type === 'file') fields.push({ name: '', value: `file ${content.file}` });
  const general = generalFields(plan, scenario).filter(
    (field) => !readsOf([field], columnVariables(plan)).some((name) => variablesUnsetAt(plan, step).has(name)),
  );
  const headers = [...general, ...sent.filter(({ place }) => place === 'header')];
  return {
    method,
    path: location,
    fields: [...textFields(query), ...fields],
    headers: headers.map(({ name, value }) => ({ name, value })),
  };
}

function textFields(text: string | null = null): readonly NameValue[] {
  if (text === null) return [];
  if (!/^[\w.-]+=/.test(text)) return jsonFields(text);
  return text.split(/&(?=[\w.-]+=)/).map((pair) => {
    const at = pair.indexOf('=');
    return { name: pair.slice(0, at), value: pair.slice(at + 1) };
  });
}

/** Lists the values of a JSON template under names such as `user.email`. Any other text is a single field. */
export function jsonFields(text: string): readonly NameValue[] {
  const leavesOf = (value: unknown, name: string): readonly NameValue[] =>
    typeof value === 'object' && value !== null
      ? Object.entries(value).flatMap(([key, inner]) => leavesOf(inner, name === '' ? key : `${name}.${key}`))
      : [{ name, value: String(value) }];
  try {
    return leavesOf(parseExactly(withQuotedVariables(text)), '');
  } catch {
    return [{ name: '', value: text }];
  }
}
