import { capitalized } from '../../lib/text/format-number.ts';
import type { TimeName, Times } from '../../load/figures/times.ts';
import { formatTime } from '../content/figures.ts';

/**
 * A table of plain text. This folder defines the tables, and each medium has one renderer for them: text/table.ts,
 * html/table.ts, markdown/markdown-blocks.ts and web/run/table.ts.
 */
export interface Table<Item = unknown> {
  readonly title: string;
  readonly columns: readonly Heading[];
  readonly rows: readonly Row<Item>[];
  /** An explanation to show below the table. */
  readonly note: string | null;
}

/** Sentences under a title. The sentences may contain what users wrote, unlike any title or the note of a table. */
export interface List {
  readonly title: string;
  readonly items: readonly string[];
}

/** Names the columns that a renderer hides, or draws in its own way. */
export type ColumnId =
  | TimeName
  | 'min'
  | 'values'
  | 'range'
  | 'name'
  | 'step'
  | 'waiting'
  | 'state'
  | 'part'
  | 'started'
  | 'outcome'
  | 'requests'
  | 'share'
  | 'failed';

export interface Heading {
  readonly id?: ColumnId;
  readonly title: string;
  /** A `text` may contain what users wrote. A `figure` never does, and is aligned to the right. */
  readonly kind: 'text' | 'figure';
  /** The live page shows this heading above all adjacent columns that share it. */
  readonly group?: string;
  /** Prevents line breaks, for example in ids that people copy. */
  readonly isUnbroken?: boolean;
  /** A terminal that is narrower than this many characters omits the column. */
  readonly minWidth?: number;
}

export type Tone = 'good' | 'warning' | 'bad' | null;

export interface Column<Item> extends Heading {
  readonly cell: (item: Item) => string;
  readonly tone?: (item: Item) => Tone;
  /** The number by which the column sorts. Null if the cell has none. */
  readonly value?: (item: Item) => number | null;
  /** The address to which a cell links, if any. It must be safe to open. */
  readonly link?: (item: Item) => string | null;
}

export interface Row<Item = unknown> {
  readonly item: Item;
  readonly cells: readonly string[];
  readonly tones: readonly Tone[];
  readonly values?: readonly (number | null)[];
  readonly links?: readonly (string | null)[];
}

/** Builds a table with one row for each item. */
export function tableOf<Item>(
  title: string,
  items: readonly Item[],
  columns: readonly Column<Item>[],
  note: string | null = null,
): Table<Item> {
  const rows = items.map((item) => ({
    item,
    cells: columns.map(({ cell }) => cell(item)),
    tones: columns.map(({ tone }) => tone?.(item) ?? null),
    values: columns.map(({ value }) => value?.(item) ?? null),
    links: columns.map(({ link }) => link?.(item) ?? null),
  }));
  return { title, columns, rows, note };
}

/** Returns the table without the column that has this id, if it has one. */
export function withoutColumn(table: Table, id: ColumnId): Table {
  const kept = <Each>(all: readonly Each[]): Each[] => all.filter((_, index) => table.columns[index]!.id !== id);
  const rows = table.rows.map(({ item, cells, tones, links = [] }) => ({
    item,
    cells: kept(cells),
    tones: kept(tones),
    links: kept(links),
  }));
  return { ...table, columns: kept(table.columns), rows };
}

const columnOfKind =
  (kind: Heading['kind']) =>
  <Item>(title: string, cell: (item: Item) => string, options: NoInfer<Partial<Column<Item>>> = {}): Column<Item> => ({
    title,
    kind,
    cell,
    ...options,
  });

export const text = columnOfKind('text');
export const figure = columnOfKind('figure');

/** Returns the first column of a table whose items have a title. */
export const titleColumn = (heading: string): Column<{ readonly title: string }> =>
  text(heading, ({ title }) => title, { id: 'name' });

export const stepColumn: Column<{ readonly title: string }> = { ...titleColumn('Step'), id: 'step' };

export const badIfFailed = ({ failed }: { readonly failed: number }): Tone => (failed > 0 ? 'bad' : null);

export const timeValue = (times: Times | null, name: TimeName): number | null => (times?.count ? times[name] : null);

/** Returns the columns Mean, p50, p90, p95, p99 and Max. */
export function timeColumns<Item>(timesOf: (item: Item) => Times | null): readonly Column<Item>[] {
  return (['mean', 'p50', 'p90', 'p95', 'p99', 'max'] as const).map((name) =>
    figure(name.startsWith('p') ? name : capitalized(name), (item) => formatTime(timesOf(item), name), {
      id: name,
      value: (item) => timeValue(timesOf(item), name),
    }),
  );
}

/** Applies columns to a part of each item. If an item lacks that part, its cells show a dash. */
export function columnsOfPart<Item, Part>(
  partOf: (item: Item) => Part | null | undefined,
  columns: readonly Column<Part>[],
): readonly Column<Item>[] {
  return columns.map(({ cell, tone, value, link: _link, ...heading }) => ({
    ...heading,
    cell: (item) => (partOf(item) == null ? '-' : cell(partOf(item)!)),
    tone: (item) => (partOf(item) == null ? null : (tone?.(partOf(item)!) ?? null)),
    value: (item) => (partOf(item) == null ? null : (value?.(partOf(item)!) ?? null)),
  }));
}

export const inGroup = <Item>(group: string, columns: readonly Column<Item>[]): readonly Column<Item>[] =>
  columns.map((column) => ({ ...column, group }));
