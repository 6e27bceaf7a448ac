import { Network as Vpc } from '@pulumi/gcp/compute/network.js';
import { Subnetwork } from '@pulumi/gcp/compute/subnetwork.js';
import { ComponentResource, type ComponentResourceOptions, type Input, type Output } from '@pulumi/pulumi';
import { Firewall as Rule } from '@pulumi/gcp/compute/firewall.js';
import { type PlannedRegion, raftPort } from '../plan/cluster-plan.ts';
import { iapRange } from '../plan/addresses.ts';

export interface NetworkArgs {
  readonly regions: readonly PlannedRegion[];
}

/** One network with a subnet in each region, so that nodes reach each other by their internal addresses. */
export class Network extends ComponentResource {
  readonly id: Output<string>;
  /** The ids of the subnets, by region. */
  readonly subnets: ReadonlyMap<string, Output<string>>;

  constructor(name: string, { regions }: NetworkArgs, options?: ComponentResourceOptions) {
    super('tutti:infra:Network', name, {}, options);
    const vpc = new Vpc(name, { name, autoCreateSubnetworks: false, routingMode: 'GLOBAL' }, { parent: this });
    this.id = vpc.id;
    this.subnets = new Map(
      regions.map(({ name: region, subnetName, cidr }) => {
        const subnet = new Subnetwork(
          subnetName,
          { name: subnetName, network: vpc.id, region, ipCidrRange: cidr, privateIpGoogleAccess: true },
          { parent: this },
        );
        return [region, subnet.id];
      }),
    );
    this.registerOutputs({ id: this.id });
  }
}

export interface FirewallArgs {
  readonly network: Input<string>;
  /** The service accounts of the nodes. */
  readonly accounts: Input<string>[];
}

/**
 * The number of service accounts that one rule may name
 * (cloud.google.com/firewall/docs/firewalls#service-accounts-vs-tags).
 */
const maxAccounts = 10;

/**
 * Lets nodes reach each other on one port, identified by their service accounts (anyone who can edit a machine can set
 * a tag), and admits SSH through Identity-Aware Proxy. All other incoming traffic is blocked, and outgoing traffic, the
 * load, is allowed. The rules apply to the whole network, which contains only the nodes of this stack.
 */
export class Firewall extends ComponentResource {
  constructor(name: string, { network, accounts }: FirewallArgs, options?: ComponentResourceOptions) {
    super('tutti:infra:Firewall', name, {}, options);
    const common = { network, direction: 'INGRESS' };
    const parent = { parent: this };
    new Rule(
      `${name}-deny`,
      { ...common, priority: 65_000, denies: [{ protocol: 'all' }], sourceRanges: ['0.0.0.0/0'] },
      parent,
    );
    for (const [index, sources] of inChunks(accounts).entries())
      new Rule(
        index === 0 ? `${name}-raft` : `${name}-raft-${index + 1}`,
        { ...common, allows: [{ protocol: 'tcp', ports: [String(raftPort)] }], sourceServiceAccounts: sources },
        parent,
      );
    new Rule(
      `${name}-iap-ssh`,
      { ...common, allows: [{ protocol: 'tcp', ports: ['22'] }], sourceRanges: [iapRange] },
      parent,
    );
    this.registerOutputs();
  }
}

function inChunks<T>(all: readonly T[]): readonly T[][] {
  const count = Math.ceil(all.length / maxAccounts);
  return Array.from({ length: count }, (_, index) => all.slice(index * maxAccounts, (index + 1) * maxAccounts));
}
