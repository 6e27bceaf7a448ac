import { describe, expect, it } from 'vitest';
import { defaultRaftLimits } from '../../../../../node/src/consensus/member/options.ts';
import { TuttiError } from '../../../../../node/src/lib/errors.ts';
import { diskFailed } from '../../../../../node/src/consensus/storage/disk/disk-errors.ts';
import { errno } from '../../storage/disk/simulated-disk.ts';
import { MemoryCluster } from '../memory-cluster.ts';
import { alone, lastOf, onRequest, trio, write } from './snapshot-trio.ts';
import type { Recorder } from '../test-doubles.ts';

describe('snapshots of a member', () => {
  it('are where a start continues, with the log after them, and nothing is applied twice (H2)', async () => {
    const cluster = await MemoryCluster.openWith({ policy: onRequest }, 'a');
    const leader = await cluster.leader();
    await write(cluster, leader, 'one', 'two');
    const { index } = (await cluster.outcome(leader.consensus.snapshot())) as { index: number };
    expect(leader.consensus.status()).toMatchObject({ snapshotIndex: index, appliedIndex: index });
    await write(cluster, leader, 'three');
    await cluster.stop(leader);
    expect(cluster.disks.get('a')!.base.index).toBe(index);
    const again = await cluster.start('a');
    expect(lastOf(again)).toBe('one,two');
    await cluster.leader();
    await cluster.time.until('the rest', () => lastOf(again) === 'one,two,three');
    expect(again.consensus.status().membership?.clusterId).toBe('founded-by-a');
  });

  it('are taken at the interval if enough entries were applied', async () => {
    const { cluster, leader } = await alone({ ...onRequest, intervalMs: 10_000, entries: 5 });
    await cluster.time.until('the first look', () => cluster.time.nowMs > 12_000, 20_000);
    expect(leader.machine.snapshots).toBe(0);
    await write(cluster, leader, 'two', 'three', 'four');
    await cluster.time.until('a snapshot', () => leader.consensus.status().snapshotIndex > 0, 20_000);
    await cluster.time.until('two more looks', () => cluster.time.nowMs > 42_000, 40_000);
    expect(leader.machine.snapshots).toBe(1);
  });

  it('are taken once a start has applied enough of its log, however briefly the node runs each time', async () => {
    const cluster = await MemoryCluster.openWith({ policy: { ...onRequest, entries: 5 } }, 'a');
    const leader = await cluster.leader();
    await write(cluster, leader, 'one', 'two', 'three', 'four', 'five');
    expect(leader.machine.snapshots).toBe(0);
    await cluster.stop(leader);
    const again = await cluster.start('a');
    await cluster.time.until('a snapshot', () => again.consensus.status().snapshotIndex > 0);
    await write(cluster, await cluster.leader(), 'six', 'seven', 'eight', 'nine', 'ten');
    expect(again.machine.snapshots).toBe(1);
  });

  it('are taken at once when the log has grown by enough bytes', async () => {
    const cluster = await MemoryCluster.openWith({ policy: { ...onRequest, logBytes: 3_000 } }, 'a');
    const leader = await cluster.leader();
    await write(cluster, leader, 'x'.repeat(1_000));
    expect(leader.machine.snapshots).toBe(0);
    await write(cluster, leader, 'x'.repeat(1_000), 'x'.repeat(1_000));
    await cluster.time.until('a snapshot', () => leader.consensus.status().snapshotIndex > 0);
    expect(leader.machine.snapshots).toBe(1);
    await write(cluster, leader, 'x'.repeat(1_000), 'x'.repeat(1_000));
    expect(leader.machine.snapshots).toBe(1);
    await write(cluster, leader, 'x'.repeat(1_000));
    await cluster.time.until('the next one', () => leader.machine.snapshots === 2);
  });

  it('are taken for the bytes that arrived during the previous one, even if no more follow', async () => {
    const { cluster, leader } = await alone({ ...onRequest, logBytes: 3_000 });
    const disk = Promise.withResolvers<undefined>();
    cluster.snapshotSyncs.set('a', () => disk.promise);
    await write(cluster, leader, 'x'.repeat(3_000));
    await cluster.time.until('the first to begin', () => leader.machine.snapshots === 1);
    await write(cluster, leader, 'y'.repeat(3_000));
    disk.resolve(undefined);
    const { appliedIndex } = leader.consensus.status();
    await cluster.time.until('a snapshot of all', () => leader.consensus.status().snapshotIndex === appliedIndex);
    expect(leader.machine.snapshots).toBe(2);
  });

  it('have the same bytes on all members at the same index, and are not taken again without changes', async () => {
    const cluster = await trio();
    await write(cluster, await cluster.leader(), 'one', 'two');
    await cluster.allApplied(['one', 'two']);
    for (const { consensus } of cluster.members.values()) {
      await cluster.outcome(consensus.snapshot());
      await cluster.outcome(consensus.snapshot());
    }
    const files = [...cluster.snapshotFiles.values()];
    expect(files.map((of) => of.length)).toEqual([1, 1, 1]);
    expect(new Set(files.map(([newest]) => newest!.stored.checksum)).size).toBe(1);
  });

  it('show the moment of the request, though commands are applied while they are written', async () => {
    const { cluster, leader } = await alone();
    leader.machine.snapshot = function* (this: Recorder) {
      const texts = [...this.applied];
      yield Buffer.from('[');
      yield Buffer.from(`${JSON.stringify(texts).slice(1)}\n`);
    } as unknown as Recorder['snapshot'];
    let release: () => void = () => undefined;
    const held = new Promise<void>((resolve) => (release = resolve));
    cluster.syncs.set('a', () => held);
    const taken = cluster.outcome(leader.consensus.snapshot());
    const writing = cluster.outcome(leader.consensus.propose(Buffer.from('two')));
    cluster.syncs.delete('a');
    release();
    await Promise.all([taken, writing]);
    await cluster.stop(leader);
    const again = await cluster.start('a');
    expect(lastOf(again)).toBe('one');
    await cluster.time.until('the rest', () => lastOf(again) === 'one,two');
  });

  it('that the state machine cannot provide are reported, and the log is kept', async () => {
    const { cluster, leader } = await alone();
    leader.machine.snapshot = () => {
      throw new Error('no memory');
    };
    const outcome = await cluster.outcome(leader.consensus.snapshot());
    expect(outcome).toBeInstanceOf(TuttiError);
    expect(outcome).toMatchObject({ code: 'SNAPSHOT_FAILED', cause: { message: 'no memory' }, isRetryable: true });
    expect((outcome as TuttiError).message).toContain('no memory');
    expect(leader.consensus.status().snapshotIndex).toBe(0);
    await write(cluster, leader, 'two');
  });

  it('without room on the disk are refused, and the member continues (W8)', async () => {
    const { cluster, leader } = await alone();
    const full = diskFailed('/snapshots/1', errno('ENOSPC', '/snapshots/1'));
    cluster.snapshotSyncs.set('a', () => Promise.reject(full));
    const outcome = await cluster.outcome(leader.consensus.snapshot());
    expect(outcome).toMatchObject({ code: 'SNAPSHOT_FAILED', cause: full, isFatal: false });
    cluster.snapshotSyncs.delete('a');
    await write(cluster, leader, 'two');
    expect(await cluster.outcome(leader.consensus.snapshot())).toMatchObject({ index: 3 });
  });

  it('may be damaged if the log continues from the previous one, which is then used (W9)', async () => {
    const limits = { ...defaultRaftLimits, maxTrailingBytes: 10_000 };
    const cluster = await MemoryCluster.openWith({ policy: onRequest, limits }, 'a');
    const leader = await cluster.leader();
    await write(cluster, leader, 'one');
    await cluster.outcome(leader.consensus.snapshot());
    const files = cluster.snapshotFiles.get('a')!;
    const [older] = files;
    await write(cluster, leader, 'two');
    await cluster.outcome(leader.consensus.snapshot());
    expect(files[0]).not.toBe(older);
    await write(cluster, leader, 'three');
    await cluster.stop(leader);
    // The store does not return damaged snapshots, which its own tests check.
    files.splice(0, Infinity, older!);
    const again = await cluster.start('a');
    expect(lastOf(again)).toBe('one');
    await cluster.time.until('the rest', () => lastOf(again) === 'one,two,three');
  });

  it('must exist if the log begins after one (W9)', async () => {
    const { cluster, leader } = await alone();
    await cluster.outcome(leader.consensus.snapshot());
    await cluster.stop(leader);
    cluster.snapshotFiles.get('a')!.length = 0;
    await expect(cluster.start('a')).rejects.toMatchObject({ code: 'SNAPSHOT_DAMAGED' });
  });
});
