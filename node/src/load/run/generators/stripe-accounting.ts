import { arrivalsBefore } from '../../schedule/arrivals.ts';
import {
  concurrencyOf,
  concurrencyByTable,
  loadWithChanges,
  termsAt,
  usersUnder,
} from '../../schedule/load-changes.ts';
import { countBelow, OwnArrivals, residuesOf } from '../../schedule/stripes.ts';
import type { GeneratorShare, StripeTable } from '../../schedule/types.ts';
import type { Plan } from '../../plan/plan.ts';

type Concurrency = Parameters<typeof OwnArrivals.of>[0]['concurrency'];

/**
 * Computes how many arrivals this node must account for, from the tables that it knows. Only arrivals before its
 * horizon are settled: beyond it, a table that has not reached this node yet may have given them to other nodes, which
 * then account for them. A closed load model plans no arrivals, so only the users of dead generators are counted.
 */
export class StripeAccounting {
  readonly #plan: Plan;
  readonly #slot: string;
  readonly #generators: number;
  #tables: readonly StripeTable[] = [];
  #horizonMs = 0;
  #drainAtMs: number | null = null;

  constructor(options: { readonly plan: Plan; readonly slot: string; readonly generators: number }) {
    this.#plan = options.plan;
    this.#slot = options.slot;
    this.#generators = options.generators;
  }

  setTables(tables: readonly StripeTable[]): void {
    this.#tables = tables;
  }

  setHorizon(horizonMs: number): void {
    this.#horizonMs = Math.max(this.#horizonMs, horizonMs);
  }

  /** The call to drain comes after all tables and horizons, so everything before `atMs` is now settled. */
  drain(atMs: number): void {
    this.#drainAtMs = Math.min(atMs, this.#drainAtMs ?? Infinity);
  }

  /** Returns the run time up to which everything is settled, once the run has reached `reachedMs`. */
  settledMs(reachedMs: number): number {
    return Math.min(reachedMs, this.#drainAtMs ?? this.#horizonMs);
  }

  /** Counts the arrivals of the whole node before a settled run time. */
  owned(settledMs: number): number {
    return this.#count({ node: this.#slot, index: 0, of: 1 }, 0, settledMs, Infinity);
  }

  /**
   * Counts the arrivals of one generator planned in [fromMs, settledMs). For a closed model, counts its users at either
   * time, whichever are more: the number of iterations that they would have started is unknown, but is at least one
   * each.
   */
  share(index: number, fromMs: number, settledMs: number): number {
    const share = { node: this.#slot, index, of: this.#generators };
    if (this.#plan.load.model === 'concurrent') {
      const position = this.#tables.findLastIndex((table) => table.fromMs <= fromMs);
      if (settledMs <= fromMs || position < 0) return 0;
      const terms = termsAt(this.#plan, this.#tables, position);
      const count = Math.max(usersUnder(terms, fromMs), usersUnder(terms, settledMs));
      const most = concurrencyOf(terms);
      return countBelow(residuesOf(this.#tables[position]!, share, most), Math.min(count, most));
    }
    return this.#count(share, fromMs, settledMs, concurrencyByTable(this.#plan, this.#tables));
  }

  #count(share: GeneratorShare, fromMs: number, toMs: number, concurrency: Concurrency): number {
    const load = loadWithChanges(this.#plan.load, this.#tables);
    if (load.model === 'concurrent' || toMs <= fromMs) return 0;
    const own = OwnArrivals.of({ load, tables: this.#tables, share, concurrency });
    return own.count(arrivalsBefore(load, fromMs), arrivalsBefore(load, toMs));
  }
}
