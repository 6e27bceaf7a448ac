import { relaySubnetOf, subnetOf } from './addresses.ts';
import type { PlannedNode } from './cluster-plan.ts';

export interface PlannedSubnet {
  readonly name: string;
  readonly region: string;
  readonly cidr: string;
}

export interface PlannedPoolNetwork {
  readonly name: string;
  /** One for the nodes of each region. */
  readonly subnets: readonly PlannedSubnet[];
  /** The relay has its own subnet, so that it takes no Cloud NAT ports and the firewall can tell it from the nodes. */
  readonly relaySubnet: PlannedSubnet;
}

/**
 * Plans the network of a stack on Cloud Run. It outlives the stack, so its names are fixed, and differ from those of
 * the same stack on Compute Engine.
 */
export function poolNetworkOf(config: {
  readonly stack: string;
  readonly regions: readonly string[];
}): PlannedPoolNetwork {
  const name = `tutti-${config.stack}-pools`;
  const first = config.regions[0]!;
  return {
    name,
    subnets: config.regions.map((region) => ({ name: `${name}-${region}`, region, cidr: subnetOf(region) })),
    relaySubnet: { name: `${name}-relay-${first}`, region: first, cidr: relaySubnetOf(first) },
  };
}

/** Returns the name of the pool of a node. Cloud Run allows 49 characters, fewer than the name of a node may have. */
export const poolNameOf = ({ accountId }: PlannedNode): string => accountId;
