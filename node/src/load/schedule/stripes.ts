import type { Load } from '../plan/plan.ts';
import { arrivalsBefore } from './arrivals.ts';
import type { GeneratorShare, StripeTable } from './types.ts';

/** Returns the table in effect at run time `ms`: the last one that has started. */
export function tableAt(tables: readonly StripeTable[], ms: number): StripeTable | null {
  return tables.findLast((table) => table.fromMs <= ms) ?? null;
}

/**
 * A generator's share under one table, as residues. Arrivals and users are assigned to the slots in turn, and within a
 * node to its generators in turn: item i goes to slots[i mod L], and there to generator floor(i / L) mod `of`, where L
 * is the number of slots. If the maximum number of iterations in flight does not give each generator at least one,
 * fewer generators take part, because the others would drop all their arrivals.
 */
export interface Residues {
  readonly period: number;
  /** In ascending order. Item i belongs to the share if and only if i mod period is one of them. */
  readonly own: readonly number[];
}

export function residuesOf(table: StripeTable, share: GeneratorShare, concurrency: number): Residues {
  const slotCount = table.slots.length;
  const generators = Math.max(1, Math.min(share.of, Math.floor(concurrency / Math.max(1, slotCount))));
  const own =
    share.index >= generators
      ? []
      : table.slots.flatMap((node, slot) => (node === share.node ? [slot + slotCount * share.index] : []));
  return { period: slotCount * generators, own };
}

interface ArrivalRange extends Residues {
  readonly first: number;
  readonly end: number;
}

/** Computes which arrivals belong to a generator's share under a list of tables, without storing them. */
export class OwnArrivals {
  readonly #ranges: readonly ArrivalRange[];

  private constructor(ranges: readonly ArrivalRange[]) {
    this.#ranges = ranges;
  }

  static of(options: {
    readonly load: Load;
    readonly tables: readonly StripeTable[];
    readonly share: GeneratorShare;
    /** The maximum number of iterations in flight: one number, or a function of the position of the table. */
    readonly concurrency: number | ((position: number) => number);
  }): OwnArrivals {
    const concurrencyAt = (position: number): number =>
      typeof options.concurrency === 'number' ? options.concurrency : options.concurrency(position);
    return new OwnArrivals(
      options.tables.map((table, position) => ({
        ...residuesOf(table, options.share, concurrencyAt(position)),
        first: arrivalsBefore(options.load, table.fromMs),
        end: arrivalsBefore(options.load, options.tables[position + 1]?.fromMs ?? Infinity),
      })),
    );
  }

  /** Returns the first arrival of the share at or after `index`, or Infinity. */
  next(index: number): number {
    for (let at = this.#firstEndingAfter(index); at < this.#ranges.length; at++) {
      const range = this.#ranges[at]!;
      if (range.own.length === 0) continue;
      const found = nextWithin(range, Math.max(index, range.first));
      if (found < range.end) return found;
    }
    return Infinity;
  }

  /**
   * Uses a binary search, because this runs for each arrival and a long run may have many tables. The ends of the
   * ranges are in ascending order.
   */
  #firstEndingAfter(index: number): number {
    let low = 0;
    let high = this.#ranges.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (this.#ranges[middle]!.end <= index) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Counts the arrivals of the share in [fromIndex, toIndex). */
  count(fromIndex: number, toIndex: number): number {
    let total = 0;
    for (const range of this.#ranges) {
      const from = Math.max(fromIndex, range.first);
      const to = Math.min(toIndex, range.end);
      if (from < to) total += countBelow(range, to) - countBelow(range, from);
    }
    return total;
  }
}

/** Returns the first item of the share at or after `index`. The share must not be empty. */
export function nextWithin({ period, own }: Residues, index: number): number {
  const round = index - (index % period);
  const residue = index - round;
  const found = own.find((candidate) => candidate >= residue);
  return found === undefined ? round + period + own[0]! : round + found;
}

/** Counts the items of the share in [0, end). */
export function countBelow({ period, own }: Residues, end: number): number {
  if (own.length === 0) return 0;
  const residue = end % period;
  return ((end - residue) / period) * own.length + own.filter((candidate) => candidate < residue).length;
}

/**
 * Returns how many iterations a generator may have in flight under a table. The cluster's maximum is distributed like
 * the users, so the shares add up to it exactly. A node's share is 0 only if there are more slots than the maximum
 * allows iterations, and the coordinator creates no such table.
 */
export const inFlightShare = (concurrency: number, table: StripeTable, share: GeneratorShare): number =>
  countBelow(residuesOf(table, share, concurrency), concurrency);
