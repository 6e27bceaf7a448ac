import type { Table } from '../tables/tables.ts';
import { alignColumns, type Colors, type TextLines } from './layout.ts';
import { widthOf } from './width.ts';

/** A narrow terminal leaves out these columns, in this order, so that the names stay readable. */
const minorColumns = ['p90', 'Mean', 'Max'];

/** Lays out a table of the reports for a terminal: its headings, and a line for each row. */
export function alignTable({ columns, rows }: Table, width: number): TextLines {
  const cells = [
    columns.map(({ title }) => title.replace(/^[A-Z](?=[a-z]+\b)/, (letter) => letter.toLowerCase())),
    ...rows.map(({ cells: [name = '', ...rest] }) => [`  ${name}`, ...rest]),
  ];
  for (let hidden = 0; ; hidden++) {
    const isShown = (column: number): boolean => !minorColumns.slice(0, hidden).includes(columns[column]!.title);
    const shown = cells.map((row) => row.filter((_, column) => isShown(column)));
    const fits = alignColumns(shown, Infinity).every((line) => widthOf(line) <= width);
    if (fits || hidden === minorColumns.length) return alignColumns(shown, width);
  }
}

/** Like `alignTable`, with bold headings, and red for the rows that show a failure. */
export function tableLines(table: Table, colors: Colors, width: number): TextLines {
  const [head = '', ...lines] = alignTable(table, width);
  return [
    colors.bold(head),
    ...lines.map((line, at) => (table.rows[at]!.badColumn === undefined ? line : colors.red(line))),
  ];
}
