import type { Compute } from '../google/compute.ts';
import type { Pools } from '../google/pools.ts';
import type { Storage } from '../google/storage.ts';

/** What both `tutti cloud` and the Pulumi program need from outside to work on a stack. A test can replace each part. */
export interface StackContext {
  readonly compute: Compute;
  readonly pools: Pools;
  readonly storage: Storage;
  /** A monotonic clock, in milliseconds. */
  readonly nowMs: () => number;
  readonly unixMs: () => number;
  /** Waits. Rejects when the user interrupts. */
  readonly pause: (ms: number) => Promise<void>;
  /** Aborted when the user interrupts. */
  readonly signal: AbortSignal;
}
