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
  /** Present while a run waits after its load for the metrics of the target: for how much longer at most. */
  readonly metricsDueInMs?: number;
  /** Present while `tutti run` opens connections before the start, if that takes a while. */
  readonly openedConnections?: number;
  readonly iterations: Readonly<Record<'fired' | 'answered' | 'failed' | 'dropped' | 'inFlight', number>>;
  readonly requests: number;
  readonly failedRequests: number;
  /** The rate in the last second counted. 0 if no node that could send load is connected. */
  readonly iterationsPerSecond: number;
  /** The number of nodes that have a stripe and are connected, as seen by the leader. */
  readonly nodesFiring: number;
  /** The rate of the standby load that the cluster sends after the run. Absent if there is none. */
  readonly standbyPerSecond?: number;
  /** Present if the run goes on after all nodes have restarted within this time (CLUSTER_RESUME_WITHIN_SECS). */
  readonly resumesWithinMs?: number;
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
  /** Whether the leader's outputs, such as OTLP, have delivered the end of the run. Absent before the end, and without outputs. */
  readonly outputs?: { readonly done: boolean; readonly problems: readonly string[] };
  /** The live figures. Absent before the first second is counted, and after the run. */
  readonly recent?: RecentFigures;
  /** The work that a draining run waits for, besides `iterations.inFlight`. */
  readonly draining?: {
    /** The time until iterations in flight are abandoned. */
    readonly remainingMs: number;
    /** The nodes whose last measurements have not been counted yet. */
    readonly nodes: readonly string[];
  };
}

/**
 * The figures of the last five seconds that all nodes have reported, or of fewer seconds at the start. `inFlight` and
 * `waiting` are not averages here, but the numbers at the end of the last second.
 */
export interface RecentFigures extends RunPeriod {
  /** How long requests have been waiting without any response, rounded to seconds. 0 while the target responds. */
  readonly silentMs: number;
}

/** A run as the page and the terminal draw it. */
export interface LiveRun {
  readonly progress: RunProgress;
  /**
   * The result so far. It omits the large fields that nothing draws: the timelines of steps and regions, the scenarios
   * of regions, `firedPerSecond` and `endedPerSecond`. Its timeline ends with the last second that all nodes have
   * reported.
   */
  readonly report: RunReport;
  /** The last seconds of each step, by scenario and step in the order of the plan. Empty after the run. */
  readonly recentSteps: readonly (readonly (Period | null)[])[];
  /** The last seconds of each region, in the order of `report.regions`. Empty after the run. */
  readonly recentRegions: readonly (Period | null)[];
  /** The current load. If the load follows a curve, these are the highest values of the curve. */
  readonly load: {
    /** Iterations per second. Null for a closed model. */
    readonly ratePerSecond: number | null;
    /** Null for an open model. */
    readonly users: number | null;
    readonly durationMs: number;
    readonly hasCurve: boolean;
    /** Present if any load of the run follows timestamps, so that none can change. */
    readonly isFixed?: true;
    /** Whether the rate or the number of users is still as in the plan. */
    readonly isAsPlanned: boolean;
  };
}

/** The response to `GET /live`. A node builds it from its own replica, so it does not need a leader. */
export interface LiveView {
  /** The responding node. */
  readonly nodeId: string;
  /** Whether the server is `tutti run --open`, which has no members and no leader. */
  readonly isStandalone: boolean;
  /** Null while the node knows no leader. The run may then be out of date. */
  readonly leaderId: string | null;
  /** The members of the cluster, including the responding node. */
  readonly members: readonly {
    readonly id: string;
    readonly region: string | null;
    /** The origin of its API and page, as in `http://10.0.0.2:8080`. Null if unknown, and for the responding node. */
    readonly url: string | null;
    readonly connected: boolean;
  }[];
  /** The problems that need an operator's attention, as in `GET /health/cluster`. */
  readonly problems: readonly string[];
  /** The current run or the last one. Null if there has been none. */
  readonly run: LiveRun | null;
}
