import type { Segment } from '../../../measure/during-load.ts';
import type { ScenarioMeasurements } from '../../../measure/measurements.ts';
import type { FlowKey } from '../../../plan/plan.ts';
import type { TimeLeft, NextRow } from '../runner-interface.ts';
import type { CompiledScenario } from '../compile.ts';
import type { ScenarioData } from '../values/data-source.ts';
import type { Random } from '../values/random.ts';
import type { UserState } from '../users/user-state.ts';
import type { Variables, VariableSources } from '../values/variables.ts';
import type { FlowObserver } from './observer.ts';
import type { SampleWriter, StepStart } from '../step-protocol.ts';
import type { ScenarioRecorder } from '../sent/scenario-recorder.ts';
import type { BackgroundReader } from '../reading/background-reader.ts';
import type { Clocks } from '../reading/reading-cost.ts';

export interface Sleeper {
  resume(nowMs: number): void;
  /** Returns whether it should resume at once, to end early. */
  isOutOfTime?(nowMs: number): boolean;
}

/** What iterations need from their runner. */
export interface FlowHost {
  readonly random: Random;
  readonly sources: VariableSources;
  readonly observer: FlowObserver | null;
  readonly samples: SampleWriter | null;
  /** Null if the reading of responses is not timed. */
  readonly clocks: Clocks | null;
  readonly background: BackgroundReader | null;
  /** Null until the runner winds down. */
  readonly timeLeft: TimeLeft | null;
  readonly nowMs: () => number;
  /** Returns the current run time. */
  readonly runMs: () => number;
  /** Returns the segment of the load in which rates count a step, group or iteration that begins now. */
  segmentOf(plannedMs: number, nowMs: number, scenario: number): Segment;
  /** Calls `resume` at `untilMs`, unless the run has ended by then. */
  sleep(sleeper: Sleeper, untilMs: number): void;
}

/** A scenario with its data, and where its results are recorded. */
export interface RunnableScenario extends CompiledScenario {
  /** Its position in the plan. */
  readonly index: number;
  readonly data: ScenarioData;
  readonly measured: ScenarioMeasurements;
  readonly recorder: ScenarioRecorder | null;
  /** For each step, the time of its slowest response in the earlier intervals. */
  readonly slowestUs: number[];
}

/** What the strands of an iteration share. A round of a parallel `forEach` has its own `variables` and `starts`. */
export interface IterationState {
  readonly host: FlowHost;
  readonly scenario: RunnableScenario;
  readonly user: number;
  readonly state: UserState;
  readonly variables: Variables;
  readonly nextRow: NextRow | undefined;
  readonly startedMs: number;
  /** The segment of the load in which the iteration began. */
  readonly segment: Segment;
  readonly progress: {
    /** The list of the scenario that is running. */
    flowKey: FlowKey;
    /** The number of actions since the iteration last waited. */
    actionsInARow: number;
    /** Whether one of its steps was still waiting for a response when the run ended. */
    isUnanswered: boolean;
    /** Whether it has gone on after a failed step. */
    hasContinued: boolean;
  };
  /** The starts of the steps that a `since` names, by row. Null until there is one. */
  starts: Map<number, StepStart> | null;
  /** Subtracts a wait from the duration of the iteration. */
  leaveOut(fromMs: number, toMs: number): void;
}
