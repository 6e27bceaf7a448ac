import { deflateSync, gzipSync } from 'node:zlib';
import { keptBodyBytes } from '../../response.ts';

/** A byte that says whether the message is compressed, and four for its length. */
const prefixBytes = 5;

const compressors = new Map([
  ['gzip', gzipSync],
  ['deflate', deflateSync],
]);

/** Returns a message as the body of a gRPC request. It is compressed if `encoding` is gzip or deflate. */
export function frameOf(plain: Uint8Array, encoding = 'identity'): Buffer {
  const message = compressors.get(encoding)?.(plain) ?? plain;
  const frame = Buffer.allocUnsafe(prefixBytes + message.length);
  frame[0] = message === plain ? 0 : 1;
  frame.writeUInt32BE(message.length, 1);
  frame.set(message, prefixBytes);
  return frame;
}

export interface Frame {
  readonly isCompressed: boolean;
  /** Null if the message has more than `keptBodyBytes`. Such a message is read, but not kept. */
  readonly bytes: Buffer | null;
}

/** Splits the body of a gRPC response into its messages. The input may be split anywhere. */
export class FrameSplitter {
  /** Why the body is not gRPC, once `next` has found out. */
  problem: string | null = null;
  #pieces: Buffer[] = [];
  #length = 0;
  /** What `next` needs before it can go on. */
  #neededBytes = prefixBytes;
  /** The message that is too large to keep, until its last byte has arrived. */
  #skipped: Frame | null = null;

  /** Whether a message has begun, but is not complete. */
  get hasRest(): boolean {
    return this.#length > 0 || this.#skipped !== null;
  }

  /** Copies the bytes. */
  push(bytes: Buffer): void {
    const skippedBytes = this.#skipped === null ? 0 : Math.min(this.#neededBytes, bytes.length);
    this.#neededBytes -= skippedBytes;
    if (skippedBytes === bytes.length) return;
    this.#pieces.push(Buffer.from(skippedBytes === 0 ? bytes : bytes.subarray(skippedBytes)));
    this.#length += bytes.length - skippedBytes;
  }

  /** Returns the next complete message, or null. */
  next(): Frame | null {
    if (this.#length < this.#neededBytes) return null;
    const skipped = this.#skipped;
    if (skipped !== null) {
      this.#skipped = null;
      this.#neededBytes = prefixBytes;
      return skipped;
    }
    if (this.#pieces.length > 1) this.#pieces = [Buffer.concat(this.#pieces)];
    const all = this.#pieces[0]!;
    if (all[0]! > 1) {
      this.problem = 'the body of the response is not a gRPC message';
      return null;
    }
    const [isCompressed, size] = [all[0] === 1, all.readUInt32BE(1)];
    const end = (this.#neededBytes = prefixBytes + size);
    if (size > keptBodyBytes) {
      this.#skipped = { isCompressed, bytes: null };
      this.#pieces = [];
      this.#length = 0;
      this.push(all);
      return this.next();
    }
    if (all.length < end) return null;
    this.#length -= end;
    this.#pieces = this.#length === 0 ? [] : [all.subarray(end)];
    this.#neededBytes = prefixBytes;
    return { isCompressed, bytes: all.subarray(prefixBytes, end) };
  }
}
