import type { RunReport, SplitReport } from '../../load/result/schema/report.ts';
import { failedShareColumn } from '../tables/requests.ts';
import { shortSplitTable, splitStepTable } from '../tables/split-details.ts';
import { splitTable, type ValueRow } from '../tables/splits.ts';
import { type Table, titleColumn, withoutColumn } from '../tables/table.ts';
import { type Colors, type TextLines, wrap } from './layout.ts';
import { tableLines, withoutMinorColumns, withTitle } from './table.ts';
import { clip, shorten } from './width.ts';

/** Returns up to `most` rows of each split that the plan has written, or in which a value stands out. */
export function briefSplit(split: SplitReport, colors: Colors, width: number, most: number): TextLines {
  if (most === 0 || (split.isDefault && !split.rows.some(({ standsOut }) => standsOut))) return [];
  const more = split.rows.length > most ? [colors.dim(`--verbose shows all ${split.rows.length} rows`)] : [];
  return [...linesOf(shortSplitTable(split, most), colors, width), ...more];
}

/** Returns all rows of a split, and then those of each step. */
export function wholeSplit(report: RunReport, split: SplitReport, colors: Colors, width: number): TextLines {
  const [table, steps] = [splitTable(split), splitStepTable(report, split)];
  const note = table.note === null ? [] : wrap(table.note, width, '').map(colors.dim);
  const [head = '', ...lines] = linesOf(steps, colors, width);
  const ofSteps = steps.rows.flatMap(({ item: { step } }, at) =>
    step === '' ? [lines[at]!] : [colors.bold(shorten(step, width)), lines[at]!],
  );
  return [...linesOf(table, colors, width), ...note, ...(ofSteps.length > 0 ? ['', head, ...ofSteps] : [])];
}

function linesOf(given: Table<ValueRow>, colors: Colors, width: number): TextLines {
  if (given.rows.length === 0) return [];
  const failed = given.columns.findIndex(({ id }) => id === 'failed');
  const rows = given.rows.map((row) => ({ ...row, cells: row.cells.with(failed, failedShareColumn.cell(row.item)) }));
  const columns = given.columns.map((column) => (column.id === 'state' ? { ...column, title: '' } : column));
  const table = withTitle(withoutColumn({ ...given, columns, rows }, 'step'));
  // A long value is shortened before it costs a column.
  const room = Math.max(10, Math.floor(width / 3));
  const clipped = table.rows.map((row) => ({ ...row, cells: row.cells.map((cell) => clip(cell, room)) }));
  const probe = { ...table, columns: table.columns.with(0, titleColumn('')), rows: clipped };
  const fitting = withoutMinorColumns(probe, width, ['max', 'p99', 'requests', 'p95', 'share']).columns;
  return tableLines({ ...table, columns: fitting.with(0, table.columns[0]!) }, colors, width);
}
