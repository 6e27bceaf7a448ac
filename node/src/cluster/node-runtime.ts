import { Agent } from './agent/agent.ts';
import type { AgentContext } from './agent/context.ts';
import { PassedValueStore } from './agent/passed-values.ts';
import { StandbyLoad } from './agent/standby-load.ts';
import { Brake } from './brake.ts';
import { ClusterOutputs } from './cluster-outputs.ts';
import type { Monitor, MonitoredPlan, Output, ReadSecrets } from '../load/running.ts';
import type { CommandResult } from './state/commands.ts';
import type { AgentRef, Run } from './state/state.ts';
import type { Consensus } from '../consensus/index.ts';
import { Coordinator, type CoordinatorOptions } from './coordinator/coordinator.ts';
import type { LeaderContext } from './coordinator/context.ts';
import { createLeaderCalls, type LeaderCalls } from './coordinator/leader-calls.ts';
import { liveRunOf } from './coordinator/leader-runs.ts';
import { createRunService } from './coordinator/create-run-service.ts';
import type { RunService } from './coordinator/run-service.ts';
import { maxPrepareAttempts } from './coordinator/timings.ts';
import type { FullReplica } from './replica-result.ts';
import type { StopStore } from './stop-store.ts';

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
  /** Hands over this node's part of a run, while the node goes on voting and leading. */
  handOverLoad(): Promise<void>;
  /**
   * Hands over the load unless the caller has, then stops all generators and closes the outputs. Call this before you
   * close the consensus, because the hand-over goes through the log.
   */
  close(): Promise<void>;
}

export interface NodeRuntimeOptions
  extends
    Pick<AgentContext, 'createGenerators' | 'provideFiles' | 'warmUp' | 'writeUnsent' | 'resumeWithinMs'>,
    Pick<
      CoordinatorOptions,
      'state' | 'checkPlan' | 'rememberedFormat' | 'clock' | 'unixMs' | 'log' | 'onBug' | 'savesAtShutdown'
    > {
  /** Must have been opened with the state machine of `createReplicatedState`. */
  readonly consensus: Consensus<CommandResult>;
  /** The node session must be the same as in the transport's handshake. */
  readonly self: AgentRef;
  readonly settings: {
    /** The total time for all attempts to prepare a run (CLUSTER_CONFIG_TIMEOUT_SECS). */
    readonly configTimeoutMs: number;
    /** Returns the current maximum of the election timeout. Called when this node becomes the leader. */
    readonly electionTimeoutMaxMs: () => number;
  };
  readonly stops: StopStore;
  readonly replica: Pick<FullReplica, 'state' | 'known'>;
  readonly newRunId: () => string;
  /** Returns a text that nobody can guess. */
  readonly newDigestKey: () => string;
  readonly outputs?: readonly Output[];
  /** Required only for plans with `monitoring`. */
  readonly monitoring?: { readonly monitor: Pick<Monitor, keyof Monitor>; readonly readSecrets: ReadSecrets };
}

/** Creates and connects the agent, the coordinator and the run service of a node. */
export function createNodeRuntime(options: NodeRuntimeOptions): NodeRuntime {
  const { checkPlan, clock, consensus, newRunId, replica, settings } = options;
  const outputs = new ClusterOutputs({ outputs: [], ...options, isLeader: () => consensus.status().leading });
  const unsubscribe = consensus.subscribe(() => outputs.reconcile());
  const passedValues = new PassedValueStore(options);
  const digestKeys = new PassedValueStore(options, 'digestKey');
  const runMs = (runId: string): number | null => agent.runMs(runId);
  const brake: Brake = new Brake({
    ...options,
    runMs,
    commit: (request, signal) => runs.stop(request, signal),
    progress: () => runs.progress(),
    onBraked: () => {
      agent.scheduleReconcile();
      standby.scheduleReconcile();
    },
  });
  const isBraked = (runId: string): boolean => brake.of(runId) !== null;
  const agent = new Agent({
    ...options,
    passedValues,
    digestKeys,
    isBraked,
    onSamples: () => outputs.onSamples(),
    prepareTimeoutMs: ownShareOfTimeout * settings.configTimeoutMs,
    prepareAttemptMs: settings.configTimeoutMs / maxPrepareAttempts,
  });
  const standby = new StandbyLoad({ ...options, passedValues, isBraked, prepareTimeoutMs: settings.configTimeoutMs });
  const coordinator = new Coordinator({
    ...options,
    ...settings,
    ...(options.monitoring && { monitor: monitorOfRuns(options.monitoring, passedValues) }),
    runMs,
    brake: (runId, threshold) => brake.apply(runId, threshold),
    brakeOf: (runId) => brake.of(runId),
    shareValues: (...given) => passedValues.share(...given),
    shareDigestKey: (runId, peers) =>
      digestKeys.share(runId, digestKeys.of(runId) ?? { key: options.newDigestKey() }, peers),
  });
  const leading = (): LeaderContext | null => coordinator.leading;
  const calls = createLeaderCalls({ consensus, leading, clock });
  const runs = createRunService({
    calls,
    runMs,
    checkPlan,
    newRunId,
    deliveryOf: (runId) => outputs.deliveryOf(runId),
    // The page stops the run that it shows, so it must not show the run of an old snapshot.
    live: async () => {
      const known = await replica.state();
      return liveRunOf({ state: () => known, presence: coordinator.presence, runMs, clock });
    },
  });
  let isEnding = false;
  const handOverLoad = async (): Promise<void> => {
    isEnding = true;
    await Promise.all([agent.end(), standby.close()]);
  };
  return {
    runs: { ...runs, stop: (request, signal) => brake.stop(request, signal) },
    calls,
    leading,
    runMs,
    handOverLoad,
    close: async () => {
      await (isEnding ? standby.close() : handOverLoad());
      const stored = brake.close();
      coordinator.close();
      await agent.close();
      passedValues.close();
      digestKeys.close();
      unsubscribe();
      await Promise.all([outputs.close(), stored]);
    },
  };
}

function monitorOfRuns(
  { monitor, readSecrets }: NonNullable<NodeRuntimeOptions['monitoring']>,
  passedValues: PassedValueStore,
): NonNullable<LeaderContext['monitor']> {
  const monitored = ({ id, plan, hasPassedValues }: Run): MonitoredPlan => ({
    plan,
    secrets: async () => {
      // A leader that has restarted since the run began lacks them.
      if (hasPassedValues && passedValues.of(id) === undefined) await passedValues.fetch(id);
      return readSecrets(plan, passedValues.of(id));
    },
  });
  return {
    googleProjects: monitor.googleProjects,
    check: (run, ...rest) => monitor.check(monitored(run), ...rest),
    sourceOffsetMs: (run, ...rest) => monitor.sourceOffsetMs(monitored(run), ...rest),
    read: (run, ...rest) => monitor.read(monitored(run), ...rest),
  };
}
