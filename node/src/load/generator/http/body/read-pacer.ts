import type { Clock } from '../../../../lib/clock.ts';
import { sliceMs } from '../../event-loop.ts';

interface Pausable {
  pause(): unknown;
  resume(): unknown;
}

/**
 * Keeps a response that floods its reader from delaying all other responses. After each slice of time that the reader
 * has used, its source pauses until the other sockets have been read. Flow control then slows the target down.
 * Events that wait during a pause are timed when they are read, not when they arrived.
 */
export class ReadPacer {
  readonly #source: Pausable;
  readonly #clock: Clock;
  #usedMs = 0;
  #isPaused = false;

  constructor(source: Pausable, clock: Clock) {
    this.#source = source;
    this.#clock = clock;
  }

  /** Reports that the reader has worked from `sinceMs` until now. */
  charge(sinceMs: number): void {
    if (this.#isPaused) return;
    this.#usedMs += this.#clock.nowMs() - sinceMs;
    if (this.#usedMs < sliceMs) return;
    this.#usedMs = 0;
    this.#isPaused = true;
    this.#source.pause();
    this.#clock.at(-Infinity, () => this.#resume());
  }

  #resume(): void {
    this.#isPaused = false;
    this.#source.resume();
  }
}
