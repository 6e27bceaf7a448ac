import type { DataFormat } from '../plan.ts';
import type { ParseResult } from '../values/units.ts';
import { decodeText, toUtf8 } from './decode-text.ts';
import { indexCsv } from './index-csv.ts';
import { readJson } from './read-json.ts';
import { type IndexedTable, packTable, TableRows } from './table.ts';

/** Reads a large data file. The result may keep `bytes`. It is faster if the file has passed this before. */
export function indexTable(
  bytes: Buffer,
  { format, encoding }: DataFormat,
  isChecked = false,
): ParseResult<IndexedTable> {
  if (format === 'csv') {
    const utf8 = toUtf8(bytes, encoding);
    return utf8.ok ? indexCsv(utf8.value, isChecked) : utf8;
  }
  const text = decodeText(bytes, encoding);
  const read = text.ok ? readJson(text.value) : text;
  if (!read.ok) return read;
  const table = packTable('', read.value);
  const rows = new TableRows(table);
  return { ok: true, value: { columns: table.columns, rowCount: table.rowCount, row: (index) => rows.row(index) } };
}
