import { mkdtemp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { memoryFolder } from '../../support/memory-folder.ts';
import { freeNodes } from '../../support/ports.ts';
import { driveAdminApi } from './drive-admin-api.ts';
import { KeyValueNode } from './node.ts';
import { byDepth } from '../../support/depth.ts';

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

it.each(byDepth({ all: ['leader'], soak: ['leader', 'follower'] }))(
  'a %s that is asked to remove itself answers before it ends',
  async (role) => {
    const patience = { timeout: 40_000, interval: 20 };
    const nodes = await freeNodes('a', 'b', 'c');
    const members = await Promise.all(['a', 'b', 'c'].map((id) => start(id, nodes)));
    let node: KeyValueNode | undefined;
    const find = async (): Promise<KeyValueNode | undefined> => {
      const all = await Promise.all(members.map((member) => member.status()));
      return (node = members[all.findIndex((status) => status.role === role && status.membership?.unmet === 0)]);
    };
    await expect.poll(find, patience).toBeDefined();
    const remove = (): Promise<number> =>
      node!.ask('POST', '/consensus/nodes/remove', JSON.stringify({ node_id: node!.id })).then(({ status }) => status);
    // An election may refuse the request, or hide its outcome (504); a request without any answer rejects.
    let status = await remove();
    for (let attempt = 0; attempt < 200 && [409, 503].includes(status); attempt += 1) {
      await pause(100);
      status = await remove();
    }
    expect(status).toBeOneOf([200, 504]);
    if (status === 200) expect(await node!.ended()).toBe(1);
  },
  120_000,
);
