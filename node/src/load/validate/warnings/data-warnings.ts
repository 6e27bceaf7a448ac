import { sum } from '../../../lib/sum.ts';
import { clip } from '../../../lib/text/clip.ts';
import { arrivalsBefore } from '../../schedule/arrivals.ts';
import { isOpenEnded } from '../../schedule/choose-scenario.ts';
import { totalAt } from '../../schedule/curve.ts';
import { rowSourcesOf } from '../../schedule/row-sources.ts';
import { journeyMs } from '../../plan/estimates.ts';
import { TableRows, tableSubject } from '../../plan/rows.ts';
import { columnVariables } from '../../plan/flow.ts';
import { isUnreadAfterStart, rowsPerIteration } from '../../plan/steps.ts';
import type { Plan } from '../../plan/plan.ts';
import { scheduleOf, schedulesOf, type Schedule } from '../../plan/schedules.ts';
import { formatCount, formatCounted } from '../../../lib/text/format-number.ts';
import { cacheWarnings, idleSessionNames } from './cache-warnings.ts';
import { oddRows } from './odd-rows.ts';
import { rowsOf } from './table-rows.ts';
import { looksLikeTemplate } from './variable-warnings.ts';
import { type Subject, type Warning, warning } from '../../plan/warning.ts';
import { formatOfPath, headerWarnings, missingFieldWarnings } from '../../plan/text.ts';

/** Lists what is wrong with the test data of a plan. It quotes no value, since any may be a password. */
export const dataWarnings = (plan: Plan): Warning[] => [
  ...rowsThatAreNoData(plan),
  ...gapsInLargeFiles(plan),
  ...templatesInRows(plan),
  ...unusedSets(plan),
  ...rowShortages(plan).map((each) => each.warning),
  ...cacheWarnings(plan),
  ...idleSessionNames(plan),
];

function rowsThatAreNoData(plan: Plan): Warning[] {
  return (plan.tables ?? []).flatMap((table) => {
    const { name, rowCount } = table;
    const rows = formatOfPath(name) === 'csv' ? rowsOf(table, plan) : null;
    if (rows === null) return [];
    const odd = oddRows({ rowCount, row: (index) => rows.row(index) }).map(({ place, looksLike }) =>
      warning(
        'row_is_not_data',
        `${tableSubject(plan, table)}#${place}`,
        `the ${place} row of ${name}${place === 'first' ? ' below any header' : ''} is unlike the others and looks like ${looksLike}, but it is sent as data; remove it if it is not data`,
        { row: place === 'first' ? 1 : rowCount },
      ),
    );
    // The parser has checked the small files with `columns`.
    return [...(table.large?.columns ? headerWarnings(plan, table, rows) : []), ...odd];
  });
}

/** The parser has checked the small files. */
const gapsInLargeFiles = (plan: Plan): Warning[] =>
  (plan.tables ?? []).flatMap((table, position) =>
    table.large && table.large.format !== 'csv'
      ? missingFieldWarnings(plan, position, () => rowsOf(table, plan)?.gaps)
      : [],
  );

/** Reads only the first row, because a `${` further down is more likely to be real data. */
function templatesInRows(plan: Plan): Warning[] {
  return (plan.tables ?? [])
    .filter((table) => table.rows !== '' && new TableRows(table).row(0).some(({ text }) => looksLikeTemplate(text)))
    .map((table) =>
      warning(
        'template_in_data',
        tableSubject(plan, table),
        `test data are not templates, so the \${...} in row 1 of ${table.name} stays text; write it in the step instead`,
      ),
    );
}

function unusedSets({ sets = [], scenarios }: Plan): Warning[] {
  return sets
    .filter((_, position) => !scenarios.some((each) => each.sets?.includes(position)))
    .map(({ name }) =>
      warning(
        'unused_set',
        `set:${name}`,
        `no scenario uses the set "${clip(name)}"; write \${${clip(name)}.COLUMN} in a step, or remove the set`,
      ),
    );
}

interface RowShortage {
  /** The first scenario that takes the rows, and the name of the set unless they are its `dataFile`. */
  readonly scenario: string;
  readonly set: string | undefined;
  /** Whether the rows run out however the target behaves. */
  readonly isCertain: boolean;
  readonly warning: Warning;
}

/** Lists the data files and sets with `strategy: unique` that have too few rows for the run. */
export function rowShortages(plan: Plan): readonly RowShortage[] {
  const { scenarios, tables = [] } = plan;
  const { files, sets } = rowSourcesOf(plan);
  const isCached = (at: number): boolean => scenarios[at]!.steps.some(({ cacheMs }) => cacheMs !== undefined);
  const sources = [
    // A user that logs in only once, with a cached step, keeps its row of a file even under a rate.
    ...files.flatMap((file, at) =>
      file?.id === at
        ? {
            ...file,
            table: scenarios[at]!.data!.table,
            keepers: file.scenarios.filter((each) => file.isPerUser || isCached(each)),
          }
        : [],
    ),
    ...sets.map((set, at) => ({ ...set, table: plan.sets![at]!.table, keepers: set.isPerUser ? set.scenarios : [] })),
  ];
  return sources.flatMap(({ id, strategy, rowCount, hasFurtherRows, table, scenarios: takers, keepers }) => {
    if (tables[table]!.from !== undefined) return [];
    const rowsEach = (at: number): number => rowsPerIteration(plan, scenarios[at]!, id - scenarios.length).least;
    const others = takers.filter((at) => !keepers.includes(at));
    const needed = strategy === 'unique' ? usersOf(plan, keepers) + iterationsOf(plan, others, rowsEach) : 0;
    const isUnbounded = strategy === 'unique' && others.some((at) => isOpenEnded(scheduleOf(plan, at)));
    if (rowCount >= needed && !isUnbounded) return [];
    const set = plan.sets?.[id - scenarios.length];
    const subject: Subject = set ? `set:${set.name}` : tableSubject(plan, tables[table]!);
    const columns = set ? columnVariables(plan, [id - scenarios.length]) : tables[table]!.columns;
    const certain =
      usersOf(
        plan,
        keepers.filter((at) => scheduleOf(plan, at).isClosed),
      ) + iterationsOf(plan, others, rowsEach);
    // Weights are met only to within an iteration, and random arrivals and pauses vary.
    const isRandom = others.some((at) => isLeftToChance(scheduleOf(plan, at)));
    const isShared = others.some((at) => scheduleOf(plan, at).scenarios.some((each) => !others.includes(each)));
    const slack = (isRandom ? 4 * Math.sqrt(certain) : 0) + (isShared ? others.length : 0);
    const about = { scenario: scenarios[takers[0]!]!.name, set: set?.name, isCertain: rowCount < certain - slack };
    const shortage = (...given: Parameters<typeof warning>): RowShortage => ({ ...about, warning: warning(...given) });
    if (!hasFurtherRows && others.length > 0 && others.every((at) => isUnreadAfterStart(plan, scenarios[at]!, columns)))
      return shortage(
        'unique_rows_wasted',
        subject,
        set
          ? `only "onStart" reads the set "${clip(set.name)}", but every iteration uses up one of its unique rows; add "per: user" to the set`
          : `only "onStart" reads ${tables[table]!.name}, but every iteration uses up one of its unique rows; replace "dataFile" with a set under "data" that has "per: user"`,
      );
    if (rowCount >= needed) return [];
    const isPaced = others.some((at) => 'pacing' in scheduleOf(plan, at).load);
    const who = takers.map((at) => `"${scenarios[at]!.name}"`).join(' and ');
    return shortage(
      'too_few_unique_rows',
      subject,
      `${tables[table]!.name} has ${formatCounted(rowCount, 'row')}, but ${who} ${takers.length === 1 ? 'needs' : 'need'} about ${formatCount(needed)}${isPaced ? ' at the planned pace' : ''}, because none is used twice; add rows, write "strategy: cycle", or end the load with them: "iterations: rows"`,
      { rows: rowCount, neededRows: needed },
    );
  });
}

const isLeftToChance = ({ load }: Schedule): boolean =>
  load.model === 'rps' ? 'random' in load : load.pacing?.minMs !== load.pacing?.maxMs;

/** Counts the most users of the loads of some scenarios. Under a rate, it counts those that the think times alone need. */
export function usersOf(plan: Plan, takers: readonly number[]): number {
  const counts = schedulesOf(plan).map((schedule) => {
    const { load, workers, scenarios } = schedule;
    const own = scenarios.filter((at) => takers.includes(at));
    if (own.length === 0) return 0;
    if (load.model === 'concurrent') return workers!;
    const thinkMs = sum(own.map((at) => shareOf(plan, schedule, at) * journeyMs(plan.scenarios[at]!)));
    const busy = Math.max(1, Math.ceil((load.ratePerSecond * thinkMs) / 1000));
    return Math.min(busy, workers ?? Infinity, iterationsOf(plan, own));
  });
  return sum(counts);
}

/** Counts the iterations of some scenarios, each `times` over, without those whose number depends on the target. */
export function iterationsOf(
  plan: Plan,
  takers: readonly number[],
  times: (scenario: number) => number = () => 1,
): number {
  const counts = takers.map((at) => {
    const schedule = scheduleOf(plan, at);
    return times(at) * plannedIterations(schedule) * shareOf(plan, schedule, at);
  });
  return Math.round(sum(counts));
}

function plannedIterations({ load, workers, startMs, endMs }: Schedule): number {
  if (load.countedTable !== undefined) return 0;
  if (load.model === 'rps') return arrivalsBefore(load, endMs);
  const pacingMs = load.pacing === undefined ? 0 : (load.pacing.minMs + load.pacing.maxMs) / 2;
  if (pacingMs === 0) return load.iterations ?? 0;
  const userMs = load.curve === undefined ? workers! * (endMs - startMs) : totalAt(load.curve, endMs) * 1000;
  return Math.min(userMs / pacingMs, load.iterations ?? Infinity);
}

const shareOf = ({ scenarios }: Plan, schedule: Schedule, scenario: number): number =>
  scenarios[scenario]!.weight / sum(schedule.scenarios.map((at) => scenarios[at]!.weight));
