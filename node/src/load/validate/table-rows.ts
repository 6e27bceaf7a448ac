import { readFileSync } from 'node:fs';
import { type IndexedTable, indexTable, TableRows } from '../plan/rows.ts';
import type { DataTable, Plan } from '../plan/plan.ts';

/** Returns null for a large file that is not on this machine. */
export function rowsOf(table: DataTable, { largeFiles }: Plan): Pick<IndexedTable, 'row' | 'gaps'> | null {
  if (table.from !== undefined) return null;
  if (table.large === undefined) return new TableRows(table);
  const { location } = largeFiles![table.large.file]!;
  const read = location === undefined ? null : indexTable(readFileSync(location), table.large, true);
  return read?.ok === true ? read.value : null;
}
