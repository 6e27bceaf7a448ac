import { replacedDiskProblem, diskStatus } from './incarnations.ts';
import { wasRemoved } from './removed-members.ts';
import { hasUnmetPlaceFor, isBoundVoter, mayBeMember, includesMember } from '../state/membership.ts';
import { resumeReplication } from '../replication/leader.ts';
import { noteFounding } from '../leadership/roles.ts';
import { type RaftState, isMembershipCommitted } from '../state/state.ts';
import { failTransfer } from '../leadership/transfer.ts';
import type { Member, NodeId } from '../types.ts';

/**
 * Handles a completed handshake. Before the founding, the peer counts as a voter from now on; later, it may be bound to
 * its disk. A peer that does not belong to the cluster is refused.
 */
export function peerUp(state: RaftState, peer: Member, clusterId: string | null): void {
  const reason = admissionProblem(state, peer, clusterId);
  if (reason !== null) return refuse(state, peer.id, reason);
  state.refusedPeers.delete(peer.id);
  if (clusterId !== null) noteFounding(state);
  forgetReplacedDisk(state, peer);
  const hadLog = clusterId !== null;
  state.knownPeers.set(peer.id, { member: peer, clusterId: clusterId ?? clusterOf(state, peer), hadLog, up: true });
  if (state.leadership !== null) resumeReplication(state, state.leadership, peer.id);
}

/**
 * Checks the connected peers again once the founding is known to be committed. Until then, this node had to accept
 * peers of other clusters and peers that have no place in the membership.
 */
export function recheckPeers(state: RaftState): void {
  for (const [id, peer] of state.knownPeers) {
    peer.clusterId ??= clusterOf(state, peer.member);
    const reason = peer.up ? admissionProblem(state, peer.member, peer.clusterId) : null;
    if (reason === null) continue;
    state.knownPeers.delete(id);
    state.leadership?.progress.delete(id);
    refuse(state, id, reason);
  }
}

/**
 * Returns the cluster of a peer that could not name it, because its handshake came before the founding or before its
 * admission, or because its log holds only the founding. The peer belongs to this cluster if a committed membership
 * includes it or lists its disk as removed. The result is kept even if that membership changes; otherwise, a peer
 * removed later would be taken for a stranger.
 */
function clusterOf(state: RaftState, peer: Member): string | null {
  const membership = state.memberships.current;
  if (membership === null || !isMembershipCommitted(state)) return null;
  return includesMember(membership, peer) || wasRemoved(membership, peer) ? membership.clusterId : null;
}

function refuse(state: RaftState, id: NodeId, reason: string): void {
  state.refusedPeers.add(id);
  state.effects.emit({ kind: 'peerRefused', id, reason });
}

/**
 * Forgets the entries and the vote of a founder or learner that is not yet bound to its disk, if it returns with
 * another disk. Otherwise, what the lost disk held would count for the new one, and too few disks would pass for a
 * quorum (scenario M9).
 */
function forgetReplacedDisk(state: RaftState, peer: Member): void {
  const membership = state.memberships.current;
  if (membership !== null && isBoundVoter(membership, peer)) return;
  if (state.knownPeers.get(peer.id)?.member.incarnation === peer.incarnation) return;
  state.leadership?.progress.delete(peer.id);
  state.election?.answers.delete(peer.id);
}

const oneList = 'give all nodes the list that the cluster is founded with';

/** Returns why the peer may not take part and what to do about it, or null if it may. */
function admissionProblem(state: RaftState, peer: Member, clusterId: string | null): string | null {
  const membership = state.memberships.current;
  if (peer.id === state.options.self.id) return 'it has the same id as this node: give each node a unique id';
  if (membership === null) {
    // A node that must not found a cluster need not count its peers: the log will tell it who the members are.
    if (state.foundedElsewhere || clusterId !== null) return null;
    const isListFull = state.knownPeers.size >= state.options.listedSize - 1 && !state.knownPeers.has(peer.id);
    return isListFull ? `all ${state.options.listedSize} members of the list have already connected: ${oneList}` : null;
  }
  const disk = diskStatus(membership, peer, clusterId);
  // The cluster may have readmitted the peer in an entry that this log lacks. If this node leads, it has every such
  // entry.
  if (disk === 'replaced' || (disk === 'readmitted' && state.leadership !== null)) {
    return replacedDiskProblem(state, membership, peer);
  }
  // An uncommitted founding may still be replaced by the one that the peer knows.
  if (!isMembershipCommitted(state)) return null;
  if (clusterId !== null && clusterId !== membership.clusterId) {
    return (
      `it belongs to cluster ${clusterId}, this node to ${membership.clusterId}: start it with the data directory it used here, ` +
      'or with an empty one if it was never a member'
    );
  }
  // A peer of this cluster that this membership does not include was added later than this log reaches, or was removed
  // and has yet to learn of it.
  const hasPlace = disk !== 'unbound' || hasUnmetPlaceFor(membership, peer.id) || membership.learners.includes(peer.id);
  return hasPlace || clusterId !== null || wasRemoved(membership, peer) || state.options.acceptsLearners === true
    ? null
    : `the cluster has no place left for it: ${oneList}, or add this node to the cluster`;
}

export function peerDown(state: RaftState, id: NodeId): void {
  const peer = state.knownPeers.get(id);
  if (peer !== undefined) peer.up = false;
  if (state.lastLeader?.id === id) state.lastLeader = null;
  const { leadership } = state;
  leadership?.progress.get(id)?.restart(state.log.base.index);
  // Stop tracking a removed peer. It has learned of its removal, or will learn of it when it connects again.
  if (!mayBeMember(state.memberships.current, id)) leadership?.progress.delete(id);
  if (leadership?.transfer?.to === id) failTransfer(state, leadership, `the connection to ${id} was lost`);
}
