import { residuesOf } from './stripes.ts';
import type { GeneratorShare, StripeTable } from './types.ts';

/**
 * Returns the virtual users of a generator under a table, in ascending order. Users are numbered from 0 over the whole
 * cluster.
 */
export function usersOf(table: StripeTable, users: number, share: GeneratorShare): readonly number[] {
  const { period, own } = residuesOf(table, share, users);
  const found: number[] = [];
  for (let round = 0; round < users && period > 0; round += period) {
    for (const residue of own) if (round + residue < users) found.push(round + residue);
  }
  return found;
}

/** Returns the virtual users of all generators of a node. */
export function usersOfNode(table: StripeTable, users: number, node: string): readonly number[] {
  return usersOf(table, users, { node, index: 0, of: 1 });
}

/**
 * Returns how many iterations a generator may have in flight under a table. The cluster's maximum is distributed like
 * the users, so the shares add up to it exactly. A share is 0 only if there are more slots than the maximum allows
 * iterations, and the coordinator creates no such table.
 */
export function inFlightShare(concurrency: number, table: StripeTable, share: GeneratorShare): number {
  const { period, own } = residuesOf(table, share, concurrency);
  if (period === 0) return 0;
  const residue = concurrency % period;
  return ((concurrency - residue) / period) * own.length + own.filter((candidate) => candidate < residue).length;
}
