import { pack, unpack } from '../../../lib/packed.ts';
import { clipWord } from '../../../lib/text/clip.ts';
import { type ParseFailure, type ParseResult, refused } from '../../../lib/text/units.ts';
import type { DataTable, Plan } from '../plan.ts';
import { planLimits } from '../limits.ts';
import { isVariableName } from '../../syntax/template.ts';
import type { Value } from '../../syntax/expression/values.ts';
import type { Subject } from '../warning.ts';

export type Cell = Pick<Value, 'text' | 'isJson'>;

const emptyCell: Cell = { text: '', isJson: false };

/** All empty cells are one object, because a small file with short rows may have millions of them. */
export const textCell = (text: string): Cell => (text === '' ? emptyCell : { text, isJson: false });

/** A table with its rows as they were read. */
export interface ReadTable {
  readonly columns: readonly string[];
  readonly rows: readonly (readonly Cell[])[];
  /** These two are present if the rows are objects. `wholeRow` returns an object as JSON. */
  readonly gaps?: Gaps;
  readonly wholeRow?: (index: number) => Cell;
}

/** For each column that some objects lack, the first such row, counted from 1. */
export type Gaps = ReadonlyMap<string, number>;

export const gapsIn = (objects: readonly object[], keys: readonly string[], columns: readonly string[]): Gaps =>
  new Map(
    keys
      .map((key, at) => [columns[at]!, objects.findIndex((each) => !Object.hasOwn(each, key)) + 1] as const)
      .filter(([, row]) => row > 0),
  );

/** Adds the whole object to each row, as a cell after those of the columns. */
export const withWholeRows = ({ columns, rows, wholeRow }: ReadTable): ReadTable => ({
  columns,
  rows: rows.map((row, index) => [...row, wholeRow!(index)]),
});

/** A table whose rows become values only when they are used. */
export interface IndexedTable {
  readonly columns: readonly string[];
  readonly rowCount: number;
  readonly gaps?: Gaps | undefined;
  row(index: number): readonly Cell[];
}

const escapes: Readonly<Record<string, string>> = { '\\': '\\\\', '\t': '\\t', '\n': '\\n' };
/** The rows of a table up to this size are used again and again, so each is unpacked only once. */
const maxCachedRows = 1_000;
const jsonMark = '\\j';

/**
 * Packs a table for sending to the generators: one line for each row, with tabs between the cells, compressed. Every
 * message and log entry then handles a single text instead of a million values.
 */
export function packTable(name: string, { columns, rows }: ReadTable): DataTable {
  const lines = rows.map(packRow);
  return { name, columns, rowCount: rows.length, rows: pack(Buffer.from(lines.join('\n'))) };
}

export const packRow = (row: readonly Cell[]): string => row.map(packCell).join('\t');

const packCell = ({ text, isJson }: Cell): string =>
  (isJson ? jsonMark : '') + (text && text.replace(/[\\\t\n]/g, (character) => escapes[character]!));

/** Reads single rows of a packed table. */
export class TableRows {
  readonly #lines: readonly string[];
  readonly #unpacked: (readonly Cell[] | undefined)[] = [];

  /** Also takes the lines of `packRow`, for a table that does not travel. */
  constructor({ rows }: DataTable | { readonly rows: readonly string[] }) {
    this.#lines = typeof rows === 'string' ? unpack(rows).toString().split('\n') : rows;
  }

  row(index: number): readonly Cell[] {
    const cells = this.#unpacked[index] ?? this.#lines[index]!.split('\t').map(unpackCell);
    if (this.#lines.length <= maxCachedRows) this.#unpacked[index] = cells;
    return cells;
  }
}

function unpackCell(packed: string): Cell {
  if (!packed.includes('\\')) return { text: packed, isJson: false };
  const isJson = packed.startsWith(jsonMark);
  const text = (isJson ? packed.slice(jsonMark.length) : packed).replace(/\\(.)/g, (_all, character: string) =>
    character === 't' ? '\t' : character === 'n' ? '\n' : character,
  );
  return { text, isJson };
}

/** Converts column names to variable names. A column without a name keeps its empty name. */
export function columnsOf(names: readonly string[]): ParseResult<readonly string[]> {
  if (names.length > planLimits.columns) return refused(`has more than ${planLimits.columns} columns; remove some`);
  const columns = names.map((name) => variableName(name.trim()));
  const twice = columns.find((name, index) => name !== '' && columns.indexOf(name) !== index);
  if (twice !== undefined) return refused(`has two columns for \${${clipWord(twice)}}; rename one of them`);
  return columns.every((name) => name === '') ? refused('has no column names') : { ok: true, value: columns };
}

/**
 * Like `columnsOf`, for the keys of objects, which a user cannot rename if whole rows are sent. Keys that would share a
 * column get a number, unless they are spelled like that column: `@id` beside `_id` becomes `_id_1`.
 */
export function columnsOfKeys(keys: readonly string[]): ParseResult<readonly string[]> {
  if (keys.length > planLimits.columns) return columnsOf(keys);
  const names = keys.map((key) => variableName(key.trim()));
  const taken = new Set(names);
  return columnsOf(
    names.map((name, at) => {
      if (name === '' || name === keys[at] || names.indexOf(name) === names.lastIndexOf(name)) return name;
      let number = 1;
      while (taken.has(`${name}_${number}`)) number++;
      taken.add(`${name}_${number}`);
      return `${name}_${number}`;
    }),
  );
}

/** Refuses a table with too many cells. Short rows are padded, so even a small file could exhaust the memory. */
export function cellsProblem(rows: number, columns: number): ParseFailure | null {
  if (rows * columns <= planLimits.cells) return null;
  return refused(
    `has more than ${planLimits.cells / 1e6} million values, counting the empty ones; remove rows or columns`,
  );
}

/** `First name` becomes `First_name`. */
export function variableName(name: string): string {
  if (name === '' || isVariableName(name)) return name;
  const plain = name.replace(/[^A-Za-z0-9_-]+/g, '_');
  return isVariableName(plain) ? plain : `_${plain}`;
}

/** Names a table by the first set that has it, or else by its file. */
export function tableSubject({ sets, tables }: Plan, table: DataTable): Subject {
  const set = sets?.find((each) => tables![each.table] === table);
  return set ? `set:${set.name}` : `file:${table.name}`;
}
