import type { LoadCurve } from '../plan/plan.ts';

/**
 * Distributes the load over the nodes, starting at the run time `fromMs`. Arrivals and virtual users are striped: both
 * arrival i and user i belong to slots[i mod slots.length]. In a cluster, a slot names an agent
 * (cluster/state/state.ts); here it is an opaque key. When a node joins or is lost, another table is added to the list,
 * which is in the order of `fromMs`. Only a hand-over changes what lies before the horizon.
 */
export interface StripeTable {
  readonly fromMs: number;
  readonly slots: readonly string[];
  /** The new load, if it changes during the run. Absent if it stays the same. */
  readonly terms?: LoadTerms;
  /**
   * Whether a node that shuts down has handed its slots over to another node, in this table and the later ones. A
   * generator may learn of that after `fromMs`.
   */
  readonly isHandOver?: true;
  /** Whether no other table can follow, because the run has a single node. */
  readonly isLast?: true;
}

/** The amount and the duration of the load: the parts of a plan that may change during the run. */
export interface LoadTerms {
  /** Null for a closed model. */
  readonly ratePerSecond: number | null;
  /** As in a plan: the virtual users, or the maximum number of iterations in flight. */
  readonly workers: number | null;
  readonly durationMs: number;
  /** As in a plan: the rate or the virtual users over time. `ratePerSecond` or `workers` is its highest value. */
  readonly curve?: LoadCurve;
}

/** One generator's part of its node's arrivals and users: every `of`-th, starting with number `index`. */
export interface GeneratorShare {
  /** The slot of the node in the tables. */
  readonly node: string;
  readonly index: number;
  readonly of: number;
}
