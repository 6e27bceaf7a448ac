import { expect, it, onTestFinished } from 'vitest';
import { PulumiSandbox } from '../../cloud/engine/sandbox.ts';
import { DiscoveryDocuments } from '../../cloud/proof/discovery.ts';
import { GoogleProvider } from '../../cloud/proof/google-provider.ts';
import { altered, googleResources, regions, stackWith } from '../../cloud/proof/stacks.ts';
import { findDiscoveryDocuments, findGooglePrograms } from '../../cloud/proof/tools.ts';
import type { Resource } from '../../cloud/provider/fake-project.ts';
import { gcpKinds } from '../../cloud/provider/gcp.ts';
import { createSharedNetwork, sharedSubnetIn } from '../../cloud/provider/shared-network.ts';
import { availableOrSkip } from '../../support/available.ts';
import { buildTimeoutMs } from '../../support/go-build.ts';
import { findPulumi, type PulumiPrograms } from '../../support/pulumi/find.ts';

const timeout = buildTimeoutMs + 600_000;
const reserved = regions.flatMap((region) => ['1', 'load-1'].map((node) => ({ name: `${region}-${node}`, region })));
/** An image saves the time to build the bundle. */
const image = { 'tutti:deploy.kind': 'image', 'tutti:deploy.image': `docker.io/me/tutti@sha256:${'0'.repeat(64)}` };
/** Together, these have every type of resource. */
const stacks = {
  gce: {
    ...image,
    'tutti:runtime.kind': 'gce',
    'tutti:loadNodesPerRegion': '1',
    'tutti:runtime.idleMinutes': '20',
    'tutti:runtime.spot': 'true',
    'tutti:signTokens': 'true',
    'tutti:monitoredProjects[0]': 'shop-project',
    'tutti:runtime.machineType': 'c4-highcpu-48',
    ...Object.fromEntries(reserved.map(({ name }) => [`tutti:externalAddresses.${name}`, name])),
  },
  joined: {
    ...image,
    ...Object.fromEntries(regions.map((region) => [`tutti:network.subnets.${region}`, sharedSubnetIn(region)])),
    'tutti:externalAddresses': 'false',
  },
  cloudrun: { 'tutti:runtime.kind': 'cloudrun', 'tutti:secrets.PASSWORD': '../password' },
};

async function resourcesOf(pulumi: PulumiPrograms, values: Record<string, string>): Promise<readonly Resource[]> {
  const sandbox = await PulumiSandbox.open(pulumi);
  onTestFinished(() => sandbox.close());
  await createSharedNetwork(sandbox.project, regions);
  const api = { service: 'compute.googleapis.com', disableOnDestroy: false };
  await sandbox.project.make('gcp:projects/service:Service', 'my-project', api);
  for (const address of reserved) await sandbox.project.make('gcp:compute/address:Address', 'my-project', address);
  await (await stackWith(sandbox, values)).up();
  return googleResources(sandbox);
}

it("Google's own provider accepts the resources of both runtimes, without a warning", { timeout }, async (context) => {
  const pulumi = await availableOrSkip(context, findPulumi);
  const documents = new DiscoveryDocuments(await availableOrSkip(context, findDiscoveryDocuments));
  const provider = await GoogleProvider.open(await availableOrSkip(context, findGooglePrograms));
  onTestFinished(() => provider.close());
  const all: Resource[] = [];
  for (const [runtime, values] of Object.entries(stacks)) {
    const resources = await resourcesOf(pulumi, values);
    all.push(...resources.map((resource) => ({ ...resource, id: `${runtime}/${resource.id}` })));
  }
  expect(await provider.problems(all)).toEqual([]);
  // The fake provider refuses types that it does not know, so no type of the program can be missing here.
  expect(new Set(all.map(({ type }) => type))).toEqual(new Set(Object.keys(gcpKinds)));

  const wrong = [
    altered(all, 'Account', { accountId: 'abc' }),
    altered(all, 'Firewall', { sourceTags: ['a'], sourceServiceAccounts: ['a@example.com'] }),
    altered(all, 'RouterNat', { natIpAllocateOption: 'MANUAL' }),
    altered(all, 'WorkerPool', { scaling: { instanceCount: 1 } }),
  ];
  const problems = (await provider.problems(wrong)).join('\n');
  for (const field of ['account_id', 'source_tags', 'nat_ip_allocate_option', 'instance_count'])
    expect(problems).toContain(field);

  // To the provider, the request that Cloud Scheduler sends to stop a pool is only text.
  for (const { inputs } of all.filter(({ id, type }) => type.endsWith(':Job') && id.startsWith('cloudrun/'))) {
    const { httpMethod, uri, body } = inputs.httpTarget as Record<'httpMethod' | 'uri' | 'body', string>;
    expect(documents.judge({ method: httpMethod, url: uri, body: atob(body) }).problems).toEqual([]);
  }
});
