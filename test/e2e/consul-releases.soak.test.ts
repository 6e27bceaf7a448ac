import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { buildTimeoutMs } from '../support/go-build.ts';
import { releaseOrSkip } from '../support/releases.ts';
import { ConsulCluster } from './support/consul-cluster.ts';
import { startConsul } from './support/consul.ts';

const timeout = buildTimeoutMs + 600_000;

it('nodes of the first two releases and of today share their keys in Consul', { timeout }, async (context) => {
  const [first, second] = [await releaseOrSkip(context, 'first'), await releaseOrSkip(context, 'second')];
  const consul = await startConsul(context);
  onTestFinished(() => consul.stop());
  const cluster = await ConsulCluster.prepare(consul, 3);
  onTestFinished(() => cluster.stop());
  // The others expect a fourth node, so only today's node can write the founders.
  cluster.start(['a'], { 'expect-nodes': '4' }, {}, first);
  cluster.start(['b'], { 'expect-nodes': '4' }, {}, second);
  cluster.start(['c']);
  const id = await cluster.formed();

  // With a new disk, today's node takes over the claim of an earlier release, and joins.
  await cluster.nodes.processes.kill('b', 'SIGKILL');
  rmSync(join(cluster.nodes.directory, 'b'), { recursive: true });
  cluster.start(['b']);
  expect(await cluster.formed()).toBe(id);
});
