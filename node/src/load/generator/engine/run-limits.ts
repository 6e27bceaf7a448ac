import type { TimeLimits } from './load-model.ts';

/** After a stop, a generator that is behind may start overdue arrivals for this long. */
const catchUpMs = 400;

/** What a generator has been told about how far the run may go, in run time. */
export class RunLimits implements TimeLimits {
  horizonMs = 0;
  /** The duration from the plan, or from the newest table that changed it. */
  durationMs: number;
  drain: { readonly atMs: number; readonly deadlineMs: number; readonly isStop: boolean } | null = null;

  constructor(durationMs: number) {
    this.durationMs = durationMs;
  }

  get endMs(): number {
    return Math.min(this.durationMs, this.drain?.atMs ?? Infinity);
  }

  get lastStartMs(): number {
    return this.drain?.isStop === true ? this.endMs + catchUpMs : Infinity;
  }

  /**
   * The end of the time that rates count. A node that shuts down drains early, but the other nodes continue, so the
   * horizon keeps moving.
   */
  get loadEndMs(): number {
    return this.drain === null || this.drain.isStop ? this.endMs : Math.min(this.durationMs, this.horizonMs);
  }
}
