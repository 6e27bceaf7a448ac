import { holdsLease } from '../leadership/lease.ts';
import { quorumValue } from '../state/quorum.ts';
import { sendHeartbeats } from './replication.ts';
import { type LeaderState, type RaftState, electorate } from '../state/state.ts';

/**
 * Serves a read without a log entry (Raft thesis, 6.4). What was committed when the read arrived is safe to read once a
 * quorum has answered a round of heartbeats that began later, because no other node can have led in the meantime. Reads
 * that arrive during a round share the next one, so more reads do not cause more heartbeats.
 *
 * The host uses each `readId` once: an answer to an earlier read must not confirm a later one (scenario D2).
 */
export function read(state: RaftState, readId: number, byLease: boolean): void {
  const { leadership } = state;
  if (leadership === null) return state.effects.answerRead({ readId, accepted: false, leaderId: state.leaderId });
  if (byLease && holdsLease(state, leadership)) {
    return state.effects.answerRead({ readId, accepted: true, index: state.commitIndex });
  }
  leadership.reads.waiting.push(readId);
}

/**
 * Confirms reads whose round a quorum has answered, and begins the next round. Runs at the end of each step of a
 * leader.
 */
export function confirmReads(state: RaftState, leadership: LeaderState): void {
  const { reads } = leadership;
  if (reads.underWay !== null && reads.underWay.round <= answeredRound(state, leadership)) {
    const { ids, index } = reads.underWay;
    for (const readId of ids) state.effects.answerRead({ readId, accepted: true, index });
    reads.underWay = null;
  }
  // Before the first commit of its term, a leader does not know what is committed (scenario D1).
  if (reads.underWay !== null || reads.waiting.length === 0 || state.commitIndex < leadership.firstIndex) return;
  sendHeartbeats(state, leadership);
  reads.underWay = { round: leadership.round, index: state.commitIndex, ids: reads.waiting };
  reads.waiting = [];
  // A single voter is a quorum by itself, and no answer will come.
  if (answeredRound(state, leadership) === Infinity) confirmReads(state, leadership);
}

/** Returns the latest round that a quorum has answered, both quorums in a joint membership (scenario D6). */
function answeredRound(state: RaftState, leadership: LeaderState): number {
  const { self } = state.options;
  const round = quorumValue(electorate(state), (id) =>
    id === self.id ? Infinity : leadership.progress.get(id)?.answeredRound,
  );
  return round ?? 0;
}

/** Refuses the waiting reads of a leader that has stepped down. Their callers must ask the new leader. */
export function refuseReads(state: RaftState, leadership: LeaderState): void {
  const { waiting, underWay } = leadership.reads;
  for (const readId of [...(underWay?.ids ?? []), ...waiting]) {
    state.effects.answerRead({ readId, accepted: false, leaderId: state.leaderId });
  }
}
