import type { Consensus } from '../../../consensus/member/consensus.ts';
import type { MemberChange } from '../../../consensus/raft/core.ts';
import { memberIds } from '../../../consensus/raft/state/membership.ts';
import type { Clock } from '../../../lib/clock.ts';
import type { Situation } from '../../../consensus/discovery/membership/admissions.ts';
import type { MembershipPolicy } from '../../../consensus/discovery/membership/membership-reconciler.ts';
import { PresenceTimer } from '../../../consensus/discovery/membership/presence-timer.ts';
import { changesByList, comingVoters } from './list-changes.ts';
import { ListPoll } from './list-poll.ts';
import type { MemberList } from './member-list.ts';

export interface ListPolicyOptions {
  readonly consensus: Pick<Consensus<unknown>, 'status' | 'peers' | 'handle' | 'request'>;
  readonly list: MemberList;
  readonly clock: Clock;
  /** Called when another member has sent its list. */
  readonly onAnswer: () => void;
}

/** Keeps the membership equal to a list. Every member sends the leader the list of its own machine. */
export class ListPolicy implements MembershipPolicy {
  readonly #options: ListPolicyOptions;
  readonly #poll: ListPoll;
  readonly #coming = new PresenceTimer();

  constructor(options: ListPolicyOptions) {
    this.#options = options;
    this.#poll = new ListPoll(options);
  }

  decide(situation: Situation): readonly MemberChange[] {
    const { clock, list } = this.#options;
    const [members, nowMs] = [list.members(), clock.nowMs()];
    this.#coming.update(comingVoters(situation.status.membership, members), nowMs);
    const comingMs = this.#coming.durationsMs(nowMs);
    return changesByList(situation, { list: members, lists: this.#poll.lists(), comingMs });
  }

  /** The leader asks for the other lists only while its own lacks a member. */
  onLocated(): void {
    const { consensus, list } = this.#options;
    const { leading, membership } = consensus.status();
    const listed = list.members();
    if (!leading || membership === null || listed === null) return;
    if (memberIds(membership).some((id) => !listed.some((entry) => entry.id === id))) this.#poll.ask();
  }

  readonly close = (): void => undefined;
}
