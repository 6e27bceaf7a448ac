import { allPages } from '../../../node/src/for-infra/google.ts';
import { idOfLink, type Reference } from '../plan/network.ts';
import type { GoogleRest } from './requests.ts';

export interface Subnet {
  /** The id of its network. */
  readonly network: string;
  readonly hasPrivateAccess: boolean;
  /** Null for a subnet that may hold machines, and otherwise a purpose such as REGIONAL_MANAGED_PROXY. */
  readonly reservedFor: string | null;
  /** If Google does not count the addresses in use, all that the subnet has. */
  readonly freeAddresses: number;
}

export interface NatGateway {
  readonly name: string;
  readonly router: string;
  /** The most ports that one machine gets. */
  readonly ports: number;
  /** Whether it also serves other subnets from a fixed number of addresses, so that its ports can run out. */
  readonly isScarce: boolean;
}

interface AddressInUse {
  readonly address: string;
  readonly addressType?: string;
  /** The links of the machines, routers or load balancers that have it. */
  readonly users?: readonly string[];
}

/** What `doctor` asks about the user's network. Nothing here changes it. The methods reject with a GoogleFailure. */
export interface NetworkFacts {
  subnet(subnet: Reference): Promise<Subnet>;
  /** Returns which of these permissions the user has on a subnet. */
  grantedOn(subnet: Reference, permissions: readonly string[]): Promise<readonly string[]>;
  /** Returns the gateway through which a subnet of this network reaches the internet, or null. */
  natOf(subnet: Reference, network: string): Promise<NatGateway | null>;
  /** Returns the names of the enabled firewall rules of a network. */
  ruleNames(project: string, network: string): Promise<readonly string[]>;
  address(address: Reference): Promise<AddressInUse>;
}

interface SubnetResource {
  readonly network: string;
  readonly ipCidrRange?: string;
  readonly privateIpGoogleAccess?: boolean;
  readonly purpose?: string;
  readonly utilizationDetails?: {
    readonly ipv4Utilizations?: readonly { readonly rangeName?: string; readonly totalFreeIp?: string }[];
  };
}

interface Nat {
  readonly name: string;
  readonly type?: string;
  readonly endpointTypes?: readonly string[];
  readonly natIpAllocateOption?: string;
  readonly sourceSubnetworkIpRangesToNat?: string;
  readonly subnetworks?: readonly { readonly name: string; readonly sourceIpRangesToNat?: readonly string[] }[];
  readonly enableDynamicPortAllocation?: boolean;
  readonly minPortsPerVm?: number;
  readonly maxPortsPerVm?: number;
}

/** A router or a firewall rule. */
interface NetworkPart {
  readonly name: string;
  readonly network: string;
  readonly disabled?: boolean;
  readonly nats?: readonly Nat[];
}

const api = 'compute';
/** Google keeps the first two and the last two addresses of a subnet. */
const keptAddresses = 4;
const defaultPorts = { fixed: 64, dynamic: 65_536 };

export function networkFactsOf(rest: GoogleRest): NetworkFacts {
  const partsOf = async (network: string, path: string): Promise<readonly NetworkPart[]> => {
    const pages = allPages((next) =>
      rest<{ items?: readonly NetworkPart[]; nextPageToken?: string }>({ api, path, query: { ...next } }),
    );
    const parts: NetworkPart[] = [];
    for await (const { items = [] } of pages) parts.push(...items);
    return parts.filter((part) => idOfLink(part.network) === network);
  };
  return {
    subnet: async ({ id }) => subnetOf(await rest({ api, path: id, query: { views: 'WITH_UTILIZATION' } })),
    async grantedOn({ id }, permissions) {
      const request = { path: `${id}/testIamPermissions`, body: { permissions } };
      const granted = await rest<{ permissions?: string[] }>({ api, method: 'POST', changesNothing: true, ...request });
      return granted.permissions ?? [];
    },
    async natOf({ id, project, region }, network) {
      const routers = await partsOf(network, `projects/${project}/regions/${region}/routers`);
      const gateways = routers.flatMap(({ name, nats = [] }) =>
        nats.filter((nat) => serves(nat, id)).map((nat) => gatewayOf(nat, name)),
      );
      return gateways[0] ?? null;
    },
    async ruleNames(project, network) {
      const rules = await partsOf(network, `projects/${project}/global/firewalls`);
      return rules.filter(({ disabled }) => disabled !== true).map(({ name }) => name);
    },
    address: ({ id }) => rest({ api, path: id }),
  };
}

function subnetOf(resource: SubnetResource): Subnet {
  const { network, ipCidrRange, privateIpGoogleAccess = false, purpose = 'PRIVATE', utilizationDetails } = resource;
  const primary = utilizationDetails?.ipv4Utilizations?.find(({ rangeName = '' }) => rangeName === '');
  const size = ipCidrRange === undefined ? 0 : 2 ** (32 - Number(ipCidrRange.split('/')[1])) - keptAddresses;
  return {
    network: idOfLink(network),
    hasPrivateAccess: privateIpGoogleAccess,
    reservedFor: purpose === 'PRIVATE' || purpose === 'PRIVATE_RFC_1918' ? null : purpose,
    freeAddresses: primary === undefined ? size : Number(primary.totalFreeIp ?? 0),
  };
}

const servesAll = (nat: Nat): boolean => nat.sourceSubnetworkIpRangesToNat?.startsWith('ALL_SUBNETWORKS') === true;

/** Whether a gateway takes machines in the primary range of a subnet to the internet. */
function serves(nat: Nat, subnet: string): boolean {
  if (nat.type === 'PRIVATE' || nat.endpointTypes?.includes('ENDPOINT_TYPE_VM') === false) return false;
  const listed = nat.subnetworks?.find(({ name }) => idOfLink(name) === subnet);
  if (listed === undefined) return servesAll(nat);
  return listed.sourceIpRangesToNat?.some((range) => range !== 'LIST_OF_SECONDARY_IP_RANGES') ?? true;
}

function gatewayOf(nat: Nat, router: string): NatGateway {
  const { name, enableDynamicPortAllocation = false, minPortsPerVm, maxPortsPerVm, subnetworks = [] } = nat;
  return {
    name,
    router,
    ports: enableDynamicPortAllocation ? maxPortsPerVm || defaultPorts.dynamic : minPortsPerVm || defaultPorts.fixed,
    isScarce: nat.natIpAllocateOption === 'MANUAL_ONLY' && (servesAll(nat) || subnetworks.length > 1),
  };
}
