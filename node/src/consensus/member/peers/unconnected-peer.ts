import type { NodeId } from '../../raft/types.ts';
import type { PeerStatus } from '../../transport/transport.ts';

/**
 * Whether the peer's process is running: one side has refused the other, or the peer has accepted this node's
 * connection but has not connected back.
 */
export function isAnswering({ state, problem, lastHeardMs }: PeerStatus): boolean {
  return state === 'refused' || (state === 'connecting' && problem === null && lastHeardMs !== null);
}

/** Why this peer is not connected, as a sentence for the log and for health reports; null if it is connected. */
export function connectionProblem(peer: PeerStatus): string | null {
  if (peer.state === 'connected') return null;
  if (peer.problem !== null) return peer.problem;
  if (!isAnswering(peer)) return 'no answer yet';
  return 'it answers but has not connected to this node: is the address of this node correct in its CLUSTER_NODES? If so, check DNS and firewalls';
}

/** Why this node refused the node with this id, or was refused by it; null if neither is known to have happened. */
export function refusalOf(id: NodeId, peers: readonly PeerStatus[]): string | null {
  const peer = peers.find(({ expectedId, identity }) => (expectedId ?? identity?.nodeId) === id);
  return peer?.state === 'refused' ? peer.problem : null;
}
