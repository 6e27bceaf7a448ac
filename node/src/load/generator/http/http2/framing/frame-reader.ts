import {
  ConnectionError,
  errorCode,
  flag,
  frameHeaderBytes,
  frameType,
  maxPayloadBytes,
  read31Bits,
} from './frames.ts';

export interface Frame {
  type: number;
  flags: number;
  streamId: number;
  /** The payload with its padding, which is what flow control counts. */
  length: number;
  /** All bytes that the frame took on the connection. */
  wireBytes: number;
}

export interface FrameListener {
  /** The content is bytes[start..end), without padding and priority. All arguments are valid only during the call. */
  onFrame(frame: Readonly<Frame>, bytes: Buffer, start: number, end: number): void;
}

/** Well above the largest header list, so that a response with somewhat more fails only its own stream. */
const maxBlockWireBytes = 160 * 1024;

/**
 * Splits bytes into frames, and checks their form. The input may be cut anywhere. HEADERS and its CONTINUATION frames
 * are reported as one frame. A DATA frame that is cut is reported as several, so that bodies are not copied.
 */
export class FrameReader {
  readonly #listener: FrameListener;
  readonly #frame: Frame = { type: 0, flags: 0, streamId: 0, length: 0, wireBytes: 0 };
  #isFirst = true;
  #isInPayload = false;
  /** The size of the frame header or the payload that comes next. */
  #needed = frameHeaderBytes;
  /** Collects a frame header or a payload that is cut. */
  #partial: Buffer | null = null;
  #partialLength = 0;
  /** The HEADERS frame that waits for CONTINUATION. */
  #block: { readonly frame: Frame; readonly pieces: Buffer[] } | null = null;

  constructor(listener: FrameListener) {
    this.#listener = listener;
  }

  /** Reads the first `length` of the bytes, and keeps no reference to them. @throws ConnectionError */
  push(bytes: Buffer, length: number): void {
    const frame = this.#frame;
    for (let at = 0; at < length;) {
      const end = Math.min(length, at + this.#needed - this.#partialLength);
      if (end - at === this.#needed) this.#read(bytes, at, end);
      else if (this.#isInPayload && frame.type === frameType.data && (frame.flags & flag.padded) === 0)
        this.#readPiece(bytes, at, end);
      else this.#collect(bytes, at, end);
      at = end;
    }
  }

  #collect(bytes: Buffer, start: number, end: number): void {
    const partial = (this.#partial ??= Buffer.allocUnsafe(this.#needed));
    this.#partialLength += bytes.copy(partial, this.#partialLength, start, end);
    if (this.#partialLength < partial.length) return;
    this.#partial = null;
    this.#partialLength = 0;
    this.#read(partial, 0, partial.length);
  }

  #readPiece(bytes: Buffer, start: number, end: number): void {
    const frame = this.#frame;
    const length = end - start;
    const rest = frame.length - length;
    const piece = { type: frame.type, flags: 0, streamId: frame.streamId, length, wireBytes: frame.wireBytes - rest };
    this.#needed = frame.length = frame.wireBytes = rest;
    this.#listener.onFrame(piece, bytes, start, end);
  }

  #read(bytes: Buffer, start: number, end: number): void {
    if (this.#isInPayload) return this.#readPayload(bytes, start, end);
    const frame = this.#frame;
    frame.length = (bytes[start]! << 16) | (bytes[start + 1]! << 8) | bytes[start + 2]!;
    frame.type = bytes[start + 3]!;
    frame.flags = bytes[start + 4]!;
    frame.streamId = read31Bits(bytes, start + 5);
    frame.wireBytes = frameHeaderBytes + frame.length;
    this.#check(frame);
    this.#isInPayload = true;
    this.#needed = frame.length;
    if (frame.length === 0) this.#readPayload(bytes, end, end);
  }

  #check(frame: Frame): void {
    const { type, flags, streamId } = frame;
    if (this.#isFirst && (type !== frameType.settings || (flags & flag.ack) !== 0))
      throw new ConnectionError('the first frame is not SETTINGS');
    this.#isFirst = false;
    if (frame.length > maxPayloadBytes || !hasValidLength(frame))
      throw new ConnectionError('a frame has an invalid size', errorCode.FRAME_SIZE_ERROR);
    if (type === frameType.continuation ? streamId !== this.#block?.frame.streamId : this.#block !== null)
      throw new ConnectionError('a CONTINUATION frame is missing or out of place');
    const isForConnection = type === frameType.settings || type === frameType.ping || type === frameType.goAway;
    if (streamId === 0 ? type <= frameType.reset : isForConnection)
      throw new ConnectionError('it sent a frame on the wrong stream');
  }

  #readPayload(bytes: Buffer, payloadStart: number, payloadEnd: number): void {
    const frame = this.#frame;
    const { type, flags } = frame;
    this.#isInPayload = false;
    this.#needed = frameHeaderBytes;
    let start = payloadStart;
    let end = payloadEnd;
    if (type <= frameType.headers && (flags & flag.padded) !== 0) end -= bytes[start++] ?? 0;
    if (type === frameType.headers && (flags & flag.priority) !== 0) start += 5;
    if (start > end) throw new ConnectionError('a frame is too short for its padding or priority');
    if (type === frameType.continuation || (type === frameType.headers && (flags & flag.endHeaders) === 0))
      this.#addToBlock(bytes.subarray(start, end));
    else this.#listener.onFrame(frame, bytes, start, end);
  }

  #addToBlock(piece: Buffer): void {
    const { frame, pieces } = (this.#block ??= { frame: { ...this.#frame, wireBytes: 0 }, pieces: [] });
    frame.wireBytes += this.#frame.wireBytes;
    if (frame.wireBytes > maxBlockWireBytes)
      throw new ConnectionError('the headers of a response do not end', errorCode.ENHANCE_YOUR_CALM);
    if (piece.length > 0) pieces.push(Buffer.from(piece));
    if ((this.#frame.flags & flag.endHeaders) === 0) return;
    const block = Buffer.concat(pieces);
    this.#block = null;
    this.#listener.onFrame(frame, block, 0, block.length);
  }
}

function hasValidLength({ type, flags, length }: Frame): boolean {
  switch (type) {
    case frameType.priority:
      return length === 5;
    case frameType.reset:
    case frameType.windowUpdate:
      return length === 4;
    case frameType.settings:
      return (flags & flag.ack) === 0 ? length % 6 === 0 : length === 0;
    case frameType.ping:
      return length === 8;
    case frameType.goAway:
      return length >= 8;
    default:
      return true;
  }
}
