import { createHash } from 'node:crypto';
import { closeSync, openSync, readFileSync, readSync } from 'node:fs';
import { planLimits } from '../plan/limits.ts';
import { type IndexedTable, indexTable } from '../plan/rows.ts';
import type { FileSummary, TableReading } from '../plan/plan-files.ts';
import { readRowTimes } from '../plan/row-times.ts';

/**
 * Hashes a large file, and reads it as test data in each of the data formats. This blocks the thread for seconds, so a
 * node calls it through summary-worker.ts. Throws if the file cannot be read.
 */
export function summarizeFile(location: string, formats: readonly TableReading[]): FileSummary {
  const hash = createHash('sha256');
  if (formats.length > 0) {
    const content = readFileSync(location);
    const tables = formats.map((format): FileSummary['tables'][number] => {
      const read = indexTable(content, format);
      if (!read.ok) return { ...format, read };
      const { columns, rowCount } = read.value;
      const timeColumn = columns.find((name) => name === format.timeColumn);
      const times = timeColumn !== undefined && readRowTimes(read.value, timeColumn);
      return { ...format, read: { ok: true, value: { columns, rowCount } }, ...times, top: topOf(read.value) };
    });
    return { bytes: content.length, sha256: hash.update(content).digest('hex'), tables };
  }
  const file = openSync(location, 'r');
  try {
    const piece = Buffer.allocUnsafe(1024 * 1024);
    let bytes = 0;
    for (let length; (length = readSync(file, piece)) > 0; bytes += length) hash.update(piece.subarray(0, length));
    return { bytes, sha256: hash.digest('hex'), tables: [] };
  } finally {
    closeSync(file);
  }
}

/** The beginning of a value shows its type. */
const maxCellLength = 200;

function topOf(table: IndexedTable): FileSummary['tables'][number]['top'] {
  const rows = Array.from({ length: Math.min(table.rowCount, planLimits.sampledRows) }, (_, at) =>
    table.row(at).map(({ text, isJson }) => ({ text: text.slice(0, maxCellLength), isJson })),
  );
  return { rows, ...(table.gaps && { gaps: table.gaps }) };
}
