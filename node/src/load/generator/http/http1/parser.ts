import { describeHeader, headTooLong, unrequestedSwitch } from '../header-rules.ts';
import { HeaderSelection } from '../header-selection.ts';
import { bodyHeaders, KeptResponse, refusalHeaders } from '../kept-response.ts';
import { httpLimits } from '../limits.ts';
import type { ParseOptions } from '../request.ts';
import { Framing, recurringTextOf, textOf, withFoldedLine } from './framing.ts';

/** Enough for the responses of one turn of the event loop. */
const maxSpareParsers = 256;
const spareParsers: ResponseParser[] = [];
const noBytes = Buffer.alloc(0);
const noOptions: ParseOptions = { isHead: false, keepBody: false, keepHeaders: HeaderSelection.none };

const [statusLine, headerLine, fixedBody, chunkSize, chunkData, chunkEnd, trailerLine, untilClose, done, broken] = [
  0, 1, 2, 3, 4, 5, 6, 7, 8, 9,
] as const;
type State = 0 | 1 | 2 | 3 | 4 | 5 | 6 | 7 | 8 | 9;

/**
 * An incremental parser for HTTP/1.1 responses (RFC 9112), reused for many responses. The input may be
 * split anywhere. Lines may end in a bare LF, and headers may be folded.
 */
export class ResponseParser extends KeptResponse {
  readonly framing = new Framing();
  /** Describes the protocol error after `push` has returned -1. */
  error = '';
  /** Whether status 100 has preceded the response. */
  hasContinue = false;
  #state: State = done;
  #isUpgrade = false;
  #onBody: ((bytes: Buffer) => void) | null = null;
  /** The remaining bytes of the body or chunk. */
  #left = 0;
  #headBytes = 0;
  #partial: Buffer | null = null;
  #partialLength = 0;
  /** Whether the last header line was kept. Folded lines may continue its value. */
  #isHeaderKept = false;

  constructor() {
    super(1, noOptions);
  }

  /** Returns a parser that was released, or a new one. */
  static take(): ResponseParser {
    return spareParsers.pop() ?? new ResponseParser();
  }

  /**
   * Prepares for the next response. With `onBody`, the body of a 2xx response goes there instead of being kept,
   * after a call without bytes at the end of the head. With
   * `isUpgrade`, status 101 is a complete response.
   */
  begin(options: ParseOptions, onBody: ((bytes: Buffer) => void) | null = null, isUpgrade = false): void {
    this.options = options;
    this.#onBody = onBody;
    this.#isUpgrade = isUpgrade;
    this.hasContinue = false;
    this.#isHeaderKept = false;
    this.#state = statusLine;
    this.#headBytes = 0;
    this.#partialLength = 0;
    this.framing.reset();
    // Setting the length would free the list's memory, which the next response needs again.
    while (this.fields.length > 0) this.fields.pop();
    this.clearBody();
  }

  override release(): void {
    this.clearBody();
    this.#onBody = null;
    if (spareParsers.length < maxSpareParsers) spareParsers.push(this);
  }

  get hasHead(): boolean {
    return this.#state > headerLine;
  }

  get isDone(): boolean {
    return this.#state === done;
  }

  /**
   * Parses bytes[start..end) and returns where it stopped: `end`, the first byte after a complete response (`isDone`),
   * or -1 for a protocol error (`error`).
   */
  push(bytes: Uint8Array, start: number, end: number): number {
    let at = start;
    while (at < end && this.#state < done) {
      at = this.#isLine() ? this.#takeLine(bytes, at, end) : this.#takeBody(bytes, at, end);
      if (at === -1) this.#state = broken;
    }
    return at;
  }

  /** Handles the end of the connection. Returns whether the response is complete. */
  finish(): boolean {
    if (this.#state === untilClose) this.#state = done;
    return this.#state === done;
  }

  #isLine(): boolean {
    const state = this.#state;
    return state <= headerLine || state === chunkSize || state === chunkEnd || state === trailerLine;
  }

  #takeLine(bytes: Uint8Array, start: number, end: number): number {
    let lineFeed = start;
    while (lineFeed < end && bytes[lineFeed] !== 0x0a) lineFeed++;
    this.#headBytes += lineFeed - start + 1;
    if (this.#headBytes > httpLimits.headBytes) return this.#break(headTooLong);
    if (lineFeed === end) return this.#keepPartial(bytes, start, end);
    let lineStart = start;
    let lineEnd = lineFeed;
    let line = bytes;
    if (this.#partialLength > 0) {
      this.#keepPartial(bytes, start, lineFeed);
      line = this.#partial!;
      lineStart = 0;
      lineEnd = this.#partialLength;
      this.#partialLength = 0;
    }
    if (lineEnd > lineStart && line[lineEnd - 1] === 0x0d) lineEnd--;
    const error = this.#line(line, lineStart, lineEnd);
    return error === null ? lineFeed + 1 : this.#break(error);
  }

  #keepPartial(bytes: Uint8Array, start: number, end: number): number {
    const length = this.#partialLength + end - start;
    if (this.#partial === null || this.#partial.length < length) {
      const larger = Buffer.allocUnsafe(Math.max(256, 2 * length));
      if (this.#partial !== null) larger.set(this.#partial.subarray(0, this.#partialLength));
      this.#partial = larger;
    }
    this.#partial.set(bytes.subarray(start, end), this.#partialLength);
    this.#partialLength = length;
    return end;
  }

  #line(line: Uint8Array, start: number, end: number): string | null {
    switch (this.#state) {
      case statusLine: {
        this.#state = headerLine;
        const error = this.framing.statusLine(line, start, end);
        this.status = this.framing.status;
        return error;
      }
      case headerLine:
        return start === end ? this.#endOfHead() : this.#header(line, start, end);
      case chunkSize:
        return this.#chunkSize(line, start, end);
      case chunkEnd:
        this.#state = chunkSize;
        return start === end ? null : 'a chunk is longer than its size';
      case trailerLine:
        if (start === end) this.#state = done;
        else this.#trailer(line, start, end);
        return null;
      case fixedBody:
      case chunkData:
      case untilClose:
      case done:
      case broken:
        return 'there cannot be a line here';
    }
  }

  #header(line: Uint8Array, start: number, end: number): string | null {
    if (this.#unfold(line, start, end)) {
      this.framing.foldedLine(line, start, end);
      return null;
    }
    const colon = endOfName(line, start, end);
    if (colon === -1) return whyMalformed(textOf(line, start, end));
    let name = this.options.keepHeaders.selected(line, start, colon);
    if (name === null && this.keepsBody) name = bodyHeaders.selected(line, start, colon);
    if (name === null && this.status >= 300) name = refusalHeaders.selected(line, start, colon);
    this.#isHeaderKept = name !== null;
    if (name !== null) this.fields.push(name, recurringTextOf(line, colon + 1, end));
    return this.framing.header(line, start, colon, end);
  }

  #trailer(line: Uint8Array, start: number, end: number): void {
    if (this.#unfold(line, start, end)) return;
    const colon = endOfName(line, start, end);
    if (colon === -1) this.noteIgnoredTrailer(whyMalformed(textOf(line, start, end)));
    const name = colon === -1 ? null : this.options.keepHeaders.selected(line, start, colon);
    this.#isHeaderKept = name !== null && this.addTrailer(name, textOf(line, colon + 1, end));
  }

  /** Adds a folded line to the value before it. Returns false for any other line. */
  #unfold(line: Uint8Array, start: number, end: number): boolean {
    if (line[start] !== 0x20 && line[start] !== 0x09) return false;
    if (this.#isHeaderKept) this.fields.push(withFoldedLine(this.fields.pop()!, line, start, end));
    return true;
  }

  #endOfHead(): string | null {
    const { framing } = this;
    this.#isHeaderKept = false;
    const error = framing.endHeader();
    if (error !== null) return error;
    const { status } = framing;
    if (status === 101) {
      if (!this.#isUpgrade) return unrequestedSwitch;
      this.#state = done;
    } else if (status < 200) {
      this.hasContinue ||= status === 100;
      framing.reset();
      this.fields.length = 0;
      this.#state = statusLine;
    } else if (this.options.isHead || status === 204 || status === 304) this.#state = done;
    else if (framing.chunked) this.#state = chunkSize;
    else if (framing.otherEncoding || framing.contentLength === -1) this.#state = untilClose;
    else {
      this.#left = framing.contentLength;
      this.#state = this.#left === 0 ? done : fixedBody;
    }
    if (this.#onBody !== null && status >= 200 && status < 300 && this.#state !== done) this.#onBody(noBytes);
    return null;
  }

  /** Reads the size in hexadecimal, and ignores any extensions after it (RFC 9112, section 7.1.1). */
  #chunkSize(line: Uint8Array, start: number, end: number): string | null {
    // The limit of the head does not apply to the chunk sizes of a long body.
    this.#headBytes = 0;
    let size = 0;
    let at = start;
    for (; at < end; at++) {
      const digit = hexDigit[line[at]!]!;
      if (digit === notHex) break;
      size = size * 16 + digit;
      if (size > Number.MAX_SAFE_INTEGER) return 'a chunk size is too large';
    }
    const after = at < end ? line[at] : 0x3b;
    if (at === start || (after !== 0x3b && after !== 0x20 && after !== 0x09)) return 'a chunk size is malformed';
    this.#left = size;
    this.#state = size === 0 ? trailerLine : chunkData;
    return null;
  }

  #takeBody(bytes: Uint8Array, start: number, end: number): number {
    const stop = this.#state === untilClose ? end : Math.min(end, start + this.#left);
    if (this.#onBody !== null && this.status < 300)
      this.#onBody(Buffer.from(bytes.buffer, bytes.byteOffset + start, stop - start));
    else this.addBody(bytes, start, stop, this.#state === fixedBody ? this.#left - (stop - start) : 0);
    if (this.#state === untilClose) return stop;
    this.#left -= stop - start;
    if (this.#left === 0) {
      this.#state = this.#state === chunkData ? chunkEnd : done;
      this.#headBytes = 0;
    }
    return stop;
  }

  #break(error: string): -1 {
    this.error = error;
    return -1;
  }
}

/** Returns the position of the colon after a valid name, or -1. */
function endOfName(line: Uint8Array, start: number, end: number): number {
  let colon = start;
  while (colon < end && isNameByte[line[colon]!] === 1) colon++;
  return colon === start || colon === end || line[colon] !== 0x3a ? -1 : colon;
}

function whyMalformed(line: string): string {
  const colon = line.indexOf(':');
  return colon === -1 ? 'a header line has no colon' : `${describeHeader(line.slice(0, colon))} has an invalid name`;
}

/**
 * The characters of a token (RFC 9110, section 5.6.2). A space before the colon is an error, because some programs
 * would not recognize such a header.
 */
const isNameByte = Uint8Array.from({ length: 256 }, (_, byte) =>
  /[!#$%&'*+\-.^_`|~0-9A-Za-z]/.test(String.fromCharCode(byte)) ? 1 : 0,
);
const notHex = 255;
const hexDigit = Uint8Array.from({ length: 256 }, (_, byte) => {
  const text = String.fromCharCode(byte);
  return /[0-9a-fA-F]/.test(text) ? parseInt(text, 16) : notHex;
});
