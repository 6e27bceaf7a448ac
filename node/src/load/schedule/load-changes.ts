import { invariant } from '../../lib/invariant.ts';
import type { Load, LoadCurve, Plan } from '../plan/plan.ts';
import { defaultInFlightLimit, withRate } from './arrivals.ts';
import { totalAt, usersAt } from './curve.ts';
import type { LoadTerms, StripeTable } from './types.ts';

type Planned = Pick<Plan, 'load' | 'workers' | 'durationMs'>;

/** Returns the terms of the plan before any change. */
export function termsOf({ load, workers, durationMs }: Planned): LoadTerms {
  const ratePerSecond = load.model === 'rps' ? load.ratePerSecond : null;
  return { ratePerSecond, workers, durationMs, ...(load.curve && { curve: load.curve }) };
}

/** Returns the terms in effect under the table at this position. */
export function termsAt(plan: Planned, tables: readonly StripeTable[], position: number): LoadTerms {
  return tables.slice(0, position + 1).findLast(({ terms }) => terms !== undefined)?.terms ?? termsOf(plan);
}

/** Returns the planned load with the changes of rate that the stripe tables hold. They replace `load.changes`. */
export function loadWithChanges(load: Load, tables: readonly StripeTable[]): Load {
  if (load.model === 'concurrent') return load;
  const { changes: _, ...planned } = load;
  let changed: Load = planned;
  let current: RateTerms = planned;
  for (const { fromMs, terms } of tables) {
    if (terms === undefined || isSameRate(terms, current)) continue;
    invariant(terms.ratePerSecond !== null, 'an open load model cannot become a closed one');
    current = terms;
    changed = withRate(changed, fromMs, terms.ratePerSecond, terms.curve);
  }
  return changed;
}

type RateTerms = Pick<LoadTerms, 'ratePerSecond' | 'curve'>;

/** Returns whether both terms plan the same rate at every run time. */
export function isSameRate(one: RateTerms, other: RateTerms): boolean {
  return one.ratePerSecond === other.ratePerSecond && isSameCurve(one.curve, other.curve);
}

/** Returns whether both terms plan the same number of users at every run time. */
export function isSameUsers(one: LoadTerms, other: LoadTerms): boolean {
  return one.workers === other.workers && isSameCurve(one.curve, other.curve);
}

function isSameCurve(one: LoadCurve | undefined, other: LoadCurve | undefined): boolean {
  if (one === undefined || other === undefined) return one === other;
  if (one.model === 'timestamps' && other.model === 'timestamps')
    return (
      one.speed === other.speed &&
      one.slotsPerSecond === other.slotsPerSecond &&
      one.counts.join() === other.counts.join()
    );
  if (one.model === 'timestamps' || other.model === 'timestamps') return false;
  return (
    one.repeats === other.repeats &&
    one.points.length === other.points.length &&
    one.points.every(({ atMs, value }, index) => {
      const point = other.points[index]!;
      return atMs === point.atMs && value === point.value;
    })
  );
}

/** Returns the duration of the run, with the changes from the tables. */
export function durationWithChanges(plan: Planned, tables: readonly StripeTable[]): number {
  return tables.findLast(({ terms }) => terms !== undefined)?.terms?.durationMs ?? plan.durationMs;
}

/**
 * Returns the highest number of users of a closed model, or the maximum number of iterations in flight of an open one.
 * Both are for the whole cluster. It leaves out the room for pauses (`inFlightLimit`), because all releases must divide
 * the arrivals by the same number.
 */
export function concurrencyOf({ ratePerSecond, workers }: LoadTerms): number {
  if (workers !== null) return workers;
  invariant(ratePerSecond !== null, 'a closed load model needs a number of users');
  return defaultInFlightLimit({ model: 'rps', ratePerSecond });
}

/** Returns a function from the position of a table to its concurrency. */
export function concurrencyByTable(plan: Planned, tables: readonly StripeTable[]): (position: number) => number {
  const concurrencies = tables.map((_table, position) => concurrencyOf(termsAt(plan, tables, position)));
  return (position) => concurrencies[position]!;
}

/** Returns how many users a closed model has at a run time. */
export function usersUnder(terms: LoadTerms, ms: number): number {
  return terms.curve === undefined ? concurrencyOf(terms) : usersAt(terms.curve, ms);
}

/** Returns the number of users of a closed model, averaged from its start up to `untilMs`. */
export function meanUsers(plan: Planned, tables: readonly StripeTable[], untilMs: number): number {
  const planned = termsOf(plan);
  const isConstant = planned.curve === undefined && tables.every(({ terms }) => terms === undefined);
  const startMs = plan.load.afterMs ?? 0;
  if (untilMs <= startMs || isConstant) return usersUnder(planned, startMs);
  const userMs = tables.reduce((sum, { fromMs }, position) => {
    const toMs = Math.min(tables[position + 1]?.fromMs ?? Infinity, untilMs);
    return toMs <= fromMs ? sum : sum + userMsBetween(termsAt(plan, tables, position), fromMs, toMs);
  }, 0);
  return userMs / (untilMs - startMs);
}

function userMsBetween(terms: LoadTerms, fromMs: number, toMs: number): number {
  const { curve } = terms;
  if (curve === undefined) return concurrencyOf(terms) * (toMs - fromMs);
  return (totalAt(curve, toMs) - totalAt(curve, fromMs)) * 1000;
}
