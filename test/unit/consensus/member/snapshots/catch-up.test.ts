import { describe, expect, it } from 'vitest';
import { chunkBytes } from '../../../../../node/src/consensus/member/snapshots/policy.ts';
import type { PeerFrame } from '../../../../../node/src/consensus/transport/transport.ts';
import { silentLog } from '../../../../../node/src/lib/log.ts';
import { encodeMembership } from '../../../../../node/src/consensus/raft/state/membership.ts';
import { MemoryDisk } from '../../../../support/memory-stores/memory-log-store.ts';
import { diskFailed } from '../../../../../node/src/consensus/storage/disk/disk-errors.ts';
import { errno } from '../../storage/disk/simulated-disk.ts';
import { MemoryCluster } from '../memory-cluster.ts';
import type { MemoryMember } from '../memory-cluster.ts';
import { lastOf, leftBehind, onRequest, trio, write } from './snapshot-trio.ts';

/** A restore that waits until the test lets it finish. */
function slowRestore({ machine }: MemoryMember): { readonly isRestoring: () => boolean; readonly open: () => void } {
  let isRestoring = false;
  let open: () => void = () => undefined;
  const gate = new Promise<void>((resolve) => (open = resolve));
  machine.gate = () => {
    isRestoring = true;
    return gate;
  };
  return { isRestoring: () => isRestoring, open };
}

describe('a member that lacks what the log no longer has', () => {
  it('takes no snapshot of what it was just sent, and reports no problem', async () => {
    const complaints: string[] = [];
    const log = { ...silentLog, error: (_: object, message: string) => complaints.push(message) };
    const options = { policy: { ...onRequest, entries: 4 }, log, listedSize: 3 };
    const cluster = await MemoryCluster.openWith(options, 'a', 'b');
    const leader = await cluster.leader();
    await write(cluster, leader, 'one', 'two', 'three');
    await cluster.outcome(leader.consensus.snapshot());
    const late = await cluster.start('c');
    await cluster.time.until('the state', () => lastOf(late) === lastOf(leader));
    expect([late.machine.restores, late.machine.snapshots, complaints]).toEqual([1, 0, []]);
  });

  it('misses nothing if a restored snapshot found no room on disk and the next leader sends an older one', async () => {
    const cluster = await trio();
    const { leader, away } = await leftBehind(cluster);
    const [successor] = cluster.others(leader).filter((member) => member !== away) as [MemoryMember];
    await cluster.outcome(successor.consensus.snapshot());
    await write(cluster, leader, 'four', 'five');
    await cluster.outcome(leader.consensus.snapshot());
    const full = diskFailed('/snapshots', errno('ENOSPC', '/snapshots'));
    let syncs = 0;
    // The first sync is that of the check, the second that of the rename.
    cluster.snapshotSyncs.set(away.id, () => (++syncs === 2 ? Promise.reject(full) : Promise.resolve()));
    cluster.rejoin(away.id);
    await cluster.time.until('no room', () => syncs === 2, 20_000);
    cluster.snapshotSyncs.delete(away.id);
    await cluster.stop(leader);
    await cluster.leader([successor]);
    await write(cluster, successor, 'six');
    await cluster.allApplied(['one', 'two', 'three', 'four', 'five', 'six']);
  });

  it('gets only the rest after a broken connection (S4)', async () => {
    const cluster = await trio();
    const { leader, away } = await leftBehind(cluster, 40 * chunkBytes);
    let bytes = 0;
    let breaksAt = 20 * chunkBytes;
    cluster.onSend = (_from, to, frame) => {
      if (frame.kind !== 'snapshotChunk' || to !== away.id) return true;
      bytes += frame.data.length;
      return frame.offset < breaksAt;
    };
    cluster.rejoin(away.id);
    await cluster.time.until('half of it', () => bytes > breaksAt);
    cluster.isolate(away.id);
    breaksAt = Infinity;
    cluster.rejoin(away.id);
    await cluster.time.until('the state', () => lastOf(away) === lastOf(leader));
    expect(bytes).toBeLessThan(60 * chunkBytes);
    expect(away.machine.restores).toBe(1);
  });

  it('gets the rest from the next leader, if that took its snapshot at the same entry (S4)', async () => {
    const cluster = await trio({ ...onRequest, maxBytesPerSecond: 10 * chunkBytes });
    const { leader, away } = await leftBehind(cluster, 20 * chunkBytes);
    const next = cluster.others(leader).find((member) => member !== away)!;
    await cluster.time.until('the same state', () => lastOf(next) === lastOf(leader));
    await cluster.outcome(next.consensus.snapshot());
    const sent = { [leader.id]: 0, [next.id]: 0 };
    cluster.onSend = (from, _to, frame) => {
      if (frame.kind === 'snapshotChunk') sent[from]! += frame.data.length / chunkBytes;
      return true;
    };
    cluster.rejoin(away.id);
    await cluster.time.until('half of it', () => sent[leader.id]! >= 10);
    await cluster.outcome(leader.consensus.transferLeadership(next.id));
    await cluster.time.until('the rest', () => away.machine.restores > 0, 10_000);
    expect(sent[next.id]).toBeLessThan(12);
  });

  it('is sent two pieces while it does not answer, and the rest once it does (S11)', async () => {
    const cluster = await trio();
    const { leader, away } = await leftBehind(cluster, 40 * chunkBytes);
    let [sent, answers, isSilent] = [0, 0, true];
    cluster.onSend = (_from, _to, frame) => {
      if (frame.kind === 'snapshotChunk') sent = frame.offset + frame.data.length;
      // The first answer reports the position, and starts the transfer.
      return frame.kind !== 'snapshotAck' || !isSilent || (answers += 1) === 1;
    };
    cluster.rejoin(away.id);
    await cluster.time.until('a piece', () => sent > 0);
    await cluster.time.pass(500);
    expect(sent).toBe(2 * chunkBytes);
    isSilent = false;
    await cluster.time.until('the state', () => lastOf(away) === lastOf(leader));
  });

  it('gets the snapshot from the beginning after a restart during the transfer (S4)', async () => {
    const cluster = await trio();
    const { leader, away } = await leftBehind(cluster, 40 * chunkBytes);
    let chunks = 0;
    cluster.onSend = (_from, _to, frame) => frame.kind !== 'snapshotChunk' || (chunks += 1) !== 20;
    cluster.rejoin(away.id);
    await cluster.time.until('half of it', () => chunks >= 20);
    await cluster.stop(away);
    const again = await cluster.start(away.id);
    await cluster.time.until('the state', () => lastOf(again) === lastOf(leader));
    expect(again.machine.restores).toBe(1);
  });

  it('continues with what was committed meanwhile, and applies nothing that the snapshot covers (S7)', async () => {
    const cluster = await trio();
    const { leader, away } = await leftBehind(cluster);
    const { isRestoring, open } = slowRestore(away);
    cluster.rejoin(away.id);
    await cluster.time.until('the restore', isRestoring);
    await write(cluster, leader, 'four');
    let looked = '';
    const reading = away.consensus.read(() => (looked = lastOf(away)));
    await cluster.time.until('a second of restoring', () => cluster.time.nowMs % 1_000 > 900);
    expect(looked).toBe('');
    open();
    await cluster.outcome(reading);
    expect(looked).toBe('one,two,three,four');
    await cluster.allApplied(['one', 'two', 'three', 'four']);
  });

  it('keeps its log until the state machine has restored the snapshot (S9)', async () => {
    const cluster = await trio();
    const { away } = await leftBehind(cluster);
    away.machine.gate = () => Promise.reject(new Error('cannot read that'));
    cluster.rejoin(away.id);
    await cluster.time.until('the end of the member', () => away.events.some(({ kind }) => kind === 'fatal'));
    expect(cluster.disks.get(away.id)!.base.index).toBe(0);
    expect(cluster.snapshotFiles.get(away.id)).toEqual([]);
    cluster.members.delete(away.id);
    const again = await cluster.start(away.id);
    await cluster.time.until('the state', () => lastOf(again) === 'one,two,three');
  });

  it('is not read before the snapshot is restored, not even by a stale read', async () => {
    const cluster = await trio();
    const { away } = await leftBehind(cluster);
    let release: () => void = () => undefined;
    const isLoading = new Promise<void>((begun) => {
      away.machine.gate = () =>
        new Promise((resolve) => {
          release = resolve;
          begun();
        });
    });
    cluster.rejoin(away.id);
    await cluster.outcome(isLoading);
    let seen: string | null = null;
    void away.consensus.read(() => (seen = lastOf(away)), { consistency: 'stale' });
    await cluster.time.pass(100);
    expect(seen).toBeNull();
    release();
    await cluster.time.until('the read', () => seen !== null);
    expect(seen).toBe('one,two,three');
  });

  it('and that lost the founding of its own cluster takes the snapshot of the founded one', async () => {
    const cluster = await MemoryCluster.openWith({ policy: onRequest, listedSize: 3 }, 'a', 'b');
    const leader = await cluster.leader();
    await write(cluster, leader, 'one', 'two');
    await cluster.outcome(leader.consensus.snapshot());
    const disk = new MemoryDisk();
    const voters = ['a', 'c'].map((id) => ({ id, incarnation: `disk-of-${id}` }));
    const founding = encodeMembership({ clusterId: 'founded-by-c', voters, unmet: 1 });
    disk.entries.push({ index: 1, term: 1, kind: 'membership', data: founding });
    cluster.disks.set('c', disk);
    const late = await cluster.start('c');
    await cluster.time.until('the state', () => lastOf(late) === 'one,two', 20_000);
    expect(late.machine.restores).toBe(1);
    expect(late.consensus.status().membership?.clusterId).toBe(leader.consensus.status().membership?.clusterId);
  });

  it('does not disturb the cluster, however slowly it is sent and restored (S11)', async () => {
    const cluster = await trio({ ...onRequest, maxBytesPerSecond: 10 * chunkBytes });
    const { leader, away } = await leftBehind(cluster, 40 * chunkBytes);
    const { term } = leader.consensus.status();
    const { isRestoring, open } = slowRestore(away);
    const beganMs = cluster.time.nowMs;
    cluster.rejoin(away.id);
    let longestMs = 0;
    let heartbeatMs = beganMs;
    cluster.onSend = (from, to, frame: PeerFrame) => {
      if (from !== leader.id || to !== away.id || frame.kind !== 'raft' || frame.message.kind !== 'heartbeat')
        return true;
      longestMs = Math.max(longestMs, cluster.time.nowMs - heartbeatMs);
      heartbeatMs = cluster.time.nowMs;
      return true;
    };
    await cluster.time.until('the restore', isRestoring, 20_000);
    const sentMs = cluster.time.nowMs;
    expect(sentMs - beganMs).toBeGreaterThan(3_500);
    await cluster.time.until('a long restore', () => cluster.time.nowMs > sentMs + 3_000);
    await write(cluster, leader, 'four');
    open();
    await cluster.time.until('the state', () => lastOf(away) === 'one,two,three,four');
    expect(longestMs).toBeLessThan(60);
    expect([...cluster.members.values()].map(({ consensus }) => consensus.status().term)).toEqual([term, term, term]);
  });
});
