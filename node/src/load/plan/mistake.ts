import type { Plan, Scenario, Step } from './plan.ts';
import type { Path } from './problems.ts';

/**
 * A reason to refuse a plan that could run, but would not do what it says. Its message names the cause, and says how to
 * write each meaning. It quotes no value, because nodes log it.
 */
export interface Mistake {
  readonly message: string;
  /** The scenario, setup or teardown, and the step in it. Without them, the mistake is in the plan's general keys. */
  readonly sequence?: Scenario | undefined;
  readonly step?: Step | null | undefined;
  /** The keys below that place. If a scenario lacks the first, as it may `load`, they begin at the top of the plan. */
  readonly keys?: Path;
  /** A piece of any text below those keys, to point at it. */
  readonly fragment?: string;
  /** A key of the plan with which its author says that this is meant. */
  readonly unlessWritten?: Path;
}

export type FindMistakes = (plan: Plan) => readonly Mistake[];

/** Returns the place of a table's rows in the plan. */
export function placeOfTable({ sets = [], scenarios }: Plan, table: number): Pick<Mistake, 'sequence' | 'keys'> {
  const set = sets.find((each) => each.table === table);
  if (set !== undefined) return { keys: ['data', set.name] };
  return { sequence: scenarios.find(({ data }) => data?.table === table), keys: ['dataFile'] };
}
