import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { FakeGoogleCloud } from '../support/cloud/fake-google-cloud.ts';
import type { HealingCluster } from '../../scripts/lib/healing-cluster.ts';
import { startHealingCluster } from './support/api-server.ts';
import { InstanceProcesses } from './support/instance-processes.ts';

const directory = mkdtempSync(join(tmpdir(), 'tutti-instances-'));
let google: FakeGoogleCloud;
let instances: InstanceProcesses;
let cluster: HealingCluster | null = null;

beforeEach(async () => {
  google = await FakeGoogleCloud.start();
  google.templates.set('projects/p/global/instanceTemplates/node', {
    serviceAccounts: [{ email: 'default', scopes: ['https://www.googleapis.com/auth/cloud-platform'] }],
  });
  instances = new InstanceProcesses(google, directory);
});
afterEach(async () => {
  await cluster?.stop();
  await instances.stop();
  await google.stop();
  rmSync(directory, { recursive: true });
});

it('a cluster on instances of Compute Engine heals itself, and changes its size', async () => {
  const running = await startHealingCluster({
    ...google.environment,
    SECRET_MANAGER_API_ENDPOINT: google.url,
    API_SERVER_PROVIDER: 'gce',
    API_SERVER_GCE_PROJECT: 'p',
    API_SERVER_GCE_ZONE: 'z',
    API_SERVER_GCE_TEMPLATE: 'node',
  });
  cluster = running;
  const names = (): readonly string[] => google.machines.map(({ name }) => name);
  expect(await running.healed()).toHaveLength(3);
  expect(JSON.stringify(google.machines)).not.toMatch(/CLUSTER_SECRET|API_AUTH_TOKEN/);

  // The founder is one of them.
  await Promise.all(['tutti-node-1', 'tutti-node-2'].map((name) => instances.kill(name)));
  expect(await running.healed()).toHaveLength(3);
  expect(names()).toEqual(['tutti-node-1', 'tutti-node-2', 'tutti-node-3']);

  const before = names().map((name) => instances.pidOf(name));
  await running.client.change({ runningSince: 'now' });
  expect(await running.healed()).toHaveLength(3);
  expect(names().filter((name, index) => instances.pidOf(name) === before[index])).toEqual([]);

  await running.client.change({ numberReplicas: 4 });
  expect(await running.healed()).toHaveLength(4);
  await running.client.change({ numberReplicas: 3 });
  expect(await running.healed()).toHaveLength(3);
  expect(names()).toHaveLength(3);
}, 900_000);
