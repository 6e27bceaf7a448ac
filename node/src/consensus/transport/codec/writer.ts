import { invariant } from '../../../lib/invariant.ts';

/** The size of the buffer that is reused for all messages. A larger message gets its own buffer. */
const keptBytes = 64 * 1024;
/** The longest varint of a number below 2^53. */
const maxVarintBytes = 8;

/**
 * Writes a protobuf message from its end to its beginning. A nested message is then complete before its length is
 * written, so nothing has to be measured first or moved afterwards.
 */
export class ProtobufWriter {
  readonly #kept = Buffer.allocUnsafe(keptBytes);
  #bytes = this.#kept;
  #at = keptBytes;

  /** The number of bytes written so far. Read it before a nested message, and pass it to `length` afterwards. */
  get written(): number {
    return this.#bytes.length - this.#at;
  }

  /** Returns a copy of the message, and begins the next one. */
  finish(): Buffer {
    const message = Buffer.from(this.#bytes.subarray(this.#at));
    this.#bytes = this.#kept;
    this.#at = keptBytes;
    return message;
  }

  /** Writes a whole number from 0 to 2^53 - 1. */
  varint(value: number): void {
    this.#reserve(maxVarintBytes);
    if (value < 0x80) {
      this.#bytes[--this.#at] = value;
      return;
    }
    let size = 1;
    for (let rest = value; rest >= 0x80; rest = Math.floor(rest / 0x80)) size += 1;
    this.#at -= size;
    let rest = value;
    for (let at = this.#at; at < this.#at + size - 1; at += 1) {
      this.#bytes[at] = (rest % 0x80) | 0x80;
      rest = Math.floor(rest / 0x80);
    }
    this.#bytes[this.#at + size - 1] = rest;
  }

  double(value: number): void {
    this.#reserve(8);
    this.#at -= 8;
    this.#bytes.writeDoubleLE(value, this.#at);
  }

  /** Writes the bytes and their length. */
  bytes(value: Uint8Array): void {
    this.#reserve(value.length);
    this.#at -= value.length;
    this.#bytes.set(value, this.#at);
    this.varint(value.length);
  }

  /** Writes the text as UTF-8, and its length. */
  string(value: string): void {
    const size = Buffer.byteLength(value);
    this.#reserve(size);
    this.#at -= size;
    this.#bytes.write(value, this.#at, size, 'utf8');
    this.varint(size);
  }

  /** Writes the length of the nested message that began when `written` was `since`. */
  length(since: number): void {
    this.varint(this.written - since);
  }

  #reserve(bytes: number): void {
    if (bytes <= this.#at) return;
    const { written } = this;
    const larger = Buffer.allocUnsafe(2 * (written + bytes));
    larger.set(this.#bytes.subarray(this.#at), larger.length - written);
    this.#at = larger.length - written;
    this.#bytes = larger;
  }
}

/** Returns the value if it is a whole number from 0 to 2^53 - 1, and fails otherwise. */
export function requireCount(value: unknown, name: string): number {
  if (!Number.isSafeInteger(value) || (value as number) < 0) invariant(false, `${name} is a whole number below 2^53`);
  return value as number;
}
