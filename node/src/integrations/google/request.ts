import { unlessAborted } from '../../lib/async/deferred.ts';
import { IdleTimeout } from '../../lib/async/idle-timeout.ts';
import { type RetryTiming, systemClock } from '../../lib/clock.ts';
import { readUpTo } from '../../lib/read-up-to.ts';
import type { Credentials } from './credentials.ts';
import { type FailureTexts, credentialsRemedy, failureOf, GoogleFailure, withRemedy } from './failure.ts';

/** Where one of Google's APIs is, and the credentials for it. */
export interface GoogleAccess {
  /** The URL of an emulator or a private endpoint, or null for Google's public endpoint. */
  readonly endpoint: URL | null;
  readonly credentials: Credentials;
}

export interface GoogleRequest extends FailureTexts {
  /** The time limit, from the call or the last progress to the end of the response. */
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

/**
 * Makes one attempt at a request to `host`. `send` gets the headers that authenticate the request, and must read the
 * whole response before its signal aborts; `onProgress` starts the time limit again. Rejects with a GoogleFailure,
 * which is transient if there is no response.
 */
export async function attempt<Result>(
  credentials: Credentials,
  host: string,
  request: GoogleRequest,
  send: (headers: Headers, signal: AbortSignal, onProgress: () => void) => Promise<Result>,
): Promise<Result> {
  const { about, noResponse, timeoutMs } = request;
  const stalled = new AbortController();
  const timeout = new IdleTimeout(systemClock, timeoutMs, () => stalled.abort());
  const signal = AbortSignal.any([stalled.signal, request.signal]);
  const tooLate = (): Error =>
    new GoogleFailure('transient', `timed out looking for Google credentials; ${credentialsRemedy}`);
  try {
    // The library accepts no signal. If it finds the credentials too late, the next attempt uses them.
    return await send(new Headers(await unlessAborted(credentials(), signal, tooLate)), signal, () =>
      timeout.refresh(),
    );
  } catch (thrown) {
    if (thrown instanceof GoogleFailure) throw thrown;
    const why = stalled.signal.aborted ? `no response within ${timeoutMs / 1000} s` : fetchProblem(thrown);
    throw new GoogleFailure('transient', withRemedy(`${about} at ${host}: ${why}`, noResponse), { cause: thrown });
  } finally {
    timeout.cancel();
  }
}

/**
 * Makes one attempt at a request to a JSON API for which tutti uses no library. Resolves with the body of the response,
 * or with null if that is larger than `maxBytes`. Rejects with a GoogleFailure.
 */
export function fetchBody(
  credentials: Credentials,
  url: URL,
  request: GoogleRequest & { readonly maxBytes: number; readonly method?: string; readonly json?: object | undefined },
): Promise<Buffer | null> {
  const { json, maxBytes, method = 'GET' } = request;
  return attempt(credentials, url.host, request, async (headers, signal) => {
    if (json !== undefined) headers.set('content-type', 'application/json');
    const body = json === undefined ? null : JSON.stringify(json);
    // These APIs never redirect, and following a redirect could send the token to another server.
    const response = await fetch(url, { method, headers, body, signal, redirect: 'error', cache: 'no-store' });
    const received = await readUpTo(response.body, maxBytes);
    if (!response.ok) throw failureOf(response.status, received.toString('utf8'), request);
    return received.length > maxBytes ? null : received;
  });
}

/** Returns why a fetch failed. The error itself only says "fetch failed"; its cause has the reason. */
export function fetchProblem(thrown: unknown): string {
  const { cause = thrown } = thrown as Error;
  const { code, message } = (cause instanceof Error ? cause : thrown) as NodeJS.ErrnoException;
  return typeof code === 'string' ? code : message;
}

export interface RetryContext extends RetryTiming {
  readonly signal: AbortSignal;
}

/**
 * Requests the pages of a list one after the other. `request` gets the token of the page, or nothing for the first page.
 * An empty page is not always the last. Throws a GoogleFailure if the list has more than `maxPages`.
 */
export async function* allPages<Page extends { readonly nextPageToken?: string | null }>(
  request: (next: { readonly pageToken?: string }) => Promise<Page>,
  maxPages = 1_000,
): AsyncGenerator<Page> {
  let next = {};
  for (let pages = 1; pages <= maxPages; pages += 1) {
    const page = await request(next);
    yield page;
    const pageToken = page.nextPageToken ?? '';
    if (pageToken === '') return;
    next = { pageToken };
  }
  throw new GoogleFailure('permanent', `Google sent a list with more than ${maxPages} pages; try again later`);
}
