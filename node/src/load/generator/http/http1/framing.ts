import { trimValue } from '../../../syntax/values/headers.ts';
import { readContentLength } from '../header-rules.ts';

/** Determines from the headers of a response where its body ends (RFC 9112, section 6.3). */
export class Framing {
  status = 0;
  /** -1 if there is no Content-Length. */
  contentLength = -1;
  chunked = false;
  /** Whether the Transfer-Encoding ends in something other than chunked. The body then ends with the connection. */
  otherEncoding = false;
  http10 = false;
  connectionClose = false;
  connectionKeepAlive = false;
  /** How long the server keeps the connection open while it is idle. Infinity if it does not say. */
  keepAliveMs = Infinity;
  /** The last header read, if it concerns the framing. Folded lines may continue its value. */
  #current: FramingHeader | null = null;
  #value = '';

  reset(): void {
    this.status = 0;
    this.contentLength = -1;
    this.chunked = false;
    this.otherEncoding = false;
    this.http10 = false;
    this.connectionClose = false;
    this.connectionKeepAlive = false;
    this.keepAliveMs = Infinity;
    this.#current = null;
  }

  /** Whether the connection can serve another request once the body is complete. */
  get persistent(): boolean {
    // A chunked body with a Content-Length, or from an HTTP/1.0 server, may be an attempt at request smuggling. Accept
    // the response, but do not reuse the connection (RFC 9112, section 6.1).
    if (this.chunked && (this.contentLength !== -1 || this.http10)) return false;
    return this.http10 ? this.connectionKeepAlive && !this.connectionClose : !this.connectionClose;
  }

  /** Reads `HTTP/1.x SSS[ reason]`. Returns an error message or null. */
  statusLine(bytes: Uint8Array, start: number, end: number): string | null {
    for (let at = 0; at < version.length; at++)
      if (bytes[start + at] !== version[at]) return 'there is no HTTP/1 status line';
    const minor = bytes[start + 7]! - zero;
    const [a, b, c] = [bytes[start + 9]! - zero, bytes[start + 10]! - zero, bytes[start + 11]! - zero];
    const endsWell = end === start + 12 || (end > start + 12 && bytes[start + 12] === space);
    const digits = isDigit(minor) && isDigit(a) && isDigit(b) && isDigit(c) && a > 0;
    if (!digits || !endsWell || bytes[start + 8] !== space) return 'the status line is malformed';
    this.http10 = minor === 0;
    this.status = a * 100 + b * 10 + c;
    return null;
  }

  /** Reads a header whose name ends at `colon`. Returns an error message about the header before it, or null. */
  header(bytes: Uint8Array, start: number, colon: number, end: number): string | null {
    const error = this.endHeader();
    this.#current = framingHeader(bytes, start, colon);
    if (this.#current !== null) this.#value = textOf(bytes, colon + 1, end);
    return error;
  }

  /** Appends a folded line to the value of the header before it. */
  foldedLine(bytes: Uint8Array, start: number, end: number): void {
    if (this.#current !== null) this.#value = withFoldedLine(this.#value, bytes, start, end);
  }

  /** Interprets the last header once no further line can continue it. Returns an error message or null. */
  endHeader(): string | null {
    const current = this.#current;
    this.#current = null;
    if (current === 'content-length') return this.#length(this.#value);
    if (current === 'connection') this.#connection(this.#value);
    else if (current === 'transfer-encoding') this.#encoding(this.#value);
    else if (current === 'keep-alive') this.#keepAlive(this.#value);
    return null;
  }

  #connection(value: string): void {
    // A shortcut for the value that most servers send with each response.
    if (value === 'keep-alive') {
      this.connectionKeepAlive = true;
      return;
    }
    for (const token of value.toLowerCase().split(',')) {
      if (token.trim() === 'close') this.connectionClose = true;
      else if (token.trim() === 'keep-alive') this.connectionKeepAlive = true;
    }
  }

  /** Reads `timeout=5, max=100`. The server counts down `max` itself, and says so with Connection: close. */
  #keepAlive(value: string): void {
    const seconds = /(?:^|[\s,])timeout\s*=\s*"?(\d+)/i.exec(value)?.[1];
    if (seconds !== undefined) this.keepAliveMs = Number(seconds) * 1000;
  }

  #length(value: string): string | null {
    const length = readContentLength(value, this.contentLength);
    if (typeof length === 'string') return length;
    this.contentLength = length;
    return null;
  }

  #encoding(value: string): void {
    this.chunked = value.toLowerCase().split(',').at(-1)!.trim() === 'chunked';
    this.otherEncoding = !this.chunked;
  }
}

const lower = (text: string): Uint8Array => Buffer.from(text, 'latin1');
const version = lower('HTTP/1.');
const names = ['connection', 'content-length', 'keep-alive', 'transfer-encoding'] as const;
type FramingHeader = (typeof names)[number];
const framingHeaders = names.map((name) => ({ name, bytes: lower(name) }));
const zero = 0x30;
const space = 0x20;

const isDigit = (value: number): boolean => value >= 0 && value <= 9;

function named(bytes: Uint8Array, start: number, name: Uint8Array): boolean {
  for (let at = 0; at < name.length; at++) if ((bytes[start + at]! | 0x20) !== name[at]) return false;
  return true;
}

function framingHeader(bytes: Uint8Array, start: number, colon: number): FramingHeader | null {
  for (const candidate of framingHeaders)
    if (candidate.bytes.length === colon - start && named(bytes, start, candidate.bytes)) return candidate.name;
  return null;
}

/** Returns a part of a header line as Latin-1, without the white space around it. */
export function textOf(bytes: Uint8Array, start: number, end: number): string {
  // A call into Node.js takes longer than a loop over a short value, such as a Content-Length.
  if (end - start > 16)
    return trimValue(Buffer.from(bytes.buffer, bytes.byteOffset + start, end - start).toString('latin1'));
  let text = '';
  for (let at = start; at < end; at++) if (text !== '' || bytes[at] !== space) text += String.fromCharCode(bytes[at]!);
  return trimValue(text);
}

/** Longer values, such as cookies, seldom recur. */
const maxRecentLength = 64;
const recentTexts = new Array<string>(256).fill('');

/** Like `textOf`, but reuses the string of a recent value, since most responses name one of a few instances or types. */
export function recurringTextOf(bytes: Uint8Array, start: number, end: number): string {
  const from = bytes[start] === space && start < end ? start + 1 : start;
  if (end - from > maxRecentLength) return textOf(bytes, from, end);
  let hash = 0;
  for (let at = from; at < end; at++) hash = (hash * 31 + bytes[at]!) & 0xffffff;
  const slot = (hash ^ (hash >> 8) ^ (hash >> 16)) & 0xff;
  const known = recentTexts[slot]!;
  let same = 0;
  if (known.length === end - from) while (same < known.length && known.charCodeAt(same) === bytes[from + same]) same++;
  return same > 0 && same === end - from ? known : (recentTexts[slot] = textOf(bytes, from, end));
}

/** Appends a folded line to the value of a header. The line on which the header begins may have no value of its own. */
export const withFoldedLine = (value: string, bytes: Uint8Array, start: number, end: number): string =>
  trimValue(`${value} ${textOf(bytes, start, end)}`);
