import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { ListedMember } from '../../../../../node/src/server/discovery/list/member-list.ts';
import {
  certainAfterMs,
  type Situation,
  voteDueAfterMs,
} from '../../../../../node/src/consensus/discovery/membership/admissions.ts';
import {
  comingAfterMs,
  comingVoters,
  type Lists,
  type ListView,
  changesByList as nextByView,
} from '../../../../../node/src/server/discovery/list/list-changes.ts';
import type { MemberChange } from '../../../../../node/src/consensus/raft/core.ts';
import { majority } from '../../../../../node/src/consensus/raft/state/quorum.ts';
import type { Membership } from '../../../../../node/src/consensus/raft/types.ts';
import {
  connected,
  members,
  newcomer,
  situation as withTwoPeers,
} from '../../../consensus/discovery/membership/situation.ts';

const listed = (...ids: string[]): ListedMember[] => ids.map((id) => ({ id, address: `${id}:7000`, isLearner: false }));
const situation = (membership: Membership, more: Partial<Situation> = {}): Situation =>
  withTwoPeers(membership, { peers: ['b', 'c', 'd'].map(connected), ...more });

/** Decides by a list that has long named the nodes that are still missing. */
const changesByList = (now: Situation, view: Omit<ListView, 'comingMs'>): readonly MemberChange[] =>
  nextByView(now, { ...view, comingMs: new Map() });
/** The lists of the members, with one letter for each id. */
const saying = (lists: Readonly<Record<string, string>>): Lists =>
  new Map(Object.entries(lists).map(([id, ids]) => [id, new Set(ids)]));

describe('a leader that follows a list', () => {
  const four = situation(members(['a', 'b', 'c', 'd']));
  const abc = listed('a', 'b', 'c');

  it('admits only nodes of its list, at the addresses in its list', () => {
    const located = [newcomer('d'), { ...newcomer('f'), address: 'elsewhere:7000' }, newcomer('e')];
    const view = { list: listed('a', 'b', 'c', 'e', 'f'), lists: new Map() };
    expect(changesByList(situation(members(['a', 'b', 'c']), { located }), view)).toEqual([
      { kind: 'addLearner', id: 'e', address: 'e:7000' },
    ]);
  });

  it('removes a voter once the lists of a majority of the remaining voters, its own included, lack it', () => {
    expect(changesByList(four, { list: abc, lists: saying({ a: 'abc' }) })).toEqual([]);
    expect(changesByList(four, { list: abc, lists: saying({ a: 'abc', b: 'abc' }) })).toEqual([
      { kind: 'remove', id: 'd' },
    ]);
  });

  it('removes a founder that never connected and is no longer in their lists', () => {
    const founded = { ...members(['a', 'b', 'c']), unmet: 1, awaited: ['d'] };
    expect(changesByList(situation(founded), { list: abc, lists: saying({ a: 'abc', b: 'abc' }) })).toEqual([
      { kind: 'remove', id: 'd' },
    ]);
    const still = { list: listed('a', 'b', 'c', 'd'), lists: saying({ a: 'abcd', b: 'abcd' }) };
    expect(changesByList(situation(founded), still)).toEqual([]);
  });

  it('does not count learners for that majority, and needs at least one remaining voter', () => {
    const learning = situation(members(['a', 'b', 'c', 'd'], ['x', 'y']));
    const list = listed('a', 'b', 'c', 'x', 'y');
    expect(changesByList(learning, { list, lists: saying({ a: 'abcxy', x: 'abcxy', y: 'abcxy' }) })).toEqual([]);
    expect(changesByList(four, { list: listed('x', 'y'), lists: saying({ x: 'xy', y: 'xy' }) })).toEqual([]);
  });

  it('removes no member that is still in the list of a remaining one, because it cannot tell which list is older', () => {
    const lists = saying({ a: 'abc', b: 'abc', c: 'abcd' });
    expect(changesByList(four, { list: abc, lists })).toEqual([]);
  });

  it('ignores the list of the node that should go, because nothing tells it to', () => {
    const lists = saying({ a: 'abc', b: 'abc', d: 'abcd' });
    expect(changesByList(four, { list: abc, lists })).toEqual([{ kind: 'remove', id: 'd' }]);
  });

  it('returns all members that should go, so that a refused removal does not hold up the others', () => {
    const five = situation(members(['a', 'b', 'c', 'd', 'e']));
    expect(changesByList(five, { list: abc, lists: saying({ a: 'abc', b: 'abc' }) })).toEqual([
      { kind: 'remove', id: 'd' },
      { kind: 'remove', id: 'e' },
    ]);
  });

  it('removes itself as well if the others agree', () => {
    const list = listed('b', 'c', 'd');
    expect(changesByList(four, { list, lists: saying({ b: 'bcd', c: 'bcd' }) })).toEqual([{ kind: 'remove', id: 'a' }]);
  });

  it('removes a learner that should go instead of promoting it', () => {
    const learning = situation(members(['a', 'b', 'c'], ['d']));
    const lists = saying({ a: 'abc', b: 'abc' });
    expect(changesByList(learning, { list: abc, lists })).toEqual([{ kind: 'remove', id: 'd' }]);
  });

  it('tries to admit before it removes, and does either if the other is refused', () => {
    const located = [newcomer('e')];
    const view = { list: listed('a', 'b', 'c', 'e'), lists: saying({ a: 'abce', b: 'abce' }) };
    expect(changesByList(situation(members(['a', 'b', 'c', 'd']), { located }), view).map(({ kind }) => kind)).toEqual([
      'addLearner',
      'remove',
    ]);
  });

  describe('when a new voter replaces an old one', () => {
    const view = { list: listed('a', 'b', 'd'), lists: saying({ a: 'abd', b: 'abd' }) };
    const replacing = (more: Partial<Situation>): readonly MemberChange[] =>
      changesByList(situation(members(['a', 'b', 'c'], ['d']), { peers: ['b', 'c'].map(connected), ...more }), view);
    const waiting = (ms: number): Partial<Situation> => ({ waitingMs: new Map([['d', ms]]) });
    const removal = { kind: 'remove', id: 'c' };

    it('keeps the old voter until the new one has its vote', () => {
      expect(replacing(waiting(0))).toEqual([]);
      const peers = ['b', 'c', 'd'].map(connected);
      expect(replacing({ ...waiting(voteDueAfterMs - 1), peers })).toEqual([{ kind: 'promote', id: 'd' }]);
      const replaced = situation(members(['a', 'b', 'c', 'd']), { peers });
      expect(changesByList(replaced, view)).toEqual([removal]);
    });

    it('gives the new one a minute to receive the log, however recently the list has named it', () => {
      const now = situation(members(['a', 'b', 'c'], ['d']), { ...waiting(voteDueAfterMs), peers: [] });
      expect(nextByView(now, { ...view, comingMs: new Map([['d', voteDueAfterMs]]) })).toEqual([removal]);
    });

    it('does not wait forever, nor for a learner, nor with a voter that is away', () => {
      expect(replacing(waiting(voteDueAfterMs))).toEqual([removal]);
      const list = view.list.map((one) => ({ ...one, isLearner: one.id === 'd' }));
      const learning = situation(members(['a', 'b', 'c'], ['d']), waiting(0));
      expect(changesByList({ ...learning, peers: [] }, { ...view, list })).toEqual([removal]);
      const away = (ms: number): Partial<Situation> => ({ ...waiting(0), awayMs: new Map([['c', ms]]) });
      expect(replacing(away(certainAfterMs - 1))).toEqual([]);
      expect(replacing(away(certainAfterMs))).toEqual([removal]);
    });
  });

  it('keeps the old voter while the new machine starts, but not forever', () => {
    const removal = { kind: 'remove', id: 'c' };
    const members3 = members(['a', 'b', 'c']);
    const next = (ids: string, ms: number): readonly MemberChange[] => {
      const list = listed(...ids.split(''));
      const comingMs = new Map(comingVoters(members3, list).map((id) => [id, ms]));
      return nextByView(situation(members3), { list, lists: saying({ a: ids, b: ids }), comingMs });
    };
    expect(next('abd', 0)).toEqual([]);
    expect(next('abd', comingAfterMs - 1)).toEqual([]);
    expect(next('abd', comingAfterMs)).toEqual([removal]);
    expect(next('ab', 0)).toEqual([removal]);
  });

  it('counts a current learner as a coming voter, but not one that stays a learner, nor a founder', () => {
    const list = [...listed('a', 'b', 'd'), { id: 'e', address: 'e:7000', isLearner: true }];
    expect(comingVoters(members(['a', 'b', 'c']), list)).toEqual(['d']);
    expect(comingVoters(members(['a', 'b', 'c'], ['d', 'e']), list)).toEqual(['d']);
    expect(comingVoters({ ...members(['a', 'b', 'c']), unmet: 1, awaited: ['d'] }, list)).toEqual([]);
  });

  it('changes nothing before the list was read, or while it may not change the membership', () => {
    const lists = saying({ a: 'abc', b: 'abc', c: 'abc' });
    expect(changesByList(four, { list: null, lists })).toEqual([]);
    const following = situation(members(['a', 'b', 'c', 'd']), {
      status: { leading: false, membership: members(['a', 'b', 'c', 'd']), nodeId: 'a' },
    });
    expect(changesByList(following, { list: abc, lists })).toEqual([]);
  });

  it('never removes a node in its list, nor without a majority of the remaining voters, nor against one of them', () => {
    const ids = ['a', 'b', 'c', 'd', 'e'];
    const subset = fc.subarray(ids);
    fc.assert(
      fc.property(
        fc.subarray(ids, { minLength: 1 }),
        fc.subarray(ids, { minLength: 1 }),
        fc.dictionary(fc.constantFrom(...ids), subset),
        (voters, inList, logged) => {
          const lists: Lists = new Map(Object.entries(logged).map(([id, list]) => [id, new Set(list)]));
          const changes = changesByList(situation(members(voters)), { list: listed(...inList), lists });
          for (const change of changes.filter(({ kind }) => kind === 'remove')) {
            const staying = voters.filter((id) => inList.includes(id));
            const agree = staying.filter((id) => lists.get(id)?.has(change.id) === false);
            expect(inList).not.toContain(change.id);
            expect(staying.length).toBeGreaterThan(0);
            expect(agree.length).toBeGreaterThanOrEqual(majority(staying.length));
            for (const id of inList) expect(lists.get(id)?.has(change.id)).not.toBe(true);
          }
        },
      ),
    );
  });
});
