import { afterEach, beforeEach, expect, it } from 'vitest';
import type { CloudContext, CommandOptions } from '../../../../infra/src/cloud/command.ts';
import { bringUp } from '../../../../infra/src/cloud/commands/up.ts';
import { examineProject } from '../../../../infra/src/cloud/doctor/examine.ts';
import { endpointsOf } from '../../../../infra/src/google/endpoints.ts';
import { networkFactsOf } from '../../../../infra/src/google/network-facts.ts';
import { networksOf } from '../../../../infra/src/google/networks.ts';
import { projectFactsOf } from '../../../../infra/src/google/project.ts';
import { googleRest } from '../../../../infra/src/google/requests.ts';
import { definitionOf } from '../../../../infra/src/cloud/stacks/flags.ts';
import { sharedNetwork, sharedSubnetIn } from '../../../cloud/provider/shared-network.ts';
import { allOf, config, fakeContext, type Parts } from '../../../support/cloud/fake-context.ts';
import { FakeGoogleCloud } from '../../../support/cloud/fake-google-cloud.ts';
import { Principal } from '../../../support/cloud/iam/principal.ts';

const link = 'https://www.googleapis.com/compute/v1/';
const network = link + sharedNetwork;
const subnet = sharedSubnetIn('us-east1');
const flags = { project: 'my-project', regions: 'us-east1', subnet: [`us-east1=${subnet}`], externalAddresses: false };

let google: FakeGoogleCloud;
beforeEach(async () => {
  google = await FakeGoogleCloud.start();
  google.enabled = ['serviceusage.googleapis.com', 'cloudresourcemanager.googleapis.com'];
  google.policies.set('compute.vmExternalIpAccess', { rules: [{ denyAll: true }] });
  google.userInHost = Principal.user('roles/compute.networkUser', 'roles/compute.securityAdmin');
  setSubnet({});
});
afterEach(() => google.stop());

function setSubnet(changes: object): void {
  google.userResources.set(subnet, { network, ipCidrRange: '172.20.4.0/24', privateIpGoogleAccess: true, ...changes });
}

function contextOf(parts: Parts = {}): CloudContext {
  const credentials = (): Promise<Headers> => Promise.resolve(new Headers());
  const rest = googleRest({
    endpoints: endpointsOf(google.environment),
    credentials,
    signal: new AbortController().signal,
  });
  const facts = projectFactsOf(rest, credentials);
  return fakeContext({ facts, networks: networksOf(rest), networkFacts: networkFactsOf(rest), ...parts }).context;
}

/** Returns a line for each finding of doctor that is not ok. */
async function problems(options: CommandOptions = {}, parts: Parts = {}): Promise<string> {
  const { findings } = await examineProject(contextOf(parts), definitionOf({ ...flags, ...options }, 'dev').config);
  expect(google.asked.filter((what) => !/^GET |testIamPermissions$/.test(what))).toEqual([]);
  const found = findings.filter(({ state }) => state !== 'ok');
  return found.map(({ state, what, detail, command }) => `${state} ${what}: ${detail}: ${command}`).join('\n');
}

it('accepts a Shared VPC where external addresses are forbidden, and checks the policies', async () => {
  expect(await problems()).toBe('');
  expect(google.denied).toEqual([]);
  expect(await problems({ externalAddresses: true })).toMatch(/^missing .*externalAddresses set to false.*$/);
  google.policies.set('compute.restrictSharedVpcSubnetworks', {
    rules: [{ values: { allowedValues: ['under:projects/other'] } }],
  });
  expect(await problems()).toMatch(/^missing .*must allow .*staging.*$/);
});

it('finds a subnet that is missing, full, or not for machines', async () => {
  expect(await problems({ subnet: ['us-east1=staging'] })).toMatch(/^missing .*Shared VPC, give its id.*$/);
  setSubnet({ purpose: 'REGIONAL_MANAGED_PROXY' });
  expect(await problems()).toMatch(/^missing .*cannot hold machines.*$/);
  setSubnet({
    utilizationDetails: { ipv4Utilizations: [{ rangeName: 'pods', totalFreeIp: '900' }, { totalFreeIp: '2' }] },
  });
  const owning = (name: string): Parts => ({
    compute: { billedResources: () => allOf([{ kind: 'address' as const, name, place: 'us-east1' }]) },
  });
  expect(await problems({}, owning('other'))).toMatch(/^missing .*has 2 free addresses, but the stack needs 3.*$/);
  expect(await problems({}, owning('tutti-dev-us-east1-1-int'))).toBe('');
});

const forAll = { sourceSubnetworkIpRangesToNat: 'ALL_SUBNETWORKS_ALL_IP_RANGES' };
const only = (range: string): object => ({ subnetworks: [{ name: link + subnet, sourceIpRangesToNat: [range] }] });
const noAccess = /^missing .*no Private Google Access.*--enable-private-ip-google-access$/;

it.each([
  [forAll, /^warning Cloud NAT .* only 64 ports.*$/],
  [{ ...forAll, enableDynamicPortAllocation: true }, /^$/],
  [{ ...forAll, minPortsPerVm: 8192, natIpAllocateOption: 'MANUAL_ONLY' }, /^warning .*none for other machines.*$/],
  [{ ...only('ALL_IP_RANGES'), minPortsPerVm: 8192, natIpAllocateOption: 'MANUAL_ONLY' }, /^$/],
  [only('LIST_OF_SECONDARY_IP_RANGES'), noAccess],
  [{ ...forAll, type: 'PRIVATE' }, noAccess],
])('judges a subnet without Private Google Access by its gateway %j', async (nat, expected) => {
  setSubnet({ privateIpGoogleAccess: false });
  const routers = 'projects/host-project/regions/us-east1/routers';
  google.userResources.set(`${routers}/a`, { name: 'a', network: `${network}-2`, nats: [{ name: 'n', ...forAll }] });
  google.userResources.set(`${routers}/b`, { name: 'b', network, nats: [{ name: 'n', ...nat }] });
  expect(await problems()).toMatch(expected);
});

it('names the roles that an Owner lacks in the host project, and the rules to ask for', async () => {
  for (const roles of [[], ['roles/compute.securityAdmin']]) {
    google.userInHost = Principal.user(...roles);
    expect(await problems()).toMatch(/^missing .*--project=host-project .*--role=roles\/compute.networkUser$/);
  }
  google.userInHost = Principal.user('roles/compute.networkUser');
  expect(await problems()).toMatch(/^missing .*securityAdmin: needed in host-project.*\n.*tcp:7000.*\n.*tcp:22.*$/);
  const name = 'tutti-my-project-dev-raft';
  google.userResources.set(`projects/host-project/global/firewalls/${name}`, { name, network });
  expect(await problems({ set: ['network.firewall=false'] })).toMatch(/^warning .*tcp:22.*$/);
});

it('finds reserved addresses that are missing or that another machine uses', async () => {
  google.policies.set('compute.vmExternalIpAccess', {});
  for (const [name, user] of Object.entries({ a: 'tutti-dev-us-east1-1', b: 'database' })) {
    const users = [`${link}projects/my-project/zones/us-east1-b/instances/${user}`];
    google.userResources.set(`projects/my-project/regions/us-east1/addresses/${name}`, {
      address: '203.0.113.1',
      users,
    });
  }
  const address = ['us-east1-1=a', 'us-east1-2=b', 'us-east1-3=c'];
  expect(await problems({ externalAddresses: true, address })).toMatch(
    /^missing .*database uses b.*\nmissing .*addresses create c .*$/,
  );
});

it('up refuses to move a cluster into an existing network', async () => {
  const moved = { ...config, network: definitionOf(flags, 'dev').config.network };
  const context = contextOf({ engine: { config: () => Promise.resolve(moved) } });
  await expect(bringUp(context, { yes: true })).rejects.toThrow(/cannot change its addresses/);
});

it('a teardown keeps a subnet that someone has added to the network of the pools', async () => {
  google.networks.set('tutti-dev-pools', ['regions/a/subnetworks/tutti-dev-pools-a', 'regions/a/subnetworks/mine']);
  expect(await contextOf().networks.remove('my-project', 'tutti-dev-pools')).toBe(false);
  expect(google.networks.get('tutti-dev-pools')).toEqual(['regions/a/subnetworks/mine']);
});
