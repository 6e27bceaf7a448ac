import { boundIncarnation, hasUnmetPlaceFor } from '../../../node/src/consensus/raft/state/membership.ts';
import type { Membership } from '../../../node/src/consensus/raft/types.ts';
import type { SimulatedCluster } from '../world/cluster.ts';
import { canDecide, membershipOf } from '../world/memberships.ts';
import type { SimulatedNode } from '../world/node.ts';
import type { Random } from '../world/random.ts';

/**
 * Whether a member may lose its disk. Three members can bear one such loss, and only if all are bound, the others can
 * decide, and their disks record the founding. A member without that record could take the empty disk for a member that
 * has never connected, and found another cluster with it (ADR 11).
 */
export function mayLoseDisk(cluster: SimulatedCluster, victim: SimulatedNode): boolean {
  if (cluster.checks.memberships.current?.unmet !== 0) return false;
  const others = cluster.nodes.filter((node) => node !== victim);
  if (!allMemberships(cluster).every((membership) => canDecide(membership, others))) return false;
  return others.every(knowsFounding) && cluster.nodes.every(({ wipedDisks }) => wipedDisks.length === 0);
}

/**
 * Returns the memberships of all logs, on disk and in memory: what a leader has sent may still arrive after its end,
 * and count.
 */
function allMemberships({ nodes }: SimulatedCluster): Membership[] {
  return nodes.flatMap(({ mirror, disk }) => [mirror, disk.durable].flatMap((log) => membershipOf(log) ?? []));
}

function knowsFounding({ isSpare, disk }: SimulatedNode): boolean {
  return isSpare || disk.durable.last.index > 0 || disk.durable.hardState.foundedElsewhere;
}

/**
 * Whether a member may lose its disk without being bound. A founded cluster knows disks by the ones it binds, so an
 * unbound disk may be replaced at any time, unless it has voted: before the founding, its vote cannot be told from that
 * of another disk.
 */
export function mayLoseUnboundDisk(cluster: SimulatedCluster, node: SimulatedNode): boolean {
  if (cluster.checks.committed.length === 0 || node.disk.durable.hardState.votedFor !== null) return false;
  // Of the listed members, only those that were never bound. A removed one must not forget its removal, and found a
  // cluster again with others like it.
  const { current } = cluster.checks.memberships;
  if (!node.isSpare && current !== null && !hasUnmetPlaceFor(current, node.id)) return false;
  // All logs may be past a joint membership that is certain, while its end is not.
  if (current !== null && boundIncarnation(current, node.id) !== null) return false;
  const memberships = allMemberships(cluster);
  // While its removal is in progress, only its current disk can learn of it.
  const isBeingRemoved =
    current?.learners.includes(node.id) && !memberships.every(({ learners }) => learners.includes(node.id));
  return !isBeingRemoved && memberships.every((membership) => boundIncarnation(membership, node.id) === null);
}

/** Longer than the others need for an election. */
const thirdBackMs = 1_500;

/**
 * Strikes when a founding is forgotten most easily: a member knows of it but has nothing of the log. All processes end,
 * one other member loses its disk, and these two return before the third (ADR 11).
 */
export function strikeAtFounding(cluster: SimulatedCluster, random: Random): void {
  const { nodes, scheduler, plan } = cluster;
  const late = nodes.find(({ isUp, isSpare, disk }) => {
    const { last, hardState } = disk.durable;
    return isUp && !isSpare && last.index === 0 && hardState.foundedElsewhere;
  });
  const victim = random.pick(nodes.filter((node) => node !== late));
  if (late === undefined || !mayLoseDisk(cluster, victim)) return;
  for (const node of nodes) if (node.isUp) cluster.crash(node);
  cluster.network.healAll();
  // Unsynced data is gone by now, so an older membership may count again and need that disk.
  if (mayLoseDisk(cluster, victim)) {
    cluster.trace(`${victim.id} loses its disk, and ${late.id} has nothing of the log`);
    victim.wipe();
  }
  for (const node of nodes) {
    const isEarly = node === late || node === victim;
    scheduler.in(isEarly ? random.between(0, 20) : thirdBackMs, () => {
      if (!node.isUp && scheduler.nowMs < plan.chaosMs) node.start();
    });
  }
}
