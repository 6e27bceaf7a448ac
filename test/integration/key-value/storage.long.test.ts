import { existsSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { afterEach, beforeEach, expect, it, type TestContext } from 'vitest';
import type { StorageKind } from '../../../node/src/consensus/index.ts';
import { availableOrSkip } from '../../support/available.ts';
import { memoryFolder } from '../../support/memory-folder.ts';
import { freeNodes } from '../../support/ports.ts';
import { PostgresServer } from '../../support/postgres/server.ts';
import { driveAdminApi } from './drive-admin-api.ts';
import { KeyValueNode } from './node.ts';

const patience = { timeout: 90_000, interval: 50 };
const maxWrites = 20_000;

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

// admin-api.test.ts does the same with the default storage.
it.for(['lmdb', 'level', 'postgres'] as const)('curl drives all 13 endpoints with %s', async (storage, context) => {
  if (storage === 'postgres') await startPostgres(context);
  await driveAdminApi((id, nodes, more) => start(id, nodes, storage, more));
});

/** Adds one new member after the other to a set, through all running nodes in turn, until it is stopped. */
function keepWriting(): { readonly acknowledged: string[]; readonly stop: () => Promise<void> } {
  const acknowledged: string[] = [];
  const stopped = new AbortController();
  const writing = (async () => {
    for (let number = 0; number < maxWrites && !stopped.signal.aborted; number += 1) {
      const node = [...running.values()][number % running.size];
      // A request to a node that is being killed fails, and counts as not acknowledged.
      const reply = await node?.ask('PUT', `/sets/seen/${number}`).catch(() => null);
      if (reply?.status === 200) acknowledged.push(String(number));
      await pause(20);
    }
  })();
  const stop = (): Promise<void> => {
    stopped.abort();
    return writing;
  };
  return { acknowledged, stop };
}

it('five nodes with different storage are killed and return, and keep every acknowledged write', async (context) => {
  await startPostgres(context);
  const kinds: Record<string, StorageKind> = { a: 'wal', b: 'lmdb', c: 'level', d: 'postgres', e: 'wal' };
  const nodes = await freeNodes(...Object.keys(kinds));
  const startAll = (ids: readonly string[]): Promise<KeyValueNode[]> =>
    Promise.all(ids.map((id) => start(id, nodes, kinds[id]!)));
  const first = await startAll(Object.keys(kinds));
  // Until all founders are bound, the death of one can leave too few voters (ADR 11).
  for (const node of first) await expect.poll(async () => (await node.status()).membership?.unmet, patience).toBe(0);

  const { acknowledged, stop } = keepWriting();
  context.onTestFinished(stop);
  const moreWrites = (): Promise<void> =>
    expect.poll(() => acknowledged.length, patience).toBeGreaterThan(acknowledged.length + 10);
  const snapshot = async (): Promise<number> =>
    (await [...running.values()][0]!.ask('POST', '/consensus/snapshot')).status;
  for (const lost of [
    ['a', 'b'],
    ['c', 'd'],
    ['e', 'b'],
  ]) {
    await moreWrites();
    await Promise.all(lost.map(kill));
    await moreWrites();
    await expect.poll(snapshot, patience).toBe(200);
    await startAll(lost);
  }
  await moreWrites();
  // After this, only the disks have the writes.
  await Promise.all(Object.keys(kinds).map(kill));
  await stop();

  for (const node of await startAll(Object.keys(kinds))) {
    const members = async (): Promise<unknown> => (await node.ask('GET', '/sets/seen')).body.members;
    await expect.poll(members, patience).toEqual(expect.arrayContaining(acknowledged));
  }
});
