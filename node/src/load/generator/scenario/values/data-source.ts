import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { indexTable } from '../../../plan/files/index-table.ts';
import type { DataTable, LargeFile, Plan } from '../../../plan/plan.ts';
import { TableRows, type Cell, type IndexedTable } from '../../../plan/files/table.ts';
import type { Variables } from './variables.ts';

/** The test data of a scenario. */
export interface DataSource {
  /** Sets the columns of a row as variables. */
  readonly setRow: (row: number, variables: Variables) => void;
  /** The error message for an iteration that finds no unused row. */
  readonly noRow: string;
}

/**
 * Returns the data of each scenario, or null if it has none. Scenarios with the same table share its rows. Throws if a
 * large file cannot be read or has changed.
 */
export function compileData({ scenarios, tables = [], largeFiles = [] }: Plan): readonly (DataSource | null)[] {
  const read = new Map<number, Rows>();
  return scenarios.map(({ data }) => {
    if (data === undefined) return null;
    const table = tables[data.table]!;
    const { columns, name } = table;
    const rows = read.get(data.table) ?? rowsOf(table, largeFiles);
    read.set(data.table, rows);
    return {
      setRow: (row, variables) => {
        const cells: readonly Cell[] = rows.row(row);
        for (let at = 0; at < columns.length; at++) variables.assign(columns[at]!, cells[at]!);
      },
      noRow: `${name} has no unused row left for this user (strategy: unique)`,
    };
  });
}

type Rows = Pick<IndexedTable, 'row'>;

function rowsOf(table: DataTable, largeFiles: readonly LargeFile[]): Rows {
  if (table.large === undefined) return new TableRows(table);
  const { location, sha256 } = largeFiles[table.large.file]!;
  const bytes = readFileSync(location!);
  const read =
    createHash('sha256').update(bytes).digest('hex') === sha256 ? indexTable(bytes, table.large, true) : null;
  if (read?.ok !== true || read.value.rowCount !== table.rowCount || read.value.columns.join() !== table.columns.join())
    throw new Error(`${table.name} has changed since the plan was checked; start the run again`);
  return read.value;
}
