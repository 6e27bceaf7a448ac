import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { buildTimeoutMs } from '../support/go-build.ts';
import { releaseNames, releaseOrSkip } from '../support/releases.ts';
import { ConsulCluster } from './support/consul-cluster.ts';
import { startConsul } from './support/consul.ts';

const timeout = buildTimeoutMs + 600_000;

it('nodes of all releases and of today share their keys in Consul', { timeout }, async (context) => {
  const programs: string[] = [];
  for (const release of releaseNames) programs.push(await releaseOrSkip(context, release));
  const size = programs.length + 1;
  const consul = await startConsul(context);
  onTestFinished(() => consul.stop());
  const cluster = await ConsulCluster.prepare(consul, size, { 'expect-nodes': String(size) });
  onTestFinished(() => cluster.stop());
  const ids = cluster.nodes.members.map((member) => member.id);
  for (const [at, program] of programs.entries()) {
    // These expect one more node, so only today's node can write the founders.
    cluster.start([ids[at]!], { 'expect-nodes': String(size + 1) }, {}, program);
  }
  cluster.start(ids.slice(-1));
  const id = await cluster.formed();

  // With a new disk, today's node takes over the claim of an earlier release, and joins.
  for (const node of ['b', 'c']) {
    await cluster.nodes.processes.kill(node, 'SIGKILL');
    rmSync(join(cluster.nodes.directory, node), { recursive: true });
    cluster.start([node]);
    expect(await cluster.formed()).toBe(id);
  }
});
