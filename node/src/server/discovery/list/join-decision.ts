import type { Founder, Founding, LocatedNode } from '../founding.ts';
import type { ListedMember } from './member-list.ts';

/** What a node without a log does: it founds the cluster with others, asks a founded cluster to admit it, or waits. */
export type JoinDecision =
  | { readonly kind: 'found'; readonly founding: Founding }
  | { readonly kind: 'join'; readonly founding: Founding }
  | { readonly kind: 'wait'; readonly reason: string };

export interface JoinView {
  readonly self: { readonly nodeId: string; readonly isLearner: boolean };
  /** Written once, before any node founds the cluster, and the same for all nodes. Null if not known yet. */
  readonly founders: readonly Founder[] | null;
  /** The list as it is on this machine now. */
  readonly list: readonly ListedMember[];
  /** The nodes that answer at the addresses of the list. */
  readonly located: readonly LocatedNode[];
  /** Whether a silent founder delays the founding too, because it may have the only disk that is left of a cluster. */
  readonly awaitsAll?: boolean;
}

/**
 * Decides whether to found a cluster or to join one. The list may differ between machines and change over time, so the
 * cluster is founded by a majority of the fixed founders, as with any fixed list (ADR 11), and never by a majority of
 * the list. The list can only delay a founding, as long as it names unreachable nodes that may know of a cluster. For
 * example, two founders with new disks must not found a second cluster while other nodes still have the first (ADR
 * 114).
 */
export function decideJoin({ self, founders, list, located, awaitsAll = false }: JoinView): JoinDecision {
  const wait = (reason: string): JoinDecision => ({ kind: 'wait', reason });
  const own = list.find(({ id }) => id === self.nodeId);
  if (own === undefined) return wait(`the list does not name "${self.nodeId}": ${list.map(({ id }) => id).join(', ')}`);
  if (own.isLearner !== self.isLearner) {
    const role = (isLearner: boolean): string => (isLearner ? 'a learner' : 'a voter');
    return wait(`the list names this node as ${role(own.isLearner)}, but CLUSTER_ROLE says ${role(self.isLearner)}`);
  }
  if (founders === null) return wait('waiting for the list of founders');
  const known = located.filter(({ nodeId, address }) =>
    list.some((entry) => entry.id === nodeId && entry.address === address),
  );
  const member = known.find(({ clusterId }) => clusterId !== null);
  if (member !== undefined) return { kind: 'join', founding: { founders, clusterId: member.clusterId } };
  const names = founders.map(({ id }) => id).join(', ');
  if (!founders.some(({ id }) => id === self.nodeId)) {
    return wait(`cannot reach a cluster of ${names} yet; waiting for its leader to admit this node`);
  }
  const gone = founders.filter(({ id }) => !list.some((entry) => entry.id === id && !entry.isLearner));
  if (gone.length > 0) {
    const missing = gone.map(({ id }) => id).join(', ');
    return wait(
      `the cluster was founded by ${names}, but the list no longer has ${missing} as a voter, so it is not founded again`,
    );
  }
  const isAwaited = (id: string): boolean =>
    awaitsAll ? id !== self.nodeId : !founders.some((founder) => founder.id === id);
  const silent = list.filter(
    ({ id, isLearner }) => !isLearner && isAwaited(id) && !known.some(({ nodeId }) => nodeId === id),
  );
  if (silent.length > 0) {
    const missing = silent.map(({ id }) => id).join(', ');
    return wait(`waiting for ${missing}, which may know of a cluster; if not, ${names} will found one`);
  }
  return { kind: 'found', founding: { founders, clusterId: null } };
}

/**
 * Returns where to ask for a cluster in this round. A voter asks everywhere, because it must not found a second cluster.
 * A learner founds none, so it asks the voters in turn, and each learner begins with another one.
 */
export function addressesToAsk(self: JoinView['self'], list: JoinView['list'], round: number): readonly string[] {
  const others = list.filter(({ id }) => id !== self.nodeId);
  const voters = others.filter(({ isLearner }) => !isLearner);
  if (!self.isLearner || voters.length === 0) return others.map(({ address }) => address);
  const turn = list.findIndex(({ id }) => id === self.nodeId) + round;
  return [voters.at(turn % voters.length)!.address];
}
