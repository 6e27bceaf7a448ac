import type { Omissions } from '../omissions.ts';
import { type Field, headerOf, type Request } from '../http/request.ts';
import { cookiesSetBy } from '../http/response.ts';
import { literalOf } from '../text/templates.ts';
import type { Entry } from './entries.ts';

const isCookie = ({ name }: Field): boolean => /^cookie$/i.test(name);

const cookiesSentBy = ({ headers }: Request): readonly Field[] =>
  headers
    .filter(isCookie)
    .flatMap(({ value }) => [...value.matchAll(/(?:^|;)\s*([^=;\s]+)=([^;]*)/g)])
    .map(([, name = '', value = '']) => ({ name, value }));

/**
 * Returns the requests without the cookies that a recorded response sets, since the cookie jar handles those. Every
 * other cookie gets its own header, because a script may have set it to a value from a response.
 */
export function withScriptCookies(entries: readonly Entry[]): readonly Request[] {
  const set = new Set(entries.flatMap(({ response }) => cookiesSetBy(response)).map(({ name }) => name));
  return entries.map(({ request }) => {
    const cookies = cookiesSentBy(request).filter(({ name }) => !set.has(name));
    const own = cookies.map(({ name, value }) => ({ name: 'Cookie', value: `${name}=${value}` }));
    return { ...request, headers: [...request.headers.filter((header) => !isCookie(header)), ...own] };
  });
}

/** Removes the cookies whose value has no variable, and adds the names of the other cookies to `kept`. */
export function withoutFixedCookies(request: Request, kept: Set<string>): Request {
  const headers = request.headers.filter((header) => !isCookie(header) || literalOf(header.value) === null);
  for (const { value } of headers.filter(isCookie)) kept.add(value.split('=')[0]!);
  return { ...request, headers };
}

/** Tells the user which recorded cookies the plan does not send. */
export function noteCookies(entries: readonly Entry[], kept: ReadonlySet<string>, omissions: Omissions): void {
  const set = new Set<string>();
  let hasCredentials = false;
  for (const { request, response } of entries) {
    hasCredentials ||= request.headers.some(({ name }) => /^(?:cookie|authorization)$/i.test(name));
    for (const { name } of cookiesSentBy(request))
      if (!set.has(name) && !kept.has(name))
        omissions.note('cookies from before the recording (if one holds a login, record the login too)', name);
    for (const { name } of cookiesSetBy(response)) set.add(name);
  }
  const isOfChrome = entries.some(({ request }) => headerOf(request.headers, 'user-agent')?.includes('Chrome/'));
  if (isOfChrome && !hasCredentials && set.size === 0)
    omissions.note(
      'perhaps missing from the recording',
      'cookies and Authorization headers: Chrome exports them only "with sensitive data"',
    );
}
