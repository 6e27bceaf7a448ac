import { promisedUntilMs } from '../leadership/lease.ts';
import { compareByPriority } from '../leadership/priority.ts';
import { setLeader } from '../leadership/roles.ts';
import { type RaftState, otherVoters } from '../state/state.ts';
import type { LogPosition, NodeId } from '../types.ts';

/**
 * After this many attempts, the node waits for the election timeout as usual. With `lan` timings, the attempts take
 * about half of it.
 */
const maxAttempts = 8;
/**
 * Steps allowed for a round of votes: two hops and two writes per voter, on machines where a hop takes two steps. In
 * simulations with hops and writes of 2 to 20 ms, 8 was always close to the best of 4, 8 and 12.
 */
const candidateSteps = 8;

/**
 * Handles the end of a peer's process: its connection was reset, and its address refuses new ones. If the peer was the
 * leader, nobody has to wait for the election timeout. The voters campaign one after another, by rank, so that they do
 * not split the vote; those still applying old entries come last. Only voters that have also noticed the end grant a
 * pre-vote, so a broken connection alone deposes no leader.
 */
export function peerEnded(state: RaftState, id: NodeId): void {
  if (state.role !== 'follower' || state.leaderId !== id) return;
  setLeader(state, null);
  const survivors = [...otherVoters(state), state.options.self.id].filter((peer) => peer !== id);
  survivors.sort((a, b) => compareByPriority(state, a, b));
  const rank = survivors.indexOf(state.options.self.id) + (state.isReplaying ? survivors.length : 0);
  const dueMs = Math.max(state.nowMs, promisedUntilMs(state)) + rank * state.options.timings.fastElectionStepMs;
  state.fastElection = { endedId: id, attemptsLeft: maxAttempts, dueMs };
}

/**
 * Whether this node lets the candidate go first. If two nodes with equal logs campaign at once, only the higher-ranked
 * one continues: if each had the other's pre-vote, they would split the votes, or the later winner would depose the
 * earlier one.
 */
export function yieldsTo(state: RaftState, candidate: NodeId, last: LogPosition): boolean {
  const isRival =
    state.fastElection !== null &&
    state.role !== 'follower' &&
    compareByPriority(state, state.options.self.id, candidate) < 0;
  const own = state.log.last;
  return !(isRival && last.index === own.index && last.term === own.term);
}

/**
 * Returns the reason to campaign now, or null if no attempt is due. Another attempt follows if this one is refused or
 * the vote is split.
 */
export function dueAttempt(state: RaftState): string | null {
  const { fastElection } = state;
  if (fastElection === null || state.nowMs < fastElection.dueMs) return null;
  fastElection.attemptsLeft -= 1;
  if (fastElection.attemptsLeft === 0) state.fastElection = null;
  else postponeAttempt(state);
  return `the process of ${fastElection.endedId} has ended`;
}

/**
 * Delays the next attempt while this node, or a candidate it voted for, is collecting votes. On a slow disk, the delay
 * is longer than the usual steps; otherwise, up to eight rounds of votes would be wasted.
 */
export function postponeAttempt(state: RaftState, hasGranted = false): void {
  const { fastElection } = state;
  if (fastElection === null) return;
  const { random, timings } = state.options;
  const stepMs = timings.fastElectionStepMs;
  const isVoting = hasGranted || state.role === 'candidate';
  const waitMs = isVoting ? Math.max(candidateSteps * stepMs, 2 * (state.log.slowWriteMs + stepMs)) : stepMs;
  fastElection.dueMs = state.nowMs + waitMs + random() * stepMs;
}
