import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { PersistBatch } from '../../../../../node/src/consensus/raft/types.ts';
import { createKeyValueSnapshotStore } from '../../../../../node/src/consensus/storage/key-value/key-value-disk.ts';
import { createKeyValueLog } from '../../../../../node/src/consensus/storage/key-value/key-value-log.ts';
import type { Database } from '../../../../../node/src/consensus/storage/key-value/key-value-store.ts';
import type { RecoveredLog } from '../../../../../node/src/consensus/storage/log-store.ts';
import { metadataOf, save } from '../../../../unit/consensus/storage/snapshot/snapshot-rig.ts';
import { batch, entry, modelOf, printLog } from '../../../../unit/consensus/storage/wal/log-model.ts';

const identity = { nodeId: 'a', incarnation: 'c0ffee' };

async function pairs(store: Database, from: string, to: string): Promise<string[]> {
  const found: string[] = [];
  for await (const [key, value] of store.range(from, to)) found.push(`${key}=${Buffer.from(value).toString('latin1')}`);
  return found;
}

/** Stops the store before its write number `writes`, as if the process had died there. */
function interrupted(store: Database, writes: number): Database {
  let left = writes;
  const write = <Given extends unknown[]>(run: (...given: Given) => Promise<void>) => {
    return (...given: Given): Promise<void> => {
      left -= 1;
      return left < 0 ? Promise.reject(new Error('the process has died')) : run(...given);
    };
  };
  return {
    location: store.location,
    open: () => store.open(),
    get: (key) => store.get(key),
    range: (from, to) => store.range(from, to),
    set: write((key: string, value: Uint8Array) => store.set(key, value)),
    delete: write((key: string) => store.delete(key)),
    batch: write((changes: Parameters<Database['batch']>[0]) => store.batch(changes)),
    close: () => store.close(),
  };
}

const hardState = { term: 4, votedFor: 'b', foundedElsewhere: true };
/** Appends, replaces, compacts, and lets a snapshot replace the log. */
const batches: readonly PersistBatch[] = [
  batch(1, [entry(1, 1, 'one'), entry(2, 1, ''), entry(3, 1, Buffer.alloc(300_000, 7))], { hardState }),
  batch(2, [entry(3, 2, 'three'), entry(4, 2, 'four')], { truncateFrom: 3 }),
  batch(3, [entry(5, 4, 'five')], { hardState, base: { index: 2, term: 1 } }),
  batch(4, [], { hardState, base: { index: 20, term: 5 } }),
  batch(5, [entry(21, 5, 'twenty-one')]),
];

/** Flips a bit of this text wherever the closed store keeps it. */
export type Damage = (directory: string, text: string) => Promise<void> | void;

/** Twenty entries and a vote, each in a write of its own. */
export async function writeTwentyAndVote(store: Database): Promise<void> {
  const log = createKeyValueLog({ store, ...identity });
  await log.open();
  for (let index = 1; index <= 20; index += 1) await log.append(batch(index, [entry(index, 1, `<entry ${index}>`)]));
  await log.append(batch(21, [], { hardState: { ...hardState, votedFor: '<the vote>' } }));
  await log.close();
}

/** Opens the log of a member that has run before, and closes it again. */
export async function reopen(store: Database): Promise<RecoveredLog> {
  const log = createKeyValueLog({ store, ...identity, mustExist: true });
  const recovered = await log.open();
  await log.close();
  return recovered;
}

/** Checks what a member relies on, for a store that `databaseIn` returns again after a restart. */
export function checkContract(name: string, databaseIn: (directory: string) => Database, damage: Damage): void {
  describe(name, () => {
    let parent: string;
    beforeEach(() => void (parent = mkdtempSync(join(tmpdir(), 'tutti-contract-'))));
    afterEach(() => rmSync(parent, { recursive: true }));

    it('keeps what was written, in the order of the keys', async () => {
      const store = databaseIn(parent);
      await store.open();
      await store.set('b/10', Buffer.from('ten'));
      await store.batch([
        ['b/09', Buffer.from([0, 255])],
        ['b0', Buffer.from('behind')],
        ['a', new Uint8Array()],
        ['B', Buffer.from('capital')],
        ['b/10', Buffer.from('10')],
        ['none', null],
      ]);
      expect(await pairs(store, 'b/', 'b0')).toEqual(['b/09=\0ÿ', 'b/10=10']);
      await store.delete('b/09');
      await store.delete('b/09');
      expect(await store.get('b/09')).toBeNull();
      await store.close();
      const again = databaseIn(parent);
      await again.open();
      expect(await pairs(again, 'A', 'c')).toEqual(['B=capital', 'a=', 'b/10=10', 'b0=behind']);
      expect(Buffer.from((await again.get('a'))!)).toEqual(Buffer.alloc(0));
      await again.close();
    });

    it('has the log of all acknowledged batches after a crash between any two writes', async () => {
      let acknowledged = -1;
      for (let writes = 0; acknowledged < batches.length; writes += 1) {
        const directory = join(parent, String(writes));
        const log = createKeyValueLog({ store: interrupted(databaseIn(directory), writes), ...identity });
        acknowledged = 0;
        const opened = await log.open().then(
          () => true,
          () => false,
        );
        for (const each of opened ? batches : []) {
          const isStored = await log.append(each).then(
            () => true,
            () => false,
          );
          if (isStored) acknowledged += 1;
        }
        await log.close();
        const after = createKeyValueLog({ store: databaseIn(directory), ...identity });
        expect(printLog(await after.open())).toBe(printLog(modelOf(batches.slice(0, acknowledged))));
        await after.close();
      }
    });

    it.each(['<entry 6>', '<entry 20>', '<the vote>'])('refuses every start once %s is damaged', async (text) => {
      await writeTwentyAndVote(databaseIn(parent));
      await damage(parent, text);
      // A database may repair itself at the first attempt, by dropping what is damaged.
      await expect(reopen(databaseIn(parent))).rejects.toMatchObject({ code: 'LOG_DAMAGED' });
      await expect(reopen(databaseIn(parent))).rejects.toMatchObject({ code: 'LOG_DAMAGED' });
    });

    it('has a whole snapshot after a crash between any two writes, and nothing of those that do not count', async () => {
      const indexes = [10, 20, 30];
      let saved = 0;
      for (let writes = 0; saved < indexes.length; writes += 1) {
        const directory = join(parent, String(writes));
        const store = databaseIn(directory);
        await store.open();
        const snapshots = createKeyValueSnapshotStore(interrupted(store, writes));
        await snapshots.open();
        saved = 0;
        for (const index of indexes) {
          const isSaved = await save(snapshots, index).then(
            () => true,
            () => false,
          );
          if (isSaved) saved += 1;
        }
        await store.close();
        const again = databaseIn(directory);
        await again.open();
        const after = createKeyValueSnapshotStore(again);
        const { sound, damaged } = await after.open();
        expect(damaged).toEqual([]);
        expect(sound[0]?.metadata.index ?? 0).toBeGreaterThanOrEqual(indexes[saved - 1] ?? 0);
        for (const snapshot of sound) {
          expect((await after.load(snapshot)).metadata).toEqual(metadataOf(snapshot.metadata.index));
        }
        await save(after, 40);
        // Each of the two newest has a name and one piece.
        expect(await pairs(again, 'snapshot', 'snapshou')).toHaveLength(2 * Math.min(2, sound.length + 1));
        await again.close();
      }
    });
  });
}
