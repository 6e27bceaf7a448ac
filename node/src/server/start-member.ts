import { setImmediate as nextTurn } from 'node:timers/promises';
import { randomBytes } from 'node:crypto';
import { createNodeRuntime, type NodeRuntime } from '../cluster/node-runtime.ts';
import { FullReplica } from '../cluster/replica-result.ts';
import { createReplicatedState, type ReplicatedState } from '../cluster/replicated-state.ts';
import type { ClusterState } from '../cluster/state/state.ts';
import { isOver } from '../cluster/state/reducer/transitions.ts';
import { openStopStore } from '../cluster/stop-store.ts';
import { warmUpIntervals } from '../cluster/warm-up.ts';
import { unsentIntervalWriter } from '../cluster/agent/unsent-interval-saver.ts';
import { systemClock } from '../lib/clock.ts';
import { ownContainer } from '../lib/process/container.ts';
import { buildReportInSlices } from '../load/aggregate/build-report.ts';
import type { ApiBackend } from './api/backend.ts';
import { createBackend, createAdminBackend } from './api/member-backend.ts';
import { withOfferedFiles } from './large-files/node-files.ts';
import { snapshotOnNewFormat, MemberFormats } from './member/member-formats.ts';
import { SleepController } from './member/sleep-controller.ts';
import { watchUnreachable } from './member/watch-unreachable.ts';
import type { ClusterBootstrap, NodeContext } from './node-context.ts';
import { openOwnConsensus } from './own-consensus.ts';
import { deliverPlans } from './plan-source/configured-source.ts';
import { type Saving, startSaving } from './status/start-saving.ts';
import { SurvivorSaver } from './status/survivor-saver.ts';
import { statusWriter } from './status/writers.ts';
import { reportInput } from '../cluster/state/views.ts';
import { TuttiError } from '../lib/errors.ts';
import type { Log } from '../lib/log.ts';
import { createGeneratorPool, Monitor } from '../load/running.ts';
import type { History } from '../load/saved-results.ts';
import type { Consensus } from '../consensus/index.ts';

const newRunId = (): string => `run-${randomBytes(5).toString('hex')}`;

/**
 * Opens the consensus and everything that depends on it. Returns the backend through which the API serves this member.
 * At shutdown, the order is the reverse: stop delivering plans, hand over the leadership and the load, save the result
 * if no node remains, stop the coordinator and the agent, leave the cluster if configured, and close the consensus.
 */
export async function startMember(node: NodeContext, cluster: ClusterBootstrap): Promise<ApiBackend> {
  const { settings, hooks, checkPlan, readSecrets, source, files, self, opened } = node;
  const { log, onFatal, powerOff } = hooks;
  const replicated = recordingHistory(createReplicatedState(), node.history, log);
  const state = (): ClusterState => replicated.state();

  const memberFormats = await MemberFormats.open(settings.dataDirectory, log);
  const stops = await openStopStore(settings.dataDirectory, node.directory);
  const replica = new FullReplica(state);
  const consensus = await openOwnConsensus(node, cluster, replicated, replica.onRecovered);
  replica.watch(consensus);
  opened.push(() => consensus.close());
  const admin = createAdminBackend(consensus, state);
  let saving: Saving | null = null;
  const transfer = handingOver(consensus, log);
  const handOver = (): Promise<void> => saving?.unlessLast(transfer) ?? transfer();
  opened.push(handOver);
  hooks.identify(() => ({ node: self.node, term: consensus.status().term, run: currentRunId(state()) }));
  consensus.subscribe((event) => {
    if (event.kind === 'fatal' && !cluster.isExpected(event.error)) onFatal(event.error);
  });
  cluster.onConsensus(consensus);
  opened.push(memberFormats.watch(consensus));
  opened.push(snapshotOnNewFormat(consensus, () => state().format, log));
  opened.push(watchUnreachable(() => consensus.peers(), cluster.origin, systemClock, log));

  const isSaving = source?.sharedBy === 'cluster' || node.writeResult !== null;
  const runtime = createNodeRuntime({
    consensus,
    state,
    self,
    checkPlan,
    rememberedFormat: (id) => memberFormats.formatOf(id, consensus.status().membership),
    newRunId,
    newDigestKey: () => randomBytes(16).toString('hex'),
    log,
    clock: systemClock,
    unixMs: Date.now,
    resumeWithinMs: settings.resumeWithinSecs * 1000,
    savesAtShutdown: isSaving,
    onBug: onFatal,
    createGenerators: createGeneratorPool({
      ...settings,
      count: settings.generators,
      memoryLimitBytes: ownContainer().fatalMemoryBytes,
      clock: systemClock,
      log,
      readSecrets,
    }),
    provideFiles: (...given) => files.large.provide(...given),
    warmUp: (plan) => warmUpIntervals(plan, systemClock),
    settings: {
      configTimeoutMs: settings.configTimeoutSecs * 1000,
      electionTimeoutMaxMs: () => consensus.status().timings.electionTimeoutMaxMs,
    },
    monitoring: { monitor: new Monitor(settings), readSecrets },
    outputs: node.outputs,
    stops,
    replica,
    writeUnsent: unsentIntervalWriter(settings.dataDirectory),
  });
  opened.push(() => runtime.close());
  if (isSaving) saving = openSaving(node, { consensus, runtime, state }, replica);
  if (saving !== null) opened.push(saving.close);
  if (cluster.onMember !== undefined) opened.push(cluster.onMember({ consensus, runtime, state }));
  // `handOver` is in `opened` twice. This entry runs early in the shutdown. The earlier entry runs right before the
  // consensus closes, in case the node has become the leader again.
  opened.push(handOver);

  if (saving !== null) opened.push(saving.beginShutdown);
  const delivery =
    source === null
      ? null
      : deliverPlans(source, settings, hooks, { checkPlan, consensus, runtime, state, newRunId, saving });
  opened.push(() => delivery?.close());
  if (powerOff !== undefined && source !== null && saving !== null) {
    const member = { consensus, runtime, self, state, replica, saving };
    const sleep = new SleepController({ ...member, source: source.source, powerOff, clock: systemClock, log });
    opened.push(() => sleep.close());
  }
  const served = { ...runtime, runs: withOfferedFiles(runtime.runs, files) };
  return createBackend({
    consensus,
    runtime: served,
    state,
    replica,
    region: settings.region,
    delivery,
    saving,
    admin,
  });
}

function openSaving(
  { settings, hooks, history, source: configured, writeResult, opened }: NodeContext,
  member: { readonly consensus: Consensus<unknown>; readonly runtime: NodeRuntime; readonly state: () => ClusterState },
  replica: FullReplica,
): Saving {
  const source = configured?.sharedBy === 'cluster' ? configured.source : null;
  const options = {
    ...member,
    source,
    history,
    writeResult,
    writeStatus: statusWriter(source?.writeStatus, writeResult),
    isDeployed: source?.stopRequests?.isDeployed,
    timeoutMs: settings.shutdownSecs * 1000,
    resumeWithinMs: settings.resumeWithinSecs * 1000,
    clock: systemClock,
    random: Math.random,
    nextTurn,
    log: hooks.log,
  };
  const survivor = new SurvivorSaver({ ...options, replica });
  opened.push(() => survivor.close());
  return startSaving({ ...options, saveIncomplete: () => survivor.save() });
}

function currentRunId({ run }: ClusterState): string | undefined {
  return run === null || isOver(run.phase) ? undefined : run.id;
}

/**
 * Returns a replica that also records each finished run in the node's history. It checks after every command, because a
 * node that catches up applies several runs at once. If a run cannot be recorded, the failure is logged and the node
 * continues.
 */
function recordingHistory(replicated: ReplicatedState, history: History, log: Log): ReplicatedState {
  const { stateMachine } = replicated;
  let keptId: string | null = null;
  const look = (): void => {
    const { run } = replicated.state();
    if (run === null || run.id === keptId || !isOver(run.phase)) return;
    keptId = run.id;
    history
      .keep(run.id, run.submittedAtUnixMs, () => buildReportInSlices(reportInput(run), nextTurn))
      .catch((error: unknown) => log.warn({ run: run.id }, TuttiError.from(error).message));
  };
  return {
    ...replicated,
    stateMachine: {
      ...stateMachine,
      apply(...given) {
        const result = stateMachine.apply(...given);
        look();
        return result;
      },
      async restore(...given) {
        await stateMachine.restore?.(...given);
        look();
      },
    },
  };
}

/**
 * Returns a function that hands over the leadership of a stopping node, so that the cluster needs no election. Call it
 * when the node begins to stop, and again right before the consensus closes: by then the new leader may have handed the
 * leadership back, if this node is preferred.
 */
export function handingOver(consensus: Consensus<unknown>, log: Log): () => Promise<void> {
  let staysLeader = false;
  return async () => {
    if (!staysLeader) staysLeader = !(await transferLeadership(consensus, log));
  };
}

/** Returns false if this node stays leader, and logs why. */
async function transferLeadership(consensus: Consensus<unknown>, log: Log): Promise<boolean> {
  const { role, membership } = consensus.status();
  if (role !== 'leader') return true;
  if (membership?.voters.length === 1) {
    log.info({}, 'stopping as leader: there is no other voter');
    return false;
  }
  try {
    await consensus.transferLeadership();
    return true;
  } catch (error) {
    const { code, message } = TuttiError.from(error);
    // A failed transfer explains itself. Any other error needs its stack.
    log.info(code === 'TRANSFER_FAILED' ? { code } : { err: error }, `stopping as leader: ${message}`);
    return false;
  }
}
