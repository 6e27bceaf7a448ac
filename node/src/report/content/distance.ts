import { formatMs } from '../../lib/text/format-number.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import type { Color } from '../series-colors.ts';
import { requestsOfRegion, type RequestRow, roundTripColumns } from '../tables/requests.ts';
import { figure, type Table, tableOf, titleColumn } from '../tables/table.ts';
import { formatTime, timesText } from './figures.ts';

/** Tells distance from slowness. Every medium draws the regions side by side, as bars on one scale. */

export const distanceParts = [
  { name: 'round trip', color: 'teal', glyph: '░' },
  { name: 'rest of p50', color: 'blue', glyph: '█' },
] as const satisfies readonly { name: string; color: Color; glyph: string }[];

export interface DistanceRow extends RequestRow {
  /** What the median has beyond one round trip. Null if either is unknown. */
  readonly restMs: number | null;
  /** The lengths of `distanceParts`, as shares of the longest bar. */
  readonly shares: readonly [number, number];
}

/** Returns a row for each region, or none if the run has only one. */
export function distanceRows({ regions }: RunReport): readonly DistanceRow[] {
  const rows = (regions.length > 1 ? regions : []).map((each) => {
    const requests = requestsOfRegion(each);
    const { response, roundTripMs } = requests;
    // A median among unanswered requests is no response time, and its bar would dwarf all others.
    const isKnown = roundTripMs !== undefined && response?.count && !response.atLeast?.includes('p50');
    return { ...requests, title: each.region, restMs: isKnown ? Math.max(0, response.p50 - roundTripMs) : null };
  });
  const longestMs = Math.max(0, ...rows.map(({ roundTripMs = 0, restMs }) => roundTripMs + (restMs ?? 0))) || 1;
  return rows.map((row) => ({ ...row, shares: [(row.roundTripMs ?? 0) / longestMs, (row.restMs ?? 0) / longestMs] }));
}

/** Has no rows unless there are several regions, and a round trip was measured. */
export function distanceTable(report: RunReport): Table<DistanceRow> {
  const rows = distanceRows(report);
  const roundTrip = roundTripColumns(rows);
  return tableOf<DistanceRow>(
    'Distance to the target',
    roundTrip.length === 0 ? [] : rows,
    [
      titleColumn('Region'),
      ...roundTrip,
      figure('Rest', ({ restMs }) => (restMs === null ? '-' : formatMs(restMs))),
      figure('p50', ({ response }) => formatTime(response, 'p50')),
    ],
    'The round trip is the fastest TCP handshake with the target. The rest of the median is the time of the server, ' +
      'plus further round trips for new connections, redirects and large bodies.',
  );
}

/** Returns the parts of a bar. `x` and `width` are SVG percentages. */
export function distanceSegments({ shares }: DistanceRow): readonly { color: Color; x: string; width: string }[] {
  const percent = (share: number): string => `${(100 * share).toFixed(2)}%`;
  return distanceParts.map(({ color }, at) => ({ color, x: percent(at * shares[0]), width: percent(shares[at]!) }));
}

/** Draws a bar of characters. The longest bar has `columns` of them. */
export function distanceBar({ shares: [network, rest] }: DistanceRow, columns: number): string {
  const [first, second] = distanceParts;
  return ''
    .padEnd(Math.round(network * columns), first.glyph)
    .padEnd(Math.round((network + rest) * columns), second.glyph);
}

export const distanceKeys = distanceParts.map(({ glyph, name }) => `${glyph} ${name}`);
export const distanceLegend = distanceKeys.join('  ');

/** Returns a line for each region, for a format without tables. */
export const distanceLines = (report: RunReport): readonly string[] =>
  distanceRows(report).flatMap(({ title, roundTripMs, response }) =>
    roundTripMs === undefined || !response?.count
      ? []
      : [`region ${title}: round trip ${formatMs(roundTripMs)}; response time: ${timesText(response)}`],
  );
