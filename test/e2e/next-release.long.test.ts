import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { TestCluster } from './support/cluster.ts';

const nextRelease = { NODE_OPTIONS: `--import=${new URL('../support/next-release.ts', import.meta.url).href}` };

it('a later release is rolled out node by node, and its new feature waits for the last node', async () => {
  let received = 0;
  const target = createServer((_, response) => response.end(String(++received)));
  await once(target.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => target.close().closeAllConnections());
  const plain = `config: { baseUrl: 'http://127.0.0.1:${(target.address() as AddressInfo).port}' }
load: { model: rps, target: 15, iterations: 30 }
scenarios: [{ name: visit, steps: [{ request: { path: / } }] }]
`;
  const newer = `${plain}thresholds: [{ metric: failedRequests, expect: count < 1 }]\n`;
  const cluster = await TestCluster.start(3);
  onTestFinished(() => cluster.stop());
  // The later release is an edit of the source, so it cannot run the bundle.
  const startNext = (id: string) => cluster.startNode(id, {}, nextRelease, 'node/bin/tutti');
  const stop = (id: string) => cluster.processes.kill(id, 'SIGTERM');
  const upgrade = async (id: string) => {
    await stop(id);
    startNext(id);
    await cluster.until(`${id} to be back`, async () => (await cluster.health(id)).cluster_formed);
  };

  await upgrade('a');
  await upgrade('b');
  await cluster.makeLeader('a');
  await expect(cluster.submit(newer, 'early')).rejects.toThrow(/not every member can read thresholds.*upgrade node c$/);
  const { run_id: first } = await cluster.submit(plain, 'mixed');
  const mixed = await cluster.reportAfter('');
  expect([mixed.nodes.length, mixed.totals.requests]).toEqual([3, received]);

  // The others remember the version of a member that is down, unless they lose that record.
  await stop('c');
  for (const refusal of ['upgrade node c', 'start node c, whose version the leader does not know']) {
    for (const id of ['a', 'b']) await stop(id);
    for (const id of ['a', 'b']) {
      if (refusal.startsWith('start')) rmSync(join(cluster.directory, id, 'member-formats.json'));
      startNext(id);
    }
    await cluster.leader();
    await expect(cluster.submit(newer, 'absent')).rejects.toThrow(refusal);
  }

  startNext('c');
  await cluster.formed();
  await cluster.until('the leader to learn the version of c', () => cluster.submit(newer, 'upgraded'));
  const upgraded = await cluster.reportAfter(first);
  expect([upgraded.thresholds?.[0]?.passed, mixed.totals.requests + upgraded.totals.requests]).toEqual([
    true,
    received,
  ]);

  await stop('c');
  rmSync(join(cluster.directory, 'c'), { recursive: true });
  cluster.startNode('c');
  await cluster.until('the downgraded node to be refused', async () =>
    (await cluster.health('a')).problems.some(({ reason }) => /node "c" .*(too old|newer)/.test(reason)),
  );
});
