import { describe, expect, it } from 'vitest';
import type { Effects } from '../../../../../node/src/consensus/raft/core.ts';
import { Rig, sent, timings } from '../rig.ts';

function read(rig: Rig, readId: number): Effects {
  return rig.step({ kind: 'read', readId });
}

function round(effects: Effects): number {
  return sent(effects, 'heartbeat')[0]!.round;
}

/** A leader of three members that has committed its first entry (index 2). */
function leader(): Rig {
  const rig = new Rig();
  rig.lead();
  rig.acknowledge('n2', 2);
  return rig;
}

describe('a read', () => {
  it('is answered at once by a single member', () => {
    const rig = new Rig({ voters: ['n1'] });
    rig.tick();
    rig.persist();
    rig.persist();
    expect(read(rig, 1).reads).toEqual([{ readId: 1, accepted: true, index: 2 }]);
  });

  it('D1: waits for the first commit of a new leader', () => {
    const rig = new Rig();
    rig.lead();
    const effects = read(rig, 1);
    expect(sent(effects, 'heartbeat')).toEqual([]);
    expect(rig.answer('n2', 1).reads).toEqual([]);
    const committed = rig.acknowledge('n2', 2);
    expect(committed.reads).toEqual([]);
    expect(rig.answer('n2', round(committed)).reads).toEqual([{ readId: 1, accepted: true, index: 2 }]);
  });

  it('D2: is not confirmed by an answer to an earlier round', () => {
    const rig = leader();
    const earlier = round(rig.beat());
    const own = round(read(rig, 1));
    expect(own).toBeGreaterThan(earlier);
    expect(rig.answer('n2', earlier).reads).toEqual([]);
    expect(rig.answer('n2', own).reads).toHaveLength(1);
  });

  it('D2: is not confirmed by an answer to a leader of an older term, which may lead the newer term by then', () => {
    const rig = new Rig({ log: [1, 1], term: 6 });
    const effects = rig.receive({ kind: 'heartbeat', from: 'n2', term: 5, commitIndex: 0, round: 4_000, leaseMs: 0 });
    expect(sent(effects, 'heartbeatResponse')).toMatchObject([{ to: 'n2', term: 6, round: 0 }]);
  });

  it('D2, D3: shares its round with many others, those that arrive meanwhile share the next, and each is answered once', () => {
    const rig = leader();
    const first = round(read(rig, 1));
    const later = [read(rig, 2), read(rig, 3), read(rig, 4)];
    expect(later.flatMap((effects) => sent(effects, 'heartbeat'))).toEqual([]);
    const second = rig.answer('n2', first);
    expect(second.reads.map(({ readId }) => readId)).toEqual([1]);
    expect(rig.answer('n3', first).reads).toEqual([]);
    const rest = rig.answer('n3', round(second)).reads;
    expect(rest.map(({ readId }) => readId)).toEqual([2, 3, 4]);
    expect(rig.answer('n2', round(second)).reads).toEqual([]);
  });

  it('D3: is answered as often as it is asked, even if two have the same number', () => {
    const rig = leader();
    const first = round(read(rig, 1));
    read(rig, 1);
    const next = rig.answer('n2', first);
    expect(next.reads).toEqual([{ readId: 1, accepted: true, index: 2 }]);
    expect(rig.answer('n2', round(next)).reads).toEqual([{ readId: 1, accepted: true, index: 2 }]);
  });

  it('is also confirmed by a later round if the answers to its own were lost', () => {
    const rig = leader();
    read(rig, 1);
    const next = round(rig.beat());
    expect(rig.answer('n2', next).reads).toMatchObject([{ readId: 1, accepted: true }]);
  });

  it('L9, D2: is refused if its leader is deposed or loses its quorum', () => {
    const deposed = leader();
    read(deposed, 1);
    read(deposed, 2);
    expect(deposed.heartbeat('n3', 3).reads).toEqual([
      { readId: 1, accepted: false, leaderId: 'n3' },
      { readId: 2, accepted: false, leaderId: 'n3' },
    ]);
    const lonely = leader();
    read(lonely, 1);
    lonely.nowMs += timings.electionTimeoutMaxMs;
    expect(lonely.step({ kind: 'tick' }).reads).toEqual([{ readId: 1, accepted: false, leaderId: null }]);
  });

  it('is refused by a node that does not lead, which names the leader', () => {
    const rig = new Rig();
    rig.heartbeat('n2', 1);
    expect(read(rig, 7).reads).toEqual([{ readId: 7, accepted: false, leaderId: 'n2' }]);
  });
});
