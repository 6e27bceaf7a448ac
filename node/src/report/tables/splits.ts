import { sumBy } from '../../lib/sum.ts';
import { formatShare } from '../../lib/text/format-number.ts';
import { hitsIn, valueTitle } from '../../load/figures/split-rows.ts';
import type { SplitReport, SplitRowReport } from '../../load/result/schema/report.ts';
import { failedColumn, requestsColumn } from './requests.ts';
import { type Column, figure, type Table, tableOf, text, timeColumns, type Tone } from './table.ts';

export interface ValueRow extends SplitRowReport {
  readonly title: string;
  readonly share: string;
  readonly notBuilt: number;
}

export function valueRows(rows: readonly SplitRowReport[]): readonly ValueRow[] {
  const all = sumBy(rows, ({ requests }) => requests);
  return rows.map((row) => ({
    ...row,
    title: row.value === undefined ? (row.rest === 'other' ? '(other values)' : '(no value)') : valueTitle(row.value),
    share: formatShare(row.requests, all),
    // A request that could not be built has failed without being sent.
    notBuilt: Math.max(0, row.failed - row.requests),
  }));
}

const toneOf = ({ standsOut }: ValueRow): Tone => (standsOut ? 'bad' : null);

export const valueColumns: readonly Column<ValueRow>[] = [
  text('Value', ({ title }) => title, { id: 'name', tone: toneOf }),
  { ...requestsColumn, id: 'requests' },
  figure('Share', ({ share }) => share, { id: 'share' }),
  { ...failedColumn, id: 'failed' },
  ...timeColumns(({ response }: ValueRow) => response).filter(({ id }) => id !== 'mean' && id !== 'p90'),
];

/** Returns a row for each value. Unlike other titles, this one has a name from the plan. */
export function splitTable({ name, kind, rows }: SplitReport): Table<ValueRow> {
  const mark = text<ValueRow>('Stands out', ({ standsOut = '' }) => standsOut, { id: 'state', tone: toneOf });
  const { hits, answers } = hitsIn(rows);
  return tableOf(
    `Split by ${name}`,
    valueRows(rows),
    rows.some(({ standsOut }) => standsOut) ? valueColumns.toSpliced(1, 0, mark) : valueColumns,
    kind === 'cache'
      ? `${formatShare(hits, answers)} of the answers were hits. Misses are expected to be slower.`
      : null,
  );
}
