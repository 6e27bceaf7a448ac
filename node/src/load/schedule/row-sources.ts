import { sumBy } from '../../lib/sum.ts';
import type { DataStrategy, Plan, Scenario } from '../plan/plan.ts';
import { scheduleOf, schedulesOf, type Schedule } from '../plan/schedules.ts';
import { isOpenEnded } from './choose-scenario.ts';

/** A data set or a `dataFile`, with the scenarios that share its rows. */
export interface RowSource {
  /** For a `dataFile`, the position of its first scenario. The sets have the numbers after those of all scenarios. */
  readonly id: number;
  readonly rowCount: number;
  readonly strategy: DataStrategy;
  readonly isPerUser: boolean;
  /** Whether any of its scenarios takes further rows with `nextRow`. */
  readonly hasFurtherRows: boolean;
  readonly scenarios: readonly number[];
  readonly schedules: readonly Schedule[];
  /** The pool that deals the unique rows which no number of an iteration or a user can assign. Null if none is needed. */
  readonly pool: number | null;
}

export interface RowSources {
  /** The `dataFile` of each scenario. */
  readonly files: readonly (RowSource | null)[];
  readonly sets: readonly RowSource[];
  /** Each source that has a pool. */
  readonly pooled: readonly RowSource[];
}

/** If a step is cached, as a login often is, each virtual user keeps its account, so it must keep its row too. */
export const keepsRows = (plan: Plan, scenario: Scenario): boolean =>
  scheduleOf(plan, plan.scenarios.indexOf(scenario)).isClosed &&
  scenario.steps.some(({ cacheMs }) => cacheMs !== undefined);

/** Lists where the scenarios of a plan get their rows. */
export function rowSourcesOf(plan: Plan): RowSources {
  const all = schedulesOf(plan);
  const using = (uses: (scenario: Scenario) => boolean): readonly number[] =>
    [...plan.scenarios.keys()].filter((at) => uses(plan.scenarios[at]!));
  const sourceOf = (
    id: number,
    { table, strategy }: NonNullable<Scenario['data']>,
    isPerUser: boolean,
    scenarios: readonly number[],
  ): RowSource => {
    const schedules = all.filter((each) => each.scenarios.some((at) => scenarios.includes(at)));
    const hasFurtherRows = plan.sets?.[id - plan.scenarios.length]?.hasFurtherRows === true;
    const isNumbered =
      !hasFurtherRows &&
      schedules.length <= 1 &&
      schedules.every((each) => (isPerUser ? each.isClosed : !isOpenEnded(each)));
    const pool = strategy === 'unique' && !isNumbered ? all.length + id : null;
    return {
      id,
      rowCount: plan.tables![table]!.rowCount,
      strategy,
      isPerUser,
      hasFurtherRows,
      scenarios,
      schedules,
      pool,
    };
  };
  const files = plan.scenarios.map(({ data }, index) => {
    if (data === undefined) return null;
    const sharing =
      data.strategy === 'unique'
        ? using((each) => each.data?.strategy === 'unique' && each.data.table === data.table)
        : [index];
    return sourceOf(
      sharing[0]!,
      data,
      sharing.some((at) => keepsRows(plan, plan.scenarios[at]!)),
      sharing,
    );
  });
  const sets = (plan.sets ?? []).map((set, index) =>
    sourceOf(
      files.length + index,
      set,
      set.per === 'user',
      using((each) => each.sets?.includes(index) === true),
    ),
  );
  const pooled = [...files, ...sets].flatMap((source, id) =>
    source?.id === id && source.pool !== null ? [source] : [],
  );
  return { files, sets, pooled };
}

/**
 * Counts the rows that belong to the virtual users of the loads before this position. Such a row follows from the
 * number of its user, so it moves with the user, even from a node that has died.
 */
export const reservedRows = ({ isPerUser, schedules }: RowSource, beforeLoad = Infinity): number =>
  sumBy(schedules, ({ index, isClosed, workers }) => (isPerUser && isClosed && index < beforeLoad ? workers! : 0));
