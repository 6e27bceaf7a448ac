import type { ColumnId, Heading, Row, Table } from '../tables/table.ts';
import { alignColumns, type Colors, type TextLines, toneColors } from './layout.ts';
import { widthOf } from './width.ts';

/** Headings in a terminal are in lower case, apart from names such as "TLS". */
export const headingOf = (title: string): string => title.replace(/^[A-Z](?=[a-z]+\b)/, (first) => first.toLowerCase());

/** Saves the line for the title of a table, by making the title its first heading. */
export const withTitle = (table: Table): Table => ({
  ...table,
  columns: table.columns.with(0, { ...table.columns[0]!, title: table.title }),
});

/**
 * Lays out a table for a terminal: a line of headings in lower case, and a line for each row. If the table is too wide,
 * its first column of text is shortened.
 */
export function alignTable({ columns, rows }: Table, width: number, indent = '  '): TextLines {
  const cells = [
    columns.map(({ title }) => headingOf(title)),
    ...rows.map(({ cells: [name = '', ...rest] }) => [indent + name, ...rest]),
  ];
  const shown = [...columns.keys()].filter((at) => width >= (columns[at]!.minWidth ?? 0));
  const left = [...shown.keys()].filter((place) => columns[shown[place]!]!.kind === 'text');
  return alignColumns(
    cells.map((row) => shown.map((at) => row[at]!)),
    width,
    left,
  );
}

/** Like `alignTable`, with bold headings, and each row in the colour of its tone. */
export function tableLines(table: Table, colors: Colors, width: number, indent?: string): TextLines {
  const [head = '', ...lines] = alignTable(table, width, indent);
  const painted = lines.map((line, at) => {
    const color = colorOf(table.rows[at]!);
    return color === undefined ? line : colors[color](line);
  });
  return [colors.bold(head), ...painted];
}

export const colorOf = ({ tones }: Row): keyof Colors | undefined => toneColors[tones.find(Boolean) ?? 'neutral'];

/** Hides these columns, in this order, until the table fits without shortening its names. */
export function withoutMinorColumns<Item>(
  table: Table<Item>,
  width: number,
  ids: readonly ColumnId[] = ['p90', 'min', 'mean', 'max'],
): Table<Item> {
  let narrowed = table;
  for (const minor of ids) {
    if (alignTable(narrowed, anyWidth).every((line) => widthOf(line) <= width)) break;
    const hide = (column: Heading): Heading => (column.id === minor ? { ...column, minWidth: Infinity } : column);
    narrowed = { ...narrowed, columns: narrowed.columns.map(hide) };
  }
  return narrowed;
}

const anyWidth = Number.MAX_SAFE_INTEGER;
