import { copyBytes } from '../../../lib/copy-bytes.ts';

/**
 * The received bytes are not a valid frame: they are damaged, hostile, or from a newer protocol. The stream then ends.
 * The message is a noun phrase that completes "the peer sent ...".
 */
export class InvalidFrameError extends Error {
  override readonly name = 'InvalidFrameError';
}

const notAFrame = (): InvalidFrameError => new InvalidFrameError('bytes that are not a frame');

/** Reads protobuf fields. Throws an InvalidFrameError for any invalid bytes. */
export class ProtobufReader {
  readonly #bytes: Buffer;
  /** The position of the next byte. */
  at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  get size(): number {
    return this.#bytes.length;
  }

  /** `name` is the field that the number belongs to; null for tags and lengths. */
  varint(name: string | null = null): number {
    let byte = this.#byte();
    if (byte < 0x80) return byte;
    let value = byte & 0x7f;
    for (let unit = 0x80; byte >= 0x80; unit *= 0x80) {
      byte = this.#byte();
      value += (byte & 0x7f) * unit;
      if (value <= Number.MAX_SAFE_INTEGER) continue;
      throw name === null ? notAFrame() : new InvalidFrameError(`a frame in which ${name} is not below 2^53`);
    }
    return value;
  }

  double(): number {
    const from = this.#skipOver(8);
    return this.#bytes.readDoubleLE(from);
  }

  string(): string {
    const size = this.varint();
    const from = this.#skipOver(size);
    return this.#bytes.toString('utf8', from, from + size);
  }

  /** Returns a copy, because a log entry that is kept for hours must not keep a network buffer of 64 KiB alive. */
  bytes(): Buffer {
    const size = this.varint();
    const from = this.#skipOver(size);
    return copyBytes(this.#bytes.subarray(from, from + size));
  }

  /** Reads the length of a nested message, and returns the position at which that message ends. */
  end(): number {
    const size = this.varint();
    this.#skipOver(size);
    this.at -= size;
    return this.at + size;
  }

  /**
   * Skips a field that this node does not know (https://protobuf.dev/programming-guides/encoding describes the wire
   * types).
   */
  skip(tag: number): void {
    const wireType = tag % 8;
    if (wireType === 0) this.varint();
    else if (wireType === 1) this.#skipOver(8);
    else if (wireType === 2) this.#skipOver(this.varint());
    else if (wireType === 5) this.#skipOver(4);
    else throw notAFrame();
  }

  #byte(): number {
    const byte = this.#bytes[this.at];
    if (byte === undefined) throw notAFrame();
    this.at += 1;
    return byte;
  }

  /** Advances past `bytes` bytes, and returns where they begin. */
  #skipOver(bytes: number): number {
    const from = this.at;
    if (from + bytes > this.#bytes.length) throw notAFrame();
    this.at += bytes;
    return from;
  }
}
