import { headerOf, type Request } from '../http/request.ts';
import { listOf, recordOf, textOf } from '../text/json.ts';
import { looksRandom } from '../text/names.ts';

/** A text or binary message of a recorded WebSocket. */
export interface Message {
  readonly isSent: boolean;
  /** In base64 if the message is binary. */
  readonly data: string;
  /** The content, for searching. Each byte of a binary message is one character. */
  readonly text: string;
  readonly isBinary: boolean;
  /** NaN if the recorder does not say. */
  readonly atMs: number;
}

/** The parts of a recording's entry that this file reads. */
interface Exchange {
  readonly request: Request;
  readonly response: { readonly status: number };
  readonly startedMs: number;
  readonly endedMs: number;
}

export const opensSocket = (status: number): boolean => status === 101;

/** Removes the handshake headers, which tutti sends itself. A WebSocket's subprotocols move to the body. */
export function withoutHandshake(request: Request, status: number): Request {
  const subprotocols = headerOf(request.headers, 'sec-websocket-protocol')?.match(/[^,\s]+/g) ?? [];
  const headers = request.headers.filter(({ name }) => !/^sec-websocket-/i.test(name));
  return { ...request, headers, ...(opensSocket(status) && { body: { kind: 'socket', subprotocols } }) };
}

/** Returns the text and binary messages in an entry of a HAR file. */
export const readMessages = (entry: Readonly<Record<string, unknown>>): readonly Message[] =>
  listOf(entry._webSocketMessages).flatMap((raw) => {
    const { type, opcode, data, time } = recordOf(raw);
    if (opcode !== 1 && opcode !== 2) return [];
    // Chrome writes seconds, and Playwright milliseconds.
    const atMs = Number(time) < 1e11 ? Number(time) * 1000 : Number(time);
    const text = opcode === 2 ? Buffer.from(textOf(data), 'base64').toString('latin1') : textOf(data);
    return { isSent: type === 'send', data: textOf(data), text, isBinary: opcode === 2, atMs };
  });

/** Returns the side that sent the first close frame. Proxies record these frames, but browsers do not. */
export function readCloser(entry: Readonly<Record<string, unknown>>): 'client' | 'server' | null {
  const frame = listOf(entry._webSocketMessages).find((raw) => recordOf(raw).opcode === 8);
  return frame === undefined ? null : recordOf(frame).type === 'send' ? 'client' : 'server';
}

/** Detects a poll that overlaps or follows a session's upgrade to a WebSocket. The server would refuse it. */
export function isReplacedBySocket({ request, response, endedMs }: Exchange, sockets: readonly Exchange[]): boolean {
  const isOfSession = (socket: Exchange): boolean =>
    socket.request.path === request.path &&
    socket.request.query.some(({ value }) => looksRandom(value) && request.query.some((own) => own.value === value));
  const isPoll = request.method === 'GET' && !opensSocket(response.status);
  return isPoll && sockets.some((socket) => endedMs > socket.startedMs && isOfSession(socket));
}
