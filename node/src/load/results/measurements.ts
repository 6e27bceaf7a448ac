import type { ErrorCategory } from '../plan/error-categories.ts';
import type { Histogram } from './histogram.ts';
import type { StepCounts } from './step-counters.ts';
import type { Usage } from './usage.ts';

export { errorCategories, type ErrorCategory } from '../plan/error-categories.ts';

/**
 * The measurements of each scenario and step, in the order of the plan, so that merging adds them position by position.
 * All times are in microseconds.
 */
export interface Measurements {
  readonly scenarios: readonly ScenarioMeasurements[];
}

export interface ScenarioMeasurements {
  /** The number of iterations in which every step succeeded. */
  succeeded: number;
  failed: number;
  /** The durations of finished iterations, including think time. */
  readonly durationUs: Histogram;
  readonly steps: readonly StepMeasurements[];
}

/** A number of up to five digits, or a name of up to 32 letters, digits and `_` that begins with a letter. */
export type Status = number | string;

export interface StepMeasurements extends StepCounts {
  /** Requests that ended, either with a complete response or with an error. */
  requests: number;
  /** Requests that failed, for one of the causes in `errorCategories`. */
  failed: number;
  /**
   * Requests that were sent and had not ended when the interval did. Added up over several intervals, it is roughly the
   * seconds spent waiting.
   */
  waiting: number;
  /** Responses by status. */
  readonly statuses: Map<Status, number>;
  readonly errors: Map<ErrorCategory, number>;
  /** Why one of the requests failed, in words, for the categories that may have several reasons. */
  readonly errorReasons: Map<ErrorCategory, string>;
  assertionsPassed: number;
  assertionsFailed: number;
  /** The assertions that failed, by their position in the plan. */
  readonly failedAssertions: Map<number, FailedAssertion>;
  bytesSent: number;
  bytesReceived: number;
  /** From the planned start to the last byte of the response. Only for requests with a response. */
  readonly responseUs: Histogram;
  /** From sending the request to the last byte of the response. Only for requests with a response. */
  readonly serviceUs: Histogram;
  /** From the planned start to sending the request. For all requests sent. */
  readonly latenessUs: Histogram;
}

export interface FailedAssertion {
  count: number;
  /** What one of the responses had instead, shortened. */
  readonly example: string;
}

/**
 * The number of planned iterations by outcome: planned = fired + dropped + notFired + lost, and fired = answered +
 * failed + unanswered, where `unanswered` were in flight at the end of the last interval. Closed load models plan
 * nothing ahead, so only the second equation applies to them.
 */
export interface IterationCounts {
  fired: number;
  /** Not started, because too many iterations were in flight, or because a generator could not keep up. */
  dropped: number;
  /** Not started, because they came due beyond the horizon or before the node joined. */
  notFired: number;
  /**
   * Not started, because a generator died. In closed models, this counts one iteration for each of its users. The
   * iterations of a lost node are added at the end of the run.
   */
  lost: number;
  answered: number;
  failed: number;
  /**
   * The time, in whole milliseconds and added up over all users, for which users of a closed model were ready but held
   * back (beyond the horizon or before the node joined). It is in neither equation, because the number of iterations
   * that did not start in this time is unknown.
   */
  heldUserMs: number;
}

export const zeroCounts = (): IterationCounts => ({
  fired: 0,
  dropped: 0,
  notFired: 0,
  lost: 0,
  answered: 0,
  failed: 0,
  heldUserMs: 0,
});

/** The measurements of one second of a run, from a generator or from a node that merged those of its generators. */
export interface Interval {
  /** The second of the run, counted from 0. It accounts for the arrivals planned in [number, number + 1) s. */
  readonly number: number;
  /** Whether this is the last interval. */
  readonly final: boolean;
  readonly books: IterationCounts;
  /** The iterations in flight at the end of the interval. */
  readonly inFlight: number;
  readonly measurements: Measurements;
  /** Absent from older nodes. In the interval of a node, it is a `NodeUsage`. */
  readonly usage?: Usage;
}

/** The JSON form of `Measurements`, with histograms as text (results/encode-histogram.ts). */
export type EncodedMeasurements = readonly EncodedScenario[];
export interface EncodedScenario {
  readonly ok: number;
  readonly failed: number;
  readonly duration: string;
  readonly steps: readonly EncodedStep[];
}
export interface EncodedStep extends Readonly<Partial<StepCounts>> {
  readonly n: number;
  readonly failed: number;
  /** Omitted if zero. Version 0.1.0 ignores it, and loses nothing that it would report. */
  readonly waiting?: number;
  readonly statuses: Readonly<Record<string, number>>;
  readonly errors: Readonly<Partial<Record<ErrorCategory, number>>>;
  /** Omitted if empty. */
  readonly errorReasons?: Readonly<Partial<Record<ErrorCategory, string>>>;
  readonly assertions: readonly [passed: number, failed: number];
  /** By the position of the assertion in the plan. Omitted if none failed. */
  readonly failedAssertions?: Readonly<Record<string, readonly [count: number, example: string]>>;
  readonly bytes: readonly [sent: number, received: number];
  readonly response: string;
  readonly service: string;
  readonly lateness: string;
}
export interface EncodedInterval {
  readonly number: number;
  readonly final: boolean;
  readonly books: Readonly<IterationCounts>;
  readonly inFlight: number;
  readonly measurements: EncodedMeasurements;
  readonly usage?: Usage;
}
