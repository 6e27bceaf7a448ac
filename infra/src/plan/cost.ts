import { addressUsdPerHour, diskUsdPerGibHour, egressUsdPerGb, type MachineType, machineUsdPerHour } from './prices.ts';
import type { Egress } from './egress.ts';

/** Size of the boot disk in GiB, the least that Container-Optimized OS needs. */
export const bootDiskGib = 10;

export interface CostInput {
  readonly nodes: number;
  readonly machineType: MachineType;
  readonly dataDiskGib: number;
  readonly maxRunHours: number;
}

/** A rough estimate in US dollars, rounded to cents (./prices.ts). */
export interface CostEstimate {
  readonly usdPerHour: number;
  /** The total until Google stops the machines after `maxRunHours`. */
  readonly usdUntilStopped: number;
  /** Disks and addresses, which stopped machines keep until `pulumi destroy`. */
  readonly usdPerDayStopped: number;
  /** Traffic, if each node sends 1 Gbit/s to the internet. This is often the largest cost, and nothing limits it. */
  readonly egressUsdPerHourAtOneGbitPerNode: number;
  /** All traffic of the plan, with GB rounded to three decimals. Null if the plan sets no rate. */
  readonly egressOfPlan: { readonly gb: number; readonly usd: number; readonly usdPerHour: number } | null;
}

/** Estimates the cost of a cluster. Incoming traffic is free, and buckets cost next to nothing. */
export function estimateCost(
  { nodes, machineType, dataDiskGib, maxRunHours }: CostInput,
  { gb, usd, usdPerHour }: Pick<Egress, 'gb' | 'usd' | 'usdPerHour'>,
): CostEstimate {
  const kept = nodes * ((bootDiskGib + dataDiskGib) * diskUsdPerGibHour + addressUsdPerHour);
  const perHour = nodes * machineUsdPerHour[machineType] + kept;
  const gbPerHour = 3600 / 8;
  return {
    usdPerHour: cents(perHour),
    usdUntilStopped: cents(perHour * maxRunHours),
    usdPerDayStopped: cents(kept * 24),
    egressUsdPerHourAtOneGbitPerNode: cents(nodes * gbPerHour * egressUsdPerGb),
    egressOfPlan:
      gb === null || usd === null || usdPerHour === null
        ? null
        : { gb: Math.round(gb * 1000) / 1000, usd: cents(usd), usdPerHour: cents(usdPerHour) },
  };
}

function cents(usd: number): number {
  return Math.round(usd * 100) / 100;
}
