import { expect } from 'vitest';
import { initialMembership } from '../../../../../node/src/consensus/raft/state/membership.ts';
import type { SnapshotMetadata } from '../../../../../node/src/consensus/raft/types.ts';
import { createFileSnapshotStore } from '../../../../../node/src/consensus/storage/snapshot/file-snapshot-store.ts';
import { SnapshotEncoder } from '../../../../../node/src/consensus/storage/snapshot/format.ts';
import type {
  SnapshotDraft,
  SnapshotStore,
  StoredSnapshot,
} from '../../../../../node/src/consensus/storage/snapshot-store.ts';
import type { SimulatedDisk } from '../disk/simulated-disk.ts';

export const directory = '/snapshots';

export function metadataOf(index: number): SnapshotMetadata {
  const membership = initialMembership({ clusterId: 'c', voters: [{ id: 'n1', incarnation: 'i1' }], unmet: 2 });
  return { index, term: 3, membershipIndex: 1, membership };
}

export const storeOn = (disk: SimulatedDisk): SnapshotStore => createFileSnapshotStore({ directory: directory, disk });
const dataOf = (index: number): Buffer => Buffer.from(`the state after entry ${index}, `.repeat(3));

export async function save(store: SnapshotStore, index: number): Promise<StoredSnapshot> {
  return (await written(store, index)).commit();
}

/** Returns a complete and checked draft. */
export async function written(store: SnapshotStore, index: number): Promise<SnapshotDraft> {
  const encoder = new SnapshotEncoder(metadataOf(index));
  const draft = await store.begin();
  await draft.write(encoder.header);
  encoder.add(dataOf(index));
  await draft.write(dataOf(index));
  await draft.write(encoder.trailer());
  expect(await draft.check()).toMatchObject({ metadata: metadataOf(index) });
  return draft;
}

/** Returns the indexes of the snapshots that a start finds, newest first, each read back in full. */
export async function found(disk: SimulatedDisk): Promise<{ sound: number[]; damaged: string[] }> {
  const store = storeOn(disk);
  const { sound, damaged } = await store.open();
  for (const snapshot of sound) {
    const { data, metadata } = await store.load(snapshot);
    expect(metadata).toEqual(metadataOf(metadata.index));
    expect(Buffer.from(data).toString()).toBe(dataOf(metadata.index).toString());
  }
  return { sound: sound.map(({ metadata }) => metadata.index), damaged: damaged.map(({ path }) => path) };
}
