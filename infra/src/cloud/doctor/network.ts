import { GoogleFailure } from '../../../../node/src/for-infra/google.ts';
import type { StackConfig } from '../../config/schema.ts';
import { planCluster, type PlannedNode } from '../../plan/cluster-plan.ts';
import {
  manualRules,
  networksProblem,
  privateAccessCommand,
  type Reference,
  reservedAddressOf,
  subnetsOf,
} from '../../plan/network.ts';
import { poolNetworkOf } from '../../plan/pool-network.ts';
import { needsInternet } from '../../plan/registry.ts';
import type { CloudContext } from '../command.ts';
import { lastPart } from '../../google/inventory.ts';
import type { NatGateway, Subnet } from '../../google/network-facts.ts';
import { isDenied, isErrorResponse } from '../../google/requests.ts';
import { type Diagnosis, missing, ok, unknown, warning } from './diagnosis.ts';
import { grantCommand } from './rights.ts';

type Context = Pick<CloudContext, 'compute' | 'facts' | 'networkFacts'>;
type KnownSubnet = Reference & Subnet;

/** With fewer ports, an ordinary test with a few thousand users on each node runs out of them. */
const amplePorts = 4096;

/** Checks the subnets, firewall rules and reserved addresses that a stack takes from the user. */
export async function networkFindings(context: Context, config: StackConfig): Promise<readonly Diagnosis[]> {
  const findings: Diagnosis[] = [];
  const subnets: KnownSubnet[] = [];
  for (const subnet of subnetsOf(config)) {
    const found = await orRefusal(context.networkFacts.subnet(subnet));
    if (found instanceof GoogleFailure) findings.push(unreadSubnet(subnet, found));
    else subnets.push({ ...subnet, ...found });
  }
  const more = await Promise.all([
    ...subnets.flatMap((subnet) => [checkRoom, checkUse, checkWayOut].map((check) => check(context, config, subnet))),
    checkFirewall(context, config, subnets),
    ...planCluster(config).nodes.map((node) => checkAddress(context, config, node)),
  ]);
  return [...findings, ...more.flat()];
}

function orRefusal<Value>(asked: Promise<Value>): Promise<Value | GoogleFailure> {
  return asked.catch((thrown: unknown) => {
    if (isErrorResponse(thrown)) return thrown;
    throw thrown;
  });
}

const nameOf = ({ name, region }: Reference): string => `subnet ${name} in ${region}`;
const listCommand = ({ project }: Reference): string =>
  `gcloud compute networks subnets list-usable --project=${project}`;
const useCommand = ({ name, region, project }: Reference): string =>
  `gcloud compute networks subnets add-iam-policy-binding ${name} --region=${region} --project=${project} --member="user:$(gcloud config get account)" --role=roles/compute.networkUser`;

function unreadSubnet(subnet: Reference, failure: GoogleFailure): Diagnosis {
  const what = nameOf(subnet);
  if (failure.status === 404)
    return missing(what, `${failure.message}; for a subnet of a Shared VPC, give its id`, listCommand(subnet));
  // In a new project, the request fails because the API is not enabled yet.
  return isDenied(failure) && failure.reason !== 'SERVICE_DISABLED'
    ? missing(what, `you need roles/compute.networkUser on it: ${failure.message}`, useCommand(subnet))
    : unknown(what, `cannot read it: ${failure.message}`, listCommand(subnet));
}

async function checkRoom(
  { compute }: Context,
  config: StackConfig,
  subnet: KnownSubnet,
): Promise<readonly Diagnosis[]> {
  const { freeAddresses, region, reservedFor } = subnet;
  const what = nameOf(subnet);
  if (reservedFor !== null)
    return [missing(what, `is reserved for ${reservedFor}, and cannot hold machines`, listCommand(subnet))];
  const room = `has ${freeAddresses} free ${freeAddresses === 1 ? 'address' : 'addresses'}`;
  const nodes = planCluster(config).nodes.filter((node) => node.region === region);
  if (nodes.length <= freeAddresses) return [ok(what, room)];
  const owned = await orRefusal(compute.billedResources(config.project, config.stack));
  if (owned instanceof GoogleFailure)
    return [unknown(what, `${room} for ${nodes.length} nodes, which may have theirs already: ${owned.message}`, null)];
  const needed = nodes.filter((node) => !owned.items.some(({ name }) => name === `${node.name}-int`)).length;
  if (needed <= freeAddresses) return [ok(what, room)];
  return [missing(what, `${room}, but the stack needs ${needed}; choose a larger subnet`, listCommand(subnet))];
}

/** Within the stack's own project, the roles that every stack needs include the use of subnets. */
async function checkUse(context: Context, config: StackConfig, subnet: KnownSubnet): Promise<readonly Diagnosis[]> {
  if (subnet.project === config.project) return [];
  const needed = ['compute.subnetworks.use'];
  if (config.externalAddresses !== false) needed.push('compute.subnetworks.useExternalIp');
  const granted = await orRefusal(context.networkFacts.grantedOn(subnet, needed));
  if (granted instanceof GoogleFailure)
    return [unknown(nameOf(subnet), `cannot tell whether you may use it: ${granted.message}`, listCommand(subnet))];
  const lacking = needed.filter((permission) => !granted.includes(permission));
  const detail = `you need roles/compute.networkUser on it in the host project ${subnet.project}; you lack ${lacking.join(', ')}`;
  return lacking.length === 0 ? [] : [missing(nameOf(subnet), detail, useCommand(subnet))];
}

/** Checks how nodes without external addresses reach Google, their image and the internet. */
async function checkWayOut(context: Context, config: StackConfig, subnet: KnownSubnet): Promise<readonly Diagnosis[]> {
  if (config.externalAddresses !== false) return [];
  const what = nameOf(subnet);
  const nat = await orRefusal(context.networkFacts.natOf(subnet, subnet.network));
  const noAccess = 'has no Private Google Access, without which the nodes cannot start';
  if (nat instanceof GoogleFailure)
    return [
      unknown(what, `cannot tell whether Cloud NAT serves it, and with how many ports: ${nat.message}`, null),
      ...(subnet.hasPrivateAccess
        ? []
        : [warning(what, `${noAccess} unless it has Cloud NAT`, privateAccessCommand(subnet))]),
    ];
  // Cloud NAT brings Private Google Access with it.
  if (nat !== null) return [checkNat(subnet, nat)];
  if (!subnet.hasPrivateAccess) return [missing(what, noAccess, privateAccessCommand(subnet))];
  const { deploy } = config;
  if (deploy.kind === 'image' && needsInternet(deploy.image))
    return [
      warning(what, `has no Cloud NAT, so the nodes may not reach ${deploy.image}`, 'copy it to Artifact Registry'),
    ];
  return [ok(what, 'has Private Google Access; without Cloud NAT, targets on the internet need a route of your own')];
}

function checkNat({ project, region }: Reference, { name, router, ports, isScarce }: NatGateway): Diagnosis {
  const what = `Cloud NAT ${name} in ${region}`;
  const problems = [
    ports < amplePorts &&
      `gives a node only ${ports} ports, so further connections to a target on the internet time out as if the target had failed`,
    isScarce && 'shares a fixed number of ports with other subnets, so the nodes may leave none for other machines',
  ].filter((problem) => problem !== false);
  if (problems.length === 0) return ok(what, `gives a node up to ${ports} ports`);
  return warning(
    what,
    `${problems.join('; it ')}; give the nodes external addresses, or a subnet with its own gateway`,
    `gcloud compute routers nats describe ${name} --router=${router} --region=${region} --project=${project}`,
  );
}

async function checkFirewall(
  { facts, networkFacts }: Context,
  config: StackConfig,
  subnets: readonly KnownSubnet[],
): Promise<readonly Diagnosis[]> {
  const [first] = subnets;
  if (first === undefined) return [];
  const problem = networksProblem(
    config,
    subnets.map(({ network }) => network),
  );
  if (problem !== null) return [missing('network', problem, listCommand(first))];
  const { project: host, network } = first;
  const rules = manualRules(config, network);
  if (config.network?.firewall === false) {
    const names = await orRefusal(networkFacts.ruleNames(host, network));
    return rules.map(({ name, command }) => {
      const what = `firewall rule ${name}`;
      if (names instanceof GoogleFailure)
        return unknown(what, `cannot tell whether it exists: ${names.message}`, command);
      return names.includes(name)
        ? ok(what, 'exists')
        : warning(what, 'does not exist; the nodes need it, unless another rule allows the same traffic', command);
    });
  }
  const needed = ['compute.firewalls.create', 'compute.networks.updatePolicy'];
  const granted = await orRefusal(facts.grantedPermissions(host, needed));
  const grant = grantCommand(host, 'roles/compute.securityAdmin');
  if (granted instanceof GoogleFailure)
    return [unknown('firewall', `cannot tell whether you may create rules in ${host}: ${granted.message}`, grant)];
  if (needed.every((permission) => granted.includes(permission)))
    return [ok('firewall', `you may create rules in ${host}`)];
  const instead = 'without that role, set tutti:network.firewall to false, and have an administrator create this rule';
  return [
    missing('roles/compute.securityAdmin', `needed in ${host} to create firewall rules`, grant),
    ...rules.map(({ name, command }) => missing(`firewall rule ${name}`, instead, command)),
  ];
}

async function checkAddress(context: Context, config: StackConfig, node: PlannedNode): Promise<readonly Diagnosis[]> {
  const reserved = reservedAddressOf(config, node);
  if (reserved === null) return [];
  const { name, region, project } = reserved;
  const what = `address of ${node.id}`;
  const list = `gcloud compute addresses list --project=${project}`;
  const found = await orRefusal(context.networkFacts.address(reserved));
  if (found instanceof GoogleFailure)
    return found.status === 404
      ? [
          missing(
            what,
            found.message,
            `gcloud compute addresses create ${name} --region=${region} --project=${project}`,
          ),
        ]
      : [unknown(what, `cannot read ${name}: ${found.message}`, list)];
  const { address, addressType, users = [] } = found;
  if (addressType === 'INTERNAL' || address.includes(':'))
    return [missing(what, `${name} is ${address}; choose an external IPv4 address`, list)];
  // On Cloud Run, the router that holds the address is named after its subnet.
  const own = [node.name, ...poolNetworkOf(config).subnets.map((subnet) => subnet.name)];
  const other = users.map(lastPart).find((user) => !own.includes(user));
  return [
    other === undefined ? ok(what, address) : missing(what, `${other} uses ${name}; choose a free address`, list),
  ];
}
