import { sum } from '../../lib/sum.ts';
import { clip } from '../../lib/text/clip.ts';
import { arrivalsBefore } from '../schedule/arrivals.ts';
import { isOpenEnded } from '../schedule/choose-scenario.ts';
import { totalAt } from '../schedule/curve.ts';
import { rowSourcesOf } from '../schedule/row-sources.ts';
import { journeyMs } from '../plan/estimates.ts';
import { columnVariables } from '../plan/flow.ts';
import { isUnreadAfterStart, rowsPerIteration } from '../plan/steps.ts';
import type { Plan } from '../plan/plan.ts';
import { scheduleOf, schedulesOf, type Schedule } from '../plan/schedules.ts';
import { formatCount, formatCounted } from '../../lib/text/format-number.ts';

interface RowShortage {
  readonly table: number;
  /** Whether the plan is refused: the rows run out however the target behaves, or iterations waste them. */
  readonly isCertain: boolean;
  readonly text: string;
  readonly figures: Readonly<Record<string, number>>;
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
    if (!hasFurtherRows && others.length > 0 && others.every((at) => isUnreadAfterStart(plan, scenarios[at]!, columns)))
      return {
        table,
        isCertain: true,
        text: set
          ? `only "onStart" reads the set "${clip(set.name)}", but every iteration uses up one of its unique rows; add "per: user" to the set`
          : `only "onStart" reads ${tables[table]!.name}, but every iteration uses up one of its unique rows; replace "dataFile" with a set under "data" that has "per: user"`,
        figures: {},
      };
    if (rowCount >= needed) return [];
    const isPaced = others.some((at) => 'pacing' in scheduleOf(plan, at).load);
    const who = takers.map((at) => `"${scenarios[at]!.name}"`).join(' and ');
    return {
      table,
      isCertain: rowCount < certain - slack,
      text: `${tables[table]!.name} has ${formatCounted(rowCount, 'row')}, but ${who} ${takers.length === 1 ? 'needs' : 'need'} about ${formatCount(needed)}${isPaced ? ' at the planned pace' : ''}, because none is used twice; add rows, write "strategy: cycle", or end the load with them: "iterations: rows"`,
      figures: { rows: rowCount, neededRows: needed },
    };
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
    if (load.model === 'concurrent') return Math.min(workers!, load.iterations ?? Infinity);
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
