import { deferred } from '../../lib/async/deferred.ts';
import type { Credentials } from './credentials.ts';
import { type FailureTexts, credentialsRemedy, failureOf, GoogleFailure } from './failure.ts';

/** Limits the part of an error answer that is read. */
const maxErrorBytes = 16 * 1024;

/** Where Google's JSON APIs are, and the credentials for them. */
export interface GoogleAccess {
  /** An emulator or a private endpoint. Null: Google's own. */
  readonly endpoint: URL | null;
  readonly credentials: Credentials;
}

export interface Attempt {
  readonly credentials: Credentials;
  /** What the request is about and where it goes, for messages. */
  readonly about: string;
  /** From the call to the last byte of the answer. */
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

/**
 * Makes one attempt: `send` gets the headers that authenticate the request, and has to read the whole answer before the
 * signal aborts. Rejects with a GoogleFailure, which is `passing` if there is no answer.
 */
export async function attempt<Taken>(
  { credentials, about, timeoutMs, ...asked }: Attempt,
  send: (headers: Headers, signal: AbortSignal) => Promise<Taken>,
): Promise<Taken> {
  const inTime = AbortSignal.timeout(timeoutMs);
  const signal = AbortSignal.any([inTime, asked.signal]);
  try {
    return await send(new Headers(await inTimeOf(credentials(), signal)), signal);
  } catch (thrown) {
    if (thrown instanceof GoogleFailure) throw thrown;
    const why = inTime.aborted ? `no answer within ${timeoutMs / 1000} s` : fetchProblem(thrown);
    throw new GoogleFailure('passing', `${about}: ${why}`, { cause: thrown });
  }
}

export interface GoogleRequest {
  /** Google's own endpoint for this API. */
  readonly publicEndpoint: string;
  /** The encoded path from the root. */
  readonly path: string;
  /** What the request is about, for messages. */
  readonly about: string;
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

/** Sends one GET request as one attempt. Rejects with a GoogleFailure. */
export function askGoogle<Taken>(
  { endpoint, credentials }: GoogleAccess,
  { publicEndpoint, path, about, timeoutMs, signal }: GoogleRequest,
  take: (response: Response) => Promise<Taken>,
): Promise<Taken> {
  const url = new URL(path, endpoint ?? publicEndpoint);
  return attempt({ credentials, about: `${about} at ${url.host}`, timeoutMs, signal }, async (headers, inTime) =>
    // This API never redirects, and following a redirect could send the token to another server.
    take(await fetch(url, { headers, signal: inTime, redirect: 'error', cache: 'no-store' })),
  );
}

/** Turns an unexpected answer into a failure. */
export async function failureIn(response: Response, asked: FailureTexts): Promise<GoogleFailure> {
  const body = await readBytes(response.body, maxErrorBytes);
  return failureOf(response.status, (body ?? Buffer.alloc(0)).toString('utf8'), asked);
}

/** Returns null, and reads no further, if there are more bytes. */
export async function readBytes(body: AsyncIterable<Uint8Array> | null, maxBytes: number): Promise<Buffer | null> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of body ?? []) {
    bytes += chunk.byteLength;
    if (bytes > maxBytes) return null;
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

/**
 * Limits the wait for credentials, because the library accepts no signal. Credentials that it finds too late serve the
 * next attempt.
 */
function inTimeOf(credentials: Promise<Headers>, signal: AbortSignal): Promise<Headers> {
  const aborted = deferred<never>();
  const message = `timed out looking for Google credentials; ${credentialsRemedy}`;
  const abort = (): void => aborted.reject(new GoogleFailure('passing', message));
  if (signal.aborted) abort();
  signal.addEventListener('abort', abort, { once: true });
  return Promise.race([credentials, aborted.promise]).finally(() => signal.removeEventListener('abort', abort));
}

/** The message of a failed fetch does not say what happened; its cause does. */
export function fetchProblem(thrown: unknown): string {
  const { cause = thrown } = thrown as Error;
  const { code, message } = (cause instanceof Error ? cause : thrown) as NodeJS.ErrnoException;
  return typeof code === 'string' ? code : message;
}
