import { describe, expect, it } from 'vitest';
import type { Effects } from '../../../../../node/src/consensus/raft/core.ts';
import { Rig, sent, snapshotAt } from '../rig.ts';

/** A leader whose five entries are committed. Its snapshot leaves only the last one in the log. */
function compactedLeader(options: ConstructorParameters<typeof Rig>[0] = {}): Rig {
  const rig = new Rig({ log: [1, 1, 1, 1], ...options });
  for (const id of ['n2', 'n3']) rig.meet(id, 'c1');
  rig.lead();
  rig.acknowledge('n2', 5);
  rig.step({ kind: 'snapshotSaved', snapshot: rig.core.snapshotAt(4) });
  rig.persist();
  return rig;
}

describe('a leader that compacts its log', () => {
  it('drops what a durable snapshot covers, and saves the new beginning with its vote', () => {
    const rig = new Rig({ log: [1, 1, 1, 1] });
    rig.lead();
    rig.acknowledge('n2', 5);
    const { persist } = rig.step({ kind: 'snapshotSaved', snapshot: rig.core.snapshotAt(4) });
    expect(persist).toMatchObject({ base: { index: 4, term: 1 }, hardState: { term: 2, votedFor: 'n1' }, entries: [] });
    expect(rig.status).toMatchObject({ baseIndex: 4, snapshotIndex: 4, lastIndex: 5 });
  });

  it('keeps a trail, limited in bytes, for peers that lack only that', () => {
    const rig = compactedLeader({ limits: { maxTrailingBytes: 2 * (64 + '3@1'.length) } });
    expect(rig.status).toMatchObject({ baseIndex: 2, snapshotIndex: 4 });
    rig.persist();
    expect(sent(rig.refuse('n3', 4, 2, 1), 'appendRequest')).toMatchObject([{ to: 'n3', prevLogIndex: 2 }]);
  });

  it('W8: drops the trail too when it gets the same snapshot again with a shorter trail', () => {
    const rig = compactedLeader({ limits: { maxTrailingBytes: 2 * (64 + '3@1'.length) } });
    rig.step({ kind: 'snapshotSaved', snapshot: rig.core.snapshotAt(4), maxTrailingBytes: 0 });
    expect(rig.status).toMatchObject({ baseIndex: 4, snapshotIndex: 4 });
  });

  it('keeps no longer trail for an unreachable peer that needs a snapshot (S5)', () => {
    const rig = compactedLeader({ limits: { maxTrailingBytes: 64 + 1 } });
    rig.step({ kind: 'peerDown', id: 'n3' });
    const write = (): Effects => {
      const effects = rig.propose('x', 'x', 'x', 'x', 'x');
      rig.persist();
      const { lastIndex } = rig.status;
      rig.acknowledge('n2', lastIndex);
      rig.step({ kind: 'snapshotSaved', snapshot: rig.core.snapshotAt(lastIndex) });
      return effects;
    };
    write();
    expect(write().sendSnapshots).toEqual(['n3']);
    expect(rig.status).toMatchObject({ snapshotIndex: 15, baseIndex: 14 });
  });

  it('requests a snapshot for a peer whose next entry is gone, and sends it nothing else meanwhile', () => {
    const rig = compactedLeader();
    const effects = rig.refuse('n3', 4, 2, 1);
    expect(effects.sendSnapshots).toEqual(['n3']);
    expect(sent(effects, 'appendRequest')).toEqual([]);
    expect(effects.events).toContainEqual({ kind: 'snapshotNeeded', to: 'n3', term: 2, snapshotIndex: 4 });
    expect(sent(rig.propose('x'), 'appendRequest').map(({ to }) => to)).toEqual(['n2']);
    expect(rig.refuse('n3', 3, 1, 1).sendSnapshots).toEqual([]);
  });

  it('continues after whichever snapshot the peer acknowledges (S6)', () => {
    for (const [arrived, next] of [
      [4, 4],
      [5, 5],
    ] as const) {
      const rig = compactedLeader();
      rig.refuse('n3', 4, 2, 1);
      rig.propose('x');
      expect(sent(rig.acknowledge('n3', arrived), 'appendRequest')).toMatchObject([{ to: 'n3', prevLogIndex: next }]);
    }
  });

  it('asks at the next sign of life where the peer stands if the acknowledgement was lost (S6)', () => {
    const rig = compactedLeader();
    rig.refuse('n3', 4, 2, 1);
    expect(sent(rig.step({ kind: 'snapshotEnded', id: 'n3' }), 'appendRequest')).toEqual([]);
    const answered = rig.answer('n3');
    expect(sent(answered, 'appendRequest')).toMatchObject([{ to: 'n3', prevLogIndex: 4 }]);
    expect(rig.refuse('n3', 4, 2, 1).sendSnapshots).toEqual(['n3']);
  });

  it('keeps the log after a snapshot that is being sent, up to a limit (S5)', () => {
    const rig = compactedLeader({ limits: { maxTrailingBytes: 140 } });
    rig.refuse('n3', 4, 0, 0);
    const grow = (entries: number): number => {
      for (let count = 0; count < entries; count += 1) rig.propose('x');
      rig.persist();
      rig.acknowledge('n2', rig.status.lastIndex);
      rig.step({ kind: 'snapshotSaved', snapshot: rig.core.snapshotAt(rig.status.commitIndex) });
      rig.persist();
      return rig.status.baseIndex;
    };
    const sending = 4;
    expect(grow(4)).toBe(sending);
    expect(sent(rig.acknowledge('n3', sending), 'appendRequest')).toMatchObject([{ to: 'n3', prevLogIndex: sending }]);
    rig.refuse('n3', rig.status.lastIndex, 0, 0);
    rig.acknowledge('n3', 2);
    // Nobody is receiving a snapshot now, so the usual trail applies again.
    expect(grow(4)).toBe(rig.status.lastIndex - 2);
  });

  it('drops the log in the end, however long a peer takes (S5)', () => {
    const rig = compactedLeader({ limits: { maxTrailingBytes: 140 } });
    rig.refuse('n3', 4, 0, 0);
    for (let round = 0; round < 20; round += 1) {
      rig.propose('x');
      rig.persist();
      rig.acknowledge('n2', rig.status.lastIndex);
    }
    rig.step({ kind: 'snapshotSaved', snapshot: rig.core.snapshotAt(rig.status.commitIndex) });
    expect(rig.status.baseIndex).toBeGreaterThan(10);
    expect(rig.status.baseIndex).toBeLessThan(rig.status.lastIndex - 4);
  });

  it('keeps as much log after a snapshot being sent as the snapshot is long (S5)', () => {
    for (const [fileBytes, baseIndex] of [
      [1e6, 4],
      [10 * (64 + '3@1'.length), 15],
    ] as const) {
      const rig = compactedLeader();
      for (let count = 0; count < 20; count += 1) rig.propose('abc');
      rig.persist();
      rig.acknowledge('n2', rig.status.lastIndex);
      const snapshot = rig.core.snapshotAt(rig.status.commitIndex);
      rig.step({ kind: 'snapshotSaved', snapshot, sent: [{ index: 4, fileBytes }] });
      expect(rig.status).toMatchObject({ baseIndex, lastIndex: 25 });
    }
  });

  it('ignores an older snapshot, or the same one again (S3)', () => {
    const rig = compactedLeader();
    const again = rig.step({ kind: 'snapshotSaved', snapshot: snapshotAt(4, 1) });
    expect([again.persist, again.events]).toEqual([null, []]);
  });

  it('throws if the snapshot covers uncommitted entries', () => {
    const rig = new Rig({ log: [1, 1, 1] });
    expect(() => rig.step({ kind: 'snapshotSaved', snapshot: snapshotAt(2, 1) })).toThrow('not committed');
    expect(() => rig.core.snapshotAt(2)).toThrow('not committed');
  });
});
