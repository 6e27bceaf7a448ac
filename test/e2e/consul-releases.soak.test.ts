import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { buildTimeoutMs } from '../support/go-build.ts';
import { releaseOrSkip } from '../support/releases.ts';
import { ConsulCluster } from './support/consul-cluster.ts';
import { startConsul } from './support/consul.ts';

const timeout = buildTimeoutMs + 600_000;

it('nodes of all releases and of today share their keys in Consul', { timeout }, async (context) => {
  const [first, second] = [await releaseOrSkip(context, 'first'), await releaseOrSkip(context, 'second')];
  const [third, fourth] = [await releaseOrSkip(context, 'third'), await releaseOrSkip(context, 'fourth')];
  const [fifth, sixth] = [await releaseOrSkip(context, 'fifth'), await releaseOrSkip(context, 'sixth')];
  const consul = await startConsul(context);
  onTestFinished(() => consul.stop());
  const cluster = await ConsulCluster.prepare(consul, 7, { 'expect-nodes': '7' });
  onTestFinished(() => cluster.stop());
  for (const [node, program] of Object.entries({ a: first, b: second, c: third, d: fourth, e: fifth, f: sixth })) {
    // These expect an eighth node, so only today's node can write the founders.
    cluster.start([node], { 'expect-nodes': '8' }, {}, program);
  }
  cluster.start(['g']);
  const id = await cluster.formed();

  // With a new disk, today's node takes over the claim of an earlier release, and joins.
  for (const node of ['b', 'c']) {
    await cluster.nodes.processes.kill(node, 'SIGKILL');
    rmSync(join(cluster.nodes.directory, node), { recursive: true });
    cluster.start([node]);
    expect(await cluster.formed()).toBe(id);
  }
});
