import type { Cookie } from 'tough-cookie';
import type { Plan, Step } from '../../plan/plan.ts';
import { parseTemplate, variablesOf, type Template } from '../../plan/template.ts';
import { acceptedCodings } from '../http/content-coding.ts';
import type { HttpRequest } from '../http/request.ts';
import type { RequestBody } from './request-body.ts';

export interface HeaderTemplate {
  readonly name: string;
  readonly value: Template;
}

/**
 * Combines the headers of the plan and the step; those of the step take precedence. Adds User-Agent, Accept,
 * Accept-Encoding and the Content-Type of the body if neither sets them.
 */
export function compileHeaders(plan: Plan, step: Step, body: RequestBody | null): readonly HeaderTemplate[] {
  const names = new Set(step.headers.map(({ name }) => name.toLowerCase()));
  const type = body?.contentType ?? null;
  // Plans for JSON services have a general Content-Type, which would make a form unreadable.
  const isForm = type !== null && type !== 'application/json';
  const later = extractedLater(plan, step);
  const general = plan.headers
    .map(({ name, value }) => ({ name, value: parseTemplate(value) }))
    .filter(({ name }) => !names.has(name.toLowerCase()) && !(isForm && name.toLowerCase() === 'content-type'))
    .filter(({ value }) => !variablesOf(value).some((each) => later.has(each)));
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
    ...step.headers.map(({ name, value }) => ({ name, value: parseTemplate(value) })),
  ];
}

/**
 * Lists the variables that steps of the plan extract, but no step before this one in its scenario. A general header with
 * such a variable is left out: before the login there is no token to send.
 */
function extractedLater({ scenarios }: Plan, step: Step): ReadonlySet<string> {
  const names = (steps: readonly Step[]): readonly string[] =>
    steps.flatMap(({ extract }) => extract.map(({ name }) => name));
  const own = scenarios.find(({ steps }) => steps.includes(step))?.steps ?? [];
  const later = new Set(scenarios.flatMap(({ steps }) => names(steps)));
  for (const name of names(own.slice(0, own.indexOf(step)))) later.delete(name);
  return later;
}

/** Adds cookies to a request. The request's own Cookie header takes precedence over cookies with the same names. */
export function withCookies(request: HttpRequest, cookies: readonly Cookie[]): HttpRequest {
  const own = request.headers.find(({ name }) => name.length === 6 && name.toLowerCase() === 'cookie');
  const ownNames = own?.value.split(';').map((pair) => pair.split('=', 1)[0]!.trim()) ?? [];
  const pairs = cookies.filter(({ key }) => !ownNames.includes(key)).map((cookie) => cookie.cookieString());
  if (pairs.length === 0) return request;
  if (own !== undefined && own.value !== '') pairs.unshift(own.value);
  const headers = [...request.headers.filter((header) => header !== own), { name: 'Cookie', value: pairs.join('; ') }];
  return { ...request, headers, http1: null };
}
