import { expect, it } from 'vitest';
import type { StateMachine } from '../../../../../node/src/consensus/member/consensus.ts';
import { defaultRaftLimits } from '../../../../../node/src/consensus/member/options.ts';
import { MemoryDisk, MemoryLogStore } from '../../../../support/memory-stores/memory-log-store.ts';
import { createFileSnapshotStore } from '../../../../../node/src/consensus/storage/snapshot/file-snapshot-store.ts';
import { createWalStore } from '../../../../../node/src/consensus/storage/wal/wal-store.ts';
import { SimulatedDisk } from '../../storage/disk/simulated-disk.ts';
import { MemoryCluster } from '../memory-cluster.ts';
import type { MemoryMember } from '../memory-cluster.ts';
import { onRequest } from './snapshot-trio.ts';

/** The default lengths divided by 256: a segment of 64 KiB, and a trail of 16. */
const segmentBytes = 64 * 1024;
const maxTrailingBytes = segmentBytes / 4;
const place = { nodeId: 'a', incarnation: 'disk-of-a' };

interface Alone {
  readonly cluster: MemoryCluster;
  readonly member: MemoryMember;
}

const lengths: StateMachine<string> = {
  apply: ({ length }) => String(length),
  snapshot: () => new Uint8Array(100),
  restore: () => undefined,
};

/** A disk with room for the first two files of the log, but not for a third and the reserve. */
function smallDisk(): SimulatedDisk {
  const disk = new SimulatedDisk();
  disk.capacityBytes = 3 * segmentBytes + maxTrailingBytes / 2;
  return disk;
}

/** A single member with its log and snapshots on this disk. */
async function openAlone(disk: SimulatedDisk, machine = lengths, policy = onRequest): Promise<Alone> {
  const cluster: MemoryCluster = await MemoryCluster.openWith({
    listedSize: 1,
    limits: { ...defaultRaftLimits, maxTrailingBytes },
    around: () => machine,
    // Set when the member starts, since there is no clock before.
    get store() {
      const { clock } = cluster.time;
      return createWalStore({ ...place, directory: '/log', disk, clock, segmentBytes });
    },
    snapshots: { store: createFileSnapshotStore({ directory: '/snapshots', disk }), policy },
  });
  return { cluster, member: await cluster.start('a') };
}

/** How many of `count` commands of this length succeed before one fails. */
async function write(
  { cluster, member: { consensus } }: Alone,
  count: number,
  command = Buffer.alloc(1_024),
): Promise<number> {
  await cluster.leader();
  for (let done = 0; done < count; done += 1) {
    const outcome = await cluster.outcome(consensus.propose(command));
    if (outcome instanceof Error) return done;
  }
  return count;
}

it('W8: a log without room right after a rotation keeps the lead by a second snapshot, since the first frees nothing', async () => {
  const alone = await openAlone(smallDisk());
  expect(await write(alone, 300)).toBe(300);
  expect(alone.member.events.filter(({ kind }) => kind === 'leadershipLost')).toEqual([]);
});

it('W8: a single member leads again after a burst that did not fit on its disk, though it can commit nothing before all is written', async () => {
  const alone = await openAlone(smallDisk());
  const { cluster, member } = alone;
  expect(await write(alone, 20)).toBe(20);
  const burst = Array.from({ length: 80 }, () => member.consensus.propose(Buffer.alloc(1_024)));
  await cluster.outcome(Promise.allSettled(burst));
  expect(member.events.some(({ kind }) => kind === 'leadershipLost')).toBe(true);
  expect(await write(alone, 300)).toBe(300);
});

it(
  'W8: a disk with room for two snapshots but not three drops the older one before the log fills it',
  { tags: 'long' },
  async () => {
    const disk = new SimulatedDisk();
    const stateBytes = 5 * segmentBytes;
    disk.capacityBytes = 2.5 * stateBytes + 6 * segmentBytes;
    const machine = { ...lengths, snapshot: () => new Uint8Array(stateBytes) };
    const alone = await openAlone(disk, machine, { ...onRequest, logBytes: 4 * segmentBytes });
    expect(await write(alone, 1_500)).toBe(1_500);
    expect(alone.member.events.filter(({ kind }) => kind === 'leadershipLost')).toEqual([]);
  },
);

it('W8: a start whose log has no room for a vote still writes it, and then frees older files', async () => {
  const disk = smallDisk();
  disk.fault = (operation, path) => {
    const isSnapshot = operation === 'create' && path.startsWith('/snapshots');
    return isSnapshot ? Object.assign(new Error('no space'), { code: 'ENOSPC' }) : null;
  };
  const first = await openAlone(disk);
  expect(await write(first, 110)).toBe(110);
  expect(await write(first, 1_000, Buffer.alloc(1))).toBeLessThan(1_000);
  const left = disk.afterKill();
  left.capacityBytes = disk.capacityBytes;
  const second = await openAlone(left);
  expect(await write(second, 300)).toBe(300);
});

it('W8: a trail that may be longer than a file of the log is cut if there is no room', async () => {
  let lackRoom = (): void => undefined;
  const store = new MemoryLogStore({ disk: new MemoryDisk(), sync: () => Promise.resolve() });
  const cluster = await MemoryCluster.openWith({
    listedSize: 1,
    limits: { ...defaultRaftLimits, maxTrailingBytes: Infinity },
    policy: onRequest,
    around: () => lengths,
    store: Object.assign(store, { watchRoom: (onShort: () => void) => void (lackRoom = onShort) }),
  });
  const alone = { cluster, member: await cluster.start('a') };
  const { consensus, events } = alone.member;
  const compacted = (): boolean => events.some((event) => event.kind === 'raft' && event.event.kind === 'compacted');
  await write(alone, 5, Buffer.alloc(2 ** 20));
  await cluster.outcome(consensus.snapshot());
  expect(compacted()).toBe(false);
  await write(alone, 1);
  lackRoom();
  await cluster.time.until('a log that is let go', compacted);
});
