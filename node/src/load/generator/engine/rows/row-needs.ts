import { sum } from '../../../../lib/sum.ts';
import { columnVariables } from '../../../plan/flow.ts';
import type { Plan } from '../../../plan/plan.ts';
import type { Schedule } from '../../../plan/schedules.ts';
import { isUnreadAfterStart, rowsPerIteration } from '../../../plan/steps.ts';
import { ScenarioDealer } from '../../../schedule/choose-scenario.ts';
import { plannedIterations } from '../../../schedule/pools.ts';
import { reservedRows, type RowSource } from '../../../schedule/row-sources.ts';

/** What one load needs of a source whose rows are taken in order. */
export interface RowNeeds {
  /** The row at which the load begins. */
  readonly first: number;
  /** Whether a row for each iteration of the run could repeat rows. */
  readonly mayRepeat: boolean;
  /** The scenarios that take a row only when they run `onStart`, because nothing else reads it. */
  readonly onStart: readonly number[];
}

/** Works out from the plan alone how a load uses a source, so all generators get the same answer. */
export function rowNeedsOf(plan: Plan, source: RowSource, schedule: Schedule): RowNeeds {
  const { isPerUser, rowCount, schedules, strategy } = source;
  const position = schedules.indexOf(schedule);
  // Loads that began with the same row would keep asking for what the target has just cached.
  if (isPerUser || strategy === 'unique') {
    const first = Math.max(reservedRows(source), Math.floor((rowCount * position) / schedules.length));
    return { first, mayRepeat: false, onStart: [] };
  }
  const needed = schedules.map((each) => rowsWanted(plan, source, each));
  const mayRepeat = sum(needed) > rowCount;
  const loads = schedules.map(({ scenarios, isClosed, workers }, at) => {
    const takers = scenarios.filter((each) => source.scenarios.includes(each));
    const usersReturn = !isClosed || needed[at]! > workers!;
    const onStart = mayRepeat && usersReturn ? takers.filter((each) => onlyOnStartReads(plan, source, each)) : [];
    if (onStart.length < takers.length) return { onStart, rows: needed[at]! };
    return { onStart, rows: isClosed ? workers! * takers.length : Infinity };
  });
  const wanted = loads.map(({ rows }) => rows);
  return { first: firstRowOf(position, wanted, rowCount), mayRepeat, onStart: loads[position]!.onStart };
}

/** Returns Infinity if the number depends on the target. */
function rowsWanted(plan: Plan, source: RowSource, schedule: Schedule): number {
  const planned = plannedIterations(schedule, schedule.endMs, 0);
  const each = fixedRowsPerIteration(plan, source, schedule);
  if (planned === null || each === null) return Infinity;
  return each * new ScenarioDealer(plan, schedule).counterOf(source.scenarios)(planned);
}

/** Returns how many rows of a source every iteration of a load takes, or null if that varies. */
export function fixedRowsPerIteration(plan: Plan, source: RowSource, schedule: Schedule): number | null {
  if (!source.hasFurtherRows) return 1;
  const counts = source.scenarios
    .filter((at) => schedule.scenarios.includes(at))
    .map((at) => rowsPerIteration(plan, plan.scenarios[at]!, source.id - plan.scenarios.length))
    .flatMap(({ least, most }) => [least, most]);
  return new Set(counts).size === 1 ? counts[0]! : null;
}

function onlyOnStartReads(plan: Plan, { id, hasFurtherRows }: RowSource, at: number): boolean {
  if (hasFurtherRows) return false;
  const scenario = plan.scenarios[at]!;
  const set = id - plan.scenarios.length;
  const columns = set < 0 ? plan.tables![scenario.data!.table]!.columns : columnVariables(plan, [set]);
  return isUnreadAfterStart(plan, scenario, columns);
}

/** Divides the rows among the loads by what each wants. Loads that want Infinity share what the others leave. */
function firstRowOf(load: number, wanted: readonly number[], rowCount: number): number {
  const known = wanted.filter((rows) => rows < Infinity);
  const left = rowCount - sum(known);
  const ofUnknown = left > 0 ? left / (wanted.length - known.length) : sum(known) / known.length;
  const parts = wanted.map((rows) => (rows < Infinity ? rows : ofUnknown));
  return Math.floor((rowCount * sum(parts.slice(0, load))) / Math.max(1, sum(parts)));
}
