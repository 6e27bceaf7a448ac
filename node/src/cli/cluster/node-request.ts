import { once } from 'node:events';
import type { ClientRequest, IncomingMessage } from 'node:http';
import { IdleTimeout } from '../../lib/async/idle-timeout.ts';
import { systemClock } from '../../lib/clock.ts';
import { type ErrorCode, errorCodes, TuttiError } from '../../lib/errors.ts';
import { openRequest } from '../../lib/net/open-request.ts';
import { readUpTo } from '../../lib/read-up-to.ts';

export interface NodeRequest {
  readonly method: 'GET' | 'POST' | 'PUT' | 'DELETE';
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | Buffer | null;
}

/**
 * For each path, a field that every tutti node's response has. It tells a node from another server that also responds
 * with 200 and JSON.
 */
const expectedField: Readonly<Record<string, string>> = {
  '/health': 'node_id',
  '/health/cluster': 'node_id',
  '/run': 'runId',
  '/result': 'books',
  '/result/local': 'books',
  '/runs': 'runs',
  '/runs/ID': 'run',
  '/config': 'run_id',
  '/reload': 'run_id',
  '/stop': 'run_id',
  '/admin/leader': 'leader_id',
  '/admin/nodes': 'nodes',
};

/** The routes behind which a node may move many bytes before it can respond. */
const largeRoutes = /^\/(config|reload|result|runs\/)/;
/** A body is written in pieces, each of which shows progress. */
export const pieceBytes = 64 * 1024;
/** A proxy does not confirm an upload, so the bytes in the buffers get the time for 0.8 Mbit/s. */
const slowestBytesPerMs = 100;
/** Twice what a node sends at most. Another server's response may never end. */
const maxResponseBytes = 128 * 1024 * 1024;

const tokenRemedy = 'set API_AUTH_TOKEN to the token of the nodes, or API_AUTH_TOKEN_FILE to a file with it';

/** Errors of a connection that was already open, so the request may have arrived. */
const wasSent: ReadonlySet<string> = new Set(['ECONNRESET', 'EPIPE']);

export interface NodeConnection {
  /** PEM certificates of the only authorities to trust for https. If null, the defaults of Node.js apply. */
  readonly ca?: readonly string[] | null;
  /** Aborts the request. */
  readonly cancelled?: AbortSignal | undefined;
}

/**
 * Sends one request to one node. Rejects with the error in the node's response, with TIMEOUT if nothing advances for
 * `timeoutMs`, with PEER_UNREACHABLE if nothing responds or the server is not a tutti node, and with
 * OUTCOME_UNKNOWN if the connection failed after a change may have arrived.
 */
export async function sendRequest(
  node: string,
  request: NodeRequest,
  timeoutMs: number,
  connection: NodeConnection = {},
): Promise<object> {
  const { status, text } = await exchange(node, request, timeoutMs, connection);
  const answer = jsonObject(text);
  const isError = status < 200 || status >= 300;
  const error = isError ? errorOf(status, answer) : null;
  if (error !== null) throw error;
  // With HEALTH_AUTH_ENABLED, a health request without the token gets only this field.
  if (answer !== null && 'needs_token' in answer)
    throw new TuttiError('UNAUTHORIZED', `this node shows its state only with its API token; ${tokenRemedy}`);
  const field = expectedField[request.path.split('?')[0]!.replace(/^\/runs\/[^/]+$/, '/runs/ID')];
  if (isError || answer === null || (field !== undefined && !(field in answer))) {
    throw new TuttiError('PEER_UNREACHABLE', `unexpected response with status ${status}; is this a tutti node?`);
  }
  return answer;
}

/** Does not use fetch, which cannot trust a given authority. */
async function exchange(
  node: string,
  { method, path, headers, body }: NodeRequest,
  timeoutMs: number,
  { ca, cancelled }: NodeConnection,
): Promise<{ readonly status: number; readonly text: string }> {
  const stalled = new AbortController();
  const inTime = stalled.signal;
  const signal = cancelled === undefined ? inTime : AbortSignal.any([inTime, cancelled]);
  const url = new URL(path, node);
  const isSecure = url.protocol === 'https:';
  let response: IncomingMessage | null = null;
  const timeout = new IdleTimeout(systemClock, timeoutMs, () => stalled.abort());
  try {
    const outgoing = openRequest(url, { method, headers, signal, ...(ca == null ? {} : { ca: [...ca] }) });
    if (largeRoutes.test(path)) outgoing.setHeader('connection', 'keep-alive, progress');
    sendBody(outgoing, Buffer.from(body ?? ''), timeout);
    [response] = (await once(outgoing, 'response')) as [IncomingMessage];
    timeout.refresh();
    const received = await readUpTo(response, maxResponseBytes, () => timeout.refresh());
    // The node may have refused a body before its end.
    if (!outgoing.writableEnded) outgoing.destroy();
    return { status: response.statusCode ?? 0, text: received.toString() };
  } catch (thrown) {
    if (inTime.aborted) {
      throw new TuttiError('TIMEOUT', `no answer within ${(timeoutMs / 1000).toFixed(1)} s`, { cause: thrown });
    }
    const { code = '', message } = thrown as NodeJS.ErrnoException;
    const why = code === '' || code === 'UNSPECIFIED' ? message : code;
    const problem =
      response === null
        ? `${why}${connectionRemedy(thrown as Error, isSecure)}`
        : `the response broke off (${why}); is this a tutti node?`;
    const isUnknown = method === 'POST' && (response !== null || wasSent.has(code));
    throw new TuttiError(isUnknown ? 'OUTCOME_UNKNOWN' : 'PEER_UNREACHABLE', problem, { cause: thrown });
  } finally {
    timeout.cancel();
  }
}

/** Ends the request with this body, and refreshes the timeout for as long as the upload or the node advances. */
function sendBody(outgoing: ClientRequest, body: Buffer, timeout: IdleTimeout): void {
  let isConfirmed = false;
  outgoing.on('information', () => {
    isConfirmed = true;
    timeout.refresh();
  });
  if (body.length <= pieceBytes) return void outgoing.end(body, () => timeout.refresh());
  outgoing.setHeader('content-length', body.length);
  const writeFrom = (at: number): void => {
    timeout.refresh(isConfirmed ? 0 : at / slowestBytesPerMs);
    if (at >= body.length) outgoing.end();
    else if (!outgoing.destroyed) outgoing.write(body.subarray(at, at + pieceBytes), () => writeFrom(at + pieceBytes));
  };
  writeFrom(0);
}

const unknownAuthority =
  'its certificate is from an authority that is not trusted here: name the file with that authority’s certificate with --ca or TUTTI_CA_FILE';

/** What to do about a failed connection to a node, by the code of the error. */
const remedies: Readonly<Record<string, string>> = {
  SELF_SIGNED_CERT_IN_CHAIN: unknownAuthority,
  DEPTH_ZERO_SELF_SIGNED_CERT: unknownAuthority,
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: unknownAuthority,
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: unknownAuthority,
  ERR_TLS_CERT_ALTNAME_INVALID: 'its certificate is for another address: use one that is in its subjectAltName',
  CERT_HAS_EXPIRED: 'renew its certificate (API_TLS_CERT_FILE), and compare the clocks of both machines',
};

/** OpenSSL's messages for a response that is not TLS. */
const isNotTls = /wrong version number|packet length too long/i;

/** Returns the remedy to append to the message about this error, or an empty text if none is known. */
function connectionRemedy({ code = '', message }: NodeJS.ErrnoException, isSecure: boolean): string {
  if (isNotTls.test(message)) return '; it does not speak HTTPS: write its address with http://';
  // A server that expects TLS ends a connection that begins with anything else.
  if (code === 'ECONNRESET' && !isSecure) return '; if it speaks HTTPS, write its address with https://';
  const remedy = remedies[code];
  return remedy === undefined ? '' : `; ${remedy}`;
}

function jsonObject(text: string): object | null {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === 'object' ? value : null;
  } catch (error) {
    // Text that is not JSON comes from another server. Any other error is a bug in tutti.
    if (error instanceof SyntaxError) return null;
    throw error;
  }
}

/** Returns the error in a response, or null if it does not have the form of tutti's errors. */
function errorOf(status: number, answer: object | null): TuttiError | null {
  const { error } = (answer ?? {}) as {
    readonly error?: { readonly code?: unknown; readonly message?: unknown } | null;
  };
  const { code, message } = error ?? {};
  if (typeof code !== 'string' || typeof message !== 'string') return null;
  if (status === 401) return new TuttiError('UNAUTHORIZED', `${message}\nFor this command, ${tokenRemedy}.`);
  if (status === 403) return new TuttiError('UNAUTHORIZED', message);
  if (Object.hasOwn(errorCodes, code) && code !== 'INTERNAL') return new TuttiError(code as ErrorCode, message);
  // The code exists only in the HTTP API or in another version, or it is INTERNAL: a bug in the node is not a bug in
  // this command.
  return new TuttiError('PEER_FAILED', `the server answered ${status} ${code}: ${message}`);
}
