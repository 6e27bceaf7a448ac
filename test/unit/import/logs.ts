import { parse } from 'csv-parse/sync';
import { logSummary } from '../../../node/src/cli/import/log/log-summary.ts';
import { AccessLog } from '../../../node/src/import/log/access-log.ts';
import { type DataFile, writeDataFile } from '../../../node/src/import/log/data-file.ts';
import { logLimits } from '../../../node/src/import/log/entry.ts';
import { detectLayout } from '../../../node/src/import/log/layout.ts';
import { select } from '../../../node/src/import/log/selection.ts';
import { RequestSorter } from '../../../node/src/import/log/sorter.ts';
import type { ImportOptions } from '../../../node/src/import/reader.ts';
import { planLimits } from '../../../node/src/load/plan/limits.ts';

const isoTime = (second: number): string => new Date(Date.UTC(2026, 2, 14) + second * 1_000).toISOString();

/** A line in the combined format, some seconds after 2026-03-14T00:00+01:00. */
export function line(second: number, path: string, status = 200, method = 'GET'): string {
  const time = `${isoTime(second).slice(8, 10)}/Mar/2026:${isoTime(second).slice(11, 19)} +0100`;
  return `192.0.2.7 - account7 [${time}] "${method} ${path} HTTP/1.1" ${status} 12 "-" "curl/8"\n`;
}

export const many = (count: number, make: (n: number) => string): string =>
  Array.from({ length: count }, (_, n) => make(n)).join('');

let ids = 0;

/** An entry of Cloud Logging, some seconds after 2026-03-14T00:00Z. */
export const entry = (second: number, requestUrl: string, type = 'http_load_balancer', more: object = {}): object => ({
  httpRequest: { requestMethod: 'GET', requestUrl, status: 200, remoteIp: '192.0.2.7', ...more },
  insertId: `id${ids++}`,
  logName: 'projects/shop/logs/requests',
  resource: { type },
  timestamp: isoTime(second),
});

interface Conditions {
  readonly pieceLength?: number;
  readonly runBytes?: number;
  readonly limits?: object;
}

/** Imports a log in memory. Its files are called a.log, b.log and so on. */
export async function importLog(
  texts: string | readonly string[],
  options: ImportOptions = {},
  { pieceLength = 65_536, runBytes = 100_000, limits }: Conditions = {},
): Promise<{
  rows: readonly { time: string; path: string }[];
  paths: readonly string[];
  summary: string;
  routes: DataFile['routes'];
}> {
  let stored = Buffer.alloc(0);
  const scratch = {
    append: (bytes: Buffer) => void (stored = Buffer.concat([stored, bytes])),
    read: (bytes: Buffer, position: number) => void stored.copy(bytes, 0, position),
  };
  const log = new AccessLog(new RequestSorter(scratch, runBytes), options, () => undefined, {
    ...logLimits,
    ...limits,
  });
  for (const [number, text] of [texts].flat().entries()) {
    const name = `${String.fromCharCode(97 + number)}.log`;
    const file = { name, argument: name, isGzip: false };
    const splitter = log.addFile(file, detectLayout(text, file)!);
    for (let at = 0; at < text.length; at += pieceLength) splitter.push(text.slice(at, at + pieceLength));
    splitter.end();
  }
  const selection = select(log, options);
  let csv = '';
  const file = await writeDataFile(log, selection, (piece) => Promise.resolve(void (csv += piece)), {
    ...planLimits,
    ...limits,
  });
  const rows = parse<{ time: string; path: string }>(csv, { columns: true });
  const summary = logSummary(log, selection, file, { out: 'plan.yaml', data: 'plan.csv' }).join('\n');
  return { rows, paths: rows.map(({ path }) => path), summary, routes: file.routes };
}
