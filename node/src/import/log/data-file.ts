import { formatCount } from '../../lib/text/format-number.ts';
import { planLimits } from '../../load/plan/limits.ts';
import { refuse } from '../reader.ts';
import type { AccessLog } from './access-log.ts';
import { isPiece, isTaken } from './fates.ts';
import { findRoutes, piecesRoute, type Route } from './routes.ts';
import { countUp, type Selection } from './selection.ts';
import { secondOf } from '../../lib/text/times.ts';

const pieceLength = 64 * 1024;
const shorterWindow = 'choose a shorter time with --from and --to';

/**
 * The bytes that are written as `\xHH`: those that nginx writes so, and those with which a path would look like a
 * template, or like a formula to a spreadsheet that splits at semicolons.
 */
const escapedByte = /["\\\x80-\xff]|\$(?=\{)|;(?=[=+@-])/g;

function cellOf(path: string): string {
  if (!/["\\\x80-\xff$;,]/.test(path)) return path;
  const text = path.replace(escapedByte, (byte) => `\\x${byte.charCodeAt(0).toString(16).toUpperCase()}`);
  return text.includes(',') ? `"${text}"` : text;
}

export interface DataFile {
  readonly bytes: number;
  /** The routes that have rows, in the order of their numbers. */
  readonly routes: readonly (Route & { readonly requests: number })[];
}

/** Writes the selected requests as CSV. Rejects with PLAN_INVALID if a plan could not use so many. */
export async function writeDataFile(
  log: AccessLog,
  { covers, window, sample, taken, pieces }: Selection,
  write: (piece: string) => Promise<void>,
  limits: { readonly rows: number; readonly csvBytes: number } = planLimits,
): Promise<DataFile> {
  if (taken > limits.rows)
    throw refuse(
      `the plan would have ${formatCount(taken)} requests, but the limit is ${formatCount(limits.rows)}; ${shorterWindow}`,
    );
  const routeOf = findRoutes(sample);
  const counts = new Map<Route, number>();
  let [piece, bytes] = [`time,route,status,path${pieces > 0 ? ',range' : ''}\n`, 0];
  async function flush(): Promise<void> {
    if ((bytes += piece.length) > limits.csvBytes)
      throw refuse(`the data file would have more than ${limits.csvBytes / 1024 ** 3} GiB; ${shorterWindow}`);
    await write(piece);
    piece = '';
  }
  let first: number | undefined;
  for (const request of log.requests('Writing the data file', window)) {
    const { fate } = request;
    if (!covers(request) || !isTaken(fate)) continue;
    const { timeMs, status, path } = request;
    const route = isPiece(fate, status) ? piecesRoute : routeOf(fate, path);
    countUp(counts, route);
    first ??= secondOf(timeMs);
    // Among times with fractions, the lines without would all come at the start of their second.
    const time = log.mayHaveEnds ? secondOf(timeMs) - first : Math.floor((timeMs - first * 1_000) / 100) / 10;
    // A log has the size of a piece, but not its place in the file.
    const range = route === piecesRoute ? `,0-${request.bytes - 1}` : pieces > 0 ? ',' : '';
    piece += `${time},${route.number},${status},${cellOf(path)}${range}\n`;
    if (piece.length >= pieceLength) await flush();
  }
  await flush();
  const routes = [...counts].map(([route, requests]) => ({ ...route, requests }));
  return { bytes, routes: routes.sort((a, b) => a.number - b.number) };
}
