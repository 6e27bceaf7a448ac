import { expect, it } from 'vitest';
import { defaultRaftLimits } from '../../../../../node/src/consensus/member/options.ts';
import { chunkBytes, defaultSnapshotPolicy } from '../../../../../node/src/consensus/member/snapshots/policy.ts';
import type { PeerFrame } from '../../../../../node/src/consensus/transport/transport.ts';
import { openTrio } from '../memory-cluster.ts';
import type { MemoryCluster, MemoryMember } from '../memory-cluster.ts';

const stateChunks = 40;

/** What was sent to the member that lacks the log: the bytes, and the number of snapshots. */
interface Transferred {
  bytes: number;
  readonly indexes: Set<number>;
}

interface Scene {
  readonly cluster: MemoryCluster;
  readonly leader: MemoryMember;
  readonly away: MemoryMember;
  readonly transferred: Transferred;
}

/**
 * A member needs a snapshot that takes four seconds to send, while the leader takes a new one every three commands of 1
 * KB and keeps almost no log before it.
 */
async function slowTransfer(): Promise<Scene> {
  const policy = { ...defaultSnapshotPolicy, intervalMs: 1e9, logBytes: 3_000, maxBytesPerSecond: 10 * chunkBytes };
  const limits = { ...defaultRaftLimits, maxTrailingBytes: 1_000 };
  const { cluster, leader, follower: away } = await openTrio({ policy, limits });
  await cluster.propose(leader, 'one');
  await cluster.allApplied(['one']);
  cluster.isolate(away.id);
  for (let count = 0; count < 10; count += 1) await cluster.propose(leader, `${count}`.padEnd(1_000, 'x'));
  leader.machine.padding = stateChunks * chunkBytes;
  await cluster.outcome(leader.consensus.snapshot());
  const transferred: Transferred = { bytes: 0, indexes: new Set() };
  cluster.onSend = (_from, to, frame) => {
    if (frame.kind === 'snapshotChunk' && to === away.id) {
      transferred.bytes += frame.data.length;
      transferred.indexes.add(frame.index);
    }
    return true;
  };
  return { cluster, leader, away, transferred };
}

/** Writes 1 KB every 200 ms until the condition holds, or half a minute has passed. */
async function writeUntil({ cluster, leader }: Scene, isSo: () => boolean): Promise<void> {
  const endMs = cluster.time.nowMs + 30_000;
  while (!isSo() && cluster.time.nowMs < endMs) {
    await cluster.propose(leader, 'w'.repeat(1_000));
    const nextMs = cluster.time.nowMs + 200;
    await cluster.time.until('the next write', () => cluster.time.nowMs >= nextMs);
  }
  expect(isSo()).toBe(true);
}

const hasAll = ({ leader, away }: Scene): boolean =>
  away.machine.applied.length === leader.machine.applied.length && away.machine.restores > 0;

it('a snapshot being sent arrives, and the log after it is kept, however much is written meanwhile (S5)', async () => {
  const scene = await slowTransfer();
  const { cluster, leader, away, transferred } = scene;
  const taken = leader.machine.snapshots;
  cluster.rejoin(away.id);
  await writeUntil(scene, () => hasAll(scene));
  expect(leader.machine.snapshots - taken).toBeGreaterThan(3);
  expect([away.machine.restores, transferred.indexes.size]).toEqual([1, 1]);
  expect(transferred.bytes).toBeLessThan((stateChunks + 10) * chunkBytes);
});

it(
  'a transfer continues after each broken connection, though newer snapshots were taken meanwhile (S4)',
  { tags: 'long' },
  async () => {
    const scene = await slowTransfer();
    const { cluster, leader, away, transferred } = scene;
    for (const part of [0.25, 0.5, 0.75]) {
      cluster.rejoin(away.id);
      await writeUntil(scene, () => transferred.bytes > part * stateChunks * chunkBytes);
      cluster.isolate(away.id);
      const taken = leader.machine.snapshots;
      await writeUntil(scene, () => leader.machine.snapshots > taken + 2);
    }
    cluster.rejoin(away.id);
    await writeUntil(scene, () => hasAll(scene));
    expect([away.machine.restores, transferred.indexes.size]).toEqual([1, 1]);
  },
);

it('the log after a snapshot is kept until the member has caught up (S5)', { tags: 'long' }, async () => {
  const scene = await slowTransfer();
  const { cluster, leader, away } = scene;
  const count = cluster.onSend;
  const isAppend = (frame: PeerFrame): boolean => frame.kind === 'raft' && frame.message.kind === 'appendRequest';
  let isSlow = true;
  cluster.onSend = (from, to, frame) => count(from, to, frame) && !(isSlow && to === away.id && isAppend(frame));
  cluster.rejoin(away.id);
  await writeUntil(scene, () => away.machine.restores > 0);
  const taken = leader.machine.snapshots;
  await writeUntil(scene, () => leader.machine.snapshots > taken + 3);
  isSlow = false;
  await writeUntil(scene, () => hasAll(scene));
  expect(away.machine.restores).toBe(1);
});

it(
  'files and log kept for a member are dropped once it has caught up, or is away for long',
  { tags: 'long' },
  async () => {
    const scene = await slowTransfer();
    const { cluster, leader, away, transferred } = scene;
    const kept = (): number => cluster.snapshotFiles.get(leader.id)!.length;
    const nextSnapshots = async (): Promise<void> => {
      const taken = leader.machine.snapshots;
      await writeUntil(scene, () => leader.machine.snapshots > taken + 2);
    };
    cluster.rejoin(away.id);
    await writeUntil(scene, () => transferred.bytes > 10 * chunkBytes);
    await nextSnapshots();
    expect(kept()).toBe(3);
    cluster.isolate(away.id);
    const goneMs = cluster.time.nowMs;
    await cluster.time.until('a long absence', () => cluster.time.nowMs > goneMs + 61_000, 70_000);
    await nextSnapshots();
    expect(kept()).toBe(2);
    cluster.rejoin(away.id);
    await writeUntil(scene, () => hasAll(scene));
    await nextSnapshots();
    expect(kept()).toBe(2);
    expect(cluster.disks.get(leader.id)!.entries.length).toBeLessThan(10);
  },
);
