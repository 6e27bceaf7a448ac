import type { Clock } from '../../../lib/clock.ts';

/** The time between two checks. Intervals are due at the same rate. */
const stallCheckMs = 1_000;
/**
 * A generator counts as stalled after this many checks in which its next interval was overdue. A generator that lacks
 * CPU time or collects garbage recovers much sooner. The intervals of the other generators wait no longer than this.
 */
export const maxSilentChecks = 10;

/**
 * Detects generators that hang, because their intervals are due but do not arrive. It counts checks instead of
 * measuring time: after a pause of this process, the intervals are still waiting in the pipe, and the first check must
 * not mistake the generators for stalled ones.
 */
export class StallDetector {
  readonly #maxChecks: number;
  readonly #sources: { next: number; silentChecks: number }[];

  /** `firstSecond` is the second of the run in which the generators were started. */
  constructor(count: number, firstSecond: number, maxChecks = maxSilentChecks) {
    this.#maxChecks = maxChecks;
    this.#sources = Array.from({ length: count }, () => ({ next: firstSecond, silentChecks: 0 }));
  }

  /** Checks every second, and calls `onStalled` for each stalled generator. The returned function stops it. */
  watch(clock: Clock, settledMs: () => number, onStalled: (index: number) => void): () => void {
    const check = (): void => {
      for (const index of this.check(settledMs())) onStalled(index);
      cancel = clock.at(clock.nowMs() + stallCheckMs, check);
    };
    let cancel = clock.at(clock.nowMs() + stallCheckMs, check);
    return () => cancel();
  }

  /** Records the arrival of an interval. */
  received(index: number, number: number): void {
    const source = this.#sources[index]!;
    source.next = number + 1;
    source.silentChecks = 0;
  }

  /**
   * Performs one check. Intervals up to `settledMs` may be complete. Returns the generators that have been silent for
   * too long. Each interval has an extra second to arrive.
   */
  check(settledMs: number): readonly number[] {
    return this.#sources.flatMap((source, index) => {
      if ((source.next + 2) * 1_000 <= settledMs) source.silentChecks++;
      return source.silentChecks >= this.#maxChecks ? [index] : [];
    });
  }
}
