// A passive learner trades a little delay for fewer messages: at most one for each commit, and a few heartbeats when nothing is
// committed. Otherwise a leader with a hundred distant learners would spend most of a core on them.
import type { Progress } from '../state/progress.ts';
import type { RaftState } from '../state/state.ts';

/** Leaves room for lost packets, and for timings that adapt by several steps at once. */
const heartbeatsPerTimeout = 10;
/** With more learners than this, commits that follow each other closely travel together. */
const fewLearners = 16;
const maxHoldMs = 250;

/** Returns how long a leader and a passive learner may go without messages, by this node's timings. */
export function maxIdleMs({ options }: RaftState): number {
  return Math.floor(options.timings.electionTimeoutMinMs / heartbeatsPerTimeout);
}

/** Whether the peer has asked to be served passively, follows the log, and counts towards no quorum. */
export function isPassive({ memberships }: RaftState, { id, maxIdleMs, mode }: Progress): boolean {
  const membership = memberships.current;
  return (
    maxIdleMs !== null && mode === 'replicate' && membership?.outgoing === null && membership.learners.includes(id)
  );
}

/** Whether the peer has just had an append, so that new entries can wait for a round of heartbeats. */
export function holdsEntries(state: RaftState, progress: Progress): boolean {
  if (!isPassive(state, progress) || state.memberships.current!.learners.length <= fewLearners) return false;
  return state.leadership!.heartbeatDeadlineMs <= progress.lastAppendMs + maxHoldMs;
}

/** Whether the peer can do without this round of heartbeats. */
export function skipsHeartbeat(state: RaftState, progress: Progress): boolean {
  if (!isPassive(state, progress)) return false;
  const nextRoundMs = state.nowMs + state.options.timings.heartbeatMs;
  const sinceMs = nextRoundMs - Math.min(progress.maxIdleMs!, maxIdleMs(state));
  // Appends replace heartbeats only while they are answered, since a peer with a hanging disk answers none.
  return progress.lastHeartbeatMs > sinceMs || Math.min(progress.lastAppendMs, progress.lastHeardMs ?? 0) > sinceMs;
}
