import type { ErrorCategory } from '../../plan/error-categories.ts';
import type { Bins, Percentiles } from './times.ts';

/**
 * The requests that ended in a period of run time. A timeline has a period for each of the latest seconds, and longer
 * ones before them, so divide counts by the length of their period. It leaves out periods that no node measured.
 */
export interface Period {
  readonly fromMs: number;
  readonly toMs: number;
  readonly requests: number;
  readonly failed: number;
  /** As in `Breakdown`. */
  readonly notBuilt?: number;
  readonly errors: Readonly<Partial<Record<ErrorCategory, number>>>;
  /** The requests that were waiting for a response at the end of a second, averaged over the period. */
  readonly waiting: number;
  /** Averaged like `waiting`. Omitted if there are none. */
  readonly openWebSockets?: number;
  /** The events of streams. Omitted if there are none. */
  readonly events?: number;
  /**
   * From a merged histogram. The percentiles are exact to 2.5 %, the rest is exact. Requests that are overdue at the end
   * of the period count as unanswered: they have waited for over a second, and longer than any answer of the period took.
   */
  readonly response: Omit<Percentiles, 'p999'>;
}

/** A period of the whole run, with its iterations. */
export interface RunPeriod extends Period {
  readonly started: number;
  /** Not started, because too many iterations were in flight, or because a generator could not keep up. */
  readonly dropped: number;
  /** The iterations in flight at the end of a second, averaged over the period. This includes think time. */
  readonly inFlight: number;
  readonly histogram: Bins;
}

/**
 * The requests that ended in one of eight equal parts of a run. A comparison needs them to tell a change from noise.
 * Only a run that has ended has batches, and reports of older nodes lack them.
 */
export interface ComparisonBatch {
  /** Requests, and steps that could not be built. */
  readonly attempts: number;
  readonly failed: number;
  /** Response times: `counts[i]` are those from 2^((first + i) / 16) microseconds to the start of the next bucket. */
  readonly first: number;
  readonly counts: readonly number[];
}

/** A time in which at least a tenth of the requests got no answer for much longer than usual. */
export interface Stall {
  readonly fromMs: number;
  readonly toMs: number;
  /** The longest that a request had waited by then. */
  readonly longestWaitMs: number;
}

export interface RunEvent {
  readonly atMs: number;
  readonly kind: 'nodeLost' | 'nodeJoined' | 'leaderElected' | 'noMajority' | 'loadChanged' | 'stopped';
  /** A sentence without a full stop, such as "the load changed: 50/s to 80/s". */
  readonly text: string;
}

/**
 * A period in which no iterations could start, because the cluster had no leader with a majority of the nodes. Times
 * are run times.
 */
export interface WithoutMajority {
  /** The last time at which the cluster is known to have had a majority. */
  readonly agreedMs: number;
  /** The time from which iterations could no longer start. */
  readonly fromMs: number;
  readonly toMs: number;
  /** All arrivals planned between `fromMs` and `toMs`, whichever node they belong to. Null for closed load models. */
  readonly arrivals: number | null;
}
