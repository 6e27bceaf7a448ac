import { convertInPieces, spend } from '../../../syntax/expression/budget.ts';
import { isSecretName, parseTemplate, variablesOf } from '../../../syntax/template.ts';
import { isSendablePath, rawPathBytes } from '../../../syntax/values/raw-path.ts';
import type { Origin, OriginOf } from '../../http/origin.ts';
import { FieldValues, renderWith } from '../../scenario/values/field-values.ts';
import { checkLength, isStatic, maxTextLength, type Variables } from '../../scenario/values/variables.ts';
import { sequencesOf, variablesSetIn } from '../../../plan/flow.ts';
import type { Plan } from '../../../plan/plan.ts';
import type { RequestSpec } from '../../../plan/steps.ts';
import { withEncodedValues } from './query-values.ts';

/** The destination of a request: its origin, and the path with the query. */
export interface Target {
  readonly isFixed: boolean;
  /**
   * Returns null if a variable is not set or the result is not a valid URL. `variables` may be null if `isFixed`. Call it
   * within `variables.bounded`, because it throws for a text that is too long.
   */
  render(variables: Variables | null): { readonly origin: Origin; readonly path: string } | null;
}

/**
 * Compiles the path of a step: either joined to baseUrl by exactly one slash, or a complete URL. A raw path is
 * always appended to baseUrl. The query parameters follow, percent-encoded.
 */
export function compileTarget(baseUrl: string, step: RequestSpec, originOf: OriginOf): Target {
  const written = parseTemplate(step.path);
  const path = step.rawPath ? written : withEncodedValues(written, 'path');
  const query = step.queryParams.map((field) => ({
    name: encodeURIComponent(field.name.toWellFormed()),
    values: new FieldValues(field),
  }));
  const base = new URL(baseUrl);
  const baseOrigin = originOf(base, false);
  const basePath = base.pathname.replace(/\/+$/, '');
  const isFixed = isStatic(path) && query.every(({ values }) => isStatic(values.template));
  return {
    isFixed,
    render(variables) {
      const text = renderWith(variables, path);
      const queryText = text === null ? null : renderQuery(variables, query, text.includes('?'));
      if (text === null || queryText === null) return null;
      if (step.rawPath) {
        const bytes = rawPathBytes(text);
        if (isSendablePath(bytes)) return { origin: baseOrigin, path: basePath + bytes + queryText };
        return variables && variables.refuse(path, 'does not begin with "/", or has a space or a control character');
      }
      if (!isWholeUrl(text)) {
        return { origin: baseOrigin, path: encodePath(`${basePath}/${text.replace(/^\/+/, '')}${queryText}`) };
      }
      spend(200 * text.length + 10 * queryText.length);
      const url = URL.parse(text + queryText);
      if (url === null) return variables === null ? null : variables.refuse(path, 'does not make a valid URL');
      return { origin: originOf(url, !isFixed), path: url.pathname + url.search };
    },
  };
}

/** Returns whether the origin of a path depends only on secrets, and on variables of the plan that nothing changes. */
export function namesOrigin(plan: Plan, path: string): boolean {
  const parts = parseTemplate(path);
  const end = parts.findIndex((part) => typeof part === 'string' && /[/?]/.test(part.replace(/^\w*:\/\//, '')));
  const isConstant = (name: string): boolean =>
    plan.variables?.some((each) => each.name === name) === true &&
    !sequencesOf(plan).some((each) => variablesSetIn(plan, each).includes(name));
  return variablesOf(end === -1 ? parts : parts.slice(0, end)).every((name) => isSecretName(name) || isConstant(name));
}

const isWholeUrl = (text: string): boolean => /^https?:\/\//i.test(text);

function renderQuery(
  variables: Variables | null,
  query: readonly { readonly name: string; readonly values: FieldValues }[],
  hasQuery: boolean,
): string | null {
  let text = '';
  for (const { name, values } of query) {
    const rendered = values.render(variables);
    if (rendered === null) return null;
    for (const value of rendered) {
      text += `${text === '' && !hasQuery ? '?' : '&'}${name}=${convertInPieces(value.toWellFormed(), encodeURIComponent)}`;
      checkLength(text.length, maxTextLength);
    }
  }
  return text;
}

/**
 * Percent-encodes the characters that a request line cannot contain: spaces, control characters, non-ASCII characters
 * and #.
 */
function encodePath(path: string): string {
  if (/^[!-"$-~]*$/.test(path)) return path;
  return convertInPieces(path, (piece) => piece.toWellFormed().replace(/[^!-"$-~]+/g, encodeURIComponent));
}
