import { z } from 'zod';
import type { Consensus, MemberChange } from '../../../consensus/index.ts';
import { memberIds, type MembershipPolicy, PresenceTimer, type Situation } from '../../../consensus/joining.ts';
import type { Clock } from '../../../lib/clock.ts';
import { changesByList, comingVoters, type Lists } from './list-changes.ts';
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

  /** The leader asks for the other members' lists only while a member is missing from its own list. */
  onLocated(): void {
    const { consensus, list } = this.#options;
    const { leading, membership } = consensus.status();
    const listed = list.members();
    if (!leading || membership === null || listed === null) return;
    if (memberIds(membership).some((id) => !listed.some((entry) => entry.id === id))) this.#poll.ask();
  }
}

const method = 'membership.list';
const answerTimeoutMs = 2_000;
/** Older answers do not count, because the list on that machine may have changed since. */
const answerLastsMs = 3_000;
const emptyBody = new Uint8Array();
/** `ids` is null if the member has not read its list recently. */
const schema = z.object({ ids: z.array(z.string()).nullable() });

interface Answer {
  readonly ids: ReadonlySet<string>;
  readonly askedMs: number;
}

/** Asks the other members for the lists of their machines, and answers the same question. */
class ListPoll {
  readonly #options: ListPolicyOptions;
  readonly #answers = new Map<string, Answer>();
  readonly #asked = new Set<string>();

  constructor(options: ListPolicyOptions) {
    this.#options = options;
    const { consensus } = options;
    consensus.handle(method, () => Promise.resolve(Buffer.from(JSON.stringify({ ids: this.#ownIds() }))));
  }

  /** Returns the recent lists, this node's own included. */
  lists(): Lists {
    const { clock, consensus } = this.#options;
    const own = this.#ownIds();
    const fresh = [...this.#answers].filter(([, { askedMs }]) => clock.nowMs() - askedMs < answerLastsMs);
    const lists = fresh.map(([id, { ids }]) => [id, ids] as const);
    return new Map(own === null ? lists : [...lists, [consensus.status().nodeId, new Set(own)]]);
  }

  /** Asks every connected member, unless a request to it is still pending. */
  ask(): void {
    for (const { state, identity } of this.#options.consensus.peers()) {
      if (state === 'connected' && identity !== null && !this.#asked.has(identity.nodeId))
        void this.#ask(identity.nodeId);
    }
  }

  /** Never rejects; a member that does not answer is asked again later. */
  async #ask(id: string): Promise<void> {
    const { clock, consensus, onAnswer } = this.#options;
    this.#asked.add(id);
    const askedMs = clock.nowMs();
    try {
      const body = await consensus.request(id, method, emptyBody, answerTimeoutMs);
      const { ids } = schema.parse(JSON.parse(Buffer.from(body).toString('utf8')));
      if (ids === null) this.#answers.delete(id);
      else this.#answers.set(id, { ids: new Set(ids), askedMs });
    } catch {
      // The member did not answer, and its older answer must not count instead.
      this.#answers.delete(id);
      return;
    } finally {
      this.#asked.delete(id);
    }
    onAnswer();
  }

  #ownIds(): readonly string[] | null {
    const { list } = this.#options;
    return list.isFresh() ? (list.members()?.map(({ id }) => id) ?? null) : null;
  }
}
