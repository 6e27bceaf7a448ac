import type { Plan, Step } from '../../plan/plan.ts';
import { builtinVariables } from '../../plan/template.ts';

/** Lists requests that are valid, but are not sent as people expect who come from other tools. */
export function requestWarnings({ headers, scenarios, tables }: Plan): readonly string[] {
  const hasContentType = headers.some(isContentType);
  return scenarios.flatMap(({ steps, data }) => {
    const known = new Set<string>([...builtinVariables, ...(data === undefined ? [] : tables![data.table]!.columns)]);
    return steps.flatMap((step) => {
      const warnings = [...withoutBraces(step, known), ...(hasContentType ? [] : withoutContentType(step))];
      for (const { name } of step.extract) known.add(name);
      return warnings;
    });
  });
}

/** The Rust tool replaces `$name`, too. */
function withoutBraces(step: Step, known: ReadonlySet<string>): string[] {
  const { name, path, queryParams, headers, body } = step;
  // The variables of GraphQL look the same, and belong to the query.
  const texts = [
    path,
    ...[...queryParams, ...headers].map(({ value }) => value),
    /"query"/.test(body ?? '') ? '' : body,
  ];
  const found = texts.flatMap((text) =>
    [...(text ?? '').matchAll(/(?<!\$)\$([A-Za-z_]\w*)/g)].map((match) => match[1]!),
  );
  return [...new Set(found)]
    .filter((variable) => known.has(variable))
    .map((variable) => `"${name}" sends the text $${variable}; for the value of the variable, write \${${variable}}`);
}

function withoutContentType({ name, body, headers }: Step): string[] {
  if (body === null || headers.some(isContentType)) return [];
  const [kind, key] = /^\s*[{[]/.test(body) ? ['JSON', 'json'] : /^[^\s=&<]+=\S*$/.test(body) ? ['a form', 'form'] : [];
  if (kind === undefined) return [];
  return [
    `"${name}" sends ${kind} without a Content-Type, which many servers refuse; write it under "${key}" instead of "body", or add the header`,
  ];
}

const isContentType = ({ name }: { readonly name: string }): boolean => name.toLowerCase() === 'content-type';
