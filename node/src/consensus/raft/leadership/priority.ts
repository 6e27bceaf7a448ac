import { missesHeartbeats } from './liveness.ts';
import { type LeaderState, type RaftState, type PeerPriority, otherVoters } from '../state/state.ts';
import { startTransfer } from './transfer.ts';
import type { NodeId } from '../types.ts';

/**
 * A leader hands over to a preferred voter only after it has led, and the voter has been connected, for this many times
 * the longest election timeout. This leaves time for the cluster to settle.
 */
export const steadyTimeouts = 10;

/** That wait doubles whenever the preferred voter disconnects or a handover to it fails, at most this many times. */
const maxDoublings = 5;

export function noteUp(state: RaftState, id: NodeId, priority: number): void {
  const backoffDoublings = state.peerPriorities.get(id)?.backoffDoublings ?? 0;
  state.peerPriorities.set(id, { priority, isUp: true, upSinceMs: state.nowMs, backoffDoublings });
}

export function noteDown(state: RaftState, id: NodeId): void {
  const peer = state.peerPriorities.get(id);
  if (peer?.isUp !== true) return;
  if (state.nowMs - peer.upSinceMs >= waitMs(state, maxDoublings)) peer.backoffDoublings = 0;
  peer.isUp = false;
  backOff(peer);
}

function backOff(peer: PeerPriority): void {
  peer.backoffDoublings = Math.min(peer.backoffDoublings + 1, maxDoublings);
}

function waitMs(state: RaftState, doublings: number): number {
  return steadyTimeouts * state.options.timings.electionTimeoutMaxMs * 2 ** doublings;
}

/**
 * Returns this node's priority, or the one that a peer reported in its latest handshake; 0 if the peer has never
 * connected.
 */
function priorityOf(state: RaftState, id: NodeId): number {
  if (id === state.options.self.id) return state.options.priority ?? 0;
  return state.peerPriorities.get(id)?.priority ?? 0;
}

/** Orders by priority, then by name. Negative if `a` comes first. */
export function compareByPriority(state: RaftState, a: NodeId, b: NodeId): number {
  return priorityOf(state, b) - priorityOf(state, a) || (a < b ? -1 : 1);
}

/**
 * Whether this node lets others campaign first, because a voter with a higher priority is connected or because this
 * node is still applying old entries. This only gives them time. No vote is refused because of priority, so a preferred
 * voter that lags behind or cannot win holds nobody up.
 */
export function defersToOthers(state: RaftState): boolean {
  if (state.isReplaying) return true;
  const own = priorityOf(state, state.options.self.id);
  for (const [id, { isUp, priority }] of state.peerPriorities) {
    // The cheapest checks come first: this runs for each append, and usually all priorities are equal.
    if (priority > own && isUp && !state.refusedPeers.has(id) && otherVoters(state).includes(id)) return true;
  }
  return false;
}

/**
 * Hands over to a voter with a higher priority, by an ordinary transfer. Both nodes must have been stable for a while.
 * The voter must have every entry that was committed a heartbeat ago, and must have finished applying old entries. The
 * wait grows for a voter that keeps disconnecting, so that leadership does not flap.
 */
export function handOverToPreferred(state: RaftState, leadership: LeaderState): void {
  const target = preferredPeer(state, leadership);
  if (target === null) return;
  const own = priorityOf(state, state.options.self.id);
  startTransfer(state, target, `its priority is ${priorityOf(state, target)}, this node's is ${own}`);
  // If the transfer fails, the next attempt comes later. If it succeeds, this node no longer leads, and the counter
  // does not matter.
  const peer = state.peerPriorities.get(target)!;
  peer.upSinceMs = state.nowMs;
  backOff(peer);
}

function preferredPeer(state: RaftState, leadership: LeaderState): NodeId | null {
  const { commitIndex, nowMs, options } = state;
  if (leadership.transfer !== null || commitIndex < leadership.firstIndex) return null;
  if (nowMs - leadership.sinceMs < waitMs(state, 0)) return null;
  const isFit = (id: NodeId): boolean => {
    const peer = state.peerPriorities.get(id);
    if (peer?.isUp !== true || nowMs - peer.upSinceMs < waitMs(state, peer.backoffDoublings)) return false;
    const progress = leadership.progress.get(id);
    // A connected but silent voter would not take over, and writes would be blocked until the transfer times out.
    if (missesHeartbeats(state, progress) || progress?.isReplaying === true) return false;
    // Under steady writes, a distant voter never has what a nearer quorum has just committed. It catches up on that
    // during the transfer.
    return progress?.mode === 'replicate' && progress.matchIndex >= leadership.commitIndexAtCheck;
  };
  const [best] = otherVoters(state)
    .filter((id) => priorityOf(state, id) > priorityOf(state, options.self.id))
    .sort((a, b) => compareByPriority(state, a, b))
    .filter(isFit);
  return best ?? null;
}
