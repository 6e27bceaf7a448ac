import Consul from 'consul';
import { EventEmitter } from 'node:events';
import type { ClientRequest, IncomingMessage, RequestOptions } from 'node:http';
import { Agent as HttpsAgent } from 'node:https';
import type { z } from 'zod';
import { IdleTimeout } from '../../lib/async/idle-timeout.ts';
import { systemClock } from '../../lib/clock.ts';
import { TuttiError } from '../../lib/errors.ts';
import { nodeHttp } from '../../lib/net/node-http.ts';
import { sharedLookup } from '../../lib/net/shared-lookup.ts';
import { parseJson } from '../../lib/text/parse-json.ts';

/** Consul limits a value to half a MiB, which base64 makes a third larger. Lists of services are smaller. */
const maxResponseBytes = 4 * 1024 * 1024;
/** Less than a packet's worth is no progress, so that a server cannot hold a request with a byte now and then. */
const progressBytes = 1024;
/** The beginning of an error response is enough to explain it. */
const maxReasonChars = 300;

/** Where Consul's HTTP API is, and the credentials for it. */
export interface ConsulAddress {
  /** http or https, with a path if a proxy needs one. */
  readonly url: URL;
  readonly token: string | null;
  /**
   * The certificates and the key are PEM texts. If they are null, the client trusts the system's authorities and
   * presents no certificate.
   */
  readonly ca: string | null;
  readonly cert: string | null;
  readonly key: string | null;
  /** The name to expect in Consul's certificate, if it differs from the one in the URL. */
  readonly serverName: string | null;
  /** Whether to verify Consul's certificate. */
  readonly verify: boolean;
}

export interface ConsulLimits {
  /** The time limit, from the call or the last progress to the end of the response. */
  readonly timeoutMs: number;
  readonly signal?: AbortSignal;
  /** Statuses other than 200 and 404 that are normal for this request. */
  readonly alsoAccepts?: readonly number[];
}

/** Options to pass to each call of the `consul` package. Its types do not declare them. */
export interface CallOptions {
  readonly ctx: EventEmitter;
}

/** What a call with `CallOptions` resolves with: first the response, then what the package has read from it. */
type CallResult = readonly [Response, ...unknown[]];
type Response = IncomingMessage & { readonly body?: Buffer };

/** The package's client, with its internal method for endpoints that it has no function for. */
export type ConsulClient = Consul & {
  _get(request: CallOptions & { readonly path: string; readonly params: Record<string, string> }): Promise<Response>;
};

export interface ConsulResponse {
  /** 200, 404, or one of `alsoAccepts`. */
  readonly status: number;
  /** X-Consul-Index, or 0 if it is missing or invalid. */
  readonly index: number;
  readonly text: string;
}

/**
 * Makes one call with the `consul` package. Rejects with CONSUL_FAILED if no response arrives in time, or if its status
 * is not 200, 404 (a missing key) or one of `alsoAccepts`.
 */
export async function askConsul(
  consul: ConsulAddress,
  { timeoutMs, signal, alsoAccepts = [] }: ConsulLimits,
  call: (client: ConsulClient, options: CallOptions) => Promise<unknown>,
): Promise<ConsulResponse> {
  const ctx = Object.assign(new EventEmitter(), { includeResponse: true });
  const cancel = (): void => void ctx.emit('cancel');
  signal?.addEventListener('abort', cancel);
  let response: Response;
  try {
    signal?.throwIfAborted();
    [response] = (await call(clientOf(consul, timeoutMs), { ctx })) as CallResult;
  } catch (thrown) {
    const failure = thrown as Failure;
    if (failure.isResponse !== true) {
      const why =
        failure.isTimeout === true ? `no response within ${(timeoutMs / 1000).toFixed(1)} s` : reasonOf(failure);
      throw new TuttiError('CONSUL_FAILED', `Consul at ${shown(consul.url)}: ${why}`, { cause: thrown });
    }
    response = failure.response;
  } finally {
    signal?.removeEventListener('abort', cancel);
  }
  const status = response.statusCode ?? 0;
  const text = response.body?.toString('utf8') ?? '';
  if (![200, 404, ...alsoAccepts].includes(status)) {
    const why = `it responded with ${status}: ${text.trim().slice(0, maxReasonChars)}${status === 403 ? forbidden(consul) : ''}`;
    throw new (status === 403 ? ConsulDenied : TuttiError)('CONSUL_FAILED', `Consul at ${shown(consul.url)}: ${why}`);
  }
  return { status, index: indexOf(response.headers['x-consul-index']), text };
}

/** CONSUL_FAILED, because the token lacks a right. */
export class ConsulDenied extends TuttiError {}

/** The errors of the package. */
type Failure = NodeJS.ErrnoException & { readonly isTimeout?: true } & (
    | { readonly isResponse: true; readonly response: Response }
    | { readonly isResponse?: never }
  );

/** Parses the JSON of a response. Throws CONSUL_FAILED if the server is probably not Consul. */
export function parseResponse<Value>({ url }: ConsulAddress, schema: z.ZodType<Value>, text: string): Value {
  const parsed = parseJson(schema, text);
  if (parsed !== null) return parsed;
  throw new TuttiError('CONSUL_FAILED', `${shown(url)}: unexpected response; is this Consul's HTTP API?`);
}

/** What papi, on which the package is built, passes to its extensions. */
interface PapiRequest {
  readonly opts: { buffer?: boolean };
  transport: { request(options: RequestOptions): ClientRequest };
}

function clientOf({ url, token, ca, cert, key, serverName, verify }: ConsulAddress, timeoutMs: number): ConsulClient {
  const isEncrypted = url.protocol === 'https:';
  const options = {
    baseUrl: `${url.origin}${url.pathname.replace(/\/$/, '')}/v1`,
    // Each request has a connection of its own, because Consul may have closed an idle one.
    agent: isEncrypted ? new HttpsAgent() : new nodeHttp.Agent(),
    lookup: sharedLookup,
    headers: { ...(token !== null && { 'x-consul-token': token }) },
    ...(isEncrypted && {
      rejectUnauthorized: verify,
      ...(ca !== null && { ca }),
      ...(cert !== null && { cert }),
      ...(key !== null && { key }),
      ...(serverName !== null && { servername: serverName }),
    }),
  };
  const client = new Consul(options) as ConsulClient & {
    _ext(event: 'onRequest', extend: (request: PapiRequest, next: () => void) => void): void;
  };
  client._ext('onRequest', (request, next) => {
    const { transport } = request;
    // Turn off the package's decoding, which throws an uncatchable error if a list contains null.
    request.opts.buffer = true;
    request.transport = { request: (asked) => bounded(transport.request(withoutBrackets(asked)), timeoutMs) };
    next();
  });
  return client;
}

/** The package keeps the brackets of an IPv6 address, so Node.js would look it up as a host name. */
function withoutBrackets(asked: RequestOptions): RequestOptions {
  return { ...asked, hostname: asked.hostname?.replace(/^\[(.*)\]$/, '$1') };
}

/** Fails the request if the response stalls, is too large or is cut off. The package checks none of these. */
function bounded(request: ClientRequest, timeoutMs: number): ClientRequest {
  const timeout = new IdleTimeout(systemClock, timeoutMs, () => {
    request.emit('timeout');
    request.destroy();
  });
  request.once('close', () => timeout.cancel());
  return request.on('response', (response) => {
    let bytes = 0;
    response.on('data', (chunk: Buffer) => {
      if ((bytes % progressBytes) + chunk.length >= progressBytes) timeout.refresh();
      bytes += chunk.length;
      if (bytes > maxResponseBytes)
        response.destroy(new Error(`the response is larger than ${maxResponseBytes} bytes`));
    });
    response.on('error', (error: NodeJS.ErrnoException) => {
      const isCut = error.code === 'ECONNRESET';
      request.emit('error', isCut ? new Error('it closed the connection in the middle of its response') : error);
    });
  });
}

/** Consul's indexes stay far below 2^53. */
function indexOf(header: string | readonly string[] | undefined): number {
  const index = Number(header ?? 0);
  return Number.isSafeInteger(index) && index > 0 ? index : 0;
}

function reasonOf({ code, message }: NodeJS.ErrnoException): string {
  // The package puts its own name and that of the call in front.
  const reason = message.replace(/^consul: (\S+: )?/, '');
  // A failed attempt at several addresses has a code but no message.
  return reason === '' ? (code ?? 'unknown error') : reason;
}

function forbidden({ token }: ConsulAddress): string {
  return token === null
    ? ' (no token was given: set CONSUL_HTTP_TOKEN)'
    : ' (docs/reference/discovery.md and uploads.md list the permissions that the token needs)';
}

/** Returns the URL without parts that may be secret. */
export function shown(url: URL): string {
  return `${url.protocol}//${url.host}${url.pathname === '/' ? '' : url.pathname}`;
}
