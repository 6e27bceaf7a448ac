import type { Clock } from '../../../../node/src/lib/clock.ts';

/** Lets promise reactions run; no time passes. */
export const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** A clock and event-loop turns that advance only when the test says so. */
export class ManualTime {
  nowMs = 1_000;
  #timers: { atMs: number; callback: () => void }[] = [];
  #deferred: (() => void)[] = [];

  readonly clock: Clock = {
    nowMs: () => this.nowMs,
    at: (atMs, callback) => {
      const timer = { atMs, callback };
      this.#timers.push(timer);
      return () => {
        this.#timers = this.#timers.filter((other) => other !== timer);
      };
    },
  };

  readonly defer = (callback: () => void): void => void this.#deferred.push(callback);

  get timersMs(): number[] {
    return this.#timers.map(({ atMs }) => atMs).sort((a, b) => a - b);
  }

  get deferredCount(): number {
    return this.#deferred.length;
  }

  /** Runs one turn of the event loop: the callbacks deferred before it began. */
  runDeferred(): void {
    for (const callback of this.#deferred.splice(0)) callback();
  }

  /** Runs a few turns without advancing the clock, since errors arrive in a turn of their own. */
  async settled<Value>(promise: Promise<Value>): Promise<Value> {
    promise.catch(() => undefined);
    for (let turns = 0; turns < 3; turns++) {
      await turn();
      this.runDeferred();
    }
    return promise;
  }

  /** Advances the clock from timer to timer, with all turns in between, until `find` returns something. */
  async until<T>(what: string, find: () => T | null | undefined | false, withinMs = 5_000): Promise<T> {
    const lastMs = this.nowMs + withinMs;
    for (;;) {
      // Simulated disks and proposals settle by promises, which need turns but no time.
      for (let turns = 0; turns < 2; turns++) {
        this.runDeferred();
        await turn();
      }
      const found = find();
      if (found !== null && found !== undefined && found !== false) return found;
      const nextMs = this.timersMs[0] ?? Infinity;
      if (Math.max(nextMs, this.nowMs) > lastMs) throw new Error(`waited ${withinMs} ms of virtual time for ${what}`);
      if (this.#deferred.length === 0) this.advance(Math.max(0, nextMs - this.nowMs));
    }
  }

  /** Lets at least this much time pass, as `until` does. */
  async pass(ms: number): Promise<void> {
    const untilMs = this.nowMs + ms;
    await this.until(`${ms} ms to pass`, () => this.nowMs >= untilMs, ms + 5_000);
  }

  /** Fires the due timers in order. */
  advance(byMs: number): void {
    this.nowMs += byMs;
    const due = this.#timers.filter(({ atMs }) => atMs <= this.nowMs).sort((a, b) => a.atMs - b.atMs);
    this.#timers = this.#timers.filter((timer) => !due.includes(timer));
    for (const { callback } of due) callback();
  }
}
