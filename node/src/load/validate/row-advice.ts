import type { Plan } from '../plan/plan.ts';
import { type RowSource, rowSourcesOf } from '../schedule/row-sources.ts';

/**
 * Returns whether a load may have `iterations: rows` for this data, which rules out `per: user`, `nextRow` and random
 * rows. A parsed plan has only the number.
 */
export const mayBeCounted = ({ schedules, rowCount }: RowSource): boolean =>
  schedules.some(({ load }) => load.countedTable !== undefined || load.iterations === rowCount);

/** Says how users keep their row of a set, in a way that the rest of the plan allows. */
export function perUserAdvice(plan: Plan, set: number, alternative: string): string {
  const source = rowSourcesOf(plan).sets[set]!;
  if (source.hasFurtherRows)
    return 'take the rows that users keep from a second set with "per: user", and leave this one to "nextRow"';
  return `add "per: user" to the set, or ${alternative}${countAdvice(source)}`;
}

/** Continues the advice to use `per: user`. */
export const countAdvice = (source: RowSource): string =>
  mayBeCounted(source) ? '; also replace any "iterations: rows" with a number' : '';
