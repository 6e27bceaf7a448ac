import type { MemberChange } from '../../../node/src/consensus/raft/core.ts';
import { memberIds } from '../../../node/src/consensus/raft/state/membership.ts';
import type { Membership } from '../../../node/src/consensus/raft/types.ts';
import type { SimulatedCluster } from '../world/cluster.ts';
import type { FaultPlan } from './faults.ts';
import type { SimulatedNode } from '../world/node.ts';
import type { Random } from '../world/random.ts';

/** How operators, and the leader on its own, change the membership. */
export type MembershipFaults = Pick<
  FaultPlan,
  'changeMeanMs' | 'spares' | 'removeDeadAfterMs' | 'lateFounders' | 'namesFounders'
>;

export const sameMembers: MembershipFaults = {
  changeMeanMs: Infinity,
  spares: 0,
  removeDeadAfterMs: Infinity,
  lateFounders: 0,
  namesFounders: true,
};

/** Drawn from a separate stream, so that seeds without these faults behave as they did before the faults existed. */
export function drawMembershipFaults(random: Random): MembershipFaults {
  if (random.chance(0.5)) return sameMembers;
  return {
    changeMeanMs: random.between(30, 800),
    spares: random.pick([1, 2, 3]),
    removeDeadAfterMs: random.chance(0.3) ? random.between(400, 2_000) : Infinity,
    lateFounders: random.pick([0, 0, 1, 1, 2]),
    namesFounders: random.chance(0.8),
  };
}

/** Asks every node that believes it leads for a change, sometimes for several in one request. */
export function changeSome(cluster: SimulatedCluster, random: Random): void {
  const believers = cluster.nodes.filter(({ core }) => core?.status().role === 'leader');
  const at = believers.length > 0 && random.chance(0.95) ? random.pick(believers) : random.pick(cluster.nodes);
  const membership = at.core?.status().membership ?? null;
  if (membership === null || cluster.scheduler.nowMs < at.pausedUntilMs) return;
  const lost = lostVoters(membership, cluster.nodes);
  // An operator who knows that a disk is lost removes that voter first, as any other change would count on it.
  const changes =
    lost.length > 0 ? [{ kind: 'remove', id: random.pick(lost) } as const] : drawChanges(cluster, membership, random);
  if (changes.length === 0) return;
  cluster.trace(`${at.id} is asked to ${changes.map(({ kind, id }) => `${kind} ${id}`).join()}`);
  at.feed({ kind: 'change', changes });
}

function lostVoters(membership: Membership, nodes: readonly SimulatedNode[]): string[] {
  const isLost = (id: string, incarnation: string): boolean =>
    nodes.some((node) => node.id === id && node.incarnation !== incarnation);
  return membership.voters.filter(({ id, incarnation }) => isLost(id, incarnation)).map(({ id }) => id);
}

function drawChanges({ nodes }: SimulatedCluster, membership: Membership, random: Random): MemberChange[] {
  const count = random.pick([1, 1, 1, 2, 3, 4]);
  const ids = random.shuffled(nodes.map(({ id }) => id)).slice(0, count);
  const wished = ids.map((id) => drawChange(id, membership, random));
  // If one of several changes is impossible, all are refused, so fewer are combined.
  return count === 1 ? wished : wished.filter(({ kind }) => kind !== 'addLearner' || random.chance(0.5));
}

function drawChange(id: string, membership: Membership, random: Random): MemberChange {
  if (random.chance(0.02)) return { kind: 'promote', id };
  if (membership.awaited.includes(id)) return { kind: 'remove', id };
  if (!memberIds(membership).includes(id)) return { kind: 'addLearner', id, address: `${id}:7000` };
  if (membership.learners.includes(id)) return { kind: random.chance(0.8) ? 'promote' : 'remove', id };
  return { kind: random.chance(0.5) ? 'demote' : 'remove', id };
}
