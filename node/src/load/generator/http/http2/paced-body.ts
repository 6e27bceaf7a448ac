import type { Clock } from '../../../../lib/clock.ts';
import { ReadPacer } from '../body/read-pacer.ts';

/** Waiting data is packed into chunks of this size, because a buffer for each tiny frame would take far more memory. */
const chunkBytes = 16 * 1024;

interface Reader {
  read(bytes: Buffer, nowMs: number): void;
}

/**
 * Passes a body to its reader in slices of time. Pausing the socket would delay the other streams, so the data waits
 * here instead. The stream's window limits how much.
 */
export class PacedBody {
  readonly #reader: Reader;
  readonly #clock: Clock;
  readonly #pacer: ReadPacer;
  readonly #chunks: Buffer[] = [];
  /** The unused bytes of the last chunk. */
  #room = 0;
  #isPaused = false;
  #onEmpty: (() => void) | null = null;

  constructor(reader: Reader, clock: Clock) {
    this.#reader = reader;
    this.#clock = clock;
    this.#pacer = new ReadPacer(this, clock);
  }

  get isEmpty(): boolean {
    return this.#chunks.length === 0;
  }

  /** Keeps no reference to the bytes. */
  push(bytes: Buffer): void {
    if (!this.#isPaused) return this.#read(bytes);
    for (let at = 0; at < bytes.length;) {
      if (this.#room === 0) this.#chunks.push(Buffer.allocUnsafe((this.#room = chunkBytes)));
      const copied = bytes.copy(this.#chunks.at(-1)!, chunkBytes - this.#room, at);
      this.#room -= copied;
      at += copied;
    }
  }

  /** Calls back once the reader has got the data that is waiting now. */
  whenEmpty(callback: () => void): void {
    this.#onEmpty = callback;
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    while (this.#canRead) {
      const chunk = this.#chunks.shift()!;
      const unused = this.isEmpty ? this.#room : 0;
      this.#room -= unused;
      this.#read(chunk.subarray(0, chunkBytes - unused));
      if (this.isEmpty) this.#onEmpty?.();
    }
  }

  get #canRead(): boolean {
    return !this.#isPaused && !this.isEmpty;
  }

  #read(bytes: Buffer): void {
    const nowMs = this.#clock.nowMs();
    this.#reader.read(bytes, nowMs);
    this.#pacer.charge(nowMs);
  }
}
