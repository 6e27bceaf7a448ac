import { type ComponentChild, type ComponentChildren, h } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type * as Shared from '../../report/tables/tables.ts';
import { formatCount } from '../../lib/text/format-number.ts';

/** A plan may have a thousand steps, which would be slow to draw every second. */
const rowsAtFirst = 30;

export interface Column<Row> {
  readonly name: string;
  /** The heading above this column and its neighbours of the same group. */
  readonly group?: string;
  readonly isText?: boolean;
  readonly cell: (row: Row) => ComponentChildren;
}

interface TableProps<Row> {
  readonly title: string;
  /** The first one names the row. */
  readonly columns: readonly Column<Row>[];
  readonly rows: readonly Row[];
  readonly legend?: ComponentChildren;
  readonly note?: string | null;
}

export function Table<Row>({ title, columns, rows, legend, note }: TableProps<Row>): ComponentChild {
  const [showsAll, setShowsAll] = useState(false);
  const groups = [...Map.groupBy(columns, ({ group }) => group)].map(([name, { length }]) =>
    name === undefined ? h('td', { colspan: length }) : h('th', { colspan: length, class: 'text first' }, name),
  );
  const classes = columns.map(
    ({ isText, group }, at) => `${isText ? 'text' : ''} ${group === columns[at - 1]?.group ? '' : 'first'}`,
  );
  const headings = columns.map(({ name }, at) => h('th', { scope: 'col', class: classes[at] }, name));
  const lines = (showsAll ? rows : rows.slice(0, rowsAtFirst)).map((row) =>
    h(
      'tr',
      null,
      columns.map(({ cell }, at) =>
        at === 0 ? h('th', { scope: 'row', class: 'text' }, cell(row)) : h('td', { class: classes[at] }, cell(row)),
      ),
    ),
  );
  const toggle = showsAll ? `Show the first ${rowsAtFirst}` : `Show all ${formatCount(rows.length)}`;
  return h(
    'section',
    { class: 'card' },
    h(
      'div',
      { class: 'title' },
      h('h2', null, title),
      rows.length > rowsAtFirst && h('button', { class: 'quiet', onClick: () => setShowsAll(!showsAll) }, toggle),
    ),
    h(
      'div',
      { class: 'scroll', tabindex: 0, role: 'group', 'aria-label': title },
      h(
        'table',
        { 'aria-label': title },
        h('thead', null, groups.length > 1 && h('tr', { class: 'groups' }, groups), h('tr', null, headings)),
        h('tbody', null, lines),
      ),
    ),
    legend && h('div', { class: 'legend' }, legend),
    note && h('small', { class: 'footnote' }, note),
  );
}

/** Returns whether the window is as narrow as a phone. */
export function useIsNarrow(): boolean {
  const [query] = useState(() => matchMedia('(max-width: 640px)'));
  const [isNarrow, setNarrow] = useState(query.matches);
  useEffect(() => {
    const listener = (): void => setNarrow(query.matches);
    query.addEventListener('change', listener);
    return () => query.removeEventListener('change', listener);
  }, []);
  return isNarrow;
}

interface SharedProps {
  readonly title: string;
  readonly table: Shared.Table;
  readonly note?: string | null;
}

/** Draws a table that the reports have too, or nothing if it has no rows. */
export function SharedTable({ title, table: { columns, rows }, note = null }: SharedProps): ComponentChild {
  const isNarrow = useIsNarrow();
  if (rows.length === 0) return null;
  const drawn = columns.map(({ title: name, kind, isKey = false, isUnbroken }, at) => ({
    name,
    isText: kind === 'text',
    isEarly: at === 0 || (isNarrow && isKey),
    cell: (row: Shared.Row) => {
      const tone = toneOf(row, at);
      const text = tone === null ? row.cells[at] : h('span', { class: tone }, row.cells[at]);
      return kind === 'text' && !isUnbroken ? h('div', { class: 'name' }, text) : text;
    },
  }));
  drawn.sort((one, other) => Number(other.isEarly) - Number(one.isEarly));
  return h(Table<Shared.Row>, { title, rows, note, columns: drawn });
}

function toneOf({ badColumn, goodColumn, isWarning }: Shared.Row, column: number): string | null {
  if (column === badColumn) return isWarning ? 'warning' : 'bad';
  return column === goodColumn ? 'good' : null;
}
