import { expect, it } from 'vitest';
import { SnapshotReceiver } from '../../../../../node/src/consensus/member/snapshots/receiver.ts';
import { silentLog } from '../../../../../node/src/lib/log.ts';
import { initialMembership } from '../../../../../node/src/consensus/raft/state/membership.ts';
import { MemorySnapshotStore } from '../../../../support/memory-stores/memory-snapshot-store.ts';
import { SnapshotEncoder } from '../../../../../node/src/consensus/storage/snapshot/format.ts';
import { decodeSnapshotFile } from '../../../../support/memory-stores/decode-snapshot-file.ts';
import { createFileSnapshotStore } from '../../../../../node/src/consensus/storage/snapshot/file-snapshot-store.ts';
import type { SnapshotStore } from '../../../../../node/src/consensus/storage/snapshot-store.ts';
import type { PeerFrame, SnapshotChunk } from '../../../../../node/src/consensus/transport/transport.ts';
import { settle, SimulatedDisk } from '../../storage/disk/simulated-disk.ts';
import { ScriptedCore } from '../test-doubles.ts';

const membership = initialMembership({ clusterId: 'c', voters: [{ id: 'a', incarnation: '1' }], unmet: 0 });

/** A snapshot at this entry, in two chunks. */
function chunksAt(index: number, leaderTerm = 0): [SnapshotChunk, SnapshotChunk] {
  const encoder = new SnapshotEncoder({ index, term: 1, membership, membershipIndex: 1 });
  const data = Buffer.from(`the state after entry ${index}`);
  encoder.add(data);
  const file = Buffer.concat([encoder.header, data, encoder.trailer()]);
  const decoded = decodeSnapshotFile(file);
  if ('what' in decoded) throw new Error(decoded.what);
  const about = { kind: 'snapshotChunk', index, term: 1, fileBytes: file.length, checksum: decoded.checksum } as const;
  return [
    { ...about, leaderTerm, offset: 0, data: file.subarray(0, 50) },
    { ...about, leaderTerm, offset: 50, data: file.subarray(50) },
  ];
}

interface Scene {
  readonly core: ScriptedCore;
  readonly receiving: SnapshotReceiver;
  readonly answers: { readonly to: string; readonly frame: PeerFrame }[];
  readonly installed: number[];
}

/** A member that follows "b" and has no data yet. */
function receivingWith(store: SnapshotStore = new MemorySnapshotStore()): Scene {
  const core = new ScriptedCore();
  core.state = { ...core.state, leaderId: 'b', commitIndex: 0 };
  const answers: { to: string; frame: PeerFrame }[] = [];
  const installed: number[] = [];
  const receiving = new SnapshotReceiver({
    core,
    store,
    log: silentLog,
    transport: { send: (to, frame) => answers.push({ to, frame }) > 0 },
    restore: () => Promise.resolve(),
    onInstalled: ({ index }) => {
      installed.push(index);
      core.state = { ...core.state, commitIndex: index };
    },
    onFailed: (error) => expect.unreachable(String(error)),
  });
  return { core, receiving, answers, installed };
}

it('chunks from a deposed leader are not answered, and do not disturb those from the leader (S4)', async () => {
  const { receiving, answers, installed } = receivingWith();
  const [first, second] = chunksAt(9);
  receiving.onChunk('b', first);
  receiving.onChunk('a', chunksAt(7)[0]);
  receiving.onChunk('b', second);
  await receiving.close();
  expect(installed).toEqual([9]);
  expect(answers).toMatchObject([
    { to: 'b', frame: { index: 9, offset: 50, isDone: false } },
    { to: 'b', frame: { index: 9, offset: first.fileBytes, isDone: true } },
  ]);
});

it.each([
  { term: 2, expected: [] },
  { term: 4, expected: [9] },
])(
  'a snapshot sent in term 4 is installed only if the member has reached that term (its term: $term)',
  async ({ term, expected }) => {
    const { core, receiving, installed } = receivingWith();
    core.state = { ...core.state, term };
    for (const chunk of chunksAt(9, 4)) receiving.onChunk('b', chunk);
    await receiving.close();
    expect(installed).toEqual(expected);
  },
);

it('a partial snapshot is removed once the log has caught up, and at the end', async () => {
  const disk = new SimulatedDisk();
  const { core, receiving } = receivingWith(createFileSnapshotStore({ directory: '/snapshots', disk }));
  receiving.onChunk('b', chunksAt(9)[0]);
  await settle(disk);
  expect(disk.names()).toHaveLength(1);
  core.state = { ...core.state, commitIndex: 9 };
  receiving.onApplied();
  await settle(disk);
  expect(disk.names()).toEqual([]);
  receiving.onChunk('b', chunksAt(11)[0]);
  await receiving.close();
  expect(disk.names()).toEqual([]);
});

it('a snapshot without room on disk is refused before any of it is written, unless an older one can be deleted (W8)', async () => {
  const disk = new SimulatedDisk();
  const { receiving, answers, installed } = receivingWith(createFileSnapshotStore({ directory: '/snapshots', disk }));
  const send = async (index: number): Promise<void> => {
    for (const chunk of chunksAt(index)) receiving.onChunk('b', chunk);
    await settle(disk);
  };
  await send(7);
  const [{ fileBytes }] = chunksAt(8);
  disk.capacityBytes = 2 * fileBytes - 1;
  const written = disk.operations;
  receiving.onChunk('b', { ...chunksAt(8)[0], data: new Uint8Array() });
  await settle(disk);
  expect(answers.at(-1)).toMatchObject({ frame: { index: 8, offset: 0, refusal: 'its disk has no room for it' } });
  expect(disk.operations).toBe(written);
  disk.capacityBytes = 2.5 * fileBytes;
  await send(8);
  await send(9);
  expect(installed).toEqual([7, 8, 9]);
  await receiving.close();
});
