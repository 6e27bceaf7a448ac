import { nextMembership, hasLivingMajority, withoutOutgoing } from './next-membership.ts';
import type { ChangeOutcome, MemberChange } from '../core.ts';
import { canWrite, isAlive, withoutDeadVoter } from './dead-voters.ts';
import { wasRemoved, wasRemovedWhileAway } from './removed-members.ts';
import { adoptMembership } from '../replication/leader.ts';
import {
  bindVoter,
  boundIncarnation,
  hasUnmetPlaceFor,
  isBoundVoter,
  mayBeMember,
  includesMember,
} from '../state/membership.ts';
import { becomeFollower } from '../leadership/roles.ts';
import { type LeaderState, type RaftState, isMembershipCommitted } from '../state/state.ts';
import { startTransfer } from '../leadership/transfer.ts';
import type { Membership, NodeId } from '../types.ts';

/**
 * Starts a membership change, or refuses it with a reason. The request is checked against the newest membership in the
 * log, whether or not that has been applied (scenario M8).
 */
export function changeMembers(state: RaftState, changes: readonly MemberChange[], previousIndex?: number): void {
  const outcome = beginChange(state, changes, previousIndex);
  state.effects.answerChange(outcome);
}

function beginChange(state: RaftState, changes: readonly MemberChange[], previousIndex?: number): ChangeOutcome {
  const { leadership, leaderId, term } = state;
  const membership = state.memberships.current;
  type Code = (ChangeOutcome & { readonly accepted: false })['code'];
  const refused = (code: Code, reason: string): ChangeOutcome => ({ accepted: false, code, reason, leaderId });
  if (leadership === null || membership === null) return refused('notLeader', 'this node does not lead');
  const { index } = state.memberships;
  if (previousIndex !== undefined && previousIndex !== index)
    return refused(
      'outdated',
      `the members have changed since entry ${previousIndex}: they are now those of entry ${index}`,
    );
  const waitsFor = changeBlocker(state, leadership, membership);
  if (waitsFor !== null) return refused('inProgress', waitsFor);
  const untold = changes.find(({ kind, id }) => kind === 'addLearner' && awaitsRemovalNotice(state, id));
  if (untold !== undefined) {
    return refused(
      'inProgress',
      `the removed process of ${untold.id} is still running: wait until it ends, or stop it`,
    );
  }
  const promoted = changes.filter(({ kind, id }) => kind === 'promote' && membership.learners.includes(id));
  const unfit = promoted.map(({ id }) => promotionBlocker(state, leadership, id)).find((reason) => reason !== null);
  if (unfit != null) return refused('notCaughtUp', unfit);
  const next = nextMembership(membership, changes, (id) => connectedIncarnation(state, id));
  if (typeof next === 'string') return refused('impossible', next);
  // The voters that would remain must be able to commit entries; otherwise, the cluster could never commit another one
  // (scenarios M6, M7 and M12).
  if (!hasLivingMajority(next, (id) => canWrite(state, leadership, id))) {
    return refused('quorumAtRisk', 'too few of the remaining voters are alive with a working disk');
  }
  adoptMembership(state, leadership, next);
  return { accepted: true, term, index: state.log.lastIndex };
}

/**
 * Returns why the members cannot be changed now, or null. Changes happen one at a time, and only once this leader has
 * committed an entry in its term; otherwise two leaders could count disjoint quorums (Ongaro 2015; scenarios M1 and
 * M10).
 */
function changeBlocker(state: RaftState, leadership: LeaderState, membership: Membership): string | null {
  if (state.commitIndex < leadership.firstIndex) return 'this leader has committed nothing in its term yet';
  if (leadership.transfer !== null) return 'leadership is being handed over';
  if (!isMembershipCommitted(state) || membership.outgoing !== null) return 'another change is in progress';
  return null;
}

/**
 * Whether a removed node of this name is still connected. Its process ends as soon as it learns of its removal. Until
 * then, the name cannot be added again: the old process would read the new admission together with its removal and
 * continue, or lose its connection before it learned of the removal.
 */
function awaitsRemovalNotice({ memberships, knownPeers }: RaftState, id: NodeId): boolean {
  const peer = knownPeers.get(id);
  const membership = memberships.current;
  if (peer?.up !== true || membership === null || mayBeMember(membership, id)) return false;
  return wasRemoved(membership, peer.member) || (peer.hadLog && wasRemovedWhileAway(membership, id));
}

/**
 * Runs at the end of each step of a leader, and does what the committed membership calls for, one entry at a time:
 *
 * - a joint membership ends, whichever leader began it (scenario M3);
 * - a leader that is no longer a voter hands over and steps down (scenario M5);
 * - a listed member that has connected is bound to its disk;
 * - a voter that has been dead for a long time is removed.
 */
export function advanceMembership(state: RaftState, leadership: LeaderState): void {
  const membership = state.memberships.current;
  if (membership === null || leadership.transfer !== null) return;
  if (state.commitIndex < leadership.firstIndex || !isMembershipCommitted(state)) return;
  if (membership.outgoing !== null) return adoptMembership(state, leadership, withoutOutgoing(membership));
  if (!isBoundVoter(membership, state.options.self)) return leaveAsNonVoter(state, leadership);
  const next = withMetFounder(state, membership) ?? withoutDeadVoter(state, leadership, membership);
  if (next !== null) adoptMembership(state, leadership, next);
}

/** Returns the membership with one more listed member that connected after the founding, or null if there is none. */
function withMetFounder(state: RaftState, membership: Membership): Membership | null {
  if (membership.unmet === 0) return null;
  const isFree = (id: NodeId): boolean => hasUnmetPlaceFor(membership, id) && boundIncarnation(membership, id) === null;
  const next = [...state.knownPeers.values()].find(({ member, up }) => up && isFree(member.id));
  return next === undefined ? null : bindVoter(membership, next.member);
}

/** Tries once to hand over to the most up-to-date voter, then steps down, even if that was refused or failed. */
function leaveAsNonVoter(state: RaftState, leadership: LeaderState): void {
  if (!leadership.isLeaving) {
    leadership.isLeaving = true;
    startTransfer(state, null, 'this node is no longer a voter');
    if (leadership.transfer !== null) return;
  }
  becomeFollower(state, state.term, null, 'this node is no longer a voter');
}

/**
 * Reports the removal of this node, once. The membership must be committed, and must not be a past one that is being
 * replayed: until a leader has committed an entry in its term, this node may not know yet that it was added again. A
 * node that led until this step (`hasLed`) does know.
 */
export function detectRemoval(state: RaftState, hasLed: boolean): void {
  const { self } = state.options;
  const membership = state.memberships.current;
  if (state.isRemoved || state.role === 'leader' || membership === null) return;
  if (!state.wasMember && !hasForgottenRemoval(state, membership)) return;
  if (!isMembershipCommitted(state) || hasUnmetPlaceFor(membership, self.id) || includesMember(membership, self))
    return;
  if (state.leaderCommitIndex > state.log.lastIndex) return;
  if (!hasLed && state.log.termAt(state.commitIndex) !== state.term) return;
  state.isRemoved = true;
  state.effects.emit({ kind: 'removed', index: state.memberships.index, term: state.term });
}

/**
 * Whether this node was removed before the point where its log begins, so that only the list of removed disks shows it.
 * The list is reliable only once a leader has reported a commit index since the start, because the node may have been
 * added again.
 */
function hasForgottenRemoval({ options, leaderCommitIndex }: RaftState, membership: Membership): boolean {
  const { self, snapshot } = options;
  if (leaderCommitIndex === 0) return false;
  // Match by name only if this node started with a snapshot, because a new node with the same name has none.
  return wasRemoved(membership, self) || (snapshot !== null && wasRemovedWhileAway(membership, self.id));
}

/** Returns the incarnation of a connected peer, or null. A learner may return with another disk. */
function connectedIncarnation({ refusedPeers, knownPeers }: RaftState, id: NodeId): string | null {
  const peer = knownPeers.get(id);
  return peer?.up === true && !refusedPeers.has(id) ? peer.member.incarnation : null;
}

/** Returns why the learner cannot be promoted, or null. */
function promotionBlocker(state: RaftState, leadership: LeaderState, id: NodeId): string | null {
  if (isAlive(state, leadership, id)) {
    return isCaughtUp(state, leadership, id) ? null : `${id} is still catching up with the log`;
  }
  const address = state.memberships.current?.addresses[id] ?? 'the one in the list';
  return `${id} does not answer: is it running, and is ${address} its address?`;
}

/**
 * Whether one append is enough to bring the peer to where the cluster was a heartbeat ago. Under steady writes, no
 * follower ever has the latest entries. That append must also reach the first entry of the leader's term.
 */
function isCaughtUp(state: RaftState, leadership: LeaderState, id: NodeId): boolean {
  const progress = leadership.progress.get(id);
  if (progress?.mode !== 'replicate' || progress.matchIndex < state.log.base.index) return false;
  const missing = state.log.slice(progress.matchIndex + 1, state.options.limits.maxAppendBytes);
  return progress.matchIndex + missing.length >= Math.max(leadership.commitIndexAtCheck, leadership.firstIndex);
}
