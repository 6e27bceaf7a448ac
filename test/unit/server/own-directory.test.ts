import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { openOwnDirectory } from '../../../node/src/server/own-consensus.ts';
import { openDataDirectory } from '../../../node/src/consensus/storage/data-dir/data-dir.ts';

let parent: string;
let dataDirectory: string;
beforeEach(() => {
  parent = mkdtempSync(join(tmpdir(), 'tutti-own-'));
  dataDirectory = join(parent, 'data');
});
afterEach(() => rmSync(parent, { recursive: true }));

const refusal = {
  code: 'SETTINGS_INVALID',
  message: expect.stringMatching(/^"büro 1" is not a node id .* set CLUSTER_NODE_ID/) as string,
};

it('an invalid host name is refused as a node id before it is stored, and also if an earlier version has stored it', async () => {
  const settings = { dataDirectory, nodeId: null, storage: 'wal', postgresUrl: null } as const;
  await expect(openOwnDirectory(settings, null, 'büro 1')).rejects.toMatchObject(refusal);
  expect(readdirSync(parent)).toEqual([]);
  (await openDataDirectory(dataDirectory, { nodeId: null, fallbackNodeId: 'büro 1' })).close();
  await expect(openOwnDirectory(settings, null, 'web-1')).rejects.toMatchObject(refusal);
});

it('a node takes the id that the list has for its address, or else the name of its machine', async () => {
  const place = { isLearner: () => false, listedIdHere: () => 'a' };
  const settings = { dataDirectory, nodeId: null, storage: 'wal', postgresUrl: null } as const;
  const listed = await openOwnDirectory(settings, place, 'büro 1');
  const otherDirectory = join(parent, 'other');
  const other = await openOwnDirectory({ ...settings, dataDirectory: otherDirectory }, null, 'web-1.example');
  expect([listed.nodeId, other.nodeId]).toEqual(['a', 'web-1.example']);
  listed.close();
  other.close();
});

it('a node keeps its state where CLUSTER_STORAGE says', async () => {
  const directory = await openOwnDirectory({ dataDirectory, nodeId: 'a', storage: 'lmdb', postgresUrl: null }, null);
  directory.close();
  expect(readdirSync(join(dataDirectory, 'lmdb'))).toContain('data.mdb');
});
