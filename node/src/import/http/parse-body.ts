import { type Body, parseBody, Unquoted } from './request.ts';

/**
 * Takes a body apart whose variables match `variable`. One without quotes, as in `{"n": {{count}}}`, is no JSON yet, so
 * it is parsed as a marked text.
 */
export function parseBodyWithVariables(text: string, contentType: string, variable: RegExp): Body | null {
  const marked = text.replace(new RegExp(String.raw`"(?:[^"\\]|\\.)*"|${variable.source}`, 'g'), (token) =>
    token.startsWith('"') ? token : JSON.stringify(`\0\0${token}`),
  );
  const body = marked === text ? null : parseBody(marked);
  return body?.kind === 'json' ? { kind: 'json', value: unmarked(body.value) } : parseBody(text, contentType);
}

function unmarked(value: unknown): unknown {
  if (typeof value === 'string') return value.startsWith('\0\0') ? new Unquoted(value.slice(2)) : value;
  if (typeof value !== 'object' || value === null || value instanceof Unquoted) return value;
  return Array.isArray(value)
    ? value.map(unmarked)
    : Object.fromEntries(Object.entries(value).map(([key, each]) => [key, unmarked(each)]));
}
