import { HpackEncoder, maxBlockBytes } from '../hpack/encoder.ts';
import type { Field } from '../hpack/tables.ts';
import { flag, frameHeaderBytes, frameType, maxPayloadBytes } from './frames.ts';

export const noBytes: Buffer = Buffer.alloc(0);

/** Thousands of connections may be idle, so each keeps at most this much for its next frames. */
const keptBytes = 16 * 1024;
/** The larger buffer that a connection has given up last, so that uploads need not allocate one for each write. */
let spare = noBytes;

/** Collects the outgoing frames of a connection in one buffer. Each method that adds frames returns their size. */
export class FrameWriter {
  readonly encoder = new HpackEncoder();
  /** The bytes that have been added since the connection opened, and how many of them the transport has written. */
  addedBytes = 0;
  writtenBytes = 0;
  /** The frames other than DATA that have been added since the transport last finished a write. */
  stalledFrames = 0;
  #buffer = noBytes;
  /** The part of the buffer that has not been taken. The transport may still be using the bytes before it. */
  #start = 0;
  #end = 0;

  /** How much `take` would return. */
  get length(): number {
    return this.#end - this.#start;
  }

  raw(bytes: Buffer): number {
    this.#reserve(bytes.length);
    this.#buffer.set(bytes, this.#end);
    return this.#advance(bytes.length);
  }

  frame(type: number, flags: number, streamId: number, payload: Buffer): number {
    this.#reserve(frameHeaderBytes + payload.length);
    this.#buffer.set(payload, this.#end + frameHeaderBytes);
    return this.#finish(type, flags, streamId, payload.length);
  }

  /** Adds a frame whose payload is numbers of 32 bits. */
  numbers(type: number, streamId: number, ...numbers: readonly number[]): number {
    this.#reserve(frameHeaderBytes + 4 * numbers.length);
    numbers.forEach((number, at) => this.#buffer.writeUInt32BE(number, this.#end + frameHeaderBytes + 4 * at));
    return this.#finish(type, 0, streamId, 4 * numbers.length);
  }

  /** Adds HEADERS, and CONTINUATION frames if the fields need them. */
  headers(streamId: number, fields: readonly Field[], isLast: boolean): number {
    this.#reserve(frameHeaderBytes + maxBlockBytes(fields));
    const start = this.#end + frameHeaderBytes;
    const length = this.encoder.encode(fields, this.#buffer, start) - start;
    const flags = isLast ? flag.endStream : 0;
    if (length <= maxPayloadBytes) return this.#finish(frameType.headers, flags | flag.endHeaders, streamId, length);
    const rest = Buffer.from(this.#buffer.subarray(start + maxPayloadBytes, start + length));
    let size = this.#finish(frameType.headers, flags, streamId, maxPayloadBytes);
    for (let at = 0; at < rest.length; at += maxPayloadBytes) {
      const end = at + maxPayloadBytes;
      size += this.frame(
        frameType.continuation,
        end < rest.length ? 0 : flag.endHeaders,
        streamId,
        rest.subarray(at, end),
      );
    }
    return size;
  }

  /** Returns the bytes that have been added since the last call. They are valid until `onWritten` covers them. */
  take(): Buffer {
    const bytes = this.#buffer.subarray(this.#start, this.#end);
    this.#start = this.#end;
    return bytes;
  }

  /** Notes that the transport has written all that it has taken, except for the last `queuedBytes`. */
  onWritten(queuedBytes: number): void {
    this.writtenBytes = this.addedBytes - this.length - queuedBytes;
    this.stalledFrames = 0;
    if (this.writtenBytes < this.addedBytes) return;
    this.#start = this.#end = 0;
    if (this.#buffer.length <= keptBytes) return;
    spare = this.#buffer;
    this.#buffer = noBytes;
  }

  /** Puts the frame header before a payload that is already in place. */
  #finish(type: number, flags: number, streamId: number, length: number): number {
    const buffer = this.#buffer;
    const at = this.#end;
    buffer.writeInt32BE((length << 8) | type, at);
    buffer[at + 4] = flags;
    buffer.writeInt32BE(streamId, at + 5);
    if (type !== frameType.data) this.stalledFrames++;
    return this.#advance(frameHeaderBytes + length);
  }

  #advance(length: number): number {
    this.#end += length;
    this.addedBytes += length;
    return length;
  }

  #reserve(length: number): void {
    if (this.#end + length <= this.#buffer.length) return;
    const needed = this.length + length;
    const takesSpare = 2 * needed > keptBytes && needed <= spare.length;
    const larger = takesSpare ? spare : Buffer.allocUnsafeSlow(Math.max(1024, 2 * needed));
    if (takesSpare) spare = noBytes;
    this.#end = this.#buffer.copy(larger, 0, this.#start, this.#end);
    this.#start = 0;
    this.#buffer = larger;
  }
}
