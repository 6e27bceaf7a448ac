import { existsSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, type TestContext } from 'vitest';
import type { StorageKind } from '../../../node/src/consensus/index.ts';
import { availableOrSkip } from '../../support/available.ts';
import { memoryFolder } from '../../support/memory-folder.ts';
import { PostgresServer } from '../../support/postgres/server.ts';
import { driveAdminApi } from './drive-admin-api.ts';
import { KeyValueNode } from './node.ts';

let dataDir: string;
let postgres: PostgresServer | null = null;
const running = new Map<string, KeyValueNode>();

beforeEach(async () => {
  dataDir = await mkdtemp(join(memoryFolder(), 'tutti-storage-'));
});

afterEach(async () => {
  await Promise.all([...running.keys()].map(kill));
  await postgres?.close();
  postgres = null;
  await rm(dataDir, { recursive: true });
});

async function startPostgres(context: TestContext): Promise<void> {
  postgres = await availableOrSkip(context, () => PostgresServer.start());
}

async function start(
  id: string,
  nodes: string,
  storage: StorageKind,
  more: readonly string[] = [],
): Promise<KeyValueNode> {
  const url = storage === 'postgres' ? ['--postgres-url', postgres!.url] : [];
  const node = await KeyValueNode.start(id, nodes, dataDir, ['--storage', storage, ...url, ...more]);
  running.set(id, node);
  const used = ['wal', 'lmdb', 'level'].filter((kind) => existsSync(join(dataDir, id, kind)));
  expect(used).toEqual(storage === 'postgres' ? [] : [storage]);
  return node;
}

async function kill(id: string): Promise<void> {
  const node = running.get(id)!;
  running.delete(id);
  await node.kill();
}

// admin-api.long.test.ts does the same with the default storage.
it.for(['lmdb', 'level', 'postgres'] as const)('curl drives all 13 endpoints with %s', async (storage, context) => {
  if (storage === 'postgres') await startPostgres(context);
  await driveAdminApi((id, nodes, more) => start(id, nodes, storage, more));
});
