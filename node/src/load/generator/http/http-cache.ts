import { resourceLimits } from '../../plan/steps.ts';
import type { NameValue } from '../../plan/plan.ts';
import type { Response } from '../response.ts';

/** The headers of a response that the cache reads. */
export const cacheHeaders = [
  'age',
  'cache-control',
  'date',
  'etag',
  'expires',
  'last-modified',
  'location',
  'pragma',
  'vary',
];

/** Returns the value that a request has for a header, whose name is in lower case. */
export type RequestHeader = (name: string) => string | undefined;

/** What the cache keeps of a response. Nobody reads the body again, so it is left out. */
export interface CachedResponse {
  /** On the monotonic clock. */
  readonly freshUntilMs: number;
  readonly status: number;
  readonly cacheControl: string | undefined;
  readonly expires: string | undefined;
  readonly etag: string | undefined;
  readonly lastModified: string | undefined;
  readonly location: string | undefined;
  /** The names in Vary, and the values that the request had for them. */
  readonly vary: string | undefined;
  readonly variant: string;
}

/** The private cache of one browser (RFC 9111). When it is full, it forgets the response that it stored first. */
export class HttpCache {
  readonly #byUrl = new Map<string, CachedResponse>();

  /** Returns the response that fits the request, even if it is stale. */
  find(url: string, header: RequestHeader): CachedResponse | undefined {
    const cached = this.#byUrl.get(url);
    if (cached === undefined || cached.variant === variantOf(cached.vary, header)) return cached;
    // Only an ETag can tell whether the server would choose the same variant.
    return { ...cached, freshUntilMs: -Infinity, lastModified: undefined };
  }

  /** Keeps a response if its headers allow that. A 304 renews `stale`, the response that the request asked about. */
  store(
    url: string,
    header: RequestHeader,
    response: Pick<Response, 'status' | 'headers'>,
    stale: CachedResponse | undefined,
    nowMs: number,
  ): void {
    const renewed = response.status === 304 ? stale : undefined;
    const first = (name: string): string | undefined => response.headers(name)[0];
    const list = (name: string): string | undefined => response.headers(name).join().toLowerCase() || undefined;
    const vary = list('vary') ?? renewed?.vary;
    const cached = {
      freshUntilMs: -Infinity,
      status: renewed?.status ?? response.status,
      cacheControl: list('cache-control') ?? renewed?.cacheControl,
      expires: first('expires') ?? renewed?.expires,
      etag: first('etag') ?? renewed?.etag,
      lastModified: first('last-modified') ?? renewed?.lastModified,
      location: first('location'),
      vary,
      variant: variantOf(vary, header),
    };
    // Dates are compared only with the server's own, so the clocks of the two machines need not agree.
    const dateMs = parseDate(first('date')) ?? Date.now();
    if (vary !== '*' && list('pragma') !== 'no-cache')
      cached.freshUntilMs = nowMs + lifetimeMs(cached, dateMs) - (Number(first('age')) || 0) * 1_000;
    this.#byUrl.delete(url);
    if (cached.cacheControl?.includes('no-store')) return;
    if (cached.freshUntilMs <= nowMs && conditionsFor(cached).length === 0) return;
    if (this.#byUrl.size === resourceLimits.cachedPerUser) this.#byUrl.delete(this.#byUrl.keys().next().value!);
    this.#byUrl.set(url, cached);
  }
}

/** Returns the headers that ask the server whether a stale response is still valid. */
export function conditionsFor(stale: CachedResponse | undefined): readonly NameValue[] {
  if (stale?.status !== 200) return [];
  return [
    ...(stale.etag ? [{ name: 'If-None-Match', value: stale.etag }] : []),
    ...(stale.lastModified ? [{ name: 'If-Modified-Since', value: stale.lastModified }] : []),
  ];
}

const variantOf = (vary: string | undefined, header: RequestHeader): string =>
  vary
    ?.split(',')
    .map((name) => header(name.trim()))
    .join('\n') ?? '';

function lifetimeMs({ status, cacheControl = '', expires, lastModified }: CachedResponse, dateMs: number): number {
  if (/no-cache(?!=)/.test(cacheControl)) return 0;
  const maxAge = /(?:^|[\s,])max-age="?(\d+)/.exec(cacheControl)?.[1];
  if (maxAge !== undefined) return Number(maxAge) * 1_000;
  if (expires !== undefined) return (parseDate(expires) ?? dateMs) - dateMs;
  if (cacheControl.includes('must-revalidate')) return 0;
  if (status === 301 || status === 308) return Infinity;
  // Like browsers, trust a file for a tenth of the time since it last changed (section 4.2.2).
  return status === 200 ? (dateMs - (parseDate(lastModified) ?? dateMs)) / 10 : 0;
}

/** `Date.parse` alone would take the invalid `Expires: 3600` for a year. */
const parseDate = (text = ''): number | null => (text.includes(':') ? Date.parse(text) || null : null);
