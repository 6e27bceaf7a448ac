import { createRaft } from '../../../node/src/consensus/raft/raft.ts';
import { timingProfiles } from '../../../node/src/consensus/raft/types.ts';
import { SimulatedCluster } from './cluster.ts';
import { sameMembers } from '../faults/draw-membership.ts';
import type { FaultPlan } from '../faults/faults.ts';
import { calmNetwork } from '../faults/faults.ts';
import { Trace } from './trace.ts';

/** Returns a plan in which nothing fails by itself. */
export function quiet(size: number): FaultPlan {
  const never = {
    crashMeanMs: Infinity,
    cutMeanMs: Infinity,
    pauseMeanMs: Infinity,
    falseEndMeanMs: Infinity,
    transferMeanMs: Infinity,
    readMeanMs: Infinity,
    snapshotMeanMs: Infinity,
    strikeAtFoundingMeanMs: Infinity,
  };
  return {
    ...never,
    timings: timingProfiles.lan,
    size,
    chaosMs: 0,
    network: { ...calmNetwork, maxDelayMs: 2 },
    maxSyncMs: 2,
    syncStall: 0,
    maxEndNewsMs: 3,
    downMeanMs: 0,
    crashLeader: 0,
    crashAtPromise: 0,
    crashAtElection: 0,
    cutForMeanMs: 0,
    restartAtCampaign: 0,
    wipe: false,
    ...sameMembers,
    clockJumpMeanMs: Infinity,
    retimeMeanMs: Infinity,
    loseUnboundDisk: 0,
    proposalMeanMs: Infinity,
    maxTransferMs: 20,
    maxTrailingBytes: 0,
    priorities: [0, 0, 0, 0, 0],
    leaseDriftPpm: null,
    clockDriftPpm: 0,
    limits: { maxAppendBytes: 1e6, maxInflightBytes: 1e6, maxUncommittedBytes: 1e6, maxProposalBytes: 1e3 },
  };
}

/** Returns a connected cluster with a leader that has committed in its term. */
export function led(seed: number, plan: FaultPlan): SimulatedCluster {
  const cluster = new SimulatedCluster(seed, plan, createRaft, new Trace());
  for (const node of cluster.nodes) node.start();
  cluster.refreshLinks();
  runUntil(cluster, 5_000, () => cluster.nodes.every(({ clusterId }) => clusterId !== null));
  return cluster;
}

export function runUntil(cluster: SimulatedCluster, forMs: number, isDone: () => boolean): void {
  cluster.scheduler.run(cluster.scheduler.nowMs + forMs, isDone);
  if (!isDone()) throw new Error(`not within ${forMs} ms:\n${cluster.recentTrace().join('\n')}`);
}
