import { describe, expect, it } from 'vitest';
import type { Effects } from '../../../../../node/src/consensus/raft/core.ts';
import { Rig, sent } from '../rig.ts';
import { appended, replicateTo, n4, refusal, votersOf, withLearner } from './leader-rig.ts';

describe('changing more than one voter at once', () => {
  const swap = [
    { kind: 'demote', id: 'n3' },
    { kind: 'promote', id: 'n4' },
  ] as const;

  it('leads through a joint membership, which ends by itself once both halves have committed it', () => {
    const rig = withLearner();
    expect(appended(rig.change(...swap))).toMatchObject([
      { outgoing: { voters: [{ id: 'n1' }, { id: 'n2' }, { id: 'n3' }] }, learners: ['n3'] },
    ]);
    expect(votersOf(rig)).toEqual(['n1', 'n2', 'n4']);
    rig.persist();
    const { lastIndex } = rig.status;
    expect(refusal(rig.change(n4))).toBe('inProgress');
    const left = rig.acknowledge('n2', lastIndex);
    expect(left.committed).toHaveLength(1);
    expect(appended(left)).toMatchObject([{ outgoing: null, learners: ['n3'] }]);
    expect(appended(rig.tick())).toEqual([]);
    replicateTo(rig, 'n2');
    expect(rig.status.commitIndex).toBe(rig.status.lastIndex);
  });

  it('M4: needs both halves to commit', () => {
    const rig = withLearner();
    for (const id of ['n5', 'n6']) {
      rig.change({ kind: 'addLearner', id, address: `${id}:7000` });
      replicateTo(rig, 'n2');
      rig.meet(id);
      rig.acknowledge(id, rig.status.lastIndex);
    }
    for (const id of ['n4', 'n5', 'n6']) rig.acknowledge(id, rig.status.lastIndex);
    const ids = ['n4', 'n5', 'n6'].map((id) => ({ kind: 'promote', id }) as const);
    rig.change(...ids, { kind: 'remove', id: 'n2' }, { kind: 'remove', id: 'n3' });
    rig.persist();
    const { lastIndex, commitIndex } = rig.status;
    for (const id of ['n4', 'n5']) rig.acknowledge(id, lastIndex);
    expect(rig.status.commitIndex).toBe(commitIndex);
    rig.acknowledge('n3', lastIndex);
    expect(rig.status.commitIndex).toBe(lastIndex);
  });

  it('D6: needs both halves to confirm a read', () => {
    const rig = withLearner();
    rig.change(...swap);
    const round = sent(rig.step({ kind: 'read', readId: 1 }), 'heartbeat')[0]!.round;
    const answer = (from: string): Effects => rig.answer(from, round);
    expect(answer('n3').reads).toEqual([]);
    expect(answer('n4').reads).toMatchObject([{ readId: 1, accepted: true }]);
  });

  it('M3: is finished once by the next leader, after it has committed in its own term', () => {
    const rig = new Rig({ id: 'n1', voters: ['n1', 'n2', 'n4'], outgoing: ['n1', 'n2', 'n3'], log: [1, 1] });
    for (const id of ['n2', 'n3', 'n4']) rig.meet(id);
    const won = rig.lead(['n2']);
    expect(appended(won)).toEqual([]);
    const committed = rig.acknowledge('n2', 3);
    expect(appended(committed)).toMatchObject([{ outgoing: null, voters: [{ id: 'n1' }, { id: 'n2' }, { id: 'n4' }] }]);
    expect([rig.tick(), rig.acknowledge('n2', 4)].flatMap(appended)).toEqual([]);
  });

  it('T5: lets no learner and no outgoing voter become leader', () => {
    const rig = withLearner();
    const refused = (to: string): unknown =>
      rig.step({ kind: 'transfer', to }).events.filter(({ kind }) => kind === 'transferFailed');
    expect(refused('n4')).toHaveLength(1);
    rig.change(...swap);
    expect(refused('n3')).toHaveLength(1);
  });
});
