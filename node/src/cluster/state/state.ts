import type { Reading } from '../../load/measure/metrics/readings.ts';
import type { ConnectWaits } from '../../load/measure/connect-waits.ts';
import type { NodeCounts, TimeSeries } from '../../load/aggregate/counting.ts';
import type { MeasuredRegion } from '../../load/live-thresholds.ts';
import type { Plan } from '../../load/plan/plan.ts';
import type { RulesVersion } from '../../load/result/compat/counting-rules.ts';
import type { Block } from '../../load/schedule/blocks.ts';
import type { StripeTable } from '../../load/schedule/types.ts';
import type { Visits } from '../../load/schedule/visits.ts';
import type { Journal } from './journal.ts';

/** One process of a node. A node that restarts becomes a new agent with a new session (ADR 2). */
export interface AgentRef {
  readonly node: string;
  readonly session: string;
  readonly region: string;
}

export { agentKey } from '../../load/schedule/stripes.ts';

/**
 * A submission id, with the plan that was submitted and its run. The same plan gets the same run again; another plan is
 * refused.
 */
export interface Submission {
  readonly submissionId: string;
  readonly planHash: string;
  readonly runId: string;
}

/**
 * The decision on the last plan from a source. It is kept permanently, unlike submission ids, which are forgotten after
 * a hundred runs.
 */
export interface SourceDecision {
  /** Names the source: the node and its file, or the kind of the source that all nodes share. */
  readonly source: string;
  readonly submissionId: string;
  readonly planHash: string;
  /** The run of the plan, or null if it was refused. */
  readonly runId: string | null;
  /** Why the plan was refused, or null if it was accepted. */
  readonly refusal: string | null;
}

interface SourceProblem {
  readonly source: string;
  readonly reason: string;
  /** Whether a new plan waits for the current run to end. A new leader reads it again and continues to wait. */
  readonly isWaiting: boolean;
}

/** How many nodes the cluster should have, and how far a rolling restart has come (DISCOVERY_MODE=api-server). */
export interface HostsState {
  /** The last desired state that the cluster has accepted. */
  readonly desired: DesiredState;
  /** The node that is being restarted, with the node session of the process that has to exit; null if there is none. */
  readonly restarting: Pick<AgentRef, 'node' | 'session'> | null;
  /** The nodes that are still to be restarted. Nodes that joined after `runningSince` was accepted are left out. */
  readonly awaitingRestart: readonly string[];
}

export interface DesiredState {
  readonly numberReplicas: number;
  /** An ISO time. Each new value restarts the nodes once. Null until somebody requests a restart. */
  readonly runningSince: string | null;
}

/** The state that all nodes replicate. Only `apply` (reducer/reducer.ts) changes it, with committed commands. */
export interface ClusterState {
  /** `baseFormat`, or the newest log format of any command so far. A node that cannot read it cannot take part. */
  readonly format: number;
  /** The current run, or the last one. */
  readonly run: Run | null;
  /** The newest 100 submissions, so that a repeated one does not start a second run. */
  readonly submissions: readonly Submission[];
  /**
   * One decision for each source. It keeps a plan from starting again, or at a later time, unless somebody asks for it
   * (ADR 83).
   */
  readonly sources: readonly SourceDecision[];
  /** Why the leader last got no plan to run from the source that all nodes share, or null if there is no problem. */
  readonly sourceProblem: SourceProblem | null;
  /** Null until a leader has accepted a desired state. */
  readonly hosts: HostsState | null;
  /** Present once a leader has answered a shared source or saved a result. */
  readonly journal?: Journal;
  /** For each node, the last agent that was told to power off. Present once the cluster has slept. */
  readonly sleeping?: readonly AgentRef[];
}

export interface Run extends TimeSeries {
  readonly id: string;
  readonly submissionId: string;
  readonly planText: string;
  /** SHA-256 of the text, hexadecimal. */
  readonly planHash: string;
  /** The plan as the leader that accepted `planText` parsed it. */
  readonly plan: Plan;
  /** The rules by which the run is counted (`RunReport.run.rules`). Omitted for the first version of the rules. */
  readonly rules?: NonNullable<RulesVersion>;
  /** The label that was submitted with the plan. Read it with `labelOf`. */
  readonly label?: string;
  /** The regions that should take part. Without this field, they are the regions of the expected agents. */
  readonly expectedRegions?: readonly string[];
  /** Up to 0.9.0, the texts of the thresholds that got no limit from a baseline. Later plans have them themselves. */
  readonly skippedThresholds?: readonly string[];
  /** Present if the client has passed values for this run. They are only in the memory of the nodes (ADR 130). */
  readonly hasPassedValues?: true;
  /** Wall-clock times serve only as labels; nothing is computed from them. */
  readonly submittedAtUnixMs: number;
  readonly startedAtUnixMs: number | null;
  /** The start by the clock of the source of the plan's `monitoring`, if that has told its time. */
  readonly sourceStartUnixMs?: number;
  readonly phase: RunPhase;
  /** The agents that must acknowledge the run before it starts. */
  readonly expected: readonly AgentRef[];
  /**
   * The members that were not connected when the run was submitted, or were lost before it started, by id or address.
   */
  readonly missing: readonly string[];
  /** The current attempt to prepare the run, counted from 1. */
  readonly attempt: number;
  /**
   * How many earlier attempts failed. An attempt that ended because a node died does not count, because the other nodes
   * continue without that node.
   */
  readonly failedAttempts: number;
  readonly acknowledgements: readonly Acknowledgement[];
  readonly tables: readonly StripeTable[];
  /** The reason for each stripe table after the first. */
  readonly changes: readonly { readonly fromMs: number; readonly reason: string }[];
  readonly horizonMs: number;
  /** The run time at which the leader last moved the horizon, or 0 if the horizon has not moved since the start. */
  readonly horizonMovedAtMs: number;
  /** The periods without load, in chronological order. */
  readonly standstills: readonly Standstill[];
  readonly agents: readonly AgentProgress[];
  /** The measurements of all nodes, merged by region. */
  readonly regions: readonly MeasuredRegion[];
  /** The measurements over time. Each replica derives them from the intervals. The snapshots of 0.1.0 leave a gap. */
  readonly timeline: TimeSeries['timeline'];
  /** The leaders after the one that started the run, with the run time at which each first acted. */
  readonly elections: readonly { readonly term: number; readonly atMs: number }[];
  /** Present once an agent has reported its usage. */
  readonly connections?: OpenConnections;
  /** Follows from the usage too. */
  readonly connectWaits?: ConnectWaits;
  /** Each hook is present once it has begun or has been skipped. */
  readonly setup?: HookProgress;
  readonly teardown?: HookProgress;
  /** What the queries of the plan have returned. Present once such a run has finished. */
  readonly readings?: readonly Reading[];
  /** Present if the run is to be aborted before its start, as soon as its teardown has ended. */
  readonly abortReason?: string;
  /** Pool 0, and the other pools by their numbers, once an agent has reported on them. Read them with `poolOf`. */
  readonly iterations?: Pool;
  readonly pools?: Readonly<Record<number, Pool>>;
  /** Present once virtual users have moved. */
  readonly visits?: readonly AgentVisits[];
  /** Present once the standby load after the run has been stopped. */
  readonly hasStandbyEnded?: true;
}

/** All that the log records of a setup or a teardown. The values of a setup are not part of it (ADR 130). */
interface HookProgress {
  /** Absent if no agent could run the hook. */
  readonly agent?: AgentRef;
  /** Absent while the hook runs. */
  readonly outcome?: HookOutcome;
}

export type HookOutcome =
  /** A setup that finds rows reports the length of each table, which the reducer moves into the plan. */
  | (Succeeded & { readonly rowCounts?: readonly number[] })
  /** A failed setup may have run a part of the teardown, whose outcome the reducer moves to that hook. */
  | (Unsuccessful & { readonly teardown?: Succeeded | Unsuccessful });

interface Succeeded {
  readonly state: 'succeeded';
  readonly durationMs: number;
}

interface Unsuccessful {
  readonly state: 'failed' | 'skipped';
  readonly durationMs?: number;
  readonly reason: string;
}

/** The visits on one agent for which other agents may be waiting (ADR 132). */
export interface AgentVisits extends Visits {
  readonly agent: AgentRef;
  /** The number of the agent's latest report. */
  readonly number: number;
  /** The run time at which the cluster first went on without a report of this agent. */
  readonly givenUpAtMs?: number;
}

/** Which agent holds which fixed iterations or unique rows (ADR 131). The blocks of a rate are empty. */
export interface Pool {
  readonly undealt: readonly Block[];
  readonly holders: readonly PoolHolder[];
}

export interface PoolHolder {
  readonly agent: AgentRef;
  /** The number of the agent's latest request, and the iterations that were dealt for that request. */
  readonly number: number;
  readonly dealt: readonly Block[];
  /** How many iterations the agent has received in total and has not given back. */
  readonly held: number;
  /** Whether all of these iterations have ended. The last one ended at run time `lastEndMs`. */
  readonly isIdle: boolean;
  readonly lastEndMs: number;
  readonly isShort?: true;
}

/** The connections that all agents together had open. */
export interface OpenConnections {
  /** The highest number of connections in any second. */
  readonly most: number;
  /** The sums for the latest seconds, to which agents that lag behind may still add. */
  readonly bySecond: Readonly<Record<number, number>>;
}

export type RunPhase =
  | { readonly name: 'preparing' }
  | { readonly name: 'ready' }
  | { readonly name: 'scheduled'; readonly start: StartInstant }
  | { readonly name: 'running'; readonly start: StartInstant }
  | { readonly name: 'draining'; readonly start: StartInstant; readonly stop: DrainOrder }
  | {
      readonly name: 'finished';
      readonly start: StartInstant;
      readonly stop: DrainOrder;
      readonly lostSpans: readonly LostSpan[];
    }
  | {
      readonly name: 'aborted';
      readonly reason: string;
      /** The run time up to which load was planned, or 0 if the run never began. */
      readonly endMs: number;
      readonly lostSpans: readonly LostSpan[];
    };

/**
 * A period of run time in which no iteration could start: the run had reached its horizon, and no leader had a majority
 * to move it.
 */
interface Standstill {
  /** When a leader had last moved the horizon. */
  readonly agreedMs: number;
  /** The horizon at that time. */
  readonly fromMs: number;
  /** When a leader moved it again, or the end of the plan if that came first. */
  readonly toMs: number;
}

/** The start of a run on the monotonic clock of the leader of that term. Times cross the network only in this form. */
export interface StartInstant {
  readonly leader: string;
  readonly term: number;
  readonly leaderMs: number;
}

export interface DrainOrder {
  readonly reason: 'completed' | 'stopped';
  /** The run time after which no more iterations start. Agents that hear of a stop end sooner (ADR 133). */
  readonly atMs: number;
  /** The run time at which iterations in flight are abandoned as unanswered. */
  readonly deadlineMs: number;
  /** The index of the threshold that stopped the run, if one did. */
  readonly threshold?: number;
  /** Present if the run drains only for its teardown or its last measurements, and is then aborted. */
  readonly abortReason?: string;
}

export interface Acknowledgement {
  readonly agent: AgentRef;
  readonly attempt: number;
  readonly outcome:
    | { readonly ok: true; readonly generators: number }
    | { readonly ok: false; readonly step: string; readonly message: string };
}

/** Which of an agent's intervals have been counted. The agent may drop its copies of them. */
export interface AgentProgress extends NodeCounts {
  readonly agent: AgentRef;
  /** The quality of the agent's start, which it reported with its first interval. */
  readonly start: StartQuality | null;
  /** The run time at which a stop ended the load of this agent. */
  readonly brakedAtMs?: number;
}

/** How precisely an agent started together with the others. */
export interface StartQuality {
  /** The largest possible error of the agent's clock offset: half the round trip in which it was measured. */
  readonly clockErrorMs: number;
  /** How long after the planned start the agent's last generator started, as measured by the generators. */
  readonly startedLateMs: number;
}

/**
 * The time for which an agent's measurements never arrived: from its first interval that was not counted to the end of
 * its stripe.
 */
export interface LostSpan {
  readonly agent: AgentRef;
  readonly fromMs: number;
  readonly toMs: number;
  /**
   * The number of arrivals that no counted interval accounts for: those that the stripe tables give the agent up to the
   * end, minus those that it reported as fired, dropped, notFired or lost. The accounting therefore balances, whatever
   * the agent knew when it last reported. Null for virtual users, unless they were dealt a fixed number of iterations.
   */
  readonly arrivals: number | null;
  /** The same for each load, if the run `countsByLoad`. Null for a load of which nothing is missing. */
  readonly loads?: readonly (Omit<LostSpan, 'agent' | 'loads'> | null)[];
}
