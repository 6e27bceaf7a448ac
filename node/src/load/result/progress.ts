import type { Period, Rank, RunPeriod, RunReport } from './schema/report.ts';

/** Returns whether there is anything to stop: the run itself, or the standby load after it. */
export function isStoppable({ state, standbyPerSecond }: RunProgress): boolean {
  return (state !== 'finished' && state !== 'aborted') || standbyPerSecond !== undefined;
}

/** The progress of a run, as shown by `GET /run`, `tutti status` and the live display. Times are in milliseconds. */
export interface RunProgress {
  readonly runId: string;
  readonly state: string;
  readonly reason: string | null;
  readonly planHash: string;
  readonly planName: string | null;
  readonly tenant: string | null;
  readonly elapsedMs: number;
  readonly durationMs: number;
  /** Only if the plan has a fixed number of iterations. `percent` then counts them, and `durationMs` is only a cap. */
  readonly plannedIterations?: number;
  readonly percent: number;
  /** Present while the setup or the teardown runs. */
  readonly stage?: 'setup' | 'teardown';
  readonly iterations: {
    readonly fired: number;
    readonly answered: number;
    readonly failed: number;
    readonly dropped: number;
    readonly inFlight: number;
  };
  readonly requests: number;
  readonly failedRequests: number;
  /** The rate in the last second counted. 0 if no node that could send load is connected. */
  readonly iterationsPerSecond: number;
  /** The number of nodes that have a stripe and are connected, as seen by the leader. */
  readonly nodesFiring: number;
  /** The rate of the standby load that the cluster sends after the run. Absent if there is none. */
  readonly standbyPerSecond?: number;
  readonly responseMsP50: number | null;
  readonly responseMsP99: number | null;
  /** The percentiles that are lower bounds, as in `Percentiles`. */
  readonly responseAtLeast?: readonly Rank[];
  readonly nodes: readonly {
    readonly node: string;
    readonly region: string;
    readonly acknowledged: boolean;
    readonly lastInterval: number;
    readonly inStripes: boolean;
  }[];
  /** The figures of now. Absent before the first second is counted, after the run, and from older nodes. */
  readonly recent?: RecentFigures;
  /** What the run waits for in the state `draining`, besides `iterations.inFlight`. Absent from older nodes. */
  readonly draining?: {
    /** The time until iterations in flight are abandoned. */
    readonly remainingMs: number;
    /** The nodes whose last measurements have not been counted yet. */
    readonly nodes: readonly string[];
  };
}

/**
 * The last five seconds that all nodes have reported, or fewer at the start. `inFlight` and `waiting` are not averages
 * here, but the numbers at the end of the last second.
 */
export interface RecentFigures extends RunPeriod {
  /** For how long requests have been waiting without a single response, in whole seconds. 0 while the target answers. */
  readonly silentMs: number;
}

/** What the page and the terminal draw. */
export interface LiveRun {
  readonly progress: RunProgress;
  /**
   * The result so far, without what is large and not drawn: the timelines of steps and regions, the scenarios of
   * regions, `firedPerSecond` and `endedPerSecond`. Its timeline ends with the last second that all nodes have reported.
   */
  readonly report: RunReport;
  /** The last seconds of each step, by scenario and step in the order of the plan. Empty after the run. */
  readonly recentSteps: readonly (readonly (Period | null)[])[];
  /** The last seconds of each region, in the order of `report.regions`. Empty after the run. */
  readonly recentRegions: readonly (Period | null)[];
  /** The load in force. If it follows a curve, these are its highest values. */
  readonly load: {
    /** Iterations per second. Null for a closed model. */
    readonly ratePerSecond: number | null;
    /** Null for an open model. */
    readonly users: number | null;
    readonly durationMs: number;
    readonly hasCurve: boolean;
    /** Whether the rate or the users are those of the plan. Missing in the answers of earlier releases. */
    readonly isAsPlanned?: boolean;
  };
}

/** The answer to `GET /live`. A node answers from its own replica, so it answers at once, even without a leader. */
export interface LiveView {
  /** The node that answers. */
  readonly nodeId: string;
  /** Whether `tutti run --open` answers. It has no members and no leader. */
  readonly isStandalone: boolean;
  /** Whether requests that change something need the API token. */
  readonly needsToken: boolean;
  /** Null while the node knows no leader. The run may then be out of date. */
  readonly leaderId: string | null;
  /** The members of the cluster, including the node that answers. */
  readonly members: readonly {
    readonly id: string;
    readonly region: string | null;
    /** The origin of its API and page, such as `http://10.0.0.2:8080`. Null if unknown, and for the node that answers. */
    readonly url: string | null;
    readonly connected: boolean;
  }[];
  /** What needs an operator's attention, as in `GET /health/cluster`. */
  readonly problems: readonly string[];
  /** The current run or the last one. Null if there has been none. */
  readonly run: LiveRun | null;
}
