/** Stands in for the time of a success until one has been seen. */
const assumedMs = 100;

/**
 * How long successes usually take. A user or a connection that fails at once is free again sooner than the others, and
 * would take over their load. So one that keeps failing rests for the time that it has saved.
 *
 * For example, if a sound instance answers in 50 ms and a broken one in 1 ms, the rest lasts 49 ms.
 */
export class UsualTime {
  readonly #window: number;
  #count = 0;
  #meanMs = assumedMs;

  /** The mean follows about the latest `window` successes. */
  constructor(window: number) {
    this.#window = window;
  }

  add(successMs: number): void {
    if (this.#count < this.#window) this.#count++;
    this.#meanMs += (successMs - this.#meanMs) / this.#count;
  }

  /** Returns how much sooner than a success a failure has ended. */
  savedMs(failureMs: number): number {
    return Math.max(0, this.#meanMs - failureMs);
  }
}
