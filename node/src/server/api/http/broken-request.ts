import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Duplex } from 'node:stream';
import { nodeHttp } from '../../../lib/net/node-http.ts';
import { errorBody } from './errors.ts';

/** Requests that node:http refuses before a handler sees them, by its error code. All others get 400. */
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
 * Handles 'clientError': answers like any other error and closes the connection, because the start of the next request
 * cannot be found.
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
