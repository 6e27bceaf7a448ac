import type { Field } from '../hpack/tables.ts';

/** Counts the bytes of frames. */
export interface Traffic {
  bytesSent: number;
  bytesReceived: number;
}

/** Receives the events of a stream. The last one is `onEnd` or `onReset`, unless the client closes the stream. */
export interface StreamListener {
  /** Also called for each informational response. */
  onHead(status: number, headers: readonly Field[]): void;
  /** bytes[start..end) are valid only during the call. The server sends more once `Session.consume` covers them. */
  onData(bytes: Buffer, start: number, end: number): void;
  onTrailers(trailers: readonly Field[]): void;
  onEnd(): void;
  /** The server has reset the stream, or the session has because the response is malformed or its head too large. */
  onReset(code: number): void;
  /** The transport has written the bytes for which `Session.write` returned false. */
  onDrain(): void;
}

/** These headers apply to an HTTP/1.1 connection, and make an HTTP/2 message malformed (RFC 9113, section 8.2.2). */
const connectionHeaders = new Set(['connection', 'keep-alive', 'proxy-connection', 'transfer-encoding', 'upgrade']);

export const isConnectionHeader = ({ name, value }: Field): boolean =>
  connectionHeaders.has(name) || (name === 'te' && value !== 'trailers');

/** The state of a stream, and the rules for its response (RFC 9113, section 8). Only its session changes it. */
export class Stream<Listener extends StreamListener = StreamListener> {
  readonly id: number;
  readonly listener: Listener;
  traffic: Traffic;
  isClosed = false;
  /** Whether the client has sent END_STREAM. */
  isSent = false;
  /** How much the send window differs from the initial one, which the server may change at any time. */
  sendCredit = 0;
  /** The received bytes that no WINDOW_UPDATE has returned yet, and how many of them the listener has consumed. */
  usedWindow = 0;
  consumed = 0;
  /** The status of the latest head, or 0. */
  status = 0;
  /** How much of the body is still to come. -1 if the response does not say. */
  expectedBytes = -1;
  readonly #isHead: boolean;

  constructor(id: number, listener: Listener, traffic: Traffic, isHead: boolean) {
    this.id = id;
    this.listener = listener;
    this.traffic = traffic;
    this.#isHead = isHead;
  }

  /** Returns the headers of a head or of the trailers, or null if the fields make the response malformed. */
  acceptFields(fields: readonly Field[], isLast: boolean): Field[] | null {
    if (this.status >= 200) return isLast ? headersOf(fields, 0) : null;
    const first = fields[0];
    if (first?.name !== ':status' || !/^[1-9]\d\d$/.test(first.value)) return null;
    const status = (this.status = Number(first.value));
    const headers = headersOf(fields, 1);
    if (headers === null || status < 200) return isLast || status === 101 ? null : headers;
    for (const { name, value } of headers) {
      if (name !== 'content-length') continue;
      if (this.expectedBytes !== -1 || !/^\d+$/.test(value)) return null;
      this.expectedBytes = Number(value);
    }
    if (status === 204 && this.expectedBytes > 0) return null;
    if (this.#isHead || status === 204 || status === 304) this.expectedBytes = 0;
    return headers;
  }

  /** Returns false if this much more of a body makes the response malformed. */
  acceptData(length: number): boolean {
    if (this.expectedBytes === -1) return this.status >= 200;
    this.expectedBytes -= length;
    return this.expectedBytes >= 0;
  }
}

const invalidInName = /[^a-z\d!#$%&'*+.^_`|~-]|^$/;
const validValue = /^(?![ \t])[\t -~\u0080-\u00ff]*$(?<![ \t])/;

/** Leaves out a header with an invalid character, because one sloppy header should not fail every request. */
function headersOf(fields: readonly Field[], start: number): Field[] | null {
  const headers: Field[] = [];
  for (let at = start; at < fields.length; at++) {
    const field = fields[at]!;
    if (invalidInName.test(field.name)) {
      if (field.name.startsWith(':') || /[A-Z]/.test(invalidInName.exec(field.name)![0])) return null;
    } else if (isConnectionHeader(field)) return null;
    else if (validValue.test(field.value)) headers.push(field);
  }
  return headers;
}
