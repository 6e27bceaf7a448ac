import { isBoundVoter, includesMember } from '../../../node/src/consensus/raft/state/membership.ts';
import { majority } from '../../../node/src/consensus/raft/state/quorum.ts';
import type { LogPosition } from '../../../node/src/consensus/raft/types.ts';
import type { SimulatedCluster } from '../world/cluster.ts';
import { calmNetwork } from '../faults/faults.ts';
import { allMemberships, canDecide } from '../world/memberships.ts';
import type { SimulatedNode } from '../world/node.ts';
import type { Random } from '../world/random.ts';

/** How many longest election timeouts a healed quorum has to elect a leader, commit and catch up. */
const convergeTimeouts = 15;

/**
 * The additional time for each entry that a peer lacks at the healing. With the smallest window and append size, each
 * entry costs a round trip.
 */
const catchUpMsPerEntry = 20;

/**
 * Returns a random quorum that can decide, whichever log's membership comes to count, or else everyone. Also returns
 * everyone before the founding is committed, since it may be on its way to the quorum and name others (ADR 11).
 */
export function pickCore({ nodes, checks }: SimulatedCluster, random: Random): readonly SimulatedNode[] {
  const healthy = nodes.filter(({ wipedDisks }) => wipedDisks.length === 0);
  const core = random.shuffled(healthy).slice(0, random.pick([majority(nodes.length), healthy.length]));
  if (checks.committed.length === 0) return healthy;
  return allMemberships(nodes).every((membership) => canDecide(membership, core)) ? core : nodes;
}

/** Stops all faults between the members of the core and on all disks, and starts those members. */
export function heal(cluster: SimulatedCluster, core: readonly SimulatedNode[]): void {
  cluster.network.healAll();
  cluster.network.faults = calmNetwork;
  cluster.maxSyncMs = 5;
  cluster.syncStall = 0;
  for (const node of cluster.nodes) node.pausedUntilMs = 0;
  for (const node of core) if (!node.isUp) node.start();
}

/** Returns how long a healed core may take until it has committed something new everywhere. */
export function healingBoundMs({ nodes, plan }: SimulatedCluster, core: readonly SimulatedNode[]): number {
  const lengths = core.map(({ mirror }) => mirror.last.index);
  const backlog = Math.max(...lengths) - Math.min(...nodes.map(({ committed }) => committed.length));
  return convergeTimeouts * plan.timings.electionTimeoutMaxMs + backlog * catchUpMsPerEntry;
}

/** Returns the members of the core that count for the leader or receive its log. */
export function membersOf(core: readonly SimulatedNode[], leader: SimulatedNode | undefined): SimulatedNode[] {
  const membership = leader?.core?.status().membership ?? null;
  return membership === null
    ? []
    : core.filter(({ id, incarnation }) => includesMember(membership, { id, incarnation }));
}

/**
 * Whether the leader has the highest priority among the voters of the core. Learners never lead, whatever their
 * priority.
 */
export function isPreferred(core: readonly SimulatedNode[], leader: SimulatedNode | undefined): boolean {
  const membership = leader?.core?.status().membership ?? null;
  if (leader === undefined || membership === null) return false;
  const voters = core.filter(({ id, incarnation }) => isBoundVoter(membership, { id, incarnation }));
  return leader.priority === Math.max(...voters.map(({ priority }) => priority));
}

/**
 * Returns a follower in the core without which the others can still decide. There is none if silence ends a membership.
 */
export function dispensable(
  { leader, plan }: SimulatedCluster,
  core: readonly SimulatedNode[],
): SimulatedNode | undefined {
  const membership = leader?.core?.status().membership ?? null;
  if (membership === null || plan.removeDeadAfterMs !== Infinity) return undefined;
  const canSpare = (node: SimulatedNode): boolean =>
    canDecide(
      membership,
      core.filter((other) => other !== node),
    );
  return core.find((node) => node !== leader && isBoundVoter(membership, node) && canSpare(node));
}

/**
 * Returns the running members of the core that do not know yet that they were removed. A node without a certain log
 * knows of no membership, and one that returned with an empty disk is waiting to be added.
 */
export function untold({ checks }: SimulatedCluster, core: readonly SimulatedNode[]): SimulatedNode[] {
  const isUntold = (node: SimulatedNode): boolean => node.clusterId !== null && !node.isTold && !node.isNewcomer;
  return core.filter((node) => isUntold(node) && checks.memberships.isRemoved(node));
}

/**
 * Whether the core has converged: all members have committed what was proposed after the healing, no membership change
 * is unfinished, the logs are equal, and no write from before the healing still hangs, which would silence its leader
 * later.
 */
export function isConverged(
  core: readonly SimulatedNode[],
  leader: SimulatedNode | undefined,
  proposed: LogPosition,
): boolean {
  const membership = leader?.core?.status().membership ?? null;
  // A leader that is no longer a voter is about to hand over.
  if (leader === undefined || membership?.outgoing !== null || !isBoundVoter(membership, leader)) return false;
  const end = leader.mirror.last;
  return membersOf(core, leader).every(({ mirror, committed, isSynced }) => {
    const own = mirror.last;
    return (
      isSynced &&
      committed[proposed.index - 1]?.term === proposed.term &&
      own.index === end.index &&
      own.term === end.term
    );
  });
}
