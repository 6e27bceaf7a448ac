import { clip } from '../../../lib/text/clip.ts';
import { formatDurationMs, type ParseResult, refused } from '../../../lib/text/units.ts';
import { timeColumnOf } from '../build/load-times.ts';
import type { LoadDraft, PlanDraft } from '../draft/draft.ts';
import { planLimits } from '../limits.ts';
import { didYouMean, type Violation, type Path } from '../problems.ts';
import { loadsIn } from '../rules/load-rules.ts';
import { fileAt, type FileSummary, isSameFormat, type PlanFiles } from '../plan-files.ts';
import type { PlanTables } from './read-tables.ts';
import { followedCounts, readRowTimes, type RowCounts, type RowTimes } from '../row-times.ts';
import type { Warning } from '../warning.ts';
import { TableRows, variableName } from './table.ts';
import { highestOf } from '../build/build-load.ts';
import type { Mistake } from '../mistake.ts';
import { describeDoubt } from './time-doubts.ts';

/** What the loads with `model: timestamps` take from their data. */
export interface PlanTimestamps {
  /** The rows over time, by the `times` of the load. */
  readonly counts: ReadonlyMap<string, RowCounts>;
  /** The `duration` of each load that ends with its data. */
  readonly durations: readonly { readonly path: Path; readonly value: string }[];
  readonly violations: readonly Violation[];
  readonly mistakes: readonly Mistake[];
  readonly warnings: readonly Warning[];
}

/** Lists the columns of a set whose times any load follows. */
export const timeColumnsIn = (plan: PlanDraft, set: string): readonly string[] =>
  loadsIn(plan).flatMap(({ load }) => {
    const named = timeColumnOf(load);
    return named?.set === set ? [variableName(named.column)] : [];
  });

/** Reads the times that the loads of a plan follow. The plan must have its figures. Never throws. */
export function readTimestamps(plan: PlanDraft, data: PlanTables, files: PlanFiles): PlanTimestamps {
  const counts = new Map<string, RowCounts>();
  const durations: PlanTimestamps['durations'][number][] = [];
  const violations: Violation[] = [];
  const mistakes: Mistake[] = [];
  const warnings: Warning[] = [];
  for (const { load, owner } of loadsIn(plan)) {
    if (load.model !== 'timestamps' || load.times == null) continue;
    const at = (key: string): Path => [...owner, 'load', key];
    const read = countsOf(load, data, files);
    if (read?.ok === false) violations.push({ path: at('times'), message: read.message });
    const { speed = 1, duration = Infinity } = load;
    // The schema reports a wrong speed or duration.
    if (!read?.ok || speed === null || !(speed >= planLimits.speedMin) || duration === null) continue;
    const { rows, doubts } = read.value;
    counts.set(load.times, rows);
    warnings.push(...doubts.filter((each) => 'code' in each));
    mistakes.push(...doubts.filter((each) => 'message' in each));
    const lengthMs = Math.ceil((secondsIn(rows) * 1_000) / speed);
    const message = speedProblem(rows, speed, Math.min(duration, lengthMs));
    if (message !== null) violations.push({ path: at('speed'), message });
    else if (lengthMs < duration) durations.push({ path: at('duration'), value: `${lengthMs}ms` });
  }
  return { counts, durations, violations, mistakes, warnings };
}

const secondsIn = ({ counts, slotsPerSecond }: RowCounts): number => counts.length / slotsPerSecond;

interface Counted {
  readonly rows: RowCounts;
  readonly doubts: readonly (Warning | Mistake)[];
}

/** Returns null if the set cannot be read, which has its own violation. */
function countsOf(load: LoadDraft, { sets, tables }: PlanTables, files: PlanFiles): ParseResult<Counted> | null {
  const named = timeColumnOf(load);
  if (named === null) return refused('expected a set under "data" and its column of times, such as log.time');
  const set = sets.find(({ name }) => name === named.set);
  if (set === undefined) {
    const names = sets.map(({ name }) => name);
    return refused(`there is no set "${clip(named.set)}"; ${didYouMean(named.set, names) ?? 'add it under "data"'}`);
  }
  if (set.table === null) return null;
  const table = tables[set.table]!;
  const column = variableName(named.column);
  if (table.from !== undefined)
    return refused('cannot follow a set with "from", because the times must be known before the run; use a file');
  if (!table.columns.includes(column))
    return refused(
      `${table.name} has no column "${clip(named.column)}"; ${didYouMean(column, table.columns) ?? 'check its first row'}`,
    );
  const { large, columns, rowCount, name } = table;
  let times: Partial<RowTimes> | undefined;
  if (large === undefined) {
    const rows = new TableRows(table);
    times = readRowTimes({ columns, rowCount, row: (index) => rows.row(index) }, column);
  } else {
    const summaries = (fileAt(files, name) as FileSummary).tables;
    times = summaries.find((each) => each.timeColumn === column && isSameFormat(each, large));
  }
  const read = times && followedCounts(times);
  if (!read?.ok) return refused(`in ${name}, ${read?.message ?? 'the times were not read; run the command again'}`);
  const doubts = (times!.closerLook?.doubts ?? []).map((each) =>
    describeDoubt(each, set.name, name, secondsIn(read.value)),
  );
  return { ok: true, value: { rows: read.value, doubts } };
}

function speedProblem(counts: RowCounts, speed: number, lengthMs: number): string | null {
  const { ratePerSecond, durationMs } = planLimits;
  if (highestOf({ model: 'timestamps', ...counts, speed }) > ratePerSecond)
    return `would start more than ${ratePerSecond} iterations a second; lower it`;
  return lengthMs > durationMs ? `would make the load longer than ${formatDurationMs(durationMs)}; raise it` : null;
}
