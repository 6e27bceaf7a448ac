import { trimValue } from '../../../../syntax/values/headers.ts';
import { describeHeader, readContentLength, unrequestedSwitch } from '../../header-rules.ts';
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
  /** `problem` says why the session has refused the response. It is null if the server has reset the stream. */
  onReset(code: number, problem: string | null): void;
  /** The transport has written the bytes for which `Session.write` returned false. */
  onDrain(): void;
}

/**
 * The state of a stream, and the rules for its response (RFC 9113, section 8). Like browsers, it accepts the harmless
 * violations that proxies pass on from HTTP/1.1. Only its session changes it.
 */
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

  /** Returns the headers of a head or of the trailers, or why the response is malformed. */
  acceptFields(fields: readonly Field[], isLast: boolean): Field[] | string {
    if (this.status >= 200) return isLast ? headersOf(fields, 0) : 'the trailers do not end the response';
    const first = fields[0];
    if (first?.name !== ':status') return 'the response does not begin with a status';
    if (!/^[1-9]\d\d$/.test(first.value)) return 'the status is not a number of three digits';
    const status = (this.status = Number(first.value));
    if (status === 101) return unrequestedSwitch;
    if (status < 200 && isLast) return `the response ends after the informational status ${status}`;
    const headers = headersOf(fields, 1);
    if (typeof headers === 'string' || status < 200) return headers;
    for (const { name, value } of headers) {
      if (name === 'transfer-encoding') return `HTTP/2 forbids ${describeHeader(name)} in a response`;
      if (name !== 'content-length') continue;
      const length = readContentLength(value, this.expectedBytes);
      if (typeof length === 'string') return length;
      this.expectedBytes = length;
    }
    if (this.#isBodiless) this.expectedBytes = 0;
    return headers;
  }

  /** Returns why this much more of a body makes the response malformed, or null. */
  acceptData(length: number): string | null {
    if (this.expectedBytes === -1) return this.status >= 200 ? null : 'the body comes before the headers';
    this.expectedBytes -= length;
    if (this.expectedBytes >= 0) return null;
    if (!this.#isBodiless) return 'the body is longer than its Content-Length';
    return `a response ${this.#isHead ? 'to HEAD' : `with status ${this.status}`} must not have a body`;
  }

  get #isBodiless(): boolean {
    return this.#isHead || this.status === 204 || this.status === 304;
  }
}

const invalidInName = /[^a-z\d!#$%&'*+.^_`|~-]/;
const cleanValue = /^(?![ \t])[\t -\u00ff]*$(?<![ \t])/;

/** Keeps a header with an invalid character, because one sloppy header should not fail every request. */
function headersOf(fields: readonly Field[], start: number): Field[] | string {
  const headers: Field[] = [];
  for (let at = start; at < fields.length; at++) {
    const field = fields[at]!;
    const { name, value } = field;
    if (invalidInName.test(name)) {
      if (name.startsWith(':')) return `${describeHeader(name)} is out of place in the response`;
      if (/[A-Z]/.test(invalidInName.exec(name)![0]))
        return `${describeHeader(name)} of the response has capital letters, which HTTP/2 forbids`;
    }
    headers.push(cleanValue.test(value) ? field : { name, value: cleaned(value) });
  }
  return headers;
}

/** Line breaks and NUL become spaces (RFC 9110, section 5.5), because the value may go into a later request. */
const cleaned = (value: string): string => trimValue(value.replace(/[\r\n]+[ \t]*/g, ' ').replaceAll('\0', ' '));
