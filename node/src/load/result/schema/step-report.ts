import type { ErrorCategory } from '../../plan/error-categories.ts';
import type { Phase } from '../../measure/phases.ts';
import type { StepCounts } from '../../measure/step-counters.ts';
import type { ComparisonBatch, Period } from './period-report.ts';
import type { Percentiles } from './times.ts';

export interface RegionReport {
  readonly region: string;
  readonly scenarios: readonly ScenarioReport[];
  /** The requests of all steps. Reports of older nodes lack it. */
  readonly totals?: Breakdown & {
    readonly requests: number;
    readonly failedRequests: number;
    readonly response: Percentiles;
  };
  /** The region over time. Omitted if it is the only one: the timeline of the run is the same. */
  readonly timeline?: readonly Period[];
}

export interface ScenarioReport {
  readonly name: string;
  readonly succeeded: number;
  readonly failed: number;
  readonly duration: Percentiles;
  readonly duringLoad?: DuringLoad;
  readonly steps: readonly StepReport[];
  /** In the order of the plan. Omitted if it has none. */
  readonly groups?: readonly GroupReport[];
}

/** A group or a repeated step. */
export interface GroupReport {
  readonly name: string;
  readonly succeeded: number;
  readonly failed: number;
  /** The total time of each pass, of either outcome, without think times. */
  readonly duration: Percentiles;
  readonly duringLoad?: DuringLoad;
}

/**
 * The requests, iterations or passes through a group that began while the load was on, whenever they ended. Divide them by
 * `run.durationMs` for a rate. Only runs with the third rules have it.
 */
export interface DuringLoad {
  /** Includes those that never ended. */
  readonly begun: number;
  readonly succeeded: number;
  /** Includes the steps that could not be built. */
  readonly failed: number;
  /** Only requests have these three. Each is omitted if there is nothing to count. */
  readonly statuses?: StepReport['statuses'];
  readonly errors?: StepReport['errors'];
  /** The events of streams that arrived while the load was on. */
  readonly events?: number;
}

export interface StepReport extends Readonly<StepCounts>, Breakdown, Features {
  readonly name: string;
  readonly requests: number;
  /** Includes `notBuilt`. */
  readonly failed: number;
  /** Responses by their HTTP status, or by the name of their gRPC status. */
  readonly statuses: Readonly<Record<string, number>>;
  readonly errors: Readonly<Partial<Record<ErrorCategory, number>>>;
  /** Why one of the requests failed, such as an untrusted certificate. Omitted if there is nothing to say. */
  readonly errorReasons?: Readonly<Partial<Record<ErrorCategory, string>>>;
  readonly assertions: {
    readonly passed: number;
    readonly failed: number;
    /** The assertions that failed, in the order of the plan. Omitted if none did. */
    readonly failures?: readonly AssertionFailure[];
  };
  readonly response: Percentiles;
  readonly service: Percentiles;
  readonly lateness: Percentiles;
  /**
   * Up to three failed requests for each cause, in the order of the causes. Omitted if there are none, and for the steps of
   * a region.
   */
  readonly examples?: readonly RequestExample[];
  /** The three slowest requests, slowest first. Omitted like `examples`. */
  readonly slowest?: readonly RequestExample[];
  /**
   * The step over time. Omitted if the plan has no other step, since the timeline of the run is the same then, and for
   * the steps of a region.
   */
  readonly timeline?: readonly Period[];
  /** Omitted like `timeline`. */
  readonly batches?: readonly ComparisonBatch[];
}

export interface AssertionFailure {
  /** The position of the assertion in its step, counted from 1. */
  readonly number: number;
  /** What the plan expects, as in `$.status is "active"`. */
  readonly expected: string;
  readonly failed: number;
  /** What one of the responses had instead. */
  readonly example: string;
}

/** What explains the figures of a step, a region or the run. A run without `rules` has none of it. */
export interface Breakdown {
  readonly duringLoad?: DuringLoad;
  /**
   * Steps that could not be built (`template_error`, `auth_error`). They count as failed but not as requests, so the
   * share of failures is failed / (requests + notBuilt). Omitted if there are none.
   */
  readonly notBuilt?: number;
  /**
   * The response times by outcome. Requests without an answer are among the failed ones. Omitted if `response` has no
   * failed request.
   */
  readonly outcomes?: { readonly succeeded: Percentiles; readonly failed: Percentiles };
  /** Where the time went. Leaves out the phases that no request had. */
  readonly phases?: Readonly<Partial<Record<Phase, PhaseReport>>>;
}

/**
 * The times of the requests that had the phase. Only those that opened a connection have `lookup`, `connect` and `tls`.
 * The percentiles are exact to 2.5 %.
 */
export interface PhaseReport extends Omit<Percentiles, 'p999'> {
  /** The mean over all requests, including those without this phase. These add up, so they can be stacked. */
  readonly perRequest: number;
}

/** What only some plans measure, in a step or in the whole run. Each is omitted if there is nothing to count. */
export interface Features {
  /** `requests` repeated a failed attempt, and `steps` needed at least one of them. Every attempt counts as a request. */
  readonly retries?: { readonly requests: number; readonly steps: number };
  /** Responses by version, `1.1` or `2`. Only if the plan has `config.httpVersion`; otherwise all are of version 1.1. */
  readonly httpVersions?: Readonly<Record<string, number>>;
  readonly stream?: {
    readonly events: number;
    /** Within one stream, from its first event on. Null if no stream had events at different times. */
    readonly eventsPerSecond: number | null;
    /** From the planned start of the request. A stream that timed out before any event is `unanswered`. */
    readonly firstEvent: Percentiles;
    readonly eventGap: Percentiles;
  };
  /** The time from a message to its answer is the response time of the step that receives it. */
  readonly webSocket?: {
    readonly messagesSent: number;
    readonly messagesReceived: number;
    /** Received messages that no step read before newer ones took their place. */
    readonly messagesDropped: number;
    readonly closeCodes: Readonly<Record<string, number>>;
  };
}

/** One request. All its texts come from outside and are masked, but not escaped. */
export interface RequestExample {
  /** The run time at which it was planned to start. */
  readonly atMs: number;
  /** Its response time, or the time until it failed or was given up. */
  readonly ms: number;
  readonly node: string;
  /** Omitted if there was no response, or if it has a `grpcStatus`. */
  readonly status?: number;
  /** Such as NOT_FOUND. Measurements keep its code as the `status`. */
  readonly grpcStatus?: string;
  /** Omitted if it succeeded, or was still unanswered at the end of the run. */
  readonly error?: ErrorCategory;
  /** Present if it timed out or was still unanswered at the end, so that `ms` is a lower bound. */
  readonly unanswered?: true;
  /** The trace id of its `traceparent` header, if it had one. */
  readonly traceId?: string;
  /** Up to 200 characters from its body (see `run.bodies`), with an ellipsis if it is cut. Not in `slowest`. */
  readonly body?: string;
}
