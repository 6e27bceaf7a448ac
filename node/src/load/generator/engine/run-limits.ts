import { cleanUpMs } from '../../plan/limits.ts';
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
   * Returns how long before the deadline the steps of iterations end. They may use all of the plan's `gracefulStop`,
   * but a stop or a shutdown, which allow less, keep some time for the clean-up.
   */
  reservedMs(gracefulStopMs: number): number {
    const { atMs, deadlineMs, isStop } = this.drain!;
    return isStop || deadlineMs < atMs + gracefulStopMs ? Math.min(cleanUpMs, (deadlineMs - atMs) / 2) : 0;
  }

  /**
   * The end of the time that rates count. A node that shuts down drains early, but the other nodes continue, so the
   * horizon keeps moving.
   */
  get loadEndMs(): number {
    return this.drain === null || this.drain.isStop ? this.endMs : Math.min(this.durationMs, this.horizonMs);
  }
}
