import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { text } from 'node:stream/consumers';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import type { asset } from '@pulumi/pulumi';
import { expect, it, onTestFinished, vi } from 'vitest';
import type { StackOutputs } from '../../infra/src/outputs.ts';
import { LoadTest, type LoadTestArgs } from '../../infra/src/pulumi/index.ts';
import { selfSigned } from '../integration/load/generator/self-signed.ts';
import { graphOf } from '../unit/infra/mock-engine.ts';
import { image, ofType, three } from '../unit/infra/stack.ts';
import { chainedPlan, createSite, expectChain, itemsIn } from './support/chained-site.ts';
import { clusterForTest } from './support/for-test.ts';
import { bucketStore, consulStore } from './support/plan-stores.ts';
import { tutti } from './support/tutti.ts';

const sizes = { orders: 200, images: 30, rows: 1_000 };
const folders = ['local', 'staging', 'canary', 'other'];

async function startSite(): Promise<{ readonly planText: string; readonly seen: string[] }> {
  const seen: string[] = [];
  const server = createSite(selfSigned, sizes, (line) => seen.push(line));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return { planText: chainedPlan(`https://127.0.0.1:${(server.address() as AddressInfo).port}`), seen };
}

/** Runs the Pulumi program with a mock engine. Returns its estimate, and its objects in the order of their upload. */
async function deploy(args: Partial<LoadTestArgs>) {
  // This skips the checks. The component cannot look for its bucket either, because the mock engine gives it no token.
  vi.stubEnv('TUTTI_CLOUD_COMMAND', 'true');
  onTestFinished(() => void vi.unstubAllEnvs());
  const graph = await graphOf(
    async () =>
      (await new LoadTest('chain', { regions: three, deploy: { kind: 'image', image }, ...args }).deployment)!.outputs,
    { config: { 'gcp:project': 'my-project' } },
  );
  const objects = new Map<string, string | Buffer>();
  for (const { inputs } of ofType(graph, 'storage/bucketObject:BucketObject').toSorted((a, b) => a.madeAt - b.madeAt)) {
    const { name, source, content } = inputs as { name: string; source?: asset.FileAsset; content: { value: string } };
    objects.set(name, source === undefined ? content.value : readFileSync(await source.path));
  }
  return { objects, cost: (graph.outputs as StackOutputs).cost };
}

it('nodes run a chain of loads from Consul, with the file that their profile chooses', async (context) => {
  const store = await consulStore(context);
  const { planText, seen } = await startSite();
  for (const folder of folders) await store.put(`${folder}/items.csv`, itemsIn(folder, sizes));
  const cluster = await clusterForTest(3);
  for (const { id } of cluster.members)
    cluster.startNode(id, { ...store.flags, 'config-profile': 'staging' }, store.environment);
  await cluster.formed();
  await store.put('plan.yaml', planText);
  expectChain(seen, await cluster.reportAfter(''), 'staging', sizes);
});

it(
  'Pulumi uploads only the file that a profile or a variable chooses, and nodes run it from the bucket',
  { timeout: 600_000 },
  async (context) => {
    const store = await bucketStore(context);
    const { planText, seen } = await startSite();
    const cluster = await clusterForTest(3);
    const plan = join(cluster.directory, 'plan.yaml');
    writeFileSync(plan, planText);
    for (const folder of folders) {
      mkdirSync(join(cluster.directory, folder));
      writeFileSync(join(cluster.directory, folder, 'items.csv'), itemsIn(folder, sizes));
    }
    for (const { id } of cluster.members)
      cluster.startNode(id, { ...store.flags, timings: 'wan' }, { ...store.environment, GCS_STACK_OBJECTS: 'true' });
    await cluster.formed();

    const choices = {
      staging: { profile: 'staging' },
      other: {
        variables: { folder: 'other', extra: 0, ramp: '[{ target: 10, duration: 2s }]', shop: '{ language: fr }' },
      },
      canary: { uploadProfile: 'canary' },
    };
    let runId = '';
    for (const [folder, choice] of Object.entries(choices)) {
      const { objects, cost } = await deploy({ plan, ...choice });
      expect([...objects.keys()].filter((name) => name.endsWith('.csv'))).toEqual([`${folder}/items.csv`]);
      // The estimate assumes 1,000 orders. Each has 10 KB, and headers and the other requests add a tenth.
      expect(cost.egressOfPlan?.gb).toBe(0.011);
      for (const [name, content] of objects) await store.put(name, content);
      const report = await cluster.reportAfter(runId);
      expectChain(seen.splice(0), report, folder, sizes);
      runId = report.run.id;
    }
  },
);

it.for([
  ['a small file, from Consul', consulStore, 10],
  ['a large file, from Pulumi and the bucket', bucketStore, 20_000],
] as const)('each line of JSON Lines is sent once as a body: %s', async ([, storeFor, length], context) => {
  const seen: string[] = [];
  const server = createServer(selfSigned, (request, response) => {
    void text(request).then((body) => response.end(String(seen.push(body))));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const lines = Array.from(
    { length: 300 },
    (_, id) => `{"id":${id}.50,"note ${id % 2}":"${'x'.repeat(length)}"}`,
  ).sort();
  const files = new Map(
    Object.entries({
      'orders.jsonl': lines.join('\r\n'),
      'plan.yaml': `config: { baseUrl: 'https://127.0.0.1:${(server.address() as AddressInfo).port}', skipTlsVerify: true }
load: { model: concurrent, users: 3, iterations: rows }
data: { order: { path: orders.jsonl } }
scenarios: [{ name: order, steps: [{ request: { method: POST, path: /, json: '\${order}' } }] }]`,
    }),
  );
  const [store, cluster] = [await storeFor(context), await clusterForTest(3)];
  for (const [name, content] of files) writeFileSync(join(cluster.directory, name), content);
  const plan = join(cluster.directory, 'plan.yaml');
  await tutti(['run', plan]);
  expect(seen.splice(0).sort()).toEqual(lines);

  const isStack = storeFor === bucketStore;
  for (const { id } of cluster.members)
    cluster.startNode(id, store.flags, { ...store.environment, ...(isStack && { GCS_STACK_OBJECTS: 'true' }) });
  await cluster.formed();
  for (const [name, content] of isStack ? (await deploy({ plan })).objects : files) await store.put(name, content);
  await cluster.reportAfter('');
  expect(seen.sort()).toEqual(lines);
});
