import { withoutTokens } from '../../secrets/mask-path.ts';
import { withClientBehaviour } from './client-headers.ts';
import type { Origin, OriginOf } from './origin.ts';
import { hostOf, type HttpRequest } from './request.ts';
import { isCredential } from '../../syntax/values/headers.ts';

/** Fetch allows 20 redirects and the Rust tool 10. A longer chain is probably a loop. */
export const maxRedirects = 10;

/** Where credentials may go. */
export interface Trust {
  /** The origins that get the credentials of `auth` and `customHeaders`. */
  readonly trusted: readonly (string | null)[];
  /** The headers of the plan that are credentials. Once their secrets are filled in, a request does not show that. */
  readonly credentials: readonly string[];
}

/**
 * Returns the request that follows a redirect, or the reason why there is none. `location` is the value of the Location
 * header, one character for each byte. Credentials may pass from one of the `trusted` origins to another.
 */
export function followRedirect(
  request: HttpRequest,
  status: number,
  location: string | undefined,
  originOf: OriginOf,
  { trusted = [], credentials = [] }: Partial<Trust> = {},
): HttpRequest | string {
  const { authority, secure } = request.origin;
  const scheme = secure ? 'https' : 'http';
  const url = redirectTarget(`${scheme}://${authority}${request.path}`, status, location);
  if (typeof url === 'string') return url;
  if (url.protocol !== 'http:' && url.protocol !== 'https:')
    return `status ${status} to a ${url.protocol} address, which only an app can open; write followRedirects: false`;

  const host = hostOf(request);
  // A step may set its own Host header while it connects to a specific server. That server knows only the name in the
  // header, and uses it in its redirects.
  const isOwnHost = url.origin === URL.parse(`${scheme}://${host}`)?.origin;
  const origin = isOwnHost ? request.origin : originOf(url, true);
  const isTrusted =
    origin === request.origin ||
    isSecureVersion(request.origin, origin) ||
    (trusted.includes(request.origin.id) && trusted.includes(origin.id));

  const method = methodAfter(status, request.method);
  const keepsBody = method === request.method && status !== 303;
  const kept = request.headers.filter((header) => {
    const name = header.name.toLowerCase();
    return (
      name !== 'host' &&
      (keepsBody || !describesBody.test(name)) &&
      (isTrusted || !(isCredential(header) || credentials.includes(header.name)))
    );
  });
  const next = {
    origin,
    method,
    path: url.pathname + url.search,
    headers: [{ name: 'Host', value: origin === request.origin ? host : origin.authority }, ...kept],
    body: keepsBody ? request.body : null,
    parseOptions: request.parseOptions.afterRedirect ?? request.parseOptions,
    http1: null,
  };
  if (method !== request.method && status !== 303 && correctsAddress(request, next))
    return `status ${status} redirects to ${origin.id}${withoutTokens(url.pathname)}, which would get a GET without the body; send the POST there, or write followRedirects: false`;
  return request.closesConnection === true || request.expectsContinue === true ? withClientBehaviour(next) : next;
}

/** Returns the URL to which a response to the URL `from` redirects, or the reason why there is none. */
export function redirectTarget(from: string, status: number, location: string | undefined): URL | string {
  if (location === undefined) return `status ${status} without a Location header`;
  // Some servers do not encode the path that they send the client to. Like browsers, read it as UTF-8.
  const url = URL.parse(Buffer.from(location, 'latin1').toString('utf8'), from);
  return url ?? `status ${status} with a Location header that is not a URL`;
}

/**
 * Returns whether a redirect only corrects the slash, the scheme or the host, so that the target has not acted on the
 * request. A site that has handled a form redirects to another page, to the very same one, or with a message in the query.
 */
function correctsAddress(from: HttpRequest, to: HttpRequest): boolean {
  const [before, after] = [pathOf(from), pathOf(to)];
  const query = to.path.slice(after.length);
  if (query !== '' && query !== from.path.slice(before.length)) return false;
  if (before !== after) return `${before}/` === after || before === `${after}/`;
  // A login at the root of one site often leads to the root of another.
  return from.origin !== to.origin && (before !== '/' || siteOf(from) === siteOf(to));
}

export const pathOf = ({ path }: HttpRequest): string => path.split('?', 1)[0]!;
export const siteOf = ({ origin }: HttpRequest): string => origin.host.replace(/^www\./, '');

/** Returns whether `to` is the https origin of the same host as the http origin `from`. */
function isSecureVersion(from: Origin, to: Origin): boolean {
  return from.host === to.host && !from.secure && from.port === 80 && to.secure && to.port === 443;
}

/** RFC 9110, section 15.4, allows both for 301 and 302 after a POST. Browsers send a GET. */
function methodAfter(status: number, method: string): string {
  if (status === 303) return method === 'HEAD' ? 'HEAD' : 'GET';
  return method === 'POST' && status <= 302 ? 'GET' : method;
}

const describesBody = /^(?:content-(?:encoding|language|length|location|type)|expect)$/;
