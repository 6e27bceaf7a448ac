import {
  type ComputeCall,
  ComputeClient,
  computeTimeoutMs,
  type Credentials,
  defaultCredentials,
  fetchBody,
  GoogleFailure,
  type GoogleRequest,
  isTransient,
  noCredentials,
  type ResourceKind,
} from '../../../node/src/for-infra/google.ts';
import { fourAttempts, withRetries } from '../../../node/src/lib/async/backoff.ts';
import type { Api, Endpoints } from './endpoints.ts';

/** Far more than the result of the longest run, which has some megabytes. */
export const maxResponseBytes = 64 * 1024 * 1024;

/** Returns the user's Application Default Credentials. Google's library is loaded on first use. */
export function userCredentials(): Credentials {
  let loaded: Promise<Credentials> | null = null;
  return async () => (await (loaded ??= defaultCredentials('https://www.googleapis.com/auth/cloud-platform')))();
}

/** How a command reaches one of Google's APIs. */
export interface ApiOptions {
  /** The URL of the API, up to and including the version. */
  readonly endpoint: URL;
  readonly credentials: Credentials;
  /** Aborted when the user interrupts the command. */
  readonly signal: AbortSignal;
  /** The time limit of each request. */
  readonly timeoutMs?: number;
}

/** Returns the credentials to send. The token is never sent over an unencrypted connection. */
export const credentialsFor = ({ endpoint, credentials }: ApiOptions): Credentials =>
  endpoint.protocol === 'http:' ? noCredentials : credentials;

/** Whether Google has responded with an error status. */
export const isErrorResponse = (thrown: unknown): thrown is GoogleFailure =>
  thrown instanceof GoogleFailure && thrown.status !== null;

/** Whether Google has denied access. It also uses the status 403 for rate limits, which are transient. */
export const isDenied = (thrown: unknown): boolean =>
  isErrorResponse(thrown) && thrown.status === 403 && !isTransient(thrown);

/** Resolves with null after an error response. Before the first `up`, for example, an API may not be enabled yet. */
export function unlessRefused<Value>(asked: Promise<Value>): Promise<Value | null> {
  return asked.catch((thrown: unknown) => {
    if (isErrorResponse(thrown)) return null;
    throw thrown;
  });
}

/** Returns `nothing` if the API is disabled. An `up` that failed before enabling the API has no resources there. */
export async function unlessDisabled<Value>(asked: Promise<Value>, nothing: Value): Promise<Value> {
  try {
    return await asked;
  } catch (thrown) {
    if (thrown instanceof GoogleFailure && thrown.reason === 'SERVICE_DISABLED') return nothing;
    throw thrown;
  }
}

/** Whether a retry may succeed: after a transient error response, and after any failure without an error response. */
export const mayRetry = (thrown: unknown): boolean => !isErrorResponse(thrown) || isTransient(thrown);

/** A request that changes nothing is retried after transient failures. Other requests are sent once. */
export type Attempts = 'retry' | 'once';

/**
 * Sends a request about a resource, with the time limit and the remedies of `tutti cloud`. Rejects with a GoogleFailure,
 * or with the reason of the signal if the user interrupts.
 */
export function send<Result>(
  { signal, timeoutMs = computeTimeoutMs }: ApiOptions,
  about: string,
  attempts: Attempts,
  attempt: (request: GoogleRequest) => Promise<Result>,
): Promise<Result> {
  const request: GoogleRequest = {
    about,
    timeoutMs,
    signal,
    missing: `${about}: not found (404)`,
    denied: 'to see what is missing: tutti cloud doctor',
    rateLimited: 'try again in a minute',
    noResponse: 'check the network connection',
  };
  const policy = attempts === 'retry' ? fourAttempts(mayRetry) : () => null;
  return withRetries(() => attempt(request), policy, { signal }).catch((thrown: unknown) => {
    signal.throwIfAborted();
    throw thrown;
  });
}

/** Sends a request with Google's library for Compute Engine. Rejects as `send` does. */
export type ComputeRequests = <Kind extends ResourceKind, Result>(
  kind: Kind,
  attempts: Attempts,
  call: ComputeCall<Kind, Result>,
) => Promise<Result>;

export function computeRequests(options: ApiOptions): ComputeRequests {
  const client = new ComputeClient(options.endpoint, credentialsFor(options), maxResponseBytes);
  return (kind, attempts, call) =>
    send(options, 'Compute Engine', attempts, (request) => client.request(kind, request, call));
}

export interface RestRequest {
  readonly api: Api;
  readonly method?: 'GET' | 'POST' | 'DELETE';
  /** Allows retries of a request other than GET. */
  readonly changesNothing?: true;
  /** Relative to the endpoint, encoded, without a leading slash. */
  readonly path: string;
  readonly query?: Readonly<Record<string, string>>;
  /** Sent as JSON. */
  readonly body?: object;
}

export interface RestOptions extends Omit<ApiOptions, 'endpoint'> {
  readonly endpoints: Endpoints;
  /**
   * Returns the project whose quota the requests use, or null if it is not known yet. Google requires a quota project
   * with the credentials of a person.
   */
  readonly quotaProject?: () => string | null;
}

/** Sends a request to one of Google's JSON APIs and parses the response. Rejects as `send` does. */
export type GoogleRest = <Result>(request: RestRequest) => Promise<Result>;

export function googleRest({ endpoints, quotaProject, ...shared }: RestOptions): GoogleRest {
  const credentials: Credentials = async () => {
    const headers = new Headers(await shared.credentials());
    const project = quotaProject?.() ?? null;
    if (project !== null) headers.set('x-goog-user-project', project);
    return headers;
  };
  return async <Result>({ api, method = 'GET', changesNothing, path, query = {}, body }: RestRequest) => {
    const options = { ...shared, credentials, endpoint: endpoints[api] };
    // Without "./", the URL parser would take "entries:" in "entries:list" for a scheme.
    const url = new URL(`./${path}`, options.endpoint);
    for (const [name, value] of Object.entries(query)) url.searchParams.set(name, value);
    const about = `${api} ${path.split('?')[0]}`;
    const attempts = method === 'GET' || changesNothing === true ? 'retry' : 'once';
    const text = await send(options, about, attempts, async (request) =>
      bodyText(
        await fetchBody(credentialsFor(options), url, { ...request, method, json: body, maxBytes: maxResponseBytes }),
      ),
    );
    try {
      return (text === '' ? {} : JSON.parse(text)) as Result;
    } catch (cause) {
      throw new GoogleFailure('transient', 'the response is not JSON', { about, cause });
    }
  };
}

/** Decodes the body of a response. Throws a GoogleFailure if it was too large to read. */
export function bodyText(body: Buffer | null): string {
  if (body !== null && body.length <= maxResponseBytes) return body.toString('utf8');
  throw new GoogleFailure('transient', `Google sent a response of more than ${maxResponseBytes} bytes`);
}
