import type { ErrorCategory } from '../plan/statuses.ts';
import type { AnswerTimes } from './answer-times.ts';
import type { EncodedTallies, HasTallies } from './during-load.ts';
import type { EncodedExtras, HasExtras } from './extras.ts';
import type { Histogram } from './histogram/histogram.ts';
import type { ScenarioCounts, StepCounts } from './counters.ts';
import type { StepDetails } from './step-details.ts';
import type { Usage } from './usage.ts';

export { errorCategories, type ErrorCategory } from '../plan/statuses.ts';

/**
 * The measurements of each scenario and step, in the order of the plan, so that merging adds them position by position.
 * All times are in microseconds.
 */
export interface Measurements {
  readonly scenarios: readonly ScenarioMeasurements[];
}

export interface ScenarioMeasurements extends ScenarioCounts, HasExtras, HasTallies {
  /** The number of iterations in which every step succeeded. */
  succeeded: number;
  failed: number;
  /** The durations of finished iterations, including think time. */
  readonly durationUs: Histogram;
  readonly steps: readonly StepMeasurements[];
}

/** A number of up to five digits, or a name of up to 32 letters, digits and `_` that begins with a letter. */
export type Status = number | string;

/** The fields that are listed here each have an encoding of their own. Add others to counters.ts or step-details.ts. */
export interface StepMeasurements extends StepCounts, StepDetails, HasExtras, HasTallies {
  /** Requests that ended, either with a complete response or with an error. */
  requests: number;
  /** Requests that failed, for one of the causes in `errorCategories`. */
  failed: number;
  /** Requests still open at the end of the interval. Summed over intervals, this is roughly the seconds waited. */
  waiting: number;
  /** Responses by status. */
  readonly statuses: Map<Status, number>;
  readonly errors: Map<ErrorCategory, number>;
  /** One example of the reason, in words, for each category that can have several reasons. */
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
  /** Steps that could not be built. `failed` and `errors` include them, and `requests` does not. */
  notBuilt: number;
  /** Splits `responseUs` and `serviceUs` by status and outcome. */
  readonly answers: AnswerTimes;
  /**
   * A second record of the requests that began in a threshold's time window and were still open when it ended. The key
   * is the last `from` or `to` of any threshold before the request began, in seconds. Only thresholds need this.
   */
  stragglers: Map<number, StepMeasurements> | null;
}

export interface FailedAssertion {
  count: number;
  /** The value that one of the responses had instead, shortened. */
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
   * How long the users of a closed model were ready but held back (beyond the horizon, or before the node joined), in
   * whole milliseconds and summed over all users. Neither equation includes it, because the number of iterations that
   * did not start in this time is unknown.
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

/** What one load of a plan did in an interval, or in all intervals of a node. */
export interface LoadCounts {
  readonly books: Readonly<IterationCounts>;
  /** The iterations in flight, and the virtual users that were active, at the end of the last interval. */
  readonly inFlight: number;
  readonly users: number;
  /** The iterations that took longer than their pacing. */
  readonly overruns: number;
  /**
   * Present if another load waits for this one, and at the end of the last interval a living generator had iterations
   * in flight, or users that had not finished their `onStop`.
   */
  readonly isBusy?: true;
}

/** The measurements of one second of a run, from one generator, or merged from all generators of a node. */
export interface Interval {
  /** The second of the run, counted from 0. It accounts for the arrivals planned in [number, number + 1) s. */
  readonly number: number;
  /** Whether this is the last interval. */
  readonly final: boolean;
  readonly books: IterationCounts;
  /** The iterations in flight at the end of the interval. */
  readonly inFlight: number;
  /** The virtual users that were active at its end. Omitted if there were none, or if `loads` has them. */
  readonly users?: number;
  /** Divides `books` and `inFlight` among the loads. Present if the plan `countsByLoad`. */
  readonly loads?: readonly LoadCounts[];
  readonly measurements: Measurements;
  /** The saved intervals of early releases lack it. In the interval of a node, this is a `NodeUsage`. */
  readonly usage?: Usage;
}

/** The JSON form of `Measurements`, with histograms as text (see `encodeHistogram`). */
export type EncodedMeasurements = readonly EncodedScenario[];
export interface EncodedScenario extends Readonly<Partial<ScenarioCounts>>, EncodedTallies {
  readonly ok: number;
  readonly failed: number;
  readonly duration: string;
  readonly steps: readonly EncodedStep[];
  /** Omitted if empty. */
  readonly extras?: EncodedExtras;
}
/** It also has the fields of `stepDetails`. An optional field is omitted if it is empty. */
export interface EncodedStep extends Readonly<Partial<StepCounts>>, EncodedTallies {
  /** Includes `notBuilt`. Like `failed` and `errors`, it leaves out `givenUp`. */
  readonly n: number;
  readonly failed: number;
  /** Omitted if zero. */
  readonly waiting?: number;
  readonly statuses: Readonly<Record<string, number>>;
  readonly errors: Readonly<Partial<Record<ErrorCategory, number>>>;
  readonly errorReasons?: Readonly<Partial<Record<ErrorCategory, string>>>;
  readonly assertions: readonly [passed: number, failed: number];
  /** By the position of the assertion in the plan. Omitted if none failed. */
  readonly failedAssertions?: Readonly<Record<string, readonly [count: number, example: string]>>;
  readonly bytes: readonly [sent: number, received: number];
  readonly response: string;
  readonly service: string;
  readonly lateness: string;
  readonly notBuilt?: number;
  /** The lowest kind of `AnswerTimes`. If there are other kinds, its extremes and their times follow. */
  readonly answers?: readonly [kind: number, extremes?: readonly number[], others?: Readonly<Record<string, unknown>>];
  readonly stragglers?: Readonly<Record<string, EncodedStep>>;
  readonly extras?: EncodedExtras;
}
export interface EncodedInterval extends Omit<Interval, 'books' | 'measurements'> {
  readonly books: Readonly<IterationCounts>;
  readonly measurements: EncodedMeasurements;
}

/** Returns an object with the counts that are above 0, in the order of `names`. */
export function countsOf<Name extends string>(
  names: readonly Name[],
  countOf: (name: Name) => number,
): Partial<Record<Name, number>> {
  const counts: Partial<Record<Name, number>> = {};
  for (const name of names) {
    const count = countOf(name);
    if (count > 0) counts[name] = count;
  }
  return counts;
}
