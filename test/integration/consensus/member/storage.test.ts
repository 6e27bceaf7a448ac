import { existsSync, readdirSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import {
  inspectMember,
  type KeyValueStore,
  recoverMember,
  type StorageKind,
} from '../../../../node/src/consensus/index.ts';
import { MemoryKeyValueStore } from '../../../unit/consensus/storage/key-value/memory-key-value-store.ts';
import { databaseKinds } from '../storage/key-value/databases.ts';
import { checkLosses, listOf } from './changing-members.ts';
import { eventually } from './eventually.ts';
import { asLeader, closeMembersAfterEach, dataOf, leader, nodes, open, stop, write } from './open-members.ts';
import { Ledger } from './real-node.ts';

closeMembersAfterEach();

it(
  'five members with different storage form one cluster, are lost and return, and keep every acknowledged write',
  { tags: 'long' },
  () => checkLosses({ a: 'wal', b: 'lmdb', c: 'level', d: 'lmdb', e: 'level' }),
);

describe.each(databaseKinds)('a member with %s', (storage) => {
  it('can be inspected and recovered when the others are lost', async () => {
    const list = await listOf(['a', 'b', 'c']);
    const [survivor] = await Promise.all(['a', 'b', 'c'].map((id) => open(id, list, 'grpc', undefined, { storage })));
    await write('one');
    await asLeader((consensus) => consensus.snapshot());
    await write('two');
    await eventually('a to have both', () => survivor!.ledger.applied.includes('two'));
    const { lastIndex, membership } = survivor!.consensus.status();
    for (const node of [...nodes]) await stop(node);

    const found = await inspectMember(dataOf('a'));
    expect(found).toMatchObject({ nodeId: 'a', membership });
    expect(found.last.index).toBeGreaterThanOrEqual(lastIndex);
    expect(found.writtenAt.getTime()).toBeGreaterThan(0);
    const clusterId = await recoverMember({ dataDirectory: dataOf('a'), stateMachine: new Ledger() });
    await open('a', list, 'grpc', undefined, { storage });
    await write('three');
    const { consensus, ledger } = await leader();
    expect(ledger.applied).toEqual(['one', 'two', 'three']);
    expect(consensus.status().membership).toMatchObject({ clusterId, voters: [{ id: 'a' }] });
  });

  it('is refused with other storage, and told what to do', async () => {
    const list = await listOf(['a']);
    await stop(await open('a', list, 'grpc', undefined, { storage }));
    expect(existsSync(`${dataOf('a')}/wal`)).toBe(false);
    const before = readdirSync(dataOf('a'));
    await expect(open('a', list, 'grpc')).rejects.toMatchObject({
      code: 'SETTINGS_INVALID',
      message: expect.stringMatching(
        `the state of this node in ${storage}: set it to ${storage}\\. To change it`,
      ) as string,
    });
    expect(readdirSync(dataOf('a'))).toEqual(before);
  });
});

it('storage that does not exist is refused', async () => {
  const storage = 'bolt' as StorageKind;
  await expect(open('a', await listOf(['a']), 'grpc', undefined, { storage })).rejects.toThrow(/storage is "bolt"/);
});

describe('a member with a store of its own', () => {
  function fiveMethods(): KeyValueStore {
    const store = new MemoryKeyValueStore();
    return {
      get: (key) => store.get(key),
      set: (key, value) => store.set(key, value),
      delete: (key) => store.delete(key),
      batch: (changes) => store.batch(changes),
      range: (from, to) => store.range(from, to),
    };
  }

  it('needs five methods for its log and its snapshots, and is refused with any other storage', async () => {
    const [list, storage] = [await listOf(['a']), fiveMethods()];
    const first = await open('a', list, 'grpc', undefined, { storage });
    await write('one');
    await asLeader((consensus) => consensus.snapshot());
    await write('two');
    await stop(first);

    await expect(open('a', list, 'grpc')).rejects.toThrow('pass that store as `storage`');
    await expect(open('a', list, 'grpc', undefined, { storage: fiveMethods() })).rejects.toThrow(
      'has no state for node',
    );
    await open('a', list, 'grpc', undefined, { storage });
    const { consensus, ledger } = await leader();
    expect(consensus.status().snapshotIndex).toBeGreaterThan(0);
    expect(ledger.applied).toEqual(['one', 'two']);
  });
});
