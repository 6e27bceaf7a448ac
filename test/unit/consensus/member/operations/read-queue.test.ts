import { describe, expect, it } from 'vitest';
import { applySliceMs } from '../../../../../node/src/consensus/member/driver/applier.ts';
import { catchUpTimeoutMs, maxPendingReads } from '../../../../../node/src/consensus/member/operations/read-queue.ts';
import { maxOutstandingRequests } from '../../../../../node/src/consensus/member/requests/request-client.ts';
import { MemoryCluster, openTrio } from '../memory-cluster.ts';
import type { MemoryMember } from '../memory-cluster.ts';
import { errorWith } from '../../../../support/error-with.ts';

const read = (cluster: MemoryCluster, member: MemoryMember): Promise<unknown> =>
  cluster.outcome(member.consensus.read(() => [...member.machine.applied]));

describe('a read without a log entry', () => {
  it('on a follower shares its query with all concurrent reads, and leaves room for writes', async () => {
    const { cluster, leader, follower } = await openTrio();
    leader.consensus.handle('write', () => Promise.resolve(new Uint8Array(1)));
    let questions = 0;
    cluster.onSend = (from, _to, { kind }) => {
      if (from === follower.id && kind === 'request') questions += 1;
      return true;
    };
    const reads = Array.from({ length: 2 * maxOutstandingRequests }, () => follower.consensus.read(() => 'read'));
    const write = follower.consensus.request(leader.id, 'write', new Uint8Array(1), 1_000);
    expect(await cluster.outcome(Promise.all(reads))).toHaveLength(reads.length);
    expect(await cluster.outcome(write)).toHaveLength(1);
    expect(questions).toBe(2);
  });

  it('on a follower is answered although no request of its program ever is', async () => {
    const { cluster, leader, follower } = await openTrio();
    leader.consensus.handle('never', () => new Promise(() => undefined));
    const pending = Array.from({ length: maxOutstandingRequests }, () =>
      follower.consensus.request(leader.id, 'never', new Uint8Array(1), 1_000),
    );
    expect(await read(cluster, follower)).toEqual([]);
    const outcomes = await cluster.outcome(Promise.allSettled(pending));
    expect(outcomes).toMatchObject(pending.map(() => ({ reason: { code: 'TIMEOUT' } })));
  });

  it('on the leader shares its query to a majority, and many reads are spread over turns as commands are', async () => {
    const cluster = await MemoryCluster.open('a', 'b', 'c');
    const { consensus } = await cluster.leader();
    const { sent } = consensus.stats().messages;
    let [looks, before, mostInTurn] = [0, 0, 0];
    const look = (): void => {
      looks += 1;
      cluster.time.nowMs += 1;
    };
    const reads = Array.from({ length: 100 }, () => consensus.read(look));
    await cluster.time.until('all looks', () => {
      mostInTurn = Math.max(mostInTurn, looks - before);
      before = looks;
      return looks === reads.length;
    });
    // The number is checked every second turn.
    expect(mostInTurn).toBeLessThanOrEqual(2 * applySliceMs);
    await Promise.all(reads);
    expect(consensus.stats().messages.sent - sent).toBeLessThan(10);
  });

  it('is refused on any member while too many are pending', async () => {
    const { cluster } = await openTrio();
    for (const { consensus } of cluster.members.values()) {
      const waiting = Array.from({ length: maxPendingReads }, () => consensus.read(() => 'read'));
      await expect(cluster.time.settled(consensus.read(() => 'read'))).rejects.toMatchObject({ code: 'BUSY' });
      expect(await cluster.outcome(Promise.all(waiting))).toHaveLength(maxPendingReads);
    }
  });

  it('on a leader that is cut off is refused, and never shows outdated state', async () => {
    const { cluster, leader: first } = await openTrio();
    await cluster.propose(first, 'x');
    cluster.isolate(first.id);
    const stale = first.consensus.read(() => [...first.machine.applied]);
    const second = await cluster.leader(cluster.others(first));
    await cluster.propose(second, 'y');
    expect(await cluster.outcome(stale)).toMatchObject({ code: 'NOT_LEADER' });
    expect(await read(cluster, second)).toEqual(['x', 'y']);
    cluster.rejoin(first.id);
    await cluster.allApplied(['x', 'y']);
    expect(await read(cluster, first)).toEqual(['x', 'y']);
  });

  it('is refused without a leader, and at the end', async () => {
    const { cluster, leader, follower } = await openTrio();
    cluster.isolate(follower.id);
    await cluster.time.until('no leader', () => follower.consensus.status().leaderId === null);
    expect(await read(cluster, follower)).toMatchObject({ code: 'NOT_LEADER', message: 'no leader is known' });
    const last = leader.consensus.read(() => 0);
    await cluster.stop(leader);
    expect(await cluster.outcome(last)).toMatchObject({ code: 'SHUTTING_DOWN' });
    // Also the error of a member that knows no leader: another member can be asked.
    await cluster.stop(follower);
    for (const ended of [leader, follower]) {
      expect(await read(cluster, ended)).toMatchObject({ code: 'SHUTTING_DOWN' });
    }
  });
});

describe("a read on a member that is cut off between the leader's answer and the entries", () => {
  it('ends with TIMEOUT, and says what is missing', async () => {
    const { cluster, leader, follower: behind } = await openTrio();
    let isAnswered = false;
    cluster.onSend = (_from, to, frame) => {
      if (to === behind.id && frame.kind === 'response') isAnswered = true;
      return !(to === behind.id && frame.kind === 'raft' && frame.message.kind === 'appendRequest');
    };
    await cluster.propose(leader, 'x');
    const reading = behind.consensus.read(() => 0).catch((error: unknown) => error);
    await cluster.time.until('the answer', () => isAnswered);
    const answeredMs = cluster.time.nowMs;
    await cluster.time.until('most of its patience', () => cluster.time.nowMs > answeredMs + catchUpTimeoutMs / 2);
    const { appliedIndex } = behind.consensus.status();
    expect(await cluster.outcome(reading)).toMatchObject(
      errorWith('TIMEOUT', new RegExp(`applied entry ${appliedIndex}, .* entry ${appliedIndex + 1}`)),
    );
    cluster.onSend = () => true;
    expect(await read(cluster, behind)).toEqual(['x']);
  });
});

it('a read on a leader whose followers cannot write its first entry ends with TIMEOUT (W8)', async () => {
  const { cluster, leader: first } = await openTrio();
  await cluster.propose(first, 'x');
  const others = cluster.others(first);
  // Votes are written, and nothing after that.
  cluster.onSend = (_from, _to, frame) => !(frame.kind === 'raft' && frame.message.kind === 'appendResponse');
  await cluster.stop(first);
  const leader = await cluster.time.until('a leader', () =>
    others.find((one) => one.consensus.status().role === 'leader'),
  );
  expect(await cluster.outcome(leader.consensus.read(() => 0))).toMatchObject({ code: 'TIMEOUT' });
});

const byLease = (cluster: MemoryCluster, member: MemoryMember): Promise<unknown> =>
  cluster.outcome(member.consensus.read(() => [...member.machine.applied], { consistency: 'lease' }));

describe('a lease read', () => {
  const lease = { maxClockDriftPpm: 500 };

  it('is answered by the leader without any message, and on a follower after one query to the leader', async () => {
    const { cluster, leader } = await openTrio({ lease });
    await cluster.propose(leader, 'x');
    const beats = leader.consensus.stats().messages.sent;
    await cluster.time.until('promises', () => leader.consensus.stats().messages.sent > beats + 4);
    const { sent } = leader.consensus.stats().messages;
    const beganMs = cluster.time.nowMs;
    expect(await byLease(cluster, leader)).toEqual(['x']);
    expect(cluster.time.nowMs).toBe(beganMs);
    expect(leader.consensus.stats().messages.sent).toBe(sent);
    expect(await byLease(cluster, cluster.others(leader)[0]!)).toEqual(['x']);
    expect(leader.consensus.stats().messages.sent).toBe(sent);
  });

  it('is refused if the member was opened without a lease, or with timings that change', async () => {
    const cluster = await MemoryCluster.open('a');
    expect(await byLease(cluster, await cluster.leader())).toMatchObject({ code: 'NOT_SET_UP', isFatal: false });
    await expect(MemoryCluster.openWith({ lease, timings: 'auto' }, 'a')).rejects.toThrow(/timings that change/);
    await expect(MemoryCluster.openWith({ lease: { maxClockDriftPpm: -1 } }, 'a')).rejects.toThrow(/from 0 to/);
  });

  it('a stale read is answered by any member, also one that is cut off, until its end', async () => {
    const { cluster, leader, follower: away } = await openTrio();
    await cluster.propose(leader, 'x');
    await cluster.allApplied(['x']);
    cluster.isolate(away.id);
    await cluster.propose(leader, 'y');
    const stale = (): Promise<unknown> =>
      cluster.outcome(away.consensus.read(() => [...away.machine.applied], { consistency: 'stale' }));
    expect(await stale()).toEqual(['x']);
    await cluster.stop(away);
    expect(await stale()).toMatchObject({ code: 'SHUTTING_DOWN' });
  });
});
