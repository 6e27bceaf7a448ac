import { mkdtemp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, it } from 'vitest';
import { memoryFolder } from '../../support/memory-folder.ts';
import { driveAdminApi } from './drive-admin-api.ts';
import { KeyValueNode } from './node.ts';

let dataDir: string;
let started: KeyValueNode[] = [];

beforeEach(async () => {
  dataDir = await mkdtemp(join(memoryFolder(), 'tutti-admin-'));
});

afterEach(async () => {
  await Promise.all(started.map((node) => node.kill()));
  started = [];
  await rm(dataDir, { recursive: true });
});

async function start(id: string, nodes: string, more: readonly string[] = []): Promise<KeyValueNode> {
  const node = await KeyValueNode.start(id, nodes, dataDir, more);
  started.push(node);
  return node;
}

it('curl drives all 13 endpoints on any member, and the leader acts', () => driveAdminApi(start), 120_000);
