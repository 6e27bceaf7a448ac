import { requestOf } from '../kinds/kinds.ts';
import type { Field, FlowNode, Plan, Step } from '../plan.ts';
import { placeholdersOf, scanTemplate, solePlaceholder, type Template } from '../../syntax/template.ts';
import { fieldsOf, jsonTemplateToken, sentFields } from './fields.ts';

/** Finds the places where the type of a value matters: JSON keeps it, while URLs, headers and forms have only text. */

/** Returns the content of the `${...}` that a value in a JSON template consists of, with or without quotes, or null. */
export const soleValueOf = (json: string): string | null =>
  solePlaceholder(scanTemplate(json.startsWith('"') ? (JSON.parse(json) as string) : json).parts);

/** Lists the `${...}` that stand for a whole value in the JSON templates of a step or a node. */
export function jsonValuesOf(
  action: Step | FlowNode,
): readonly { readonly placeholder: string; readonly isQuoted: boolean }[] {
  return fieldsOf(action)
    .filter(({ syntax, placeholders }) => syntax === 'json' && placeholders.length > 0)
    .flatMap(({ value }) => [...value.matchAll(jsonTemplateToken)])
    .flatMap(({ 0: token, 1: bare, index, input }) => {
      if (input[index + token.length] === ':') return [];
      const placeholder = bare ?? soleValueOf(token);
      return placeholder === null ? [] : [{ placeholder, isQuoted: bare === undefined }];
    });
}

/** Returns whether the text around the variables is JSON, as in `{"ids": ${ids}}`, so that a list or null belongs there. */
const isWrittenAsJson = (template: Template): boolean =>
  template.some((part) => typeof part === 'string' && /\{|%7B|(?:^|=)\[/i.test(part));

/** Lists the `${...}` that these fields send as plain text. */
export const textValuesOf = (fields: readonly Omit<Field, 'name'>[]): readonly string[] =>
  fields
    .flatMap(({ value, each }) => (each ? [] : [scanTemplate(value).parts]))
    .filter((template) => !isWrittenAsJson(template))
    .flatMap(placeholdersOf);

/** Lists the `${...}` that a step sends as plain text: in its path, query, headers or form. */
export function textValuesAt(step: Step, generalHeaders: Plan['headers'] = []): readonly string[] {
  if (requestOf(step) === null) return [];
  const sent = sentFields(step).filter(({ syntax }) => syntax === 'template');
  const head = sent.filter(({ place }) => place === 'path' || place === 'query' || place === 'header');
  // A part with a file name or a media type is a document, which may well be JSON.
  const form = sent.filter(({ place, value, filename, contentType }) =>
    place === 'body' ? /^[\w.%[\]-]+=/.test(value) : place === 'form' && (filename ?? contentType) === undefined,
  );
  return [...new Set(textValuesOf([...head, ...generalHeaders, ...form]))];
}

/** Returns the template of a header that a step has itself or from `customHeaders`, or an empty text. */
export function headerOf(plan: Pick<Plan, 'headers'>, step: Step, lowerName: string): string {
  const { headers = [], withoutHeaders = [] } = requestOf(step) ?? {};
  const general = withoutHeaders.includes(lowerName) ? [] : plan.headers;
  return [...headers, ...general].find(({ name }) => name.toLowerCase() === lowerName)?.value ?? '';
}

/** Spells a variable for an expression, where a hyphen would be a minus. */
export const inExpression = (name: string): string => (/^\w+-[\w-]*$/.test(name) ? `vars["${name}"]` : name);

/** Describes a list that is sent as one text. Both the plan and the run can show this mistake. */
export const listAsText = (sender: string, list: string): string =>
  `${sender} would send the list \${${list}} as one text in JSON; to repeat a name in a query or a form, write { each: '\${${list}}' }; otherwise write \${${inExpression(list)}.join(",")}, or \${toJson(${inExpression(list)})} if you mean JSON`;
