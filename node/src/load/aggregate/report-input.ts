import type { Course } from '../judge/course/index.ts';
import type { JudgedPlan, MeasuredRegion } from '../judge/thresholds/index.ts';
import type { RunState } from '../judge/index.ts';
import type { LoadCounts } from '../measure/measurements.ts';
import type { Reading } from '../measure/metrics/readings.ts';
import type { UsageSoFar } from '../measure/node-usage.ts';
import type { Timeline } from '../measure/timeline/timeline.ts';
import type { Assertion, DataSet, DataTable, FlowKey, Plan, Scenario, Step } from '../plan/plan.ts';
import type { Schedule } from '../plan/schedules.ts';
import type { LoadTerms } from '../schedule/types.ts';
import type {
  NodeReport,
  ResponseChange,
  RunEvent,
  RunReport,
  StepResponses,
  ScenarioReport,
  StepReport,
} from '../result/schema/report.ts';
import { rowsIn } from '../plan/flow.ts';
import type { TermsFrom } from './stages/planned-stages.ts';
import type { LostLoad } from '../result/schema/verdict-shapes.ts';

type Copied = 'missing' | 'stripeChanges' | 'loadChanges' | 'firedPerSecond' | 'endedPerSecond';

/** The input for a report. Standalone runs and clusters provide the same values, so that both get the same report. */
export interface ReportInput extends RunState, Pick<RunReport, 'setup' | 'teardown' | Copied> {
  /** The names of scenarios and steps, in the order of the measurements. A `Plan` has this shape. */
  readonly plan: Pick<JudgedPlan, 'thresholds' | 'monitoring'> &
    Partial<
      Pick<
        Plan,
        | 'load'
        | 'workers'
        | 'sets'
        | 'warnings'
        | 'metrics'
        | 'code'
        | 'baseline'
        | 'baselineThresholds'
        | 'splits'
        | 'defaultSplits'
      >
    > & {
      readonly scenarios: readonly ReportedScenario[];
      readonly tables?: readonly DataTable[];
    };
  /** The whole plan, if the run records what it really sends. */
  readonly observedPlan?: Plan;
  /** The most connections that several nodes had open in the same second. */
  readonly mostConnections?: number;
  /** Present if the run has finished, and its plan has `allowLost`. */
  readonly lostLoad?: LostLoad;
  /** The regions that the report lists as missing if they should have sent load and sent none. */
  readonly expectedRegions?: readonly string[];
  /** The texts of the thresholds that got no limit from a baseline. */
  readonly skippedThresholds?: readonly string[];
  /** What the queries of the plan have returned. Present once the run has finished. */
  readonly readings?: readonly Reading[];
  /** The position of the threshold that stopped the run. */
  readonly stoppedBy?: number;
  /** The arrivals planned up to the end or the stop, or all if the run never started. Null for closed models. */
  readonly planned: number | null;
  /** The number of virtual users, averaged over the run if it changed. Null for open models. */
  readonly users: number | null;
  /** Present if the plan `countsByLoad`. `planned` is then null if it is for any load, and `users` covers all. */
  readonly loads?: readonly ReportedLoad[];
  /** For each load, its terms under each stripe table. */
  readonly termsOfLoads?: readonly (readonly TermsFrom[])[];
  /** Never modify the measurements in this list: reports cache their computations by the identity of the list. */
  readonly regions: readonly MeasuredRegion[];
  readonly nodes: readonly ReportNode[];
  readonly timeline: Timeline;
  /** The steps' series, if `timeline` lacks them to keep the report small. The findings still need them. */
  readonly hiddenSteps?: Timeline['steps'];
  /** These two are set by `prepareReport`, which has already examined the timelines. */
  readonly course?: Course;
  readonly responses?: RunResponses;
  /** How many seconds all nodes have reported. The report omits later seconds, which would look like a drop in load. */
  readonly reportedSeconds: number;
  readonly events: readonly RunEvent[];
}

/** What answered the steps of a run. */
export interface RunResponses {
  /** For each step of the plan. */
  readonly steps: readonly (StepResponses | undefined)[];
  /** In the order of the plan. */
  readonly changes: readonly (ResponseChange & { readonly position: number })[];
}

export interface ReportedLoad {
  readonly schedule: Schedule;
  /** The rate or the users after all changes so far. */
  readonly terms: LoadTerms;
  /** The run times between which the load has been on so far. They are equal if it has not begun. */
  readonly fromMs: number;
  readonly toMs: number;
  /** As in `ReportInput`, but the users are averaged from `fromMs` to `toMs`. */
  readonly planned: number | null;
  readonly users: number | null;
}

/** Returns the load of the scenario at this position. A run without `loads` has one load, which is on throughout. */
export const loadOf = (
  { loads, run, users }: ReportInput,
  scenario: number,
): Partial<ReportedLoad> & Pick<ReportedLoad, 'fromMs' | 'toMs' | 'users'> =>
  loads?.find(({ schedule }) => schedule.scenarios.includes(scenario)) ?? { fromMs: 0, toMs: run.durationMs, users };

export interface ReportedScenario extends Pick<Scenario, 'name' | 'measured' | 'data' | 'sets' | FlowKey> {
  readonly steps: readonly ReportedStep[];
  readonly groups?: readonly { readonly name: string }[];
}

/** Returns the positions of the steps that belong to an iteration, unlike those of `onStart` and `onStop`. */
export function iterationSteps({ steps, onStart = [], onStop = [] }: ReportedScenario): readonly number[] {
  const ofUser = rowsIn([...onStart, ...onStop]);
  return [...steps.keys()].filter((step) => !ofUser.includes(step) && steps[step]!.kind !== 'resources');
}

/** Lists the data file and the data sets of a scenario whose rows are used only once. */
export const uniqueDataOf = (
  plan: ReportInput['plan'],
  { data, sets = [] }: ReportedScenario,
): readonly Pick<DataSet, 'table' | 'per' | 'hasFurtherRows'>[] =>
  [...(data ? [data] : []), ...sets.map((set) => plan.sets![set]!)].filter(({ strategy }) => strategy === 'unique');

export interface ReportedStep {
  readonly name: string;
  readonly kind?: Step['kind'];
  readonly stream?: unknown;
  readonly assertions?: readonly Assertion[];
  readonly extract?: Step['extract'];
  readonly thinkTime?: Step['thinkTime'];
}

export interface ReportNode extends Omit<NodeReport, 'countedMs' | 'usage' | 'recentUsage'> {
  readonly usage?: UsageSoFar;
  /** The node's part in each of `ReportInput.loads`. `lost` is null if the node lost nothing of that load. */
  readonly loads?: readonly (LoadCounts & Pick<NodeReport, 'lost'>)[];
  /** The number of the last interval counted, or -1. Intervals are counted without gaps. */
  readonly lastInterval: number;
  /** The iterations in flight at the end of its last interval. */
  readonly inFlight: number;
}

/** Replaces each step of the scenarios. `position` counts the steps of all scenarios, in the order of the plan. */
export function mapSteps(
  scenarios: readonly ScenarioReport[],
  change: (step: StepReport, position: number) => StepReport,
): readonly ScenarioReport[] {
  let position = 0;
  return scenarios.map((scenario) => ({ ...scenario, steps: scenario.steps.map((step) => change(step, position++)) }));
}
