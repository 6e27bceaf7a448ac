import { replacedDiskProblem, diskStatus } from './incarnations.ts';
import type { Message } from '../messages.ts';
import type { RaftState } from '../state/state.ts';
import type { Incarnation, Member } from '../types.ts';

/**
 * The messages that this node accepts from a member whose disk is newer than the one it knows. The member may lead and
 * ask for votes, but its answers do not count.
 */
const kindsFromReadmitted: readonly Message['kind'][] = ['appendRequest', 'heartbeat', 'voteRequest', 'timeoutNow'];

/**
 * Whether to process a message. Messages from a voter whose disk was replaced are ignored, and reported once per
 * incarnation. If the cluster has readmitted that member, this node still follows it as a leader, and thus learns of
 * the readmission.
 */
export function acceptsMessage(state: RaftState, message: Message, incarnation: Incarnation): boolean {
  const { from: id, kind } = message;
  // Messages from a refused peer can still arrive, because this node may refuse a connection before it has processed
  // that connection's last messages (scenario M13).
  if (state.refusedPeers.has(id)) return false;
  const membership = state.memberships.current;
  const known = state.knownPeers.get(id);
  const isKnownDisk = known?.member.incarnation === incarnation;
  const isFirstOrKnownDisk = known === undefined || isKnownDisk;
  if (membership === null) return isFirstOrKnownDisk;
  const peer: Member = { id, incarnation };
  switch (diskStatus(membership, peer, isKnownDisk ? known.clusterId : null)) {
    case 'unbound':
      return isFirstOrKnownDisk;
    case 'bound':
      return true;
    case 'readmitted':
      return kindsFromReadmitted.includes(kind);
    case 'replaced':
      if (state.reportedIncarnations.get(id) !== incarnation) {
        state.reportedIncarnations.set(id, incarnation);
        state.effects.emit({ kind: 'peerRefused', id, reason: replacedDiskProblem(state, membership, peer) });
      }
      return false;
  }
}
