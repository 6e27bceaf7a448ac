import { TuttiError } from '../../lib/errors.ts';
import type { RaftCore, RaftOptions } from '../raft/core.ts';
import { createRaft } from '../raft/raft.ts';
import { timingsProblem } from '../raft/timings.ts';
import type { RecoveredLog } from '../storage/log-store.ts';
import { hashListedIds } from '../transport/handshake/identity-check.ts';
import type { PeerIdentity, Transport } from '../transport/transport.ts';
import { unmeasuredTimings } from './driver/auto-timings.ts';
import { ClaimedClusterId } from './membership/claimed-cluster-id.ts';
import type { Consensus } from './consensus.ts';
import { LocalMember } from './local-member.ts';
import { limitsProblem, policyProblem } from './limits.ts';
import type { ConsensusOptions } from './options.ts';
import { restoreNewest } from './snapshots/open-snapshots.ts';

/** 10 %. With a clock that drifts more, too little of a lease would remain to be useful. */
const maxDriftPpm = 100_000;
/** The same limit as for CLUSTER_ELECTION_PRIORITY and on the wire. */
const maxPriority = 100;

/**
 * Recovers the log, listens, and joins the cluster. Nothing is applied and no event occurs in the turn of the event
 * loop in which this resolves, so subscribe and register request handlers in that turn. Fails with the errors of the
 * store and the transport (LOG_DAMAGED, SNAPSHOT_DAMAGED, DATA_DIR_UNUSABLE, ADDRESS_IN_USE, SETTINGS_INVALID) and with
 * APPLY_FAILED if the state machine cannot restore its snapshot, and then leaves nothing open.
 */
export function openConsensus<Result>(options: ConsensusOptions<Result>): Promise<Consensus<Result>> {
  return openAround(createRaft, options);
}

/**
 * `openConsensus` with a replaceable core. Tests pass a scripted core, or the real one with a deliberate bug. The
 * package does not export this function.
 */
export async function openAround<Result>(
  createCore: (options: RaftOptions) => RaftCore,
  options: ConsensusOptions<Result>,
): Promise<Consensus<Result>> {
  const problem = problemOf(options);
  if (problem !== null) throw new TuttiError('SETTINGS_INVALID', problem);
  const recovered = await options.store.open();
  const { host, transport } = await build(createCore, options, recovered);
  try {
    await transport.start(host.handlers);
  } catch (error) {
    await host.close();
    throw error;
  }
  host.start();
  return host;
}

function problemOf({ self, timings, limits, lease = null, ...options }: ConsensusOptions<unknown>): string | null {
  const { electionPriority = 0 } = self;
  const { removeDeadAfterMs = Infinity, snapshots } = options;
  const wrongTimings = timings === 'auto' ? null : timingsProblem(timings);
  if (wrongTimings !== null) return wrongTimings;
  const leastMs = timings === 'auto' ? 0 : timings.electionTimeoutMaxMs;
  if (!(removeDeadAfterMs > leastMs)) {
    return `removeDeadAfterMs is ${removeDeadAfterMs}, but must be above ${leastMs}; omit it to remove nobody`;
  }
  if (!Number.isInteger(electionPriority) || electionPriority < 0 || electionPriority > maxPriority) {
    return `electionPriority is ${electionPriority}, but must be a whole number from 0 to ${maxPriority}`;
  }
  if (lease !== null && !(lease.maxClockDriftPpm >= 0 && lease.maxClockDriftPpm <= maxDriftPpm)) {
    return `lease: maxClockDriftPpm is ${lease.maxClockDriftPpm}, but must be from 0 to ${maxDriftPpm}`;
  }
  if (timings === 'auto' && lease !== null) {
    return 'lease: timings that change could break the promise of a lease; use lan, wan or custom timings';
  }
  return limitsProblem(limits) ?? (snapshots === undefined ? null : policyProblem(snapshots.policy));
}

async function build<Result>(
  createCore: (options: RaftOptions) => RaftCore,
  options: ConsensusOptions<Result>,
  recovered: RecoveredLog,
): Promise<{ readonly host: LocalMember<Result>; readonly transport: Transport }> {
  const { self, listedSize, listedIds = [], store, limits, random, proposedClusterId } = options;
  const defer = options.defer ?? setImmediate;
  const { electionPriority = 0, isLearner = false } = self;
  const timings = options.timings === 'auto' ? unmeasuredTimings : options.timings;
  const { joins = false } = options;
  const hardState = joins ? { ...recovered.hardState, foundedElsewhere: true } : recovered.hardState;
  try {
    const snapshot = await restoreNewest(options, recovered.base);
    const core = createCore({
      self: { id: self.nodeId, incarnation: self.incarnation },
      priority: electionPriority,
      isPassive: options.isPassive ?? false,
      acceptsLearners: options.acceptsLearners ?? false,
      lease: options.lease ?? null,
      listedSize,
      listedIds,
      proposedClusterId,
      timings,
      random,
      limits,
      removeDeadAfterMs: options.removeDeadAfterMs ?? Infinity,
      snapshot,
      hardState,
      base: recovered.base,
      entries: recovered.entries,
    });
    const clusterId = new ClaimedClusterId(core, { snapshot, entries: recovered.entries });
    // A joining member founds no cluster, so its list need not match the others'.
    const listedHash = joins ? null : hashListedIds(listedIds, listedSize);
    const identity = (): PeerIdentity => {
      const formats = options.formats?.();
      return {
        ...self,
        electionPriority,
        isLearner,
        listedSize,
        listedHash,
        clusterId: clusterId.value,
        timings: options.timings === 'auto' ? null : timings,
        readableFormat: formats?.readable ?? null,
        neededFormat: formats?.needed ?? null,
      };
    };
    const transport = options.transport(identity);
    const restoredIndex = snapshot?.index ?? 0;
    return { host: new LocalMember({ options, core, timings, clusterId, transport, defer, restoredIndex }), transport };
  } catch (error) {
    // Nothing that would close the store exists yet.
    await store.close();
    throw error;
  }
}
