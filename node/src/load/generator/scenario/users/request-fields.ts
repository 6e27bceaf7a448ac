import { authsOf } from '../../../plan/auth.ts';
import { parseExactly } from '../../../plan/expression/values.ts';
import { columnVariables, variablesUnsetAt } from '../../../plan/flow.ts';
import { bodiesOf, requestOf } from '../../../plan/kinds/kinds.ts';
import {
  formOf,
  type NameValue,
  type Plan,
  type RequestContent,
  type Scenario,
  type Step,
} from '../../../plan/plan.ts';
import { scanTemplate, variablesOf } from '../../../plan/template/template.ts';
import { jsonTemplateToken } from '../../../plan/template/used-variables.ts';

/** The templates of a request, in a form that is the same however the plan spells them. */
export interface RequestFields {
  readonly method: string;
  /** Without the query. */
  readonly path: string;
  /** The fields of the query and the body. A text without fields has an empty name. */
  readonly fields: readonly NameValue[];
  /** The headers, and the keys of `auth`. */
  readonly headers: readonly NameValue[];
}

export const isRead = ({ method }: RequestFields): boolean => method === 'GET' || method === 'HEAD';

/** Splits what a step sends into fields, so that the requests of two scenarios can be compared. */
export function requestFieldsOf(plan: Plan, scenario: Scenario, step: Step): RequestFields {
  const { method = 'GET', path = '', queryParams = [], headers = [] } = requestOf(step) ?? {};
  const [, location = path, query] = /^([^?]*)\?([\w.-]+=.*)$/s.exec(path) ?? [];
  const ofBodies = bodiesOf(step).flatMap(({ body, content }) => (content ? contentFields(content) : textFields(body)));
  const auths = authsOf(plan, scenario);
  const ofAuth = auths
    .flatMap((auth) => Object.entries<unknown>(auth))
    .flatMap(([name, value]) => (typeof value === 'string' && name !== 'type' ? [{ name, value }] : []));
  const isSent = ({ value }: NameValue): boolean =>
    !variablesOf(scanTemplate(value).parts, columnVariables(plan)).some((name) =>
      variablesUnsetAt(plan, step).has(name),
    );
  return {
    method,
    path: location,
    fields: [...textFields(query), ...queryParams, ...ofBodies],
    headers: [...[...plan.headers, ...ofAuth, ...auths.flatMap(formOf)].filter(isSent), ...headers],
  };
}

function contentFields(content: RequestContent): readonly NameValue[] {
  switch (content.type) {
    case 'json':
      return jsonFields(content.text);
    case 'form':
      return content.fields;
    case 'multipart':
      return content.parts.map(({ name, value, file }) => ({ name, value: `${value}${file ?? ''}` }));
    case 'file':
      return [{ name: '', value: `file ${content.file}` }];
  }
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
    const json = text.replace(jsonTemplateToken, (token) => (token.startsWith('"') ? token : JSON.stringify(token)));
    return leavesOf(parseExactly(json), '');
  } catch {
    return [{ name: '', value: text }];
  }
}
