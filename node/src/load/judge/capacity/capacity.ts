import type { GaugeValues, Percentiles } from '../../result/schema/report.ts';

/** The limits of a search. Rates are iterations per second. */
export interface SearchLimits {
  readonly minPerSecond: number;
  readonly maxPerSecond: number;
  /** What the plan's `auth` allows. Present if that has lowered `maxPerSecond`. */
  readonly maxRequestsPerSecond?: number;
  readonly durationMs: number;
}

/** A run that the search asks for. A `probe` is a short run at the lowest rate that checks for recovery. */
export interface PlannedRun {
  readonly purpose: 'search' | 'confirm' | 'probe';
  readonly ratePerSecond: number;
  readonly durationMs: number;
  /** The time without load before the run. */
  readonly pauseMs: number;
}

/** One run of a search, and what it showed. */
export interface SearchRun extends PlannedRun {
  readonly runId: string;
  /**
   * - held, failed: the target held the rate, or did not. A probe holds if the target has recovered.
   * - generators, workers: the rate was not sent, because of the generators or the plan's in-flight limit.
   * - lost: load or measurements are missing, so the run has to be repeated.
   * - unclear: the run was too short to tell, so it has to be repeated for longer.
   * - stopped, aborted: the search cannot go on.
   */
  readonly result: 'held' | 'failed' | 'generators' | 'workers' | 'lost' | 'unclear' | 'stopped' | 'aborted';
  /** Why the rate did not hold, as a clause such as "requests piled up". */
  readonly reason: string | null;
  /** For how long the load was sent. An overloaded run ends before `durationMs`. */
  readonly sentMs: number;
  readonly requestsPerSecond: number;
  readonly failedShare: number;
  readonly response: Percentiles;
  readonly service: Percentiles;
  /** The values of the gauges after the warm-up. Omitted if no gauge has values, and for a probe. */
  readonly gauges?: readonly GaugeValues[];
}

export interface Conclusion {
  /**
   * - found: `held` is confirmed, and the target failed at `limit`, at most 5 % above it.
   * - max: the highest allowed rate held. none: the lowest rate failed.
   * - notRecovered, unstable: the target stayed slow after an overload, or the runs kept contradicting each other.
   * - Any other value is the result of the run that ended the search.
   */
  readonly outcome:
    | 'found'
    | 'max'
    | 'none'
    | 'notRecovered'
    | 'unstable'
    | Exclude<SearchRun['result'], 'held' | 'failed' | 'unclear'>;
  /** Why the search ended early. */
  readonly reason: string | null;
  /** The run at the highest rate that held. */
  readonly held: SearchRun | null;
  /** The run at the lowest rate that did not hold. */
  readonly limit: SearchRun | null;
}

/** The result of `tutti capacity`. */
export interface Capacity extends Conclusion, SearchLimits {
  readonly schema: 'tutti.capacity/1';
  readonly planName: string | null;
  readonly target: string;
  readonly profile?: string;
  /** How the arrivals of the raised load were spaced. */
  readonly arrivals: 'even' | 'random';
  /** Present if the plan has several loads. All rates and times of the result are those of the raised load. */
  readonly loads?: {
    readonly raised: string;
    readonly background: readonly { readonly name: string; readonly load: string }[];
    /** The loads that the plan never runs together with the raised load. */
    readonly leftOut: readonly string[];
  };
  /** The thresholds that each run had to meet. */
  readonly thresholds: readonly string[];
  /** Present if the values of the plan's `monitoring` come too late to wait for them, and no threshold needs them. */
  readonly skippedMonitoring?: { readonly delayMs: number };
  /** What the metrics of the first run lack, such as a resolution that suits the length of a run. Omitted if nothing. */
  readonly metricNotes?: readonly string[];
  /** In chronological order. */
  readonly runs: readonly SearchRun[];
}
