import { convertInPieces, spend } from '../../../plan/expression/budget.ts';
import { parseTemplate, type Template } from '../../../plan/template/template.ts';
import type { Origin, OriginOf } from '../../http/origin.ts';
import { checkLength, isStatic, maxTextLength, type Variables } from '../../scenario/values/variables.ts';
import type { RequestSpec } from '../../../plan/kinds/kind.ts';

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
 * Compiles the path of a step: either joined to baseUrl by exactly one slash, or a complete URL. The query parameters
 * follow, percent-encoded.
 */
export function compileTarget(baseUrl: string, step: RequestSpec, originOf: OriginOf): Target {
  const path = parseTemplate(step.path);
  const query = step.queryParams.map(({ name, value }) => ({
    name: encodeURIComponent(name.toWellFormed()),
    value: parseTemplate(value),
  }));
  const base = new URL(baseUrl);
  const baseOrigin = originOf(base, false);
  const basePath = base.pathname.replace(/\/+$/, '');
  const isFixed = isStatic(path) && query.every(({ value }) => isStatic(value));
  return {
    isFixed,
    render(variables) {
      const text = renderTemplate(variables, path);
      const queryText = text === null ? null : renderQuery(variables, query, text.includes('?'));
      if (text === null || queryText === null) return null;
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

const isWholeUrl = (text: string): boolean => /^https?:\/\//i.test(text);

function renderTemplate(variables: Variables | null, template: Template): string | null {
  if (variables !== null) return variables.render(template);
  return template.every((part) => typeof part === 'string') ? template.join('') : null;
}

function renderQuery(
  variables: Variables | null,
  query: readonly { readonly name: string; readonly value: Template }[],
  hasQuery: boolean,
): string | null {
  let text = '';
  for (const { name, value } of query) {
    const rendered = renderTemplate(variables, value);
    if (rendered === null) return null;
    text += `${text === '' && !hasQuery ? '?' : '&'}${name}=${convertInPieces(rendered.toWellFormed(), encodeURIComponent)}`;
    checkLength(text.length, maxTextLength);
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
