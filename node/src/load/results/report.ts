import type { ErrorCategory } from '../plan/error-categories.ts';
import type { IterationCounts } from './iteration-counts.ts';
import type { Phase } from './phases.ts';
import type { StepCounts } from './step-counters.ts';

/**
 * The result of a run, from `GET /result`, `tutti result --json` and `tutti run`. It is the same for standalone runs
 * and clusters. Times are in milliseconds, with fractions.
 */
export interface RunReport {
  readonly schema: 'tutti.report/1';
  readonly run: {
    readonly id: string;
    readonly planHash: string;
    /** The id of the submission, for instance `gs://bucket/object#generation`. Null without a cluster. */
    readonly submission: string | null;
    readonly planName: string | null;
    readonly tenant: string | null;
    readonly state: string;
    readonly startedAt: string | null;
    /**
     * The duration of the planned load: the whole plan, or the time up to the stop. While the run is in progress, the
     * time measured so far.
     */
    readonly durationMs: number;
    /** The duration of the whole plan, even if the run ended earlier. */
    readonly plannedDurationMs: number;
    /** The load of the plan in words, such as "ramp from 10 to 200 iterations/s". Reports of older nodes lack it. */
    readonly load?: string;
    /** The base URL of the plan, without credentials. Reports of older nodes lack it. */
    readonly target?: string;
    /** Why the run ended: completed, stopped, or the reason for an abort. Null while it is in progress. */
    readonly ended: string | null;
    /**
     * The rules by which the run was counted. Omitted for the first ones, which apply if a node of an earlier release was
     * a member when the run was submitted: the times then leave out requests without an answer, `requests` includes the
     * steps that could not be built, and there are no outcomes, phases, examples or stalls.
     */
    readonly rules?: 2;
    /**
     * Whether examples have the start of their body. `shown`: the plan has `config.showBodies`. `terminal`: it has not, and
     * this is the report that `tutti run` prints. Omitted with `rules`.
     */
    readonly bodies?: 'shown' | 'terminal' | 'withheld';
  };
  readonly verdict: Verdict;
  /** In the order of the plan. Omitted if it has none. */
  readonly thresholds?: readonly ThresholdReport[];
  readonly totals: Breakdown & {
    readonly requests: number;
    /** Includes `notBuilt`. */
    readonly failedRequests: number;
    readonly requestsPerSecond: number;
    readonly iterations: number;
    readonly failedIterations: number;
    /**
     * Requests that were sent again, because the target had closed the kept-alive connection and the method is
     * idempotent.
     */
    readonly resent: number;
    /** The number of redirects followed. `requests` does not count the requests that they caused. */
    readonly redirects: number;
    readonly bytesSent: number;
    readonly bytesReceived: number;
    readonly response: Percentiles;
    readonly service: Percentiles;
    readonly lateness: Percentiles;
    readonly errors: Readonly<Partial<Record<ErrorCategory, number>>>;
    /** Why one of the requests failed, such as an untrusted certificate. Omitted if there is nothing to say. */
    readonly errorReasons?: Readonly<Partial<Record<ErrorCategory, string>>>;
    /** How the response times of the whole run are distributed. Reports of older nodes lack it. */
    readonly histogram?: Bins;
    /** The connections of all nodes that report their `usage`. Omitted if none does. */
    readonly connections?: Connections;
  };
  readonly scenarios: readonly ScenarioReport[];
  /** The same measurements by region. A single element if all nodes share a region. */
  readonly regions: readonly RegionReport[];
  readonly books: IterationReport;
  readonly nodes: readonly NodeReport[];
  /**
   * Listed members that were not connected when the run started, by id or address. Those that joined later are also in
   * `nodes`.
   */
  readonly missing: readonly string[];
  readonly withoutMajority: readonly WithoutMajority[];
  readonly stripeChanges: readonly { readonly fromMs: number; readonly reason: string }[];
  /**
   * The changes of the load during the run, with the new values. Each change is also in `stripeChanges`. Times are run
   * times.
   */
  readonly loadChanges: readonly {
    readonly fromMs: number;
    /** Null for a closed model. */
    readonly ratePerSecond: number | null;
    /** The users, or the maximum number of iterations in flight. If null, the rate determines it. */
    readonly workers: number | null;
    readonly durationMs: number;
  }[];
  readonly firedPerSecond: readonly number[];
  readonly endedPerSecond: readonly number[];
  /** The run over time. Reports of older nodes lack it. */
  readonly timeline?: readonly RunPeriod[];
  /** What happened to the run, in the order of time. Reports of older nodes lack it. */
  readonly events?: readonly RunEvent[];
  /** In the order of time. Omitted if there are none. */
  readonly stalls?: readonly Stall[];
}

/** A time in which at least a tenth of the requests got no answer for much longer than usual. */
export interface Stall {
  readonly fromMs: number;
  readonly toMs: number;
  /** The longest that a request had waited by then. */
  readonly longestWaitMs: number;
}

/** What explains the figures of a step, a region or the run. A run without `rules` has none of it. */
export interface Breakdown {
  /**
   * Steps that could not be built (`template_error`). They count as failed but not as requests, so the share of failures
   * is failed / (requests + notBuilt). Omitted if there are none.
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

/** One request. All its texts come from outside and are masked, but not escaped. */
export interface RequestExample {
  /** The run time at which it was planned to start. */
  readonly atMs: number;
  /** Its response time, or the time until it failed or was given up. */
  readonly ms: number;
  readonly node: string;
  /** Omitted if there was no response. */
  readonly status?: number;
  /** Omitted if it succeeded, or was still unanswered at the end of the run. */
  readonly error?: ErrorCategory;
  /** Present if it timed out or was still unanswered at the end, so that `ms` is a lower bound. */
  readonly unanswered?: true;
  /** The trace id of its `traceparent` header, if it had one. */
  readonly traceId?: string;
  /** Up to 200 characters from its body (see `run.bodies`), with an ellipsis if it is cut. Not in `slowest`. */
  readonly body?: string;
}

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
 * Response times in bins of equal width on a logarithmic scale. `counts[i]` belongs to the bin `first + i`, and bin `n`
 * holds the times from 2^(n / 4) to 2^((n + 1) / 4) microseconds (`binStartMs`).
 */
export interface Bins {
  readonly first: number;
  readonly counts: readonly number[];
}

/** Returns the shortest response time of a bin, which is also where the bin before it ends. */
export const binStartMs = (bin: number): number => 2 ** (bin / 4) / 1_000;

export interface RunEvent {
  readonly atMs: number;
  readonly kind: 'nodeLost' | 'nodeJoined' | 'leaderElected' | 'noMajority' | 'loadChanged' | 'stopped';
  /** A sentence without a full stop, such as "the load changed: 50/s to 80/s". */
  readonly text: string;
}

/** A condition of the plan on the merged result. */
export interface ThresholdReport {
  /** The condition in the words of the plan, as in `responseTime p95 < 500ms (step Log in)`. */
  readonly text: string;
  /** The unit of `limit` and `actual`. A share is a fraction of 1. */
  readonly unit: 'ms' | 'count' | 'share' | 'perSecond';
  readonly limit: number;
  /** Null if nothing was measured. */
  readonly actual: number | null;
  /**
   * Present if `actual` falls among requests without an answer. It is then a lower bound, and fails every upper limit.
   * A mean is one if it includes any, and fails if they are more than 1 %.
   */
  readonly atLeast?: true;
  /**
   * Present if the threshold passes only thanks to failed requests. It is the value of the successful ones alone, or null
   * if there are none.
   */
  readonly withoutFailed?: number | null;
  /** Null if there is nothing to judge: the run has not reached the time window, or it ended before. */
  readonly passed: boolean | null;
  /** Present if the threshold counts failures, and covers a step that has some. */
  readonly judgesFailures?: boolean;
  /** Present if the run was stopped because this threshold failed (`abortOnFail`). */
  readonly stoppedRun?: boolean;
}

/**
 * Says how far the measurements can be trusted (docs/plan.md, "The verdict"):
 *
 * - valid: the load was sent as planned. In a stopped run, this applies up to the stop.
 * - running: the run is in progress, and nothing has gone wrong yet.
 * - generator-limited: the generators could not keep up with the schedule.
 * - degraded: part of the load or of the measurements is missing.
 * - aborted: the run ended before its start, so there are no measurements.
 */
export interface Verdict {
  readonly kind: 'valid' | 'running' | 'generator-limited' | 'degraded' | 'aborted';
  readonly reasons: readonly string[];
  /** Present if a run is generator-limited only because as many iterations as allowed were in flight. */
  readonly limitedBy?: 'inFlight';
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

/** If `count` is 0, all values are 0, because JSON has no NaN. */
export interface Percentiles {
  readonly count: number;
  readonly min: number;
  readonly mean: number;
  readonly p50: number;
  readonly p90: number;
  readonly p95: number;
  readonly p99: number;
  readonly p999: number;
  readonly max: number;
  /**
   * How many of `count` got no answer: they timed out, or were still unanswered at the end. They count with the time that
   * they waited. Omitted if there are none.
   */
  readonly unanswered?: number;
  /** The values that fall among those requests, and so are lower bounds. Omitted with `unanswered`. */
  readonly atLeast?: readonly Rank[];
}

export type Rank = 'min' | 'p50' | 'p90' | 'p95' | 'p99' | 'p999' | 'max';

export interface ScenarioReport {
  readonly name: string;
  readonly succeeded: number;
  readonly failed: number;
  readonly duration: Percentiles;
  readonly steps: readonly StepReport[];
}

export interface StepReport extends Readonly<StepCounts>, Breakdown {
  readonly name: string;
  readonly requests: number;
  /** Includes `notBuilt`. */
  readonly failed: number;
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

export interface IterationReport extends Readonly<IterationCounts> {
  /**
   * The number of arrivals planned up to the end of the run or its stop. If the run never started, this covers the
   * whole plan. Null for closed load models.
   */
  readonly planned: number | null;
  /** The total time of all users, of which `heldUserMs` is a part: users times duration. Null for open load models. */
  readonly plannedUserMs: number | null;
  readonly unanswered: number;
  /** Whether the counts add up. If not, the run has not ended, or tutti has a bug. */
  readonly balanced: boolean;
}

export interface NodeReport {
  readonly node: string;
  readonly session: string;
  readonly region: string;
  /** The number of intervals counted. They continue after the end of the load while iterations are in flight. */
  readonly intervals: number;
  /** How much of the run the measurements of this node cover, at most `run.durationMs`. */
  readonly countedMs: number;
  /** `aborted` means that the run ended before this node's last interval; `lost` shows what is missing. */
  readonly state: 'finished' | 'running' | 'lost' | 'aborted';
  readonly lost: { readonly fromMs: number; readonly toMs: number; readonly arrivals: number | null } | null;
  /**
   * The data files whose rows are used only once (strategy `unique`), if the node was lost. No other node uses the rows
   * that it had. `atMost` is their number, or null for virtual users, where it is unknown.
   */
  readonly lostRows?: readonly { readonly file: string; readonly atMost: number | null }[];
  readonly clockErrorMs: number | null;
  readonly startedLateMs: number | null;
  /** The counts of this node. They do not include `lost.arrivals`, which were lost with the node itself. */
  readonly books: Readonly<IterationCounts>;
  /** What its generators used. Omitted for older nodes. */
  readonly usage?: UsageReport;
  /** The same for its last second, while it is running and its measurements arrive. */
  readonly recentUsage?: UsageReport;
}

/** What the generators of a node used of their machine. The first three times are added up over the generators. */
export interface UsageReport {
  readonly generators: number;
  readonly elapsedMs: number;
  /** Processor time. A generator can use about one core, so `cpuMs / elapsedMs` tells how busy they were. */
  readonly cpuMs: number;
  /** The time in which a generator had more work than it could do. */
  readonly saturatedMs: number;
  /** The cores that the planned load would have kept fully busy in its hardest second. */
  readonly peakDemandCores: number;
  /** How long due work waited for the event loop of a generator. */
  readonly loopDelay: { readonly mean: number; readonly max: number };
  /** Responses that may have lain unread for more than 100 ms. */
  readonly readLate: number;
  /** The part of `books.dropped` that a generator was too far behind to send. */
  readonly shed: number;
  /** The virtual users that were still waiting for a busy generator to start them when the run ended. */
  readonly usersNotStarted: number;
  /** Requests that waited for a connection, because the machine had no file descriptor or port for another. */
  readonly waitedForSocket: number;
  readonly connections: Connections;
}

export interface Connections {
  readonly opened: number;
  /** The most that were open in the same second. */
  readonly mostOpen: number;
}
