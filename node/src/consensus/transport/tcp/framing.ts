import { ByteQueue } from '../stream/byte-queue.ts';
import { FramingError, maxFrameBytes, maxUnprovenFrameBytes } from '../stream/wire.ts';

/**
 * Increase this when the bytes around the frames change. The frames themselves have their own version, in the
 * handshake.
 */
const framingVersion = 1;

/** No text protocol begins with this byte, and neither does TLS or HTTP/2, so it identifies a tutti connection. */
export const firstByte = 0xf5;

const protocolName = Buffer.from([firstByte, ...Buffer.from('tutti')]);

/**
 * The first bytes from either side: the name, then two bytes of version, so that a mismatch can be reported precisely.
 */
export const preambleBytes = Buffer.concat([protocolName, Buffer.from([0, framingVersion])]);

/** The size of the big-endian length before each frame. */
export const lengthBytes = 4;

/**
 * Sent instead of a length when the sender closes the connection on purpose. If a connection ends without it, that
 * counts as a reset. No frame has this length, because no frame is empty.
 */
export const closeMarker = 0;

export function lengthOf(value: number): Buffer {
  const bytes = Buffer.allocUnsafe(lengthBytes);
  bytes.writeUInt32BE(value);
  return bytes;
}

export interface FrameReaderHandlers {
  onFrame(bytes: Uint8Array): void;
  onClose(): void;
}

/** Splits the bytes of a connection into frames. */
export class FrameReader {
  readonly #handlers: FrameReaderHandlers;
  #maxFrameBytes = maxUnprovenFrameBytes;
  #hasPreamble = false;
  readonly #chunks = new ByteQueue();
  /** The size of the next preamble, length or frame. */
  #wanted = preambleBytes.length;
  #isInFrame = false;
  #isOver = false;

  constructor(handlers: FrameReaderHandlers) {
    this.#handlers = handlers;
  }

  /** Accepts frames up to `maxFrameBytes` from now on. */
  trust(): void {
    this.#maxFrameBytes = maxFrameBytes;
  }

  /** Ignores all further bytes. */
  stop(): void {
    this.#isOver = true;
    this.#chunks.clear();
  }

  /** Throws a FramingError for invalid bytes. Do not call it again after that. */
  push(chunk: Buffer): void {
    if (this.#isOver) return;
    this.#chunks.push(chunk);
    for (let whole = this.#next(); whole !== null; whole = this.#next()) this.#take(whole);
  }

  /** Returns null if the bytes are incomplete, or once a handler has stopped the reader. */
  #next(): Buffer | null {
    return this.#chunks.take(this.#wanted);
  }

  #take(whole: Buffer): void {
    if (!this.#hasPreamble) this.#takePreamble(whole);
    else if (this.#isInFrame) {
      this.#expect(lengthBytes, false);
      this.#handlers.onFrame(whole);
    } else this.#takeLength(whole.readUInt32BE());
  }

  #takePreamble(preamble: Buffer): void {
    if (!preamble.subarray(0, protocolName.length).equals(protocolName))
      throw new FramingError('bytes of another protocol');
    const version = preamble.readUInt16BE(protocolName.length);
    if (version !== framingVersion) {
      const problem = `speaks version ${version} of the TCP framing, but this node speaks version ${framingVersion}`;
      throw new FramingError(problem, true);
    }
    this.#hasPreamble = true;
    this.#expect(lengthBytes, false);
  }

  #takeLength(length: number): void {
    if (length === closeMarker) {
      this.#handlers.onClose();
      return;
    }
    if (length > this.#maxFrameBytes) {
      throw new FramingError(`a frame of ${length} bytes, but the limit is ${this.#maxFrameBytes}`);
    }
    this.#expect(length, true);
  }

  #expect(bytes: number, isInFrame: boolean): void {
    this.#wanted = bytes;
    this.#isInFrame = isInFrame;
  }
}
