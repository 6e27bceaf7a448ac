import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect, it } from 'vitest';
import { availableOrSkip } from '../support/available.ts';
import type { ConsulAgent } from '../support/consul/agent.ts';
import { findFakeGcs } from '../support/gcs/find.ts';
import { FakeGcsServer } from '../support/gcs/server.ts';
import { buildTimeoutMs } from '../support/go-build.ts';
import { largePlan, type LargeShape } from '../support/large-plans.ts';
import { TestCluster } from './support/cluster.ts';
import { startConsul } from './support/consul.ts';
import { tutti } from './support/tutti.ts';

/** Shapes that a key in Consul can hold, which is 512 KiB at most. */
const invalid: readonly LargeShape[] = ['longKeyOverMany', 'longKeyOverDeep', 'aliases', 'unclosed', 'tooDeep'];

let cluster: TestCluster | null = null;
let consul: ConsulAgent | null = null;
let gcs: FakeGcsServer | null = null;
afterEach(async () => {
  await cluster?.stop();
  await consul?.stop();
  await gcs?.stop();
  [cluster, consul, gcs] = [null, null, null];
});

/** Puts one large text after the other into the source, and expects each node to answer for it. */
async function expectAnswers(running: TestCluster, put: (text: string) => Promise<unknown>): Promise<void> {
  const reload = (): ReturnType<typeof tutti> =>
    tutti(['reload', '--patience', '120', '--node', `http://${running.members[0]!.api}`]);
  for (const shape of invalid) {
    await put(largePlan(shape));
    const { code, stderr } = await reload();
    expect([code, stderr], shape).toEqual([104, expect.stringMatching(/:\d+:\d+:? /)]);
  }
  await put(largePlan('steps'));
  const { code, stderr } = await reload();
  expect([code, stderr]).toEqual([0, '']);
  await running.runReaches('finished');
  for (const { api } of running.members) expect((await fetch(`http://${api}/health`)).status).toBe(200);
}

describe('large plans from', { timeout: buildTimeoutMs + 240_000 }, () => {
  it('a file', async () => {
    cluster = await TestCluster.prepare(3);
    const file = join(cluster.directory, 'plan.yaml');
    writeFileSync(file, largePlan('steps'));
    for (const { id } of cluster.members) cluster.startNode(id, { 'config-source': 'file', 'config-file': file });
    await cluster.runReaches('finished');
    await expectAnswers(cluster, (text) => Promise.resolve(writeFileSync(file, `# changed\n${text}`)));
  });

  it('a key in Consul', async (context) => {
    const agent = await startConsul(context);
    consul = agent;
    cluster = await TestCluster.prepare(3);
    for (const { id } of cluster.members)
      cluster.startNode(id, { 'config-source': 'consul-kv', 'consul-addr': agent.address });
    await cluster.formed();
    const file = join(cluster.directory, 'plan.yaml');
    await expectAnswers(cluster, (text) => {
      writeFileSync(file, text);
      return agent.cli(['kv', 'put', 'loadtest/config', `@${file}`]);
    });
  });

  it('a bucket', async (context) => {
    const server = await FakeGcsServer.start(await availableOrSkip(context, findFakeGcs));
    gcs = server;
    cluster = await TestCluster.prepare(3);
    for (const { id } of cluster.members)
      cluster.startNode(id, {
        'config-source': 'gcs',
        'gcs-config-bucket': 'plans',
        'gcs-config-object': 'plan.yaml',
        'gcs-api-endpoint': server.endpoint,
      });
    await cluster.formed();
    await expectAnswers(cluster, (text) => server.upload('plan.yaml', text));
  });
});
