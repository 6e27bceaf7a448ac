import type { Load } from '../../node/src/load/plan/plan.ts';
import { arrivalsBefore, arrivalTimeMs } from '../../node/src/load/schedule/arrivals.ts';
import { OwnArrivals, residuesOf, tableAt } from '../../node/src/load/schedule/stripes.ts';
import type { GeneratorShare, StripeTable } from '../../node/src/load/schedule/types.ts';

/** Returns the node that fires an arrival. Null before the first table, or if the table is empty. */
export function ownerOf(tables: readonly StripeTable[], load: Load, index: number): string | null {
  const slots = tableAt(tables, arrivalTimeMs(load, index))?.slots ?? [];
  return slots[index % slots.length] ?? null;
}

/** Counts the arrivals of a node that are planned in [fromMs, toMs). */
export function countStripe(
  load: Load,
  tables: readonly StripeTable[],
  node: string,
  fromMs: number,
  toMs: number,
): number {
  const own = OwnArrivals.of({ load, tables, share: { node, index: 0, of: 1 }, concurrency: Infinity });
  return own.count(arrivalsBefore(load, fromMs), arrivalsBefore(load, toMs));
}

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
