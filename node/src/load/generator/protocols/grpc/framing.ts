import { keptBodyBytes } from '../../response.ts';

/** A byte that says whether the message is compressed, and four for its length. */
const prefixBytes = 5;

/** Returns a message as the body of a gRPC request. */
export function frameOf(message: Uint8Array): Buffer {
  const frame = Buffer.allocUnsafe(prefixBytes + message.length);
  frame[0] = 0;
  frame.writeUInt32BE(message.length, 1);
  frame.set(message, prefixBytes);
  return frame;
}

export interface Frame {
  readonly isCompressed: boolean;
  readonly bytes: Buffer;
}

/** Splits the body of a gRPC response into its messages. The input may be split anywhere. */
export class FrameSplitter {
  /** Why the body is not gRPC, once `next` has found out. */
  problem: string | null = null;
  #pieces: Buffer[] = [];
  #length = 0;
  /** What `next` needs before it can go on. */
  #neededBytes = prefixBytes;

  /** Whether a message has begun, but is not complete. */
  get hasRest(): boolean {
    return this.#length > 0;
  }

  /** Copies the bytes. */
  push(bytes: Buffer): void {
    this.#pieces.push(Buffer.from(bytes));
    this.#length += bytes.length;
  }

  /** Returns the next complete message, or null. */
  next(): Frame | null {
    if (this.#length < this.#neededBytes) return null;
    if (this.#pieces.length > 1) this.#pieces = [Buffer.concat(this.#pieces)];
    const all = this.#pieces[0]!;
    const size = all.readUInt32BE(1);
    if (all[0]! > 1) this.problem = 'the body of the response is not a gRPC message';
    else if (size > keptBodyBytes)
      this.problem = `the target sent a message of more than ${keptBodyBytes / 1024 ** 2} MiB`;
    const end = (this.#neededBytes = prefixBytes + size);
    if (this.problem !== null || all.length < end) return null;
    this.#length -= end;
    this.#pieces = this.#length === 0 ? [] : [all.subarray(end)];
    this.#neededBytes = prefixBytes;
    return { isCompressed: all[0] === 1, bytes: all.subarray(prefixBytes, end) };
  }
}
