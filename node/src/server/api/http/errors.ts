import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Duplex } from 'node:stream';
import type { FastifyError, FastifyReply, FastifyRequest } from 'fastify';
import { statusOfError } from '../../../consensus/hosting.ts';
import type { ErrorReason } from '../../../lib/error-reasons.ts';
import { type ErrorCode, TuttiError } from '../../../lib/errors.ts';
import type { Log } from '../../../lib/log.ts';
import { sourceStack } from '../../../lib/process/source-stack.ts';
import { InvalidPlanError } from '../../../load/parsing.ts';
import { largeFilesRemedy } from '../../../load/plan/plan-files.ts';
import type { PlanProblem } from '../../../load/plan/plan.ts';
import type { RequestRefusal } from './access.ts';
import { AnswerTooLarge } from './answers.ts';
import { nodeHttp } from '../../../lib/net/node-http.ts';

/**
 * The HTTP status of each error code; the consensus has a table of its own. A code that is in neither table is a bug or
 * a failure of the node, and gets 500.
 */
const httpStatus: Partial<Record<ErrorCode, number>> = {
  PLAN_INVALID: 400,
  RUN_NOT_FOUND: 404,
  RUN_IN_PROGRESS: 409,
  STALE_COMMAND: 409,
  UPGRADE_NEEDED: 409,
  NO_SOURCE: 409,
  // As draft-ietf-httpapi-idempotency-key-header requires (section 2.7).
  KEY_REUSED: 422,
  SOURCE_FAILED: 502,
  // This is 502 because the only setting that is still read once the API is up is the plan file.
  SETTINGS_INVALID: 502,
  CONSUL_FAILED: 502,
  GCS_FAILED: 502,
};

export interface ErrorBody {
  readonly error: {
    readonly code: string;
    readonly message: string;
    readonly retryable: boolean;
    /** For an error of the consensus, the specific cause. */
    readonly reason?: ErrorReason;
    /** The problems that the message lists. Present only if this node checked the plan itself. */
    readonly problems?: readonly PlanProblem[];
  };
}

/** Turns an error of a handler into a status, a code and a message that tells people what to do. */
export function errorHandler(
  log: Log,
): (error: FastifyError | Error, request: FastifyRequest, reply: FastifyReply) => FastifyReply {
  return (error, request, reply) => {
    if (error instanceof TuttiError) {
      const status = httpStatus[error.code] ?? statusOfError(error);
      if (status === 500) log.error({ code: error.code, url: request.routeOptions.url }, error.message);
      const body = errorBody(error.code, error.message, error.isRetryable, error.reason);
      return reply
        .code(status)
        .send(error instanceof InvalidPlanError ? { error: { ...body.error, problems: error.problems } } : body);
    }
    if ('code' in error && error.code === 'FST_ERR_CTP_BODY_TOO_LARGE') {
      const isForm = request.headers['content-type']?.startsWith('multipart/') === true;
      const message = isForm
        ? `the form is larger than a plan with 4 MiB of files; ${largeFilesRemedy}`
        : `the body is larger than ${request.routeOptions.bodyLimit} bytes`;
      return reply.code(413).send(errorBody('TOO_LARGE', message, false));
    }
    if (error instanceof AnswerTooLarge)
      return reply.code(500).send(errorBody('ANSWER_TOO_LARGE', error.message, false));
    const status = 'statusCode' in error && typeof error.statusCode === 'number' ? error.statusCode : 500;
    if (status >= 500)
      log.error({ url: request.routeOptions.url, error: sourceStack(error.stack ?? error.message) }, 'request failed');
    return reply.code(status).send(errorBody(codeOf(status), error.message, false));
  };
}

/** Clients get our codes instead of the framework's. */
function codeOf(status: number): string {
  if (status >= 500) return 'INTERNAL';
  return status === 415 ? 'UNSUPPORTED_MEDIA_TYPE' : 'BAD_REQUEST';
}

/** Returns an error for a handler to throw, which becomes 400 with this message. */
export function badRequest(message: string, options?: ErrorOptions): Error {
  return Object.assign(new Error(message, options), { statusCode: 400 });
}

export async function sendRefusal(reply: FastifyReply, refusal: RequestRefusal): Promise<void> {
  if (refusal === null) return;
  const code = { 401: 'UNAUTHORIZED', 403: 'FORBIDDEN', 415: 'UNSUPPORTED_MEDIA_TYPE', 429: 'BUSY' }[refusal.status];
  if (refusal.status === 401) void reply.header('www-authenticate', 'Bearer');
  if (refusal.status === 429) void reply.header('retry-after', '1');
  await reply.code(refusal.status).send(errorBody(code, refusal.message, refusal.status === 429));
}

export const errorBody = (
  code: string,
  message: string,
  retryable: boolean,
  reason: ErrorReason | null = null,
): ErrorBody => ({
  error: { code, message, retryable, ...(reason !== null && { reason }) },
});

/** The responses to requests that node:http cannot parse, by error code. Any other code gets 400. */
const refusals: Readonly<Record<string, readonly [status: number, code: string, message: string, retryable: boolean]>> =
  {
    HPE_HEADER_OVERFLOW: [
      431,
      'HEADERS_TOO_LARGE',
      `the headers have more than ${nodeHttp.maxHeaderSize} bytes`,
      false,
    ],
    HPE_CHUNK_EXTENSIONS_OVERFLOW: [413, 'TOO_LARGE', 'the chunk extensions of the body are too large', false],
    ERR_HTTP_REQUEST_TIMEOUT: [408, 'REQUEST_TIMEOUT', 'the request did not arrive completely in time', true],
  };

/**
 * Handles 'clientError': sends an error response of the usual form and closes the connection, because the start of the
 * next request cannot be found.
 */
export function answerBrokenRequest(error: Error & { readonly code?: string }, socket: Duplex): void {
  if (!socket.writable || error.code === 'ECONNRESET') return void socket.destroy();
  const [status, code, message, retryable] = refusals[error.code ?? ''] ?? [
    400,
    'BAD_REQUEST',
    `the request is not valid HTTP: ${error.message}`,
    false,
  ];
  const body = JSON.stringify(errorBody(code, message, retryable));
  const lines = Object.entries(headersOf(body)).map(([name, value]) => `${name}: ${value}\r\n`);
  socket.end(`HTTP/1.1 ${status} ${nodeHttp.STATUS_CODES[status] ?? ''}\r\n${lines.join('')}\r\n${body}`, () =>
    socket.destroy(),
  );
}

/** Handles 'checkExpectation', which node:http emits for every expectation except 100-continue. */
export function answerUnknownExpectation({ headers }: IncomingMessage, response: ServerResponse): void {
  const message = `"Expect: ${headers.expect ?? ''}" is not supported; only 100-continue is`;
  const body = JSON.stringify(errorBody('EXPECTATION_FAILED', message, false));
  response.writeHead(417, headersOf(body)).end(body);
}

const headersOf = (body: string): Readonly<Record<string, string | number>> => ({
  'Content-Type': 'application/json; charset=utf-8',
  'Content-Length': Buffer.byteLength(body),
  Connection: 'close',
});
