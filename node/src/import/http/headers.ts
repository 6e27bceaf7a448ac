import { groupBy } from '../../lib/collections.ts';
import { headerProblem } from '../../load/syntax/values/headers.ts';
import type { Omissions } from '../omissions.ts';
import { type Field, mapValues, type Request } from './request.ts';

/** Headers that the client writes itself, or that belong to one connection. */
const clientHeader =
  /^(?::.*|authority|content-length|transfer-encoding|accept-encoding|connection|keep-alive|te|upgrade|expect|proxy-.*)$/;
/** Headers about the browser and its cache. Conditional headers would get a 304 instead of causing work. */
const browserHeader =
  /^(?:sec-.*|priority|dnt|upgrade-insecure-requests|pragma|cache-control|if-none-match|if-modified-since)$/;

/** Removes the headers that a plan cannot or should not send, and joins headers of the same name. */
export function withPlanHeaders(request: Request, omissions: Omissions): Request {
  const kept: Field[] = [];
  for (const { name, value } of request.headers) {
    const key = name.toLowerCase();
    if (isImplied(key, value, request)) continue;
    if (clientHeader.test(key) || browserHeader.test(key))
      omissions.note('headers of the browser or the connection', key);
    else if (headerProblem(name, value) !== null) omissions.note('headers that HTTP does not allow', key);
    else kept.push({ name, value });
  }
  return { ...request, headers: joinHeaders(kept) };
}

/** Joins the headers of the same name, because a plan has one value for each name. */
export const joinHeaders = (headers: readonly Field[]): readonly Field[] =>
  [...groupBy(headers, ({ name }) => name.toLowerCase())].map(([key, same]) => ({
    name: same.at(-1)!.name,
    value: same.map(({ value }) => value).join(key === 'cookie' ? '; ' : ', '),
  }));

/**
 * Replaces the recorded origin in a request's values. Otherwise the site would refuse forms because of their `Origin`,
 * and would redirect users to the recorded site after a login.
 */
export function withOrigin(request: Request, recorded: string, wanted: string): Request {
  const [from, to] = [URL.parse(recorded)?.origin, URL.parse(wanted)?.origin];
  if (from === undefined || to === undefined) return request;
  return mapValues(request, (value) => (`${value}/`.startsWith(`${from}/`) ? to + value.slice(from.length) : value));
}

/** Returns whether tutti sends this header by default. */
function isImplied(name: string, value: string, { base, body }: Request): boolean {
  if (name === 'host') return value === URL.parse(base)?.host;
  if (name === 'accept') return value === '*/*';
  if (name !== 'content-type') return false;
  if (body?.kind === 'json') return /^application\/json(?:; ?charset=utf-8)?$/i.test(value);
  return body?.kind === 'form' || body?.kind === 'multipart';
}
