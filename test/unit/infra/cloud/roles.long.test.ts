import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { destroy } from '../../../../infra/src/cloud/commands/destroy.ts';
import { status } from '../../../../infra/src/cloud/commands/status.ts';
import { result } from '../../../../infra/src/cloud/commands/result.ts';
import { stop } from '../../../../infra/src/cloud/commands/stop.ts';
import { upload } from '../../../../infra/src/cloud/commands/upload.ts';
import { examineProject } from '../../../../infra/src/cloud/doctor/examine.ts';
import type { Diagnosis } from '../../../../infra/src/cloud/doctor/diagnosis.ts';
import { operatorRoles } from '../../../../infra/src/cloud/doctor/rights.ts';
import { computeOf } from '../../../../infra/src/google/compute.ts';
import { endpointsOf } from '../../../../infra/src/google/endpoints.ts';
import { networksOf } from '../../../../infra/src/google/networks.ts';
import { poolsOf } from '../../../../infra/src/google/pools.ts';
import { projectFactsOf } from '../../../../infra/src/google/project.ts';
import { computeRequests, googleRest } from '../../../../infra/src/google/requests.ts';
import { storageOf } from '../../../../infra/src/google/storage.ts';
import type { StackConfig } from '../../../../infra/src/config/schema.ts';
import { needsOfResource } from '../../../cloud/provider/permissions.ts';
import type { Values } from '../../../cloud/provider/values.ts';
import { cloudRunConfig, config, type FakeContext, fakeContext } from '../../../support/cloud/fake-context.ts';
import { FakeGoogleCloud } from '../../../support/cloud/fake-google-cloud.ts';
import { owner, Principal } from '../../../support/cloud/iam/principal.ts';
import { documentedRoles, permissionsOf } from '../../../support/cloud/iam/roles.ts';
import { stackOutputs } from '../../../support/cloud/outputs.ts';
import { stackOf, three, valuesOf } from '../stack.ts';

const sleeping = { ...config, runtime: { ...config.runtime, idleMinutes: 20 } };
const configs = { gce: config, cloudrun: cloudRunConfig, sleeping };
const runtimes = ['gce', 'cloudrun', 'sleeping'] as const;
const labels = { application: 'tutti', stack: 'dev', 'log-format': '29' };

let google: FakeGoogleCloud;
beforeEach(async () => {
  google = await FakeGoogleCloud.start();
  google.enabled = ['serviceusage.googleapis.com', 'cloudresourcemanager.googleapis.com'];
});
afterEach(() => google.stop());

/** Returns a context with the real clients, for a stack whose `up` has not finished unless it has outputs. */
function contextOf(stack: StackConfig, outputs: typeof stackOutputs | null = null): FakeContext {
  const endpoints = endpointsOf(google.environment);
  const shared = { credentials: () => Promise.resolve(new Headers()), signal: new AbortController().signal };
  const rest = googleRest({ endpoints, ...shared });
  return fakeContext({
    compute: computeOf(computeRequests({ endpoint: endpoints.compute, ...shared })),
    storage: storageOf({ endpoint: endpoints.storage, ...shared }),
    pools: poolsOf(rest),
    networks: networksOf(rest),
    facts: projectFactsOf(rest, shared.credentials),
    engine: { config: () => Promise.resolve(stack), outputs: () => Promise.resolve(outputs) },
  });
}

const findingsOf = async (stack: StackConfig): Promise<readonly Diagnosis[]> =>
  (await examineProject(contextOf(stack).context, stack)).findings;
const missingOf = async (stack: StackConfig): Promise<readonly string[]> =>
  (await findingsOf(stack)).filter(({ state }) => state === 'missing').map(({ what }) => what);

describe.each(runtimes)("with Google's real roles, on %s", (runtime) => {
  const stack = configs[runtime];
  const users = { 'an Owner': owner, 'the documented roles': Principal.user(...documentedRoles(runtime)) };

  it.each(Object.entries(users))('doctor and destroy accept %s', async (_, user) => {
    google.user = user;
    expect(await missingOf(stack)).toEqual([]);
    expect((await findingsOf(stack)).find(({ what }) => what === 'roles')?.state).toBe('ok');
    expect(google.denied).toEqual([]);
    google.networks.set('tutti-dev-pools', ['regions/a/subnetworks/tutti-dev-pools-a']);
    expect(await destroy.run(contextOf(stack).context, [], { yes: true, timeout: '120' })).toBe(0);
    expect(google.networks.size).toBe(0);
  });

  it('doctor and destroy work in a new project, whose APIs are still disabled', async () => {
    google.requiresEnabledApis = true;
    expect(await missingOf(stack)).toEqual([]);
    expect(await destroy.run(contextOf(stack).context, [], { yes: true, timeout: '120' })).toBe(0);
  });

  it('both users may create and delete every resource, and doctor names each role without which they may not', async () => {
    const functions = { 'gcp:compute/getNetworks:getNetworks': { networks: [] } };
    const image = `us-docker.pkg.dev/my-project/r/tutti@sha256:${'0'.repeat(64)}`;
    const deploy = { kind: 'image', image } as const;
    const values = { ...valuesOf(three), runtime: JSON.stringify(stack.runtime), deploy: JSON.stringify(deploy) };
    const { resources } = await stackOf(values, { functions });
    const needs = resources.flatMap(({ type, inputs }) =>
      (['create', 'delete'] as const).flatMap((action) => needsOfResource(type, action, inputs as Values)),
    );
    const roles = [...documentedRoles(runtime), 'roles/artifactregistry.admin'];
    expect([owner.refusal(...needs), Principal.user(...roles).refusal(...needs)]).toEqual([null, null]);
    const without = (role: string): Principal => Principal.user(...roles.filter((other) => other !== role));
    const needed = roles.filter((role) => without(role).refusal(...needs) !== null);
    expect(needed.length).toBeGreaterThan(8);
    for (const role of needed) {
      google.user = without(role);
      expect(await missingOf({ ...stack, deploy })).toEqual([role]);
    }
    google.user = Principal.user('roles/editor');
    const forEditors = await missingOf({ ...stack, deploy });
    expect(forEditors).not.toContain('roles/storage.admin');
    expect(Principal.user('roles/editor', ...forEditors).refusal(...needs)).toBeNull();
  });
});

describe('doctor', () => {
  it('asks for each role only permissions that the role has', () => {
    for (const { role, permissions, alsoOnCloudRun = [], alsoForWaker = [] } of operatorRoles)
      expect(
        [...permissions, ...alsoOnCloudRun, ...alsoForWaker].filter((one) => !permissionsOf(role).has(one)),
      ).toEqual([]);
  });

  it('reports a project that the user may not use as missing, so that run creates nothing', async () => {
    const details = [{ reason: 'USER_PROJECT_DENIED' }];
    google.onRequest = () => void google.failures.push({ status: 403, body: { error: { message: 'no', details } } });
    expect(await findingsOf(config)).toMatchObject([
      { what: 'project', state: 'missing', command: expect.stringContaining('serviceUsageAdmin') as unknown },
    ]);
  });
});

describe('destroy', () => {
  it('finds a disk that a stack on Cloud Run has kept from Compute Engine, if the user may list disks', async () => {
    google.disks.push({ name: 'old', zone: 'us-east1-b', labels });
    expect(await destroy.run(contextOf(cloudRunConfig).context, [], { yes: true, timeout: '120' })).toBe(1);
  });

  it('does not report the disks of a stack on Compute Engine as deleted if it may not list them', async () => {
    google.user = Principal.user(...documentedRoles('cloudrun'));
    await expect(destroy.run(contextOf(config).context, [], { yes: true, timeout: '120' })).rejects.toThrow(
      'compute.disks.list',
    );
  });
});

it('status --no-tunnel, upload, stop and result need only the two roles that the manual names for them', async () => {
  const onBuckets = ['b/my-plans', 'b/my-results'].map((on) => ({ role: 'roles/storage.objectUser', on }));
  google.user = new Principal('a colleague', [{ role: 'roles/compute.viewer' }, ...onBuckets]);
  for (const { instance: name, zone } of stackOutputs.nodes)
    google.machines.push({ name, zone, labels, status: 'TERMINATED' });
  const { context, results } = contextOf(config, stackOutputs);
  const options = { timeout: '1' };
  await upload.run(context, ['examples/mix.yaml'], options);
  await expect(stop.run(context, [], options)).rejects.toThrow('the nodes are stopped');
  await expect(result.run(context, [], { ...options, wait: true })).rejects.toThrow('no result of');
  await status.run(context, [], { tunnel: false });
  expect([results.length, google.denied]).toEqual([2, Array(3).fill(expect.stringContaining('instances.start'))]);
  await expect(context.storage.list('another')).rejects.toThrow('storage.objects.list');
});

it("result finds the newest bucket of a destroyed stack with the manual's roles, or takes its name", async () => {
  google.user = Principal.user(...documentedRoles('cloudrun'));
  const { context, results } = contextOf(config);
  const list = { timeout: '1', list: true };
  await expect(result.run(context, [], list)).rejects.toThrow('has kept no results');
  const bucket = 'tutti-dev-results-0a1b2c3';
  google.buckets = [
    { name: bucket, timeCreated: '2026-11-02T00:00:00Z' },
    { name: 'tutti-dev-results-fffffff', timeCreated: '2026-11-01T00:00:00Z' },
    { name: 'tutti-dev-results-results-1234567', timeCreated: '2026-11-03T00:00:00Z' },
  ];
  await result.run(context, [], list);
  google.user = new Principal('a colleague', [{ role: 'roles/storage.objectUser', on: `b/${bucket}` }]);
  await expect(result.run(context, [], list)).rejects.toThrow('--bucket');
  await result.run(context, [], { ...list, bucket: `gs://${bucket}` });
  expect(results.map(({ value }) => value)).toMatchObject([{ bucket }, { bucket }]);
});

describe("Cloud Run's quotas", () => {
  const quota = (metric: string, limit: number, ofRegions: Readonly<Record<string, number>> = {}): object => {
    const own = Object.entries(ofRegions).map(([region, n]) => ({ effectiveLimit: `${n}`, dimensions: { region } }));
    const quotaBuckets = [{ effectiveLimit: `${limit}` }, ...own];
    return { metric: `run.googleapis.com/${metric}`, consumerQuotaLimits: [{ quotaBuckets }] };
  };
  const found = async (name: string): Promise<readonly Diagnosis[]> =>
    (await findingsOf(cloudRunConfig)).filter(({ what }) => what === `${name} of Cloud Run`);

  it.each<[number | null, readonly string[], Diagnosis['state'], RegExp]>([
    [null, [], 'warning', /as few as 3; a first deployment to asia-east1, europe-west1, us-east1 may count/],
    [3, ['us-east1'], 'warning', /only 3 and uses us-east1; a first deployment to asia-east1, europe-west1 may/],
    [3, ['us-east1', 'us-west1'], 'missing', /cannot add asia-east1, europe-west1;.*MaxRegionsPerProject --\S+=4/],
    [2, [], 'missing', /only 2, so it cannot add .*choose fewer regions/],
    [1, ['us-east4', 'us-west1'], 'warning', /may count/],
    [3, cloudRunConfig.regions, 'ok', /already/],
    [-1, [], 'ok', /any number/],
  ])('with a limit of %s regions and services in %j, the stack is %s', async (limit, used, state, text) => {
    google.runQuotas = limit === null ? [] : [quota('max_regions', limit)];
    google.services = [...used.map((region) => ({ region })), { region: 'me-west1', hasFailed: true }];
    const [finding] = await found('regions');
    expect([finding!.state, `${finding!.detail} ${finding!.command}`]).toEqual([state, expect.stringMatching(text)]);
  });

  it("count the regions of the stack's own pools as used", async () => {
    google.pools = cloudRunConfig.regions.map((region) => ({
      name: `projects/my-project/locations/${region}/workerPools/node`,
      labels,
    }));
    expect(await found('regions')).toMatchObject([{ state: 'ok' }]);
  });

  it('must cover the nodes of each region, and the relay in the first', async () => {
    expect(await found('quotas')).toMatchObject([{ state: 'unknown' }]);
    google.runQuotas = [quota('cpu_allocation', 2000, { 'asia-east1': 3000 }), quota('mem_allocation', 5 * 2 ** 30)];
    expect(await found('quotas')).toMatchObject([{ state: 'ok' }]);
    google.runQuotas = [quota('cpu_allocation', 2000), quota('mem_allocation', -1, { 'us-east1': 2 ** 31 })];
    expect((await found('quotas')).map(({ state, detail, command }) => `${state}: ${detail}: ${command}`)).toEqual([
      expect.stringMatching(/^missing: .* 3 vCPU in asia-east1, and the limit is 2: .*CpuAlloc\S+ \S+=3000 /),
      expect.stringMatching(/^missing: .* 4 GiB in us-east1, and the limit is 2: .*MemAlloc\S+ \S+=4294967296 /),
    ]);
  });
});
