import type { Clock } from '../../lib/clock.ts';
import type { Log } from '../../lib/log.ts';
import type { Plan } from '../../load/plan/plan.ts';
import { regionsNamedIn } from '../../load/plan/schedules.ts';
import type { SecretValues } from '../../load/plan/secrets.ts';
import type { CheckSubmission, Monitor } from '../../load/running.ts';
import { totalConcurrency } from '../../load/schedule/schedule-tables.ts';
import type { BrakeMessage } from '../state/agent-messages.ts';
import type { CommandBody, CommandResult } from '../state/commands.ts';
import { currentTerms } from '../state/reducer/load-change.ts';
import { agentKey, type AgentRef, type ClusterState, type Run } from '../state/state.ts';
import type { Transfers } from './transfers.ts';
import type { FormatReader } from '../state/format-readers.ts';
import type { Presence } from './presence.ts';

/** The dependencies of a leader's controllers, valid for as long as its term lasts. */
export interface LeaderContext {
  readonly self: AgentRef;
  readonly term: number;
  readonly state: () => ClusterState;
  readonly presence: Pick<Presence, 'upForMs' | 'downForMs'>;
  readonly transfers: Pick<Transfers, keyof Transfers>;
  /** Says which timings would fit the measured round trips, or returns null if the current ones do. */
  readonly timingsAdvice: () => string | null;
  /** Returns the agents of all connected members, including this node. They take part in a new run. */
  readonly members: () => readonly AgentRef[];
  /** Returns the agent with which a node was last connected to this one, or null if it never was. */
  readonly lastAgentOf: (node: string) => AgentRef | null;
  /**
   * Waits a few seconds for all members to connect, if this leader is new or one of them `isNeeded`. Resolves with
   * those that are still missing.
   */
  readonly waitForMembers: (isNeeded: boolean) => Promise<readonly string[]>;
  /** Returns the nodes that must be able to read a command, with the newest log format of each. */
  readonly readers: () => readonly FormatReader[];
  /**
   * Proposes a command in this leader's term. Rejects if leadership is lost, and with UPGRADE_NEEDED if a member could
   * not read the command.
   */
  readonly propose: (body: CommandBody) => Promise<CommandResult>;
  /**
   * Runs one step at a time. Use this to schedule the start or to change the horizon, the stripes or the end. Such a
   * command takes effect at the current horizon, so no other such command may come between reading the state and
   * proposing it.
   */
  readonly exclusively: <Result>(step: () => Promise<Result>) => Promise<Result>;
  /** Returns the current run time, or null while this node does not know it. */
  readonly runMs: (runId: string) => number | null;
  /** Brakes this node and its peers, and sees to it that the stop is committed. */
  readonly brake: (runId: string, threshold?: number) => void;
  /** Returns the brake of the run, if this node has heard of one. */
  readonly brakeOf: (runId: string) => BrakeMessage | null;
  readonly checkPlan: CheckSubmission;
  /** Asks the queries of a run's plan, like `Monitor`. Required only for plans with `monitoring`. */
  readonly monitor?: {
    readonly googleProjects?: readonly string[];
    check(run: Run, warn: (text: string) => void, signal: AbortSignal): ReturnType<Monitor['check']>;
    sourceOffsetMs(run: Run, signal: AbortSignal): ReturnType<Monitor['sourceOffsetMs']>;
    read(run: Run, time: Parameters<Monitor['read']>[1], stop: AbortSignal): ReturnType<Monitor['read']>;
  };
  /** Gives the passed values of a run to this node and to the peers. Rejects with BUSY if no peer confirms them. */
  readonly shareValues: (runId: string, values: SecretValues, peers: readonly string[]) => Promise<void>;
  /** Likewise creates and shares the key for the digests of the run's requests. */
  readonly shareDigestKey: (runId: string, peers: readonly string[]) => Promise<void>;
  /** Returns the round-trip time to the slowest connected member. */
  readonly slowestRoundTripMs: () => number;
  readonly clock: Clock;
  /** The wall clock, for labels only. */
  readonly unixMs: () => number;
  readonly log: Log;
  readonly configTimeoutMs: number;
  /** How long all nodes may be away from a run that then goes on. Default: 0. */
  readonly resumeWithinMs?: number;
  /** Whether the last nodes stay at their shutdown until the result is saved. */
  readonly savesAtShutdown?: boolean;
  readonly horizonLengthMs: number;
}

/** Compares the current run with its desired state, and takes the next step towards it, if any. */
export interface Controller {
  reconcile(run: Run): Promise<void> | void;
}

/** Returns how many agents may share the current load. With regions, any agent may be the one that is needed. */
export function maxAgents(run: Run): number {
  return regionsNamedIn(run.plan).length > 0 ? Infinity : totalConcurrency(currentTerms(run));
}

/** Says which regions of the plan have none of these agents, or returns null. */
export function missingRegions(plan: Plan, agents: readonly AgentRef[]): string | null {
  const present = [...new Set(agents.map(({ region }) => region))].sort();
  const missing = regionsNamedIn(plan).filter((name) => !present.includes(name));
  if (missing.length === 0) return null;
  return `the plan sends load from ${missing.join(', ')}, but the connected nodes are in ${present.join(', ')}; correct "regions", or start a node there with CLUSTER_REGION`;
}

/** Returns the keys of the agents that have acknowledged success, sorted. */
export function readyAgents(run: Run): readonly string[] {
  return run.acknowledgements
    .filter((each) => each.outcome.ok)
    .map((each) => agentKey(each.agent))
    .sort();
}

export const assignedAgents = (run: Run): readonly string[] => run.tables.at(-1)?.slots ?? [];
