import type { Writable } from 'node:stream';

/** Frames up to this size are copied behind their header, because one write costs less than two. */
const maxCopiedBytes = 16 * 1024;

/**
 * Larger frames are written in pieces of this size, because a TLS connection encrypts, and so copies, everything it is
 * given at once.
 */
const pieceBytes = 64 * 1024;

/**
 * The limit for bytes passed to the connection and not yet sent. The connection combines them into one write, which
 * completes only when all of them are sent.
 */
const maxInFlightBytes = 128 * 1024;

interface Piece {
  readonly bytes: Uint8Array;
  readonly written: () => void;
}

const noop = (): void => undefined;

/**
 * Writes frames to a connection, each with a header. Everything written in one turn of the event loop leaves in one
 * system call.
 */
export class FrameWriter {
  readonly #stream: Writable;
  #waiting: Piece[] = [];
  #inFlightBytes = 0;
  #isCorked = false;
  #isEnding = false;

  constructor(stream: Writable) {
    this.#stream = stream;
  }

  /**
   * Writes a header of `headerBytes` bytes, which `fillHeader` fills in, and then the frame. `written` is called when
   * the last byte has left.
   */
  writeFrame(frame: Uint8Array, headerBytes: number, fillHeader: (header: Buffer) => void, written: () => void): void {
    const isCopied = frame.length <= maxCopiedBytes;
    const header = Buffer.allocUnsafe(headerBytes + (isCopied ? frame.length : 0));
    fillHeader(header);
    if (isCopied) header.set(frame, headerBytes);
    this.write(header, isCopied ? written : noop);
    if (isCopied) return;
    for (let at = 0; at < frame.length; at += pieceBytes) {
      const isLast = at + pieceBytes >= frame.length;
      this.write(frame.subarray(at, at + pieceBytes), isLast ? written : noop);
    }
  }

  write(bytes: Uint8Array, written = noop): void {
    if (this.#waiting.length === 0 && this.#inFlightBytes < maxInFlightBytes) this.#pass({ bytes, written });
    else this.#waiting.push({ bytes, written });
  }

  /** Ends the stream after everything that was written. */
  end(): void {
    this.#isEnding = true;
    if (this.#waiting.length === 0) this.#stream.end();
  }

  /** Sends what was written in this turn at once, because the connection is about to be closed. */
  flush(): void {
    if (!this.#isCorked) return;
    this.#isCorked = false;
    this.#stream.uncork();
  }

  #pass({ bytes, written }: Piece): void {
    if (!this.#stream.writable) return;
    if (!this.#isCorked) {
      this.#isCorked = true;
      this.#stream.cork();
      process.nextTick(() => this.flush());
    }
    this.#inFlightBytes += bytes.length;
    this.#stream.write(bytes, () => {
      this.#inFlightBytes -= bytes.length;
      written();
      if (this.#waiting.length > 0) this.#passMore();
    });
  }

  #passMore(): void {
    let count = 0;
    for (let bytes = this.#inFlightBytes; count < this.#waiting.length && bytes < maxInFlightBytes; count += 1) {
      bytes += this.#waiting[count]!.bytes.length;
    }
    for (const piece of this.#waiting.splice(0, count)) this.#pass(piece);
    if (this.#isEnding && this.#waiting.length === 0) this.#stream.end();
  }
}
