import type { Load, Plan } from './plan.ts';

// The rows of a set with `from` are among the setup's values, which stay out of the log. Only their number enters the
// plan, once the setup has succeeded. From then on, the set is divided among the nodes like any other.

/** Until the setup has run, estimates take `iterations: rows` for this many. */
export const assumedRowCount = 1_000;

type SetupValues = readonly { readonly name: string; readonly text: string }[];

/** Returns whether any rows of a plan come from its setup. */
export const findsRows = ({ tables = [] }: Plan): boolean => tables.some(({ from }) => from !== undefined);

/** Counts the rows of each table of a plan. The values must be those of a setup that has succeeded. */
export const countRows = ({ tables = [] }: Plan, values: SetupValues): readonly number[] =>
  tables.map(({ from, rowCount }) =>
    from === undefined ? rowCount : (JSON.parse(values.find(({ name }) => name === from)!.text) as unknown[]).length,
  );

/** Writes the result of `countRows` into a plan. Without it, returns the plan as it was before its setup. */
export function withRowCounts(plan: Plan, counts: readonly number[] = []): Plan {
  if (!findsRows(plan)) return plan;
  const counted = (load: Load): Load =>
    load.countedTable === undefined ? load : { ...load, iterations: counts[load.countedTable] ?? assumedRowCount };
  return {
    ...plan,
    tables: plan.tables!.map((table, at) =>
      table.from === undefined ? table : { ...table, rowCount: counts[at] ?? 0 },
    ),
    load: counted(plan.load),
    scenarios: plan.scenarios.map((each) => (each.load ? { ...each, load: counted(each.load) } : each)),
  };
}

/** Returns the plan with the numbers of rows that its successful setup has found. */
export const withFoundRows = (plan: Plan, values: SetupValues): Plan => withRowCounts(plan, countRows(plan, values));

/** Returns the plan without its test data, files, code, setup and teardown, for warm-ups and standby load. */
export function withoutData(given: Plan): Plan {
  const {
    tables: _tables,
    sets: _sets,
    files: _files,
    code: _code,
    largeFiles: _large,
    setup: _setup,
    teardown: _teardown,
    ...plan
  } = given;
  return { ...plan, scenarios: plan.scenarios.map(({ data: _data, sets: _used, ...scenario }) => scenario) };
}
