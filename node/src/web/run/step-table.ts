import { type ComponentChild, type ComponentChildren, h } from 'preact';
import { useState } from 'preact/hooks';
import type { Period } from '../../load/result/schema/report.ts';
import { silentSteps } from '../../report/content/silent-steps.ts';
import { liveRequestTable, liveSteps } from '../../report/tables/live.ts';
import {
  asideOf,
  foldedAtFirst,
  hasDetails,
  passesNote,
  regionRows,
  sortRank,
  type StepRow,
  stepRows,
  rowHeadings,
} from '../../report/tables/steps.ts';
import type { Row } from '../../report/tables/table.ts';
import type { ShownRun } from '../status.ts';
import { onDemand } from '../parts.ts';
import type { RowDetailsProps } from './row-details.ts';
import { type Sorting, TableCard } from './table.ts';
import { useWholeReport } from './whole-report.ts';

const RowDetails = onDemand<RowDetailsProps>('The details', async () => (await import('./row-details.ts')).RowDetails);

type LiveStepRow = StepRow & { readonly recent: Period | null };

interface StepTableProps {
  readonly run: ShownRun;
  readonly rowsOf: 'steps' | 'regions';
  /** The charts of an open row show only the last `lastMs` of the run. */
  readonly lastMs: number;
}

/** The table of steps, or of regions. It sorts, its groups fold, and its other rows open to their details. */
export function StepTable({ run, rowsOf, lastMs }: StepTableProps): ComponentChild {
  const { report, progress } = run;
  const [wanted, setSorting] = useState<Sorting | null>(null);
  /** Holds only the rows that the user has opened or closed, so that other groups open when a step in them fails. */
  const [chosen, setChosen] = useState<Readonly<Record<string, boolean>>>({});
  const steps = liveSteps(run);
  const recents = rowsOf === 'steps' ? steps.map(({ recent }) => recent) : run.recentRegions;
  const all = (rowsOf === 'steps' ? stepRows(report) : regionRows(report)).map((row) => ({
    ...row,
    recent: (row.kind === 'total' ? progress.recent : recents[row.position ?? -1]) ?? null,
  }));
  const silent = new Map(silentSteps(run).map(({ name, awaited }) => [name, awaited]));
  const awaitedBy = ({ step, position }: StepRow): string | undefined => step && silent.get(steps[position!]!.title);
  const folded = foldedAtFirst(all, (row) => row.failed > 0 || awaitedBy(row) !== undefined);
  const isOpen = (row: StepRow): boolean =>
    chosen[row.id] ?? (hasDetails(row) ? all.length === 1 : !folded.has(row.id));
  const closed = new Set(all.filter((row) => !isOpen(row)).map(({ id }) => id));
  const whole = useWholeReport(run, all.length > 1 && all.some((row) => row.position !== undefined && isOpen(row)));
  const table = liveRequestTable(rowHeadings[rowsOf], all, progress.recent !== undefined);
  const sorting = wanted !== null && wanted.fromEnd < table.columns.length ? wanted : null;
  const rows = sorting
    ? sorted(table.rows, table.columns.length - sorting.fromEnd, sorting)
    : table.rows.filter(({ item }) => !item.parents.some((id) => closed.has(id)));
  const name = (row: StepRow): ComponentChildren => {
    const aside = asideOf(row, report);
    const label = [sorting ? row.title : row.name, aside !== '' && [' ', h('small', null, aside)]];
    const props = { class: `row ${row.kind}`, style: { '--depth': sorting ? 0 : row.parents.length } };
    if (!hasDetails(row) && (sorting !== null || !row.hasChildren)) return h('span', props, label);
    const onClick = (): void => setChosen({ ...chosen, [row.id]: !isOpen(row) });
    return h('button', { ...props, 'aria-expanded': isOpen(row), onClick }, label);
  };
  return h(TableCard<LiveStepRow>, {
    table: { ...table, rows, note: passesNote(all) },
    draw: {
      name,
      waiting: (row, count) => {
        const awaited = awaitedBy(row);
        return awaited ? h('strong', { class: 'bad' }, `${count}, no ${awaited}`) : count;
      },
    },
    keyOf: ({ id }) => id,
    below: (row) => hasDetails(row) && isOpen(row) && h(RowDetails, { row, report, whole, lastMs }),
    ...(all.length > 1 && { sort: { sorting, setSorting } }),
  });
}

/** Rows without a value in the column come last of their kind. */
function sorted(rows: readonly Row<LiveStepRow>[], column: number, { order }: Sorting): readonly Row<LiveStepRow>[] {
  const sign = order === 'ascending' ? 1 : -1;
  const value = ({ values }: Row): number => sign * (values?.[column] ?? sign * Infinity);
  return rows.toSorted((a, b) => sortRank(a.item) - sortRank(b.item) || value(a) - value(b) || 0);
}
