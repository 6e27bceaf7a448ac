import type { Cookie } from 'tough-cookie';
import type { Plan, Step } from '../../../plan/plan.ts';
import { parseTemplate } from '../../../syntax/template.ts';
import { acceptedCodings } from '../../http/body/content-coding.ts';
import type { HttpRequest } from '../../http/request.ts';
import type { RequestBody } from './request-body.ts';
import { generalHeaders, headerNamesOf, type HeaderTemplate, requestOf } from '../../../plan/steps.ts';

/**
 * Combines the headers of the plan and the step; the step's headers take precedence. Adds User-Agent, Accept,
 * Accept-Encoding and the Content-Type of the body if neither sets them, and the step does not leave them out.
 */
export function compileHeaders(plan: Plan, step: Step, body: RequestBody | null): readonly HeaderTemplate[] {
  const names = headerNamesOf(step);
  const type = body?.contentType ?? null;
  // Plans for JSON services have a general Content-Type, which would make a form unreadable.
  const isForm = type !== null && type !== 'application/json';
  const general = generalHeaders(plan, step).filter(({ name }) => !(isForm && name.toLowerCase() === 'content-type'));
  for (const { name } of general) names.add(name.toLowerCase());
  return [
    ...(names.has('user-agent') ? [] : [{ name: 'User-Agent', value: ['tutti'] }]),
    ...(names.has('accept') ? [] : [{ name: 'Accept', value: ['*/*'] }]),
    // A range of a compressed body cannot be read.
    ...(names.has('accept-encoding') || names.has('range')
      ? []
      : [{ name: 'Accept-Encoding', value: [acceptedCodings] }]),
    ...(type === null || names.has('content-type') ? [] : [{ name: 'Content-Type', value: [type] }]),
    ...general,
    ...requestOf(step)!.headers.map(({ name, value }) => ({ name, value: parseTemplate(value) })),
  ];
}

/** Adds cookies to a request. The request's own Cookie header takes precedence over cookies with the same names. */
export function withCookies(request: HttpRequest, cookies: readonly Cookie[]): HttpRequest {
  const own = request.headers.find(({ name }) => name.length === 6 && name.toLowerCase() === 'cookie');
  const value = own === undefined ? headerOf(cookies) : mergedHeader(own.value, cookies);
  if (value === '') return request;
  const headers = [...request.headers.filter((header) => header !== own), { name: 'Cookie', value }];
  return { ...request, headers, http1: null };
}

/** A jar returns the same list until its cookies change. */
const cookieHeaders = new WeakMap<readonly Cookie[], string>();

function headerOf(cookies: readonly Cookie[]): string {
  let header = cookieHeaders.get(cookies);
  if (header === undefined)
    cookieHeaders.set(cookies, (header = cookies.map((each) => each.cookieString()).join('; ')));
  return header;
}

/** Returns an empty text if the cookies add nothing to the request's own header. */
function mergedHeader(own: string, cookies: readonly Cookie[]): string {
  // The header may come from a variable of any size, and no server takes more cookies than this.
  const ownNames = new Set(own.split(';', 10_000).map((pair) => pair.split('=', 1)[0]!.trim()));
  const added = headerOf(cookies.filter(({ key }) => !ownNames.has(key)));
  return own === '' || added === '' ? added : `${own}; ${added}`;
}
