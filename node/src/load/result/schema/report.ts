import type { ErrorCategory } from '../../plan/error-categories.ts';
import type { Connections, IterationReport, NodeReport } from './node-report.ts';
import type { ComparisonBatch, RunEvent, RunPeriod, Stall, WithoutMajority } from './period-report.ts';
import type { Breakdown, Features, RegionReport, ScenarioReport } from './step-report.ts';
import type { Bins, Percentiles } from './times.ts';

export type * from './node-report.ts';
export type * from './period-report.ts';
export type * from './step-report.ts';
export * from './times.ts';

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
    /** Only if the plan has a fixed number of iterations. `plannedDurationMs` is then only a cap, by default of 24 days. */
    readonly plannedIterations?: number;
    /** The load of the plan in words, such as "ramp from 10 to 200 iterations/s". Reports of older nodes lack it. */
    readonly load?: string;
    /** The base URL of the plan, without credentials. Reports of older nodes lack it. */
    readonly target?: string;
    /** Why the run ended: completed, stopped, or the reason for an abort. Null while it is in progress. */
    readonly ended: string | null;
    /**
     * The rules by which the run was counted. Omitted for the first ones, which apply if a node of an earlier release was
     * a member when the run was submitted: the times then leave out requests without an answer, `requests` includes the
     * steps that could not be built, and there are no outcomes, phases, examples or stalls. Before the third rules, there is
     * no `duringLoad`, and rates include what began after the end of the load.
     */
    readonly rules?: 2 | 3;
    /**
     * Whether examples have the start of their body. `shown`: the plan has `config.showBodies`. `terminal`: it has not, and
     * this is the report that `tutti run` prints. Omitted with `rules`.
     */
    readonly bodies?: 'shown' | 'terminal' | 'withheld';
  };
  readonly verdict: Verdict;
  /** These are omitted if the plan has none. Their requests are in none of the figures. */
  readonly setup?: HookReport;
  readonly teardown?: HookReport;
  /** In the order of the plan. Omitted if it has none. */
  readonly thresholds?: readonly ThresholdReport[];
  /** Only after a run whose load grew. Reports of older nodes lack it. */
  readonly held?: HeldLoad;
  /** The scenarios that did not reach a steady load, because the run was too short. Omitted if there are none. */
  readonly tooShortFor?: readonly string[];
  readonly totals: Breakdown &
    Features & {
      readonly requests: number;
      /** Includes `notBuilt`. */
      readonly failedRequests: number;
      /** The requests that began while the load was on, divided by `run.durationMs`. */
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
      readonly batches?: readonly ComparisonBatch[];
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

/** The highest rate that the target held under a growing load (docs/reference/capacity.md). */
export interface HeldLoad {
  /** Iterations per second. Null if no rate held; only `limit` is then present. */
  readonly ratePerSecond: number | null;
  readonly requestsPerSecond?: number;
  /** The virtual users at that time. Omitted for open models. */
  readonly users?: number;
  /** The part of the run in which it held. */
  readonly fromMs?: number;
  readonly toMs?: number;
  /** What went wrong under more load. Omitted if nothing did. */
  readonly limit?: Overload;
}

/** Why a rate did not hold. */
export interface Overload {
  readonly cause: 'failures' | 'growth' | 'drops' | 'threshold';
  /** A clause such as "response times kept growing". */
  readonly text: string;
}

/** How the setup or the teardown went. */
export interface HookReport {
  readonly state: 'pending' | 'running' | 'succeeded' | 'failed' | 'skipped';
  readonly node?: string;
  readonly durationMs?: number;
  /** Why it failed or was skipped, as a clause such as "node b was lost". */
  readonly reason?: string;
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
 * Says how far the measurements can be trusted (docs/reference/thresholds.md, "The verdict"):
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
  /**
   * Present if a run is generator-limited only because as many iterations as allowed were in flight, or only because its
   * target stalled.
   */
  readonly limitedBy?: 'inFlight' | 'stall';
  /** Delays that do not count against the run. Omitted if there are none. */
  readonly notes?: readonly string[];
}
