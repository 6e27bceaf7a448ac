// docs/reference/requests.md: what a step sends, and what it reads from the response.
import {
  Plain,
  type Assertion,
  type Auth,
  type Extraction,
  type Fields,
  type Request,
  type Step,
  type Plan,
} from '../plan.ts';
import type { Answer, Message } from '../target.ts';
import { attempt, compute, Failure, holds, render, type Lookup } from './expressions.ts';
import { fromJson, jsonOf, scalar, textOf, type Value } from './values.ts';

export type Built = Omit<Message, 'cookies'>;

/** Throws a `Failure` if the request cannot be built. */
export function build(
  request: Request,
  customHeaders: Record<string, string>,
  auth: Auth | undefined,
  lookup: Lookup,
  wasUnset: (name: string) => boolean,
): Built {
  const { type, body } = bodyOf(request, lookup);
  const headers = new Map<string, string | undefined>([['content-type', type]]);
  const own = Object.keys(request.headers ?? {}).map((name) => name.toLowerCase());
  /** Such a header is left out until its variables are set, but fails the step once an extraction has unset one. */
  const setGeneral = (name: string, valueOf: (lookup: Lookup) => string): void => {
    const read: string[] = [];
    const value = attempt(() => valueOf((variable) => (read.push(variable), lookup(variable))));
    if (value === undefined && read.some(wasUnset) && !own.includes(name)) throw new Failure(`${name} has no value`);
    headers.set(name, value);
  };
  for (const [name, value] of Object.entries(customHeaders))
    setGeneral(name.toLowerCase(), (each) => render(value, each));
  if (auth) setGeneral('authorization', (each) => authorization(auth, each));
  for (const [name, value] of Object.entries(request.headers ?? {}))
    headers.set(name.toLowerCase(), value === null ? undefined : render(value, lookup));
  const [, path, query] = /^(.*?)(?:\?q=(.*))?$/.exec(request.path)!;
  return {
    isAway: false,
    method: methodOf(render(request.method ?? 'GET', lookup)),
    path: decodeURIComponent(render(path!, lookup)),
    query: [
      ...(query === undefined ? [] : [['q', unescaped(render(query, lookup))]]),
      ...fieldsOf(request.queryParams ?? {}, lookup),
    ],
    headers: Object.fromEntries(
      [...headers].flatMap(([name, value]) => (value === undefined ? [] : [[name, value.trim()]])),
    ),
    body,
  };
}

/** A value after `=` arrives as it is, except that valid escapes are kept, which the target then decodes. */
const unescaped = (text: string): string => text.replace(/(?:%[\da-f]{2})+/gi, decodeURIComponent);

function methodOf(text: string): string {
  if (!/^[a-z]+$/i.test(text) || /^(?:connect|null)$/i.test(text)) throw new Failure('not a method');
  return /^(?:get|post|put|patch|delete|purge)$/i.test(text) ? text.toUpperCase() : text;
}

const authorization = (auth: Auth, lookup: Lookup): string =>
  auth.type === 'bearer'
    ? `Bearer ${render(auth.token, lookup)}`
    : `Basic ${Buffer.from(render(`${auth.user}:${auth.password}`, lookup)).toString('base64')}`;

function bodyOf(request: Request, lookup: Lookup): { type?: string; body: Message['body'] } {
  const binary = 'application/octet-stream';
  if (request.json !== undefined) return { type: 'application/json', body: jsonOf(compute(request.json, lookup)) };
  if (request.form) return { type: 'application/x-www-form-urlencoded', body: fieldsOf(request.form, lookup) };
  if (request.bodyFile !== undefined) return { type: binary, body: request.bodyFile };
  if (!request.multipart) return { body: render(request.body ?? request.bodyTemplate ?? '', lookup) };
  const body = request.multipart.flatMap(({ name, value, each, file, filename = '', contentType }) => {
    const contents = file === undefined ? textsOf(value ?? { each: each! }, lookup) : [file];
    return contents.map((content) => [name, filename, contentType ?? (filename && binary), content]);
  });
  return { type: 'multipart/form-data', body };
}

const fieldsOf = (fields: Fields, lookup: Lookup): string[][] =>
  Object.entries(fields).flatMap(([name, field]) => textsOf(field, lookup).map((text) => [name, text]));

function textsOf(field: Fields[string], lookup: Lookup): string[] {
  if (typeof field === 'string') return [render(field, lookup)];
  if (field instanceof Plain) return [render(field.text, lookup)];
  if (Array.isArray(field)) return field.map((each) => render(each, lookup));
  const list = compute(field.each, lookup);
  if (!Array.isArray(list)) throw new Failure('not a list');
  return list.map(textOf);
}

/** Returns the next request of a chain, or null if the step ends with this answer. */
export function redirected(
  step: Step,
  sent: Built,
  { status, headers: { location } }: Answer,
  config: Plan['config'],
): Built | null {
  const checksRedirects = [301, 302, 303, 307, 308].some((each) => expectsStatus(step, each));
  if (location === undefined || step.followRedirects === false || checksRedirects) return null;
  const isAway = !location.startsWith('/');
  const becomesGet = status === 303 || (sent.method === 'POST' && (status === 301 || status === 302));
  const written = Object.entries({ ...config.customHeaders, ...step.request!.headers });
  const hasSecret = (name: string): boolean =>
    /\b(?:env|secret)\./.test(String(written.findLast(([key]) => key.toLowerCase() === name)?.[1]));
  const isKept = (name: string): boolean =>
    !(becomesGet && name === 'content-type') &&
    !(isAway && !('credentialOrigins' in config) && (/auth|cookie|session|key$/.test(name) || hasSecret(name)));
  const headers = Object.fromEntries(Object.entries(sent.headers).filter(([name]) => isKept(name)));
  const path = location.slice(location.lastIndexOf('/'));
  return { ...sent, isAway, path, query: [], headers, ...(becomesGet && { method: 'GET', body: '' }) };
}

/** An image gets the `customHeaders` that its page was sent with, and the step's own `Authorization` or else `auth`. */
export function forImage(image: Built, request: Request, page: Message): Built {
  const isFromPage = (name: string): boolean =>
    name === 'authorization' ? 'Authorization' in (request.headers ?? {}) : ['x-team', 'x-session'].includes(name);
  const headers = [
    ...Object.entries(image.headers).filter(([name]) => !isFromPage(name)),
    ...Object.entries(page.headers).filter(([name]) => isFromPage(name)),
  ];
  return { ...image, headers: Object.fromEntries(headers) };
}

const hasStatus = (expected: Assertion['expected'], status: Answer['status']): boolean =>
  Array.isArray(expected)
    ? expected.includes(Number(status))
    : expected === '*' || expected === `${String(status)[0]!}xx`;

export const expectsStatus = ({ assertions = [] }: Step, status: Answer['status']): boolean =>
  typeof status === 'number' &&
  assertions.some(({ type, expected }) => type === 'statusCode' && hasStatus(expected, status));

function fieldOf({ body }: Answer, name: string): Value | undefined {
  if (!body.startsWith('{')) throw new Failure('not JSON');
  return (fromJson(body) as Map<string, Value>).get(name);
}

export const withResponse =
  (answer: Answer, lookup: Lookup): Lookup =>
  (name) => {
    if (name === 'response.status') return scalar(answer.status);
    return name.startsWith('response.json.') ? fieldOf(answer, name.split('.')[2]!) : lookup(name);
  };

export function succeeds(step: Step, answer: Answer, lookup: Lookup): boolean {
  const { status } = answer;
  if (typeof status !== 'number' || (status >= 400 && !expectsStatus(step, status))) return false;
  return (step.assertions ?? []).every((each) => attempt(() => isMet(each, answer, lookup)) === (each.not !== true));
}

function isMet(assertion: Assertion, answer: Answer, lookup: Lookup): boolean {
  switch (assertion.type) {
    case 'statusCode':
      return hasStatus(assertion.expected, answer.status);
    case 'bodyContains':
    case 'bodyMatches':
      // A generated pattern is one variable, whose value matches literally.
      return answer.body.includes(render(assertion.text ?? assertion.regex!, lookup));
    case 'headerExists':
      return assertion.header!.toLowerCase() in answer.headers;
    case 'expression':
      return holds(assertion.expect!, withResponse(answer, lookup));
    case 'jsonPath': {
      const found = fieldOf(answer, (assertion.jsonPath ?? assertion.path!).slice(2));
      if (found === undefined || assertion.expected === undefined) return found !== undefined;
      return textOf(found) === render(assertion.expected as string, lookup);
    }
  }
}

/** Returns undefined for a miss, and throws a `Failure` if it fails the step. `chain` has the redirects and the last answer. */
export function extract(extraction: Extraction, chain: readonly Answer[], lookup: Lookup): Value | undefined {
  const { type, pick } = extraction;
  const matches = matchesOf(extraction, chain, lookup);
  const isMissing = matches.length === 0 || extraction.jsonPath === '$.none';
  if (isMissing && extraction.default !== undefined) return compute(extraction.default, lookup);
  if (pick === 'all') return matches;
  if (pick === undefined && type === 'jsonPath' && matches.length > 1) throw new Failure('several matches');
  return matches.at(pick === 'last' ? -1 : 0);
}

function matchesOf(extraction: Extraction, chain: readonly Answer[], lookup: Lookup): Value[] {
  const answer = chain.at(-1)!;
  const query = render(extraction[extraction.type]!, lookup);
  switch (extraction.type) {
    case 'header':
      return [scalar(answer.headers[query.toLowerCase()]!)];
    case 'cookie':
      return chain.flatMap(({ cookie }) => (cookie?.[0] === query ? [scalar(cookie[1])] : []));
    case 'regex':
      return [...answer.body.matchAll(new RegExp(query, 'g'))].map((match) => scalar(match[1] ?? match[0]));
    case 'css':
    case 'xpath':
      return query.includes('input') ? [scalar(answer.token)] : answer.items.map(({ id }) => scalar(String(id)));
    case 'jsonPath': {
      const filter = /^\$\.items\[\??(.+)\]\.id$/.exec(query)?.[1];
      if (filter === undefined) return [fieldOf(answer, query.slice(2))].filter((found) => found !== undefined);
      return answer.items.filter((item) => filter === '*' || passes(item, filter)).map(({ id }) => scalar(id));
    }
  }
}

function passes(item: Answer['items'][number], filter: string): boolean {
  const field: Lookup = (name) => scalar(item[name.slice(2) as keyof typeof item]);
  return filter.split(' || ').some((all) => all.split(' && ').every((comparison) => holds(comparison, field)));
}
