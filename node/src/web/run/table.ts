import { type ComponentChild, type ComponentChildren, Fragment, h } from 'preact';
import { useState } from 'preact/hooks';
import { formatCount } from '../../lib/text/format-number.ts';
import { rowsAtFirst } from '../../report/tables/steps.ts';
import type { ColumnId, Heading, Row, Table } from '../../report/tables/table.ts';
import { quietButton } from '../parts.ts';

export interface Sorting {
  /** The column, counted from the right, because the columns of the last seconds disappear when the run ends. */
  readonly fromEnd: number;
  readonly order: 'descending' | 'ascending';
}

interface TableProps<Item> {
  readonly table: Table<Item>;
  /** Draws the cells of some columns with more than plain text: a link or a bar, for example. */
  readonly draw?: { readonly [Id in ColumnId]?: (item: Item, text: string) => ComponentChildren };
  /** Identifies a row that may move, so that it keeps the focus and its charts. */
  readonly keyOf?: (item: Item) => string;
  /** Draws the details of a row across the table, or nothing. */
  readonly below?: (item: Item) => ComponentChild;
  /** Turns the headings into buttons. The caller sorts the rows; null stands for their own order. */
  readonly sort?: { readonly sorting: Sorting | null; readonly setSorting: (sorting: Sorting | null) => void };
}

/** Draws a table in a card, or nothing if it has no rows. */
export function TableCard<Item>({ table, draw, keyOf, below, sort }: TableProps<Item>): ComponentChild {
  const { title, columns, rows, note } = table;
  const [showsAll, setShowsAll] = useState(false);
  if (rows.length === 0) return null;
  const groups = [...Map.groupBy(columns, ({ group }) => group)].map(([name, { length }]) =>
    name === undefined ? h('td', { colspan: length }) : h('th', { colspan: length, class: 'text first' }, name),
  );
  const classes = columns.map(
    ({ kind, group }, at) => `${kind === 'text' ? 'text' : ''} ${group === columns[at - 1]?.group ? '' : 'first'}`,
  );
  const headings = columns.map(({ title: name }, at) => {
    const fromEnd = columns.length - at;
    const order = sort?.sorting?.fromEnd === fromEnd ? sort.sorting.order : undefined;
    const next: Sorting | null =
      at === 0 || order === 'ascending' ? null : { fromEnd, order: order ? 'ascending' : 'descending' };
    const label = sort ? h('button', { onClick: () => sort.setSorting(next) }, name) : name;
    return h('th', { scope: 'col', class: classes[at], 'aria-sort': order }, label);
  });
  const contentOf = ({ item, cells, tones, links }: Row<Item>, column: Heading, index: number): ComponentChildren => {
    const href = links?.[index];
    const plain = href ? h('a', { href, target: '_blank', rel: 'noreferrer' }, cells[index]) : cells[index];
    const drawn = (column.id && draw?.[column.id]?.(item, cells[index]!)) ?? plain;
    const content = tones[index] ? h('span', { class: tones[index] }, drawn) : drawn;
    return column.kind === 'text' && !column.isUnbroken ? h('div', { class: 'name' }, content) : content;
  };
  // A plan may have a thousand steps, which would be slow to draw every second.
  const lines = (showsAll ? rows : rows.slice(0, rowsAtFirst)).map((row) => {
    const cells = columns.map((column, at) => {
      const content = contentOf(row, column, at);
      return at === 0
        ? h('th', { scope: 'row', class: classes[at] }, content)
        : h('td', { class: classes[at], 'data-label': column.title, 'data-group': column.group }, content);
    });
    const details = below?.(row.item);
    const more = details && h('tr', { class: 'more' }, h('td', { colspan: cells.length }, h('div', null, details)));
    return h(Fragment, { key: keyOf?.(row.item) }, h('tr', null, cells), more);
  });
  const toggle = showsAll ? `Show the first ${rowsAtFirst}` : `Show all ${formatCount(rows.length)}`;
  const more = rows.length > rowsAtFirst && quietButton(toggle, () => setShowsAll(!showsAll));
  const head = h('thead', null, groups.length > 1 && h('tr', { class: 'groups' }, groups), h('tr', null, headings));
  const grid = h('table', { 'aria-label': title }, head, h('tbody', null, lines));
  return h(
    'section',
    { class: 'card' },
    h('div', { class: 'title' }, h('h2', null, title), more),
    h('div', { class: 'scroll', tabindex: 0, role: 'group', 'aria-label': title }, grid),
    note && h('small', { class: 'footnote' }, note),
  );
}
