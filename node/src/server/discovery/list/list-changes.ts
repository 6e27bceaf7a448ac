import type { ListedMember } from './member-list.ts';
import type { MemberChange, Membership } from '../../../consensus/index.ts';
import {
  certainAfterMs,
  changeable,
  isVoteDue,
  majority,
  mayBeVoter,
  type Situation,
  wantedAdmissions,
} from '../../../consensus/joining.ts';

/** How long the removal of old voters waits for a newly listed voter, whose machine may still be starting. */
export const comingAfterMs = 300_000;

/** The ids in the list of each member's machine, by member. Contains only recent answers. */
export type Lists = ReadonlyMap<string, ReadonlySet<string>>;

export interface ListView {
  /** The list of this machine, or null if it was never read. */
  readonly list: readonly ListedMember[] | null;
  /** Contains this node's own list, if that was read recently. */
  readonly lists: Lists;
  /** How long the list has named each of `comingVoters`. */
  readonly comingMs: ReadonlyMap<string, number>;
}

/**
 * Returns the voters in the list that have no vote yet. They include current learners, so that a node's time limit does
 * not restart each time the node joins and leaves.
 */
export function comingVoters(membership: Membership | null, list: readonly ListedMember[] | null): readonly string[] {
  const voters = (list ?? []).filter(({ isLearner }) => !isLearner).map(({ id }) => id);
  return voters.filter((id) => !mayBeVoter(membership, id));
}

/**
 * Returns the changes that make the membership match the list, in the order in which the leader tries them. New nodes
 * are admitted before old ones are removed, and a voter stays until the new voters have their votes, so that the
 * cluster grows before it shrinks. That takes a while, because the list names a new node before its machine has even
 * started. The leader's list alone is enough to admit a node, because that node has answered; to remove a node, the
 * members have to agree.
 */
export function changesByList(situation: Situation, { list, lists, comingMs }: ListView): readonly MemberChange[] {
  if (list === null) return [];
  const at = new Map(list.map(({ id, address }) => [id, address]));
  // A learner that the list no longer names must not become a voter before it is removed.
  const peers = situation.peers.filter(({ identity }) => identity === null || at.has(identity.nodeId));
  const located = situation.located.filter(({ nodeId, address }) => at.get(nodeId) === address);
  const voting = new Set(list.filter(({ isLearner }) => !isLearner).map(({ id }) => id));
  const learners = new Set(situation.status.membership?.learners);
  const coming = [...comingMs].filter(([id, ms]) => ms < comingAfterMs && !learners.has(id));
  // The time that a new voter has to receive the log starts when it becomes a learner.
  const waitingMs = new Map([
    ...[...situation.waitingMs].filter(([id]) => voting.has(id)),
    ...coming.map(([id]) => [id, 0] as const),
  ]);
  const removals = wantedRemovals({ ...situation, waitingMs }, list, lists);
  return [...wantedAdmissions({ ...situation, located, peers, waitingMs }), ...removals];
}

/**
 * Returns the removals of members that are not in the list: first founders that never connected, then voters, then
 * learners. Machines see a change of the list at different times, and the leader's own list may be the oldest. So the
 * members that would stay decide: a majority of the voters in the leader's list must have dropped the node from their
 * own lists, and no member that answers may still list it. The node's own answer does not count, because nothing tells
 * it that it is to be removed (ADR 114). The Raft core checks whether the remaining voters are alive.
 */
function wantedRemovals(situation: Situation, list: readonly ListedMember[], lists: Lists): readonly MemberChange[] {
  const membership = changeable(situation.status);
  if (membership === null) return [];
  const listed = new Set(list.map(({ id }) => id));
  const voters = membership.voters.map(({ id }) => id);
  const staying = voters.filter((id) => listed.has(id));
  const mayGo = (id: string): boolean => {
    const has = [...lists].filter(([from]) => listed.has(from)).map(([from, ids]) => [from, ids.has(id)] as const);
    if (has.some(([, hasIt]) => hasIt)) return false;
    const agreed = has.filter(([from]) => staying.includes(from)).length;
    return agreed >= majority(staying.length);
  };
  const isAway = (id: string): boolean => (situation.awayMs.get(id) ?? 0) >= certainAfterMs;
  const dispensable = isVoteDue(situation) ? voters.filter(isAway) : voters;
  const gone = [...membership.awaited, ...dispensable, ...membership.learners].filter(
    (id) => !listed.has(id) && mayGo(id),
  );
  return gone.map((id) => ({ kind: 'remove', id }));
}
