import { type ParseResult, refused } from '../../../lib/text/units.ts';
import type { DataFormat } from '../plan.ts';
import { textOfData, utf8OfData } from './file-text.ts';
import { readJson } from './read-json.ts';
import {
  cellsProblem,
  columnsOf,
  type IndexedTable,
  packRow,
  type ReadTable,
  TableRows,
  textCell,
  withWholeRows,
} from './table.ts';
import { planLimits } from '../limits.ts';
import { declaredSeparator, chooseSeparator, misfitRow, unnamedCell, unnamedValue, csvProblems } from './csv-rules.ts';
import { otherFormatAdvice } from './json-objects.ts';

/** Indexes a large data file. The result may keep `bytes`. `isChecked` skips most checks for a known valid file. */
export function indexTable(
  bytes: Buffer,
  { format, encoding, columns }: DataFormat,
  isChecked = false,
  hasWholeRows = false,
): ParseResult<IndexedTable> {
  if (format === 'csv') {
    const utf8 = utf8OfData(bytes, encoding);
    return utf8.ok ? indexCsv(utf8.value, isChecked, columns) : utf8;
  }
  const text = textOfData(bytes, encoding);
  const read = text.ok ? readJson(text.value, format) : text;
  if (!read.ok) return read;
  const table = hasWholeRows ? withWholeRows(read.value) : read.value;
  const rows = new TableRows({ rows: table.rows.map(packRow) });
  return {
    ok: true,
    value: {
      columns: table.columns,
      rowCount: table.rows.length,
      gaps: read.value.gaps,
      row: (index) => rows.row(index),
    },
  };
}

/** Reads all rows of a small CSV file, by the rules of `indexCsv`. */
export function readCsv(text: string, names?: readonly string[]): ParseResult<ReadTable> {
  const indexed = indexCsv(Buffer.from(text), false, names, text);
  if (!indexed.ok) return indexed;
  const { columns, rowCount } = indexed.value;
  const tooMany = cellsProblem(rowCount, columns.length);
  if (tooMany !== null) return tooMany;
  return { ok: true, value: { columns, rows: Array.from({ length: rowCount }, (_row, at) => indexed.value.row(at)) } };
}

const [lineFeed, carriageReturn, quote] = [0x0a, 0x0d, 0x22];
/** The separator is detected in this many bytes at the start of a large file. */
const headBytes = 1024 * 1024;
/** A longer row is most likely the rest of the file after a stray quotation mark. */
const maxRowBytes = 16 * 1024 * 1024;

/**
 * Reads comma-separated values in UTF-8 as spreadsheets write them. The first row that is not empty names the columns,
 * unless their names are `given`. A first line such as `sep=;` sets the separator; otherwise it is the one that occurs
 * most often in the first row. Empty rows, and columns without name and values, are left out.
 *
 * It keeps only the bytes and the start of each row. With `isChecked`, most rows are indexed without being parsed.
 */
export function indexCsv(
  bytes: Buffer,
  isChecked = false,
  given?: readonly string[],
  head = bytes.toString('utf8', 0, headBytes),
): ParseResult<IndexedTable> {
  const firstLine = head.split(/[\r\n]/, 1)[0]!;
  const declared = declaredSeparator(firstLine);
  const chosen = chooseSeparator(head, declared, given);
  if (!chosen.ok) return chosen;
  const separator = chosen.value;
  const split = splitter(separator);
  let names = given ?? null;
  let starts = new Uint32Array(1024);
  let rowCount = 0;
  const add = (start: number): void => {
    if (rowCount === starts.length) starts = doubled(starts);
    starts[rowCount++] = start;
  };
  for (let start = declared === null ? 0 : Buffer.byteLength(firstLine), end; start < bytes.length; start = end + 1) {
    end = endOfRow(bytes, start);
    if (end === start) continue;
    if (isChecked && names !== null && beginsWithValue(bytes, start, separator)) {
      add(start);
      continue;
    }
    if (end - start > maxRowBytes)
      return refused(`has a row of more than 16 MiB in line ${lineAt(bytes, start)}; check its quotation marks`);
    const cells = split(bytes.toString('utf8', start, end));
    if (cells === null) return refused(otherFormatAdvice(head, 'csv') ?? csvProblems.strayQuote(lineAt(bytes, start)));
    if (cells.every((cell) => cell === '')) continue;
    if (names === null) {
      const columns = columnsOf(cells);
      if (!columns.ok) return columns;
      names = columns.value;
      continue;
    }
    const misfit = given ? misfitRow(cells, given, rowCount, () => lineAt(bytes, start)) : null;
    if (misfit !== null) return refused(misfit);
    const unnamed = unnamedCell(cells, names);
    if (unnamed !== -1) return refused(unnamedValue(lineAt(bytes, end), unnamed, rowCount, names));
    if (rowCount === planLimits.rows)
      return refused(`has more than ${planLimits.rows / 1e6} million rows; remove some`);
    add(start);
  }
  if (names === null) return refused(csvProblems.noHeader);
  if (rowCount === 0) return refused(given ? csvProblems.empty : csvProblems.noRows);
  const used = names.flatMap((name, index) => (name === '' ? [] : [index]));
  const row: IndexedTable['row'] = (index) => {
    const cells = split(bytes.toString('utf8', starts[index], endOfRow(bytes, starts[index]!)))!;
    return used.map((position) => textCell(cells[position] ?? ''));
  };
  return { ok: true, value: { columns: names.filter((name) => name !== ''), rowCount, row } };
}

/** Returns the position of the first line end outside of quotes, or the end of the file. */
function endOfRow(bytes: Buffer, start: number): number {
  let isQuoted = false;
  for (let at = start; at < bytes.length; at++) {
    const byte = bytes[at]!;
    if (byte > quote) continue;
    if (byte === quote) isQuoted = !isQuoted;
    else if (!isQuoted && (byte === lineFeed || byte === carriageReturn)) return at;
  }
  return bytes.length;
}

/** A quick test by the first character: true means that the row is not empty, and false that it must be parsed. */
function beginsWithValue(bytes: Buffer, start: number, separator: string): boolean {
  const first = bytes[bytes[start] === quote ? start + 1 : start]!;
  return first > quote && first < 0x80 && first !== separator.charCodeAt(0);
}

/** Returns a function that splits a row into its values, or returns null if a quotation mark is out of place. */
function splitter(separator: string): (row: string) => string[] | null {
  const escaped = `\\u${separator.charCodeAt(0).toString(16).padStart(4, '0')}`;
  const blank = `[^\\S${escaped}]`;
  // Like csv-parse, this reads `"" ""` as an empty value.
  const quoted = `"([^"]*(?:""[^"]*)*)"|""(?:${blank}+"\\s*")+`;
  const cell = new RegExp(`(?:${blank}*(?:${quoted})${blank}*|([^"${escaped}]*))(${escaped}|$)`, 'y');
  return (row) => {
    if (!row.includes('"')) return row.split(separator).map((text) => text.trim());
    const cells: string[] = [];
    cell.lastIndex = 0;
    for (let match = cell.exec(row); match !== null; match = cell.exec(row)) {
      cells.push(match[2]?.trim() ?? (match[1] ?? '').replaceAll('""', '"').replace(/\r\n?/g, '\n'));
      if (match[3] === '') return cells;
    }
    return null;
  };
}

function lineAt(bytes: Buffer, position: number): number {
  let line = 1;
  for (let at = 0; at < position; at++)
    if (bytes[at] === lineFeed || (bytes[at] === carriageReturn && bytes[at + 1] !== lineFeed)) line++;
  return line;
}

function doubled(numbers: Uint32Array): Uint32Array<ArrayBuffer> {
  const longer = new Uint32Array(2 * numbers.length);
  longer.set(numbers);
  return longer;
}
