import type { TimeLimits } from './load-model.ts';

/** What a generator has been told about how far the run may go, in run time. */
export class RunLimits implements TimeLimits {
  horizonMs = 0;
  /** The duration from the plan, or from the newest table that changed it. */
  durationMs: number;
  drain: { readonly atMs: number; readonly deadlineMs: number } | null = null;

  constructor(durationMs: number) {
    this.durationMs = durationMs;
  }

  get endMs(): number {
    return Math.min(this.durationMs, this.drain?.atMs ?? Infinity);
  }

  /**
   * When the load ends on all nodes. A stopped run ends at its horizon. A node that shuts down drains earlier, but the
   * other nodes continue, so the horizon keeps moving.
   */
  get loadEndMs(): number {
    return this.drain === null ? this.durationMs : Math.min(this.durationMs, this.horizonMs);
  }
}
