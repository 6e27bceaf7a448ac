import type { Reading } from '../../load/measure/metrics/readings.ts';
import type { IntervalCounts } from '../../load/aggregate/counting.ts';
import type { EncodedRegion } from '../../load/aggregate/regions.ts';
import type { Hook } from '../../load/aggregate/setup-teardown.ts';
import type { NodeUsage } from '../../load/measure/node-usage.ts';
import type { Plan } from '../../load/plan/plan.ts';
import type { BlockRequest } from '../../load/schedule/blocks.ts';
import type { LoadEnd, LoadTerms } from '../../load/schedule/types.ts';
import type { Visits } from '../../load/schedule/visits.ts';
import type { Journal } from './journal.ts';
import type {
  Acknowledgement,
  AgentRef,
  DrainOrder,
  HookOutcome,
  HostsState,
  StartInstant,
  StartQuality,
  Run,
} from './state.ts';

/**
 * Every change to the replicated state. Only the leader's coordinator proposes commands. `term` is that leader's term:
 * the reducer refuses a command whose log entry has another term (fencing).
 */
export type Command = {
  readonly term: number;
  /** The log format that a reader needs (formats.ts). `encodeCommand` sets it. */
  readonly format?: number;
} & CommandBody;

export type CommandBody =
  | {
      readonly kind: 'submitRun';
      readonly runId: string;
      readonly submissionId: string;
      /** The name under which the decision on the plan is kept, or null if a client submitted the plan. */
      readonly source: string | null;
      readonly planText: string;
      /**
       * The plan as the leader parsed it. No other node parses the text, since another version might read it
       * differently.
       */
      readonly plan: Plan;
      /** The version of the counting rules. Omitted for the first version. */
      readonly rules?: NonNullable<Run['rules']>;
      readonly hasPassedValues?: true;
      readonly label?: string;
      readonly expectedRegions?: readonly string[];
      readonly skippedThresholds?: readonly string[];
      readonly planHash: string;
      readonly expected: readonly AgentRef[];
      readonly missing: readonly string[];
      readonly submittedAtUnixMs: number;
    }
  /** Records why the leader got no plan to run from the shared source. A null `reason` clears the problem. */
  | {
      readonly kind: 'noteSource';
      readonly source: string;
      readonly reason: string | null;
      /** Whether a changed plan waits for the current run to end. */
      readonly isWaiting: boolean;
    }
  /** Appends the records to the journal, and replaces its marks. */
  | ({ readonly kind: 'changeJournal' } & Journal)
  /** Tells these agents to power off their machines. No run starts with one of them afterwards. */
  | { readonly kind: 'sleep'; readonly agents: readonly AgentRef[] }
  /** Replaces everything that the cluster keeps about its hosts. */
  | { readonly kind: 'setHosts'; readonly hosts: HostsState }
  | { readonly kind: 'acknowledge'; readonly runId: string; readonly acknowledgement: Acknowledgement }
  /** Discards the acknowledgements and starts another attempt with the agents in `expected`. */
  | {
      readonly kind: 'retryPrepare';
      readonly runId: string;
      readonly attempt: number;
      readonly expected: readonly AgentRef[];
    }
  /** Only a run's first command of this kind takes effect. `slots` becomes the first stripe table. */
  | {
      readonly kind: 'scheduleStart';
      readonly runId: string;
      readonly start: StartInstant;
      readonly startedAtUnixMs: number;
      readonly sourceStartUnixMs?: number;
      readonly slots: readonly string[];
      readonly horizonMs: number;
    }
  | { readonly kind: 'markRunning'; readonly runId: string }
  /** `runMs` is the run time at which the leader proposes the command. */
  | { readonly kind: 'extendHorizon'; readonly runId: string; readonly horizonMs: number; readonly runMs: number }
  /** Takes effect at the horizon that is current when the command is applied. */
  | {
      readonly kind: 'assignStripes';
      readonly runId: string;
      readonly slots: readonly string[];
      readonly reason: string;
    }
  /** From `fromMs` on, gives the stripe of `agent`, which is shutting down, to `heir`. Both are agent keys. */
  | {
      readonly kind: 'handOver';
      readonly runId: string;
      readonly agent: string;
      readonly heir: string;
      readonly fromMs: number;
      readonly reason: string;
    }
  /**
   * Applies a plan that differs from the run's plan only in its load. The new load takes effect at the horizon that is
   * current when the command is applied.
   */
  | {
      readonly kind: 'changeLoad';
      readonly runId: string;
      readonly submissionId: string;
      readonly source: string | null;
      readonly planHash: string;
      readonly terms: LoadTerms;
      readonly otherTerms?: readonly LoadTerms[];
    }
  | {
      readonly kind: 'countIntervals';
      readonly runId: string;
      readonly intervals: readonly CountedInterval[];
      /** The measurements of these intervals, merged by second and region (reducer/count-intervals.ts). */
      readonly regions: readonly EncodedRegion[];
    }
  /** Begin and end a hook (the setup or the teardown). For each hook, only the first command of each kind counts. */
  | { readonly kind: 'beginOnce'; readonly runId: string; readonly part: Hook; readonly agent: AgentRef }
  | { readonly kind: 'endOnce'; readonly runId: string; readonly part: Hook; readonly outcome: HookOutcome }
  /** Answers an agent's request for fixed iterations or unique rows. `number` counts its requests to the pool, from 1. */
  | {
      readonly kind: 'dealIterations';
      readonly runId: string;
      readonly agent: AgentRef;
      readonly number: number;
      /** Absent for pool 0. */
      readonly pool?: number;
      readonly request: BlockRequest;
    }
  /** Records what has changed about an agent's visits. `number` counts its reports, from 1. */
  | {
      readonly kind: 'reportVisits';
      readonly runId: string;
      readonly agent: AgentRef;
      readonly number: number;
      readonly report: Visits;
    }
  /** Frees the users that have left these agents up to `asOfMs`, because the agents cannot be reached. */
  | {
      readonly kind: 'giveUpVisits';
      readonly runId: string;
      readonly agents: readonly AgentRef[];
      readonly asOfMs: number;
    }
  /** Ends a load that others wait for, which gives them their start. `silent` are the agents that cannot report. */
  | { readonly kind: 'endLoad'; readonly runId: string; readonly end: LoadEnd; readonly silent: readonly string[] }
  | { readonly kind: 'beginDraining'; readonly runId: string; readonly stop: DrainOrder }
  /** Ends the run. The reducer records what is missing for every agent whose last interval was not counted. */
  | { readonly kind: 'finishRun'; readonly runId: string; readonly readings?: readonly Reading[] }
  | { readonly kind: 'abortRun'; readonly runId: string; readonly reason: string }
  /** Stops the standby load after a finished run. */
  | { readonly kind: 'endStandby'; readonly runId: string }
  /** Makes each step of the run's time series cover this many seconds, twice as many as before. */
  | { readonly kind: 'widenSteps'; readonly runId: string; readonly secondsPerStep: number };

/**
 * An interval's identity and iteration counts. Each interval, identified by run, node, session and number, is counted
 * at most once.
 */
export interface CountedInterval extends IntervalCounts {
  readonly agent: AgentRef;
  readonly start: StartQuality | null;
  /** The logs of early releases lack it. */
  readonly usage?: NodeUsage;
  /** The run time at which a stop ended the load of the agent. */
  readonly brakedAtMs?: number;
}

/** The reducer's answer to the proposer. A refused command does not change the run. */
export type CommandResult =
  /** `runId` is the run that the command concerns, or empty if it concerns none. */
  | { readonly ok: true; readonly runId: string }
  | {
      readonly ok: false;
      readonly code: 'RUN_IN_PROGRESS' | 'KEY_REUSED' | 'RUN_NOT_FOUND' | 'STALE_COMMAND' | 'BUSY';
      readonly message: string;
    };
