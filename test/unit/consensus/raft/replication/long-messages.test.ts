import { describe, expect, it } from 'vitest';
import type { Effects } from '../../../../../node/src/consensus/raft/core.ts';
import { isGranted, Rig, sent, timings } from '../rig.ts';

const { electionTimeoutMaxMs, electionTimeoutMinMs: leaseMs, heartbeatMs } = timings;
const lease = { maxClockDriftPpm: 10_000 };

/** A message that takes ten election timeouts to arrive, with one part every 10 ms. */
const parts = (10 * electionTimeoutMaxMs) / 10;
const part = (rig: Rig, from: string): Effects => rig.step({ kind: 'arriving', from });

/** Returns what this node sends while parts arrive, including in its own ticks. */
function whileArriving(rig: Rig, from: string): Effects[] {
  return Array.from({ length: parts }, () => {
    rig.nowMs += 10;
    const ticked = rig.nowMs >= rig.core.deadlineMs() ? [rig.step({ kind: 'tick' })] : [];
    return [...ticked, part(rig, from)];
  }).flat();
}

describe('a long message that is still arriving', () => {
  it('is a sign of life from the leader, whose heartbeats wait behind it', () => {
    const rig = new Rig();
    rig.heartbeat('n2', 1);
    const effects = whileArriving(rig, 'n2');
    expect(effects.flatMap((one) => sent(one, 'voteRequest'))).toEqual([]);
    expect(rig.status).toMatchObject({ role: 'follower', leaderId: 'n2', term: 1 });
    expect(isGranted(rig.voteRequest('n3', 2, [1, 1], { preVote: true }))).toBe(false);
    // The message ends, and so does the leader.
    let last = rig.tick();
    while (sent(last, 'voteRequest').length === 0) last = rig.tick();
    expect(rig.status.role).toBe('preCandidate');
  });

  it('is answered once per heartbeat interval, without a round or a promise', () => {
    const rig = new Rig({ lease });
    rig.heartbeat('n2', 1);
    const answers = whileArriving(rig, 'n2').flatMap((one) => sent(one, 'heartbeatResponse'));
    expect(answers).toHaveLength((parts * 10) / heartbeatMs);
    expect(new Set(answers.map(({ to, round, leaseMs: ms }) => `${to} ${round} ${ms}`))).toEqual(new Set(['n2 0 0']));
  });

  it('neither extends nor shortens a promised lease', () => {
    const rig = new Rig({ lease });
    rig.nowMs += electionTimeoutMaxMs;
    rig.receive({ kind: 'heartbeat', from: 'n2', term: 1, commitIndex: 0, round: 1, leaseMs });
    const promisedMs = rig.nowMs;
    rig.nowMs += leaseMs - 1;
    part(rig, 'n2');
    for (const kind of ['peerDown', 'peerEnded'] as const) rig.step({ kind, id: 'n2' });
    const vote = (): object => sent(rig.voteRequest('n3', 2, [1, 1]), 'voteResponse')[0]!;
    expect(vote()).toMatchObject({ granted: false, reason: 'a read lease is promised to n2' });
    rig.nowMs = promisedMs + leaseMs;
    expect(vote()).toMatchObject({ granted: true });
  });

  it('restores a leader that was given up during a gap, but not once another node really campaigns', () => {
    const rig = new Rig();
    rig.heartbeat('n2', 1);
    rig.tick();
    expect(rig.status).toMatchObject({ role: 'preCandidate', leaderId: null });
    expect(sent(part(rig, 'n2'), 'heartbeatResponse')).toHaveLength(1);
    expect(rig.status).toMatchObject({ role: 'follower', leaderId: 'n2' });
    rig.campaign(['n3']);
    expect(sent(part(rig, 'n2'), 'heartbeatResponse')).toEqual([]);
    expect(rig.status).toMatchObject({ role: 'candidate', term: 2 });
  });

  it('proves nothing if its sender does not lead: a peer, a former leader, or one that may have restarted', () => {
    const ofPeer = new Rig();
    ofPeer.heartbeat('n2', 1);
    const ofFormer = new Rig();
    ofFormer.heartbeat('n2', 1);
    ofFormer.heartbeat('n3', 2);
    const reconnected = new Rig();
    reconnected.heartbeat('n2', 1);
    reconnected.step({ kind: 'peerDown', id: 'n2' });
    reconnected.meet('n2');
    for (const [rig, from] of [
      [ofPeer, 'n3'],
      [ofFormer, 'n2'],
      [reconnected, 'n2'],
    ] as const) {
      const effects = whileArriving(rig, from);
      expect(effects.flatMap((one) => sent(one, 'voteRequest'))).not.toEqual([]);
      expect(effects.flatMap((one) => sent(one, 'heartbeatResponse'))).toEqual([]);
    }
    const leader = new Rig();
    leader.lead();
    expect(part(leader, 'n2')).toMatchObject({ sendNow: [], events: [] });
  });
});

describe('a leader that is sending a long message', () => {
  const hear = (rig: Rig): Effects => rig.answer('n2', 0);

  /** A leader of three members with its first entry committed and a lease that ends at once. */
  function leader(): Rig {
    const rig = new Rig({ lease });
    rig.nowMs += electionTimeoutMaxMs;
    rig.lead();
    rig.acknowledge('n2', 2);
    return rig;
  }

  it('keeps leading thanks to the answers to its parts, while reads wait for their own round (D2)', () => {
    const rig = leader();
    const asked = rig.step({ kind: 'read', readId: 1 });
    const { round } = sent(asked, 'heartbeat')[0]!;
    const endMs = rig.nowMs + 10 * electionTimeoutMaxMs;
    const reads = [];
    while (rig.nowMs < endMs) {
      reads.push(...rig.beat().reads, ...hear(rig).reads);
      reads.push(...rig.step({ kind: 'read', readId: rig.nowMs, byLease: true }).reads);
    }
    expect(reads).toEqual([]);
    expect(rig.status).toMatchObject({ role: 'leader' });
    const answered = rig.answer('n2', round);
    expect(answered.reads).toEqual([{ readId: 1, accepted: true, index: 2 }]);
  });

  it('keeps its lease until it runs out', () => {
    const rig = leader();
    const { round } = sent(rig.beat(), 'heartbeat')[0]!;
    const sentMs = rig.nowMs;
    rig.receive({ kind: 'heartbeatResponse', from: 'n2', term: rig.status.term, round, leaseMs });
    const read = (readId: number): number => rig.step({ kind: 'read', readId, byLease: true }).reads.length;
    rig.nowMs = sentMs + leaseMs * 0.9;
    hear(rig);
    expect(read(1)).toBe(1);
    rig.nowMs = sentMs + leaseMs;
    hear(rig);
    expect(read(2)).toBe(0);
  });
});

describe('a leader that is receiving a large command from a follower', () => {
  /** A leader of three members. n3 is down, so it needs the answers of n2, which wait behind the command. */
  function leader(): Rig {
    const rig = new Rig({ lease });
    rig.nowMs += electionTimeoutMaxMs;
    rig.meet('n2');
    rig.lead();
    rig.acknowledge('n2', 2);
    return rig;
  }

  it('keeps leading while the command arrives, and no longer', () => {
    const rig = leader();
    const effects = whileArriving(rig, 'n2');
    expect(rig.status.role).toBe('leader');
    expect(effects.flatMap(({ events }) => events)).not.toContainEqual(expect.objectContaining({ id: 'n2' }));
    const endedMs = rig.nowMs;
    while (rig.status.role === 'leader') rig.tick();
    expect(rig.nowMs).toBe(endedMs + electionTimeoutMaxMs);
  });

  it('does not take it for an answer to a round of reads, or for a lease (D2)', () => {
    const rig = leader();
    rig.step({ kind: 'read', readId: 1 });
    const effects = whileArriving(rig, 'n2');
    effects.push(rig.step({ kind: 'read', readId: 2, byLease: true }));
    expect(rig.status.role).toBe('leader');
    expect(effects.flatMap(({ reads }) => reads)).toEqual([]);
  });

  it('does not count parts from a disk other than the bound one (M9)', () => {
    const rig = leader();
    rig.step({ kind: 'peerDown', id: 'n2' });
    rig.meet('n2', null, 'another disk');
    whileArriving(rig, 'n2');
    expect(rig.status.role).not.toBe('leader');
  });
});
