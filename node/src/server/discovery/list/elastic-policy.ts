import {
  certainAfterMs,
  changeable,
  memberIds,
  type MembershipPolicy,
  type Situation,
  wantedAdmissions,
} from '../../../consensus/joining.ts';
import type { MemberChange } from '../../../consensus/index.ts';
import type { Clock } from '../../../lib/clock.ts';
import type { ListedMember } from './member-list.ts';

/** CLUSTER_ELASTIC: admits the voters of the list, and every learner that has connected, and so passed the handshake. */
export class ElasticPolicy implements MembershipPolicy {
  readonly admitsTogether = true;
  readonly #voters: readonly ListedMember[];
  readonly #clock: Clock;
  /** When each recent member was last seen as one, by session. A learner that has just left is still connected. */
  readonly #memberAtMs = new Map<string, number>();

  constructor(list: readonly ListedMember[], clock: Clock) {
    this.#voters = list.filter(({ isLearner }) => !isLearner);
    this.#clock = clock;
  }

  decide(situation: Situation): readonly MemberChange[] {
    const located = situation.located.filter((node) =>
      this.#voters.some(({ id, address }) => id === node.nodeId && address === node.address),
    );
    const newcomers = this.#newLearners(situation);
    return changeable(situation.status) === null ? [] : [...newcomers, ...wantedAdmissions({ ...situation, located })];
  }

  #newLearners({ peers, status: { membership } }: Situation): readonly MemberChange[] {
    const nowMs = this.#clock.nowMs();
    for (const [session, atMs] of this.#memberAtMs)
      if (nowMs - atMs >= certainAfterMs) this.#memberAtMs.delete(session);
    const members = new Set(membership === null ? [] : memberIds(membership));
    return peers.flatMap(({ address, identity, state }): MemberChange[] => {
      if (state !== 'connected' || identity?.isLearner !== true) return [];
      if (members.has(identity.nodeId)) this.#memberAtMs.set(identity.session, nowMs);
      return this.#memberAtMs.has(identity.session) ? [] : [{ kind: 'addLearner', id: identity.nodeId, address }];
    });
  }
}
