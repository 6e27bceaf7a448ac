import type { Assertion, DataTable, Plan, Scenario, Step } from '../../plan/plan.ts';
import type { UsageSoFar } from '../../measure/node-usage.ts';
import type { NodeReport, RunEvent, RunReport } from '../schema/report.ts';
import type { JudgedPlan } from '../../judge/thresholds/sample.ts';
import type { MeasuredRegion } from '../../judge/thresholds/windows.ts';
import type { Timeline } from '../../measure/timeline/timeline.ts';
import type { OutOfContact } from '../../judge/verdict-input.ts';

type Copied = 'missing' | 'withoutMajority' | 'stripeChanges' | 'loadChanges' | 'firedPerSecond' | 'endedPerSecond';

/** The input for a report. Standalone runs and clusters provide the same values, so that both get the same report. */
export interface ReportInput extends Pick<RunReport, 'run' | 'setup' | 'teardown' | Copied> {
  /** The names of scenarios and steps, in the order of the measurements. A `Plan` has this shape. */
  readonly plan: Pick<JudgedPlan, 'thresholds'> &
    Partial<Pick<Plan, 'load' | 'workers'>> & {
      readonly scenarios: readonly {
        readonly name: string;
        readonly steps: readonly ReportedStep[];
        readonly groups?: readonly { readonly name: string }[];
        readonly data?: Scenario['data'];
      }[];
      readonly tables?: readonly DataTable[];
    };
  /** Whether the run has no cluster. */
  readonly isStandalone?: boolean;
  /** The most connections that several nodes had open in the same second. */
  readonly mostConnections?: number;
  /** The position of the threshold that stopped the run. */
  readonly stoppedBy?: number;
  /** Whether all measurements have arrived. The counts must then add up. */
  readonly settled: boolean;
  /**
   * Whether the run was aborted before its start. It then sent no load, and all planned iterations count as not fired.
   */
  readonly neverBegan: boolean;
  /** The number of connected nodes that send load. Null if no run is in progress, or if the number is unknown. */
  readonly nodesFiring: number | null;
  /** Only the end of the run settles what these nodes have lost, but the verdict so far must not call that valid. */
  readonly outOfContact?: readonly OutOfContact[];
  /**
   * The number of arrivals planned up to the end or the stop, computed from the schedule. If the run never started,
   * this covers the whole plan. Null for closed models.
   */
  readonly planned: number | null;
  /** The number of virtual users, averaged over the run if it changed. Null for open models. */
  readonly users: number | null;
  /** The measurements in the same list must not change, because reports of it share what is computed from them. */
  readonly regions: readonly MeasuredRegion[];
  readonly nodes: readonly ReportNode[];
  readonly timeline: Timeline;
  /** The seconds that all nodes have reported. Later ones would look like a drop of the load, so they are left out. */
  readonly reportedSeconds: number;
  readonly events: readonly RunEvent[];
}

export interface ReportedStep {
  readonly name: string;
  readonly assertions?: readonly Assertion[];
  readonly thinkTime?: Step['thinkTime'];
}

export interface ReportNode extends Omit<NodeReport, 'countedMs' | 'usage' | 'recentUsage'> {
  readonly usage?: UsageSoFar;
  /** The number of the last interval counted, or -1. Intervals are counted without gaps. */
  readonly lastInterval: number;
  /** The iterations in flight at the end of its last interval. */
  readonly inFlight: number;
}
