import { createHash } from 'node:crypto';
import { numberedRegions, regions } from './regions.ts';

/** The range of all subnets. */
export const clusterRange = '10.64.0.0/10';
/** The source addresses of tunnels through Identity-Aware Proxy (cloud.google.com/iap/docs/using-tcp-forwarding). */
export const iapRange = '35.235.240.0/20';
/**
 * Nodes start at address 10 of a subnet. Google reserves the first two and the last two addresses, and the remaining
 * addresses below 10 are free for manual use.
 */
const firstHost = 9;

/**
 * Returns the subnet of a region, a /20. It depends only on the region, so it never moves when the list of regions
 * changes.
 */
export function subnetOf(region: string): string {
  return `${networkOf(region)}.0/20`;
}

/**
 * Returns the subnet of the relay on Cloud Run, which follows the subnet of the nodes. It has room for many runs in a
 * row, since each relay takes 16 addresses, and Google holds them for up to two hours.
 */
export function relaySubnetOf(region: string): string {
  return `${networkOf(region, 16)}.0/22`;
}

/** Returns the internal address of a node. `ordinal` counts the nodes of a region from 1. */
export function addressOf(region: string, ordinal: number): string {
  return `${networkOf(region)}.${firstHost + ordinal}`;
}

/**
 * Returns the first three bytes of an address in the /19 of a region. A numbered region has the first /19 of its own /16.
 * The name of any other region selects one of the remaining 448.
 */
function networkOf(region: string, offset = 0): string {
  const number = regions.slice(0, numberedRegions).findIndex(({ name }) => name === region);
  if (number >= 0) return `10.${64 + number}.${offset}`;
  const [second, third] = createHash('sha256').update(region).digest();
  return `10.${64 + (second! % 64)}.${32 * (1 + (third! % 7)) + offset}`;
}
