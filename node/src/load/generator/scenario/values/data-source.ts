import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { type Cell, type IndexedTable, indexTable, readList, TableRows } from '../../../plan/rows.ts';
import type { DataSet, DataTable, LargeFile, Plan } from '../../../plan/plan.ts';
import type { ExampleRows } from '../../../measure/examples.ts';
import type { Variables, VariableSources } from './variables.ts';
import { invariant } from '../../../../lib/invariant.ts';

/** A `dataFile` or a data set. */
export interface DataSource {
  /** The name of the set or of the file. */
  readonly name: string;
  /** The variable of each column. */
  readonly variables: readonly string[];
  /** Sets the columns of a row as variables. */
  readonly setRow: (row: number, variables: Variables) => void;
  /** The error message for an iteration that finds no unused row. */
  readonly noRow: string;
}

export interface ScenarioData {
  readonly file: DataSource | null;
  /** In the order of the scenario's `sets`. */
  readonly sets: readonly DataSource[];
}

/**
 * Returns the data of each scenario. Scenarios with the same table share its rows. Throws if a large file cannot be read
 * or has changed.
 */
export function compileData(
  { scenarios, sets = [], tables = [], largeFiles = [] }: Plan,
  sources: Pick<VariableSources, 'shared'>,
): readonly ScenarioData[] {
  const read = new Map<number, Rows>();
  const sourceOf = (position: number, set?: DataSet): DataSource => {
    const table = tables[position]!;
    const rows =
      read.get(position) ?? (table.from === undefined ? rowsOf(table, largeFiles) : foundRows(table, sources));
    read.set(position, rows);
    const names = table.columns.map((column) => (set && column !== '' ? `${set.name}.${column}` : column));
    if (set && table.hasWholeRows) names.push(set.name);
    const first = names.findIndex((name) => name !== '');
    return {
      name: (set ?? table).name,
      variables: names.filter((name) => name !== ''),
      setRow: (row, variables) => {
        const cells: readonly Cell[] = rows.row(row);
        for (let at = 0; at < names.length; at++)
          variables.assign(names[at]!, at === first ? { ...cells[at]!, row } : cells[at]!);
      },
      noRow: set ? whyNoRow(set) : `${table.name} has no unused row left for this user (strategy: unique)`,
    };
  };
  return scenarios.map(({ data, sets: used = [] }) => ({
    file: data === undefined ? null : sourceOf(data.table),
    sets: used.map((at) => sourceOf(sets[at]!.table, sets[at])),
  }));
}

/** Returns the rows that the variables hold, counted from 1. */
export const rowsIn = ({ file, sets }: ScenarioData, variables: Variables): ExampleRows =>
  [...(file === null ? [] : [file]), ...sets].flatMap(({ name, variables: [first = ''] }) => {
    const row = variables.own(first)?.row;
    return row === undefined ? [] : { name, row: row + 1 };
  });

const whyNoRow = ({ name, per }: DataSet): string =>
  per === 'user'
    ? `the data set ${name} has no row left for another user (strategy: unique); add rows, or lower the load`
    : `the data set ${name} has no unused row left (strategy: unique); add rows, or run fewer iterations`;

type Rows = Pick<IndexedTable, 'row'>;

/** Reads the list at its first use, because the setup has not run yet when a generator prepares. */
function foundRows({ from, columns, hasWholeRows }: DataTable, sources: Pick<VariableSources, 'shared'>): Rows {
  let read: ReturnType<typeof readList> | undefined;
  return {
    row(index) {
      read ??= readList(
        sources.shared?.findLast(({ name }) => name === from),
        columns,
        hasWholeRows,
      );
      invariant(read.ok, 'the setup has succeeded without the rows of a set');
      return read.value.row(index);
    },
  };
}

function rowsOf(table: DataTable, largeFiles: readonly LargeFile[]): Rows {
  if (table.large === undefined) return new TableRows(table);
  const { location, sha256 } = largeFiles[table.large.file]!;
  const bytes = readFileSync(location!);
  const read =
    createHash('sha256').update(bytes).digest('hex') === sha256
      ? indexTable(bytes, table.large, true, table.hasWholeRows)
      : null;
  if (read?.ok !== true || read.value.rowCount !== table.rowCount || read.value.columns.join() !== table.columns.join())
    throw new Error(`${table.name} has changed since the plan was checked; start the run again`);
  return read.value;
}
