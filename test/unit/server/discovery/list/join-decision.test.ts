import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { LocatedNode } from '../../../../../node/src/server/discovery/founding.ts';
import { addressesToAsk, decideJoin } from '../../../../../node/src/server/discovery/list/join-decision.ts';
import type { ListedMember } from '../../../../../node/src/server/discovery/list/member-list.ts';
import { newcomer } from '../../../consensus/discovery/membership/situation.ts';

const listed = (...ids: string[]): ListedMember[] =>
  ids.map((id) => ({ id: id[0]!, address: `${id[0]!}:7000`, isLearner: id.endsWith('/learner') }));
const founders = (...ids: string[]): { id: string; address: string }[] =>
  ids.map((id) => ({ id, address: `${id}:7000` }));
const answers = (nodeId: string, clusterId: string | null = null): LocatedNode => newcomer(nodeId, { clusterId });
const self = { nodeId: 'a', isLearner: false };

describe('a node without a log', () => {
  const view = { self, founders: founders('a', 'b', 'c'), list: listed('a', 'b', 'c'), located: [] };

  it('founds the cluster with the other founders, whether they answer or not', () => {
    expect(decideJoin(view)).toEqual({ kind: 'found', founding: { founders: view.founders, clusterId: null } });
  });

  it('asks all others if it is a voter, and one voter after the other if it is a learner', () => {
    const list = listed('a', 'b', 'c/learner', 'd/learner');
    const rounds = (nodeId: string): string[] =>
      [0, 1].map((round) => addressesToAsk({ nodeId, isLearner: true }, list, round).join());
    expect(addressesToAsk(self, list, 0)).toEqual(['b:7000', 'c:7000', 'd:7000']);
    expect(rounds('c')).toEqual(['a:7000', 'b:7000']);
    expect(rounds('d')).toEqual(['b:7000', 'a:7000']);
  });

  it('waits until the founders are known', () => {
    expect(decideJoin({ ...view, founders: null })).toMatchObject({ kind: 'wait' });
  });

  it('joins a cluster that a node of its list belongs to, even if it is a founder', () => {
    const located = [answers('b', 'x')];
    const founding = { founders: view.founders, clusterId: 'x' };
    expect(decideJoin({ ...view, located })).toEqual({ kind: 'join', founding });
    const d = { nodeId: 'd', isLearner: false };
    expect(decideJoin({ ...view, self: d, list: listed('a', 'b', 'c', 'd'), located })).toEqual({
      kind: 'join',
      founding,
    });
  });

  it('ignores nodes that answer at another address than the list has for their id', () => {
    const located = [{ ...answers('b', 'x'), address: 'somewhere:7000' }, answers('z', 'x')];
    expect(decideJoin({ ...view, located })).toMatchObject({ kind: 'found' });
  });

  it('founds nothing if it is not a founder, is a learner, or has another role in the list', () => {
    const [d, learner] = [
      { nodeId: 'd', isLearner: false },
      { nodeId: 'd', isLearner: true },
    ];
    expect(decideJoin({ ...view, self: d, list: listed('a', 'b', 'c', 'd') })).toMatchObject({
      kind: 'wait',
      reason: expect.stringContaining('a, b, c') as string,
    });
    expect(decideJoin({ ...view, self: learner, list: listed('a', 'b', 'c', 'd/learner') })).toMatchObject({
      kind: 'wait',
    });
    expect(decideJoin({ ...view, list: listed('b', 'c') })).toEqual({
      kind: 'wait',
      reason: expect.stringContaining('"a": b, c') as string,
    });
    expect(decideJoin({ ...view, list: listed('a/learner', 'b', 'c') })).toEqual({
      kind: 'wait',
      reason: expect.stringMatching(/as a learner.* CLUSTER_ROLE .*a voter/) as string,
    });
  });

  it('founds nothing while other voters of the list are silent, because they may know of a cluster', () => {
    const list = listed('a', 'b', 'c', 'd', 'e/learner');
    expect(decideJoin({ ...view, list })).toEqual({
      kind: 'wait',
      reason: expect.stringContaining('waiting for d') as string,
    });
    expect(decideJoin({ ...view, list, located: [answers('d')] })).toMatchObject({ kind: 'found' });
  });

  it('founds nothing once the list lacks a founder, because the cluster existed', () => {
    expect(decideJoin({ ...view, list: listed('a', 'b') })).toEqual({
      kind: 'wait',
      reason: expect.stringContaining('no longer has c') as string,
    });
    expect(decideJoin({ ...view, list: listed('a', 'b', 'c/learner') })).toMatchObject({ kind: 'wait' });
  });

  it('takes part in the same founding as all others, whichever version of the list each has read', () => {
    const ids = ['a', 'b', 'c', 'd', 'e'];
    const subset = fc.subarray(ids, { minLength: 1 });
    fc.assert(
      fc.property(subset, fc.array(subset, { minLength: 5, maxLength: 5 }), subset, (chosen, lists, here) => {
        const steps = ids.map((nodeId, index): ReturnType<typeof decideJoin> =>
          decideJoin({
            self: { nodeId, isLearner: false },
            founders: founders(...chosen),
            list: listed(...lists[index]!),
            located: here.map((id) => answers(id)),
          }),
        );
        const found = steps.flatMap((step, index) => (step.kind === 'found' ? [{ step, id: ids[index]! }] : []));
        // There is one list of founders, and two majorities of the same list have a node in common.
        for (const { step, id } of found) {
          expect(step.founding.founders.map((founder) => founder.id)).toEqual(chosen);
          expect(chosen).toContain(id);
        }
      }),
    );
  });
});
