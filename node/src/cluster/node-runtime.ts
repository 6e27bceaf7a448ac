import { Agent } from './agent/agent.ts';
import type { ProvideFiles } from './agent/context.ts';
import { StandbyLoad } from './agent/standby-load.ts';
import type { CreateGenerators } from '../load/run/generators/generators.ts';
import type { CommandResult } from './state/commands.ts';
import type { AgentRef, ClusterState } from './state/state.ts';
import type { Consensus } from '../consensus/member/consensus.ts';
import { Coordinator } from './coordinator/coordinator.ts';
import type { LeaderContext } from './coordinator/context.ts';
import { createLeaderCalls, type LeaderCalls } from './coordinator/leader-calls.ts';
import { liveRunOf } from './coordinator/leader-runs.ts';
import { createRunService } from './coordinator/create-run-service.ts';
import type { RunService } from './coordinator/run-service.ts';
import { maxPrepareAttempts } from './coordinator/timings.ts';
import type { Clock } from '../lib/clock.ts';
import type { Log } from '../lib/log.ts';
import type { CheckPlan } from '../load/plan/check/check-plan.ts';
import type { Plan } from '../load/plan/plan.ts';

/** An agent gives up a little earlier than the leader, so that the leader learns which step failed. */
const ownShareOfTimeout = 0.95;

/** Everything between the consensus and the API of a node. */
export interface NodeRuntime {
  readonly runs: RunService;
  /** Calls that any node can make, but only the leader can carry out. */
  readonly calls: LeaderCalls;
  /** Returns the leader's context while this node is the leader, else null. */
  leading(): LeaderContext | null;
  /** Returns the run time as this node knows it, or null while it takes no part in the run. */
  runMs(runId: string): number | null;
  /**
   * Hands over this node's part of a run, then stops all generators. Call this before you close the consensus, which it
   * needs.
   */
  close(): Promise<void>;
}

export interface NodeRuntimeOptions {
  /** Must have been opened with the state machine of `createReplicatedState`. */
  readonly consensus: Consensus<CommandResult>;
  readonly state: () => ClusterState;
  /** The session must be the same as in the transport's handshake. */
  readonly self: AgentRef;
  readonly createGenerators: CreateGenerators;
  readonly provideFiles: ProvideFiles;
  readonly checkPlan: CheckPlan;
  /** Returns the format that a member announced before this node started, or null if that is unknown. */
  readonly rememberedFormat: (node: string) => number | null;
  /** See `warmUpIntervals`. */
  readonly warmUp: (plan: Plan) => Promise<unknown>;
  readonly settings: {
    /** The total time for all attempts to prepare a run (CLUSTER_CONFIG_TIMEOUT_SECS). */
    readonly configTimeoutMs: number;
    /** Returns the current maximum of the election timeout. Called when this node becomes the leader. */
    readonly electionTimeoutMaxMs: () => number;
  };
  readonly clock: Clock;
  /** The wall clock, for labels only. */
  readonly unixMs: () => number;
  readonly newRunId: () => string;
  /**
   * Saves intervals that a cluster without a quorum has not counted, and resolves with the path (see
   * `unsentIntervalWriter`).
   */
  readonly writeUnsent: (runId: string, text: string) => Promise<string>;
  readonly log: Log;
  /** Called with an error that shows a bug in tutti. The process must then end. */
  readonly onBug: (error: unknown) => void;
}

/** Creates and connects the agent, the coordinator and the run service of a node. */
export function createNodeRuntime(options: NodeRuntimeOptions): NodeRuntime {
  const { checkPlan, clock, consensus, newRunId, settings, state } = options;
  const agent = new Agent({
    ...options,
    prepareTimeoutMs: ownShareOfTimeout * settings.configTimeoutMs,
    prepareAttemptMs: settings.configTimeoutMs / maxPrepareAttempts,
  });
  const standby = new StandbyLoad({ ...options, prepareTimeoutMs: settings.configTimeoutMs });
  const runMs = (runId: string): number | null => agent.runMs(runId);
  const coordinator = new Coordinator({ ...options, ...settings, runMs });
  const leading = (): LeaderContext | null => coordinator.leading;
  const calls = createLeaderCalls({ consensus, leading, clock });
  const runs = createRunService({
    calls,
    runMs,
    checkPlan,
    newRunId,
    leaderId: () => consensus.status().leaderId,
    live: () => liveRunOf({ state, presence: coordinator.presence, runMs }),
  });
  return {
    runs,
    calls,
    leading,
    runMs,
    close: async () => {
      await Promise.all([agent.end(), standby.close()]);
      coordinator.close();
      await agent.close();
    },
  };
}
