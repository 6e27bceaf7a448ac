import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { destroy } from '../../../../infra/src/cloud/commands/destroy.ts';
import { logs } from '../../../../infra/src/cloud/commands/logs.ts';
import { roll } from '../../../../infra/src/cloud/commands/roll.ts';
import { status } from '../../../../infra/src/cloud/commands/status.ts';
import { tunnel } from '../../../../infra/src/cloud/commands/tunnel.ts';
import { up } from '../../../../infra/src/cloud/commands/up.ts';
import { upload } from '../../../../infra/src/cloud/commands/upload.ts';
import { automationEngine } from '../../../../infra/src/cloud/pulumi/automation.ts';
import { endpointsOf } from '../../../../infra/src/google/endpoints.ts';
import { loggingOf } from '../../../../infra/src/google/logging.ts';
import { networksOf } from '../../../../infra/src/google/networks.ts';
import { poolsOf } from '../../../../infra/src/google/pools.ts';
import { googleRest } from '../../../../infra/src/google/requests.ts';
import { tunnelCommand } from '../../../../infra/src/cloud/tunnel/gcloud.ts';
import type { StackOutputs } from '../../../../infra/src/outputs.ts';
import {
  cloudRunConfig,
  config,
  type FakeContext,
  fakeContext,
  FakeStorage,
  healthOf,
} from '../../../support/cloud/fake-context.ts';
import { FakeGoogleCloud } from '../../../support/cloud/fake-google-cloud.ts';
import { stackOutputs } from '../../../support/cloud/outputs.ts';

const outputs: StackOutputs = {
  ...stackOutputs,
  nodes: stackOutputs.nodes.map((node) => ({ ...node, zone: node.region, internalIp: null })),
  cloudRun: {
    health: 'gs://nodes/1/health.json',
    relay: { service: 'tutti-dev-relay', region: 'asia-east1' },
    network: 'tutti-dev-pools',
    subnets: [],
    stopsAt: '2026-11-23T00:00:00.000Z',
  },
};
const options = { yes: true, timeout: '60', since: '5', limit: '10', port: '0' };

let google: FakeGoogleCloud;
let storage: FakeStorage;
let fake: FakeContext;
const report = (run: object | null = null, ageMs = 0): unknown =>
  storage.put(
    'nodes',
    '1/health.json',
    JSON.stringify({ written_at: new Date(Date.now() - ageMs), health: healthOf('europe-west1-1'), run }),
  );

beforeEach(async () => {
  google = await FakeGoogleCloud.start();
  google.pools = outputs.nodes.map(({ instance, region }) => ({
    name: `projects/my-project/locations/${region}/workerPools/${instance}`,
    labels: { application: 'tutti', stack: 'dev', 'log-format': '29' },
    scaling: { manualInstanceCount: 1 },
  }));
  storage = new FakeStorage();
  const { signal } = new AbortController();
  const rest = googleRest({
    endpoints: endpointsOf(google.environment),
    credentials: () => Promise.resolve(new Headers()),
    signal,
  });
  fake = fakeContext({
    storage,
    pools: poolsOf(rest),
    networks: networksOf(rest),
    logging: loggingOf(rest),
    engine: { config: () => Promise.resolve(cloudRunConfig), outputs: () => Promise.resolve(outputs) },
  });
});
afterEach(() => google.stop());

const natWarning = /^warning: the plan opens about 2,000 connections a second .*Cloud NAT/;

/** Writes a plan that needs more ports than Cloud NAT has, and returns its path. */
function writeLargePlan(): string {
  const folder = mkdtempSync(join(tmpdir(), 'tutti-cloud-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'plan.yaml');
  const text = `version: "1.0"
config: { baseUrl: "https://target.example", duration: 10m, connections: perRequest }
load: { model: rps, target: 6000 }
scenarios: [{ name: a, steps: [{ request: { method: GET, path: "/" } }] }]
`;
  writeFileSync(file, text);
  return file;
}

describe('on Cloud Run', () => {
  it('status shows the pools and the report of the leader, unless that is old', async () => {
    google.pools[0]!.terminalCondition = { state: 'CONDITION_FAILED', message: 'Image not found' };
    report();
    expect(await status.run(fake.context, [], options)).toBe(0);
    expect(fake.results[0]!.lines.join('\n')).toMatch(
      /FAILED +connected; Image not found\n.*RUNNING +leader; until 2026-11-23/,
    );
    delete google.pools[0]!.terminalCondition;
    report(null, 600_000);
    expect(await status.run(fake.context, [], options)).toBe(122);
    expect(fake.results[1]!.lines[1]).toContain('no leader has reported since');
  });

  it('up refuses to end a run, and updates again if the pools have stopped meanwhile', async () => {
    report({ runId: 'run-1', state: 'running' });
    await expect(up.run(fake.context, [], options)).rejects.toThrow('run-1 is in progress');
    expect(fake.done).toEqual([]);
    for (const pool of google.pools) pool.scaling = {};
    expect(await up.run(fake.context, [], options)).toBe(0);
    expect(fake.done).toEqual(['up', 'up']);
  });

  it('up warns before its question of a region that the project may not have used yet', async () => {
    google.pools.pop();
    const confirm = (): Promise<boolean> => Promise.resolve(false);
    await expect(up.run({ ...fake.context, confirm }, [], { ...options, yes: false })).rejects.toThrow();
    expect(fake.progress.join('\n')).toMatch(
      /planning the changes[^]*^warning .*a first deployment to us-east1 may count/m,
    );
    expect(fake.done).toEqual([]);
  });

  it('upload shows the cost and the limit of Cloud NAT, unlike on Compute Engine', async () => {
    const plan = writeLargePlan();
    const onMachines = fakeContext();
    for (const { context } of [fake, onMachines]) expect(await upload.run(context, [plan], options)).toBe(0);
    expect(fake.progress).toContainEqual(expect.stringMatching(/^Cloud NAT adds .* about [\d.]+ USD/));
    expect(fake.progress).toContainEqual(expect.stringMatching(natWarning));
    expect(onMachines.progress.join()).not.toContain('NAT');
  });

  it("the check of a stack's plan warns of the limit of Cloud NAT, unlike on Compute Engine", async () => {
    const plan = writeLargePlan();
    const lines: string[] = [];
    const engine = automationEngine({ folder: '.', name: 'dev' }, (line) => lines.push(line));
    await engine.checkPlan({ ...config, plan });
    expect(lines).toEqual([]);
    await engine.checkPlan({ ...cloudRunConfig, plan });
    expect(lines).toContainEqual(expect.stringMatching(natWarning));
  });

  it('logs names the node of each entry', async () => {
    const resource = { labels: { worker_pool_name: 'tutti-dev-us-east1-1' } };
    google.entries = [{ insertId: 'a', timestamp: 'now', resource, jsonPayload: { msg: 'up' } }];
    await logs.run(fake.context, [], options);
    expect(fake.results[0]!.lines).toEqual(['now us-east1-1 {"msg":"up"}']);
  });

  it('tunnel leads to the relay', async () => {
    const open = (address: Parameters<typeof tunnelCommand>[0]): Promise<never> =>
      Promise.reject(new Error(tunnelCommand(address, 80).join(' ')));
    const context = { ...fake.context, tunnels: { ...fake.context.tunnels, open } };
    await expect(tunnel.run(context, [], options)).rejects.toThrow(
      'gcloud run services proxy tutti-dev-relay --project my-project --region asia-east1 --port 80',
    );
  });

  it('destroy names pools that are left, and deletes the network once Cloud Run has released it', async () => {
    google.networks.set('tutti-dev-pools', [
      'regions/a/subnetworks/tutti-dev-pools-a',
      'regions/b/subnetworks/tutti-dev-pools-b',
    ]);
    google.areSubnetsInUse = true;
    expect(await destroy.run(fake.context, [], options)).toBe(1);
    expect(fake.results[0]!.lines).toContain('  worker pool tutti-dev-us-east1-1 in us-east1');
    google.pools = [];
    expect(await destroy.run(fake.context, [], options)).toBe(0);
    expect(fake.results[1]!.value).toMatchObject({ left: [], network: 'tutti-dev-pools' });
    google.areSubnetsInUse = false;
    await destroy.run(fake.context, [], options);
    expect([google.networks.size, 'network' in fake.results[2]!.value]).toEqual([0, false]);
  });

  it('what does not apply says why', async () => {
    await expect(roll.run(fake.context, [], options)).rejects.toThrow('nodes keep no disk');
    await expect(logs.run(fake.context, [], { ...options, serial: true })).rejects.toThrow('no serial port');
    await expect(tunnel.run(fake.context, ['us-east1-1'], options)).rejects.toThrow('only to the leader');
  });
});
