import type { RunReport } from '../../load/result/schema/report.ts';
import { distanceBar, distanceKeys, distanceLegend, type DistanceRow, distanceRows } from '../content/distance.ts';
import { failedShareColumn, requestsColumn, roundTripColumns } from '../tables/requests.ts';
import { type Table, tableOf, timeColumns, titleColumn } from '../tables/table.ts';
import type { Colors, TextLines } from './layout.ts';
import { alignTable, tableLines } from './table.ts';
import { widthOf } from './width.ts';

const maxBarWidth = 40;

/** Returns the table of regions for a terminal. It has no rows unless several regions can be compared by round trip. */
export function compactRegionTable(report: RunReport): Table<DistanceRow> {
  const rows = distanceRows(report);
  const roundTrip = roundTripColumns(rows);
  const times = timeColumns(({ response }: DistanceRow) => response);
  return tableOf<DistanceRow>('Regions', roundTrip.length === 0 ? [] : rows, [
    titleColumn('Regions'),
    { ...requestsColumn, minWidth: 100 },
    failedShareColumn,
    ...roundTrip,
    ...times.filter(({ id }) => id === 'p50' || id === 'p95'),
  ]);
}

/** Returns the section "regions" of the text report, with bars if there is room for them. */
export function regionSection(report: RunReport, colors: Colors, width: number): TextLines {
  const table = compactRegionTable(report);
  if (table.rows.length === 0) return [];
  const [head = '', ...lines] = tableLines(table, colors, width);
  const room = Math.min(maxBarWidth, width - widthOf(alignTable(table, width)[0]!) - 2);
  const legend = [distanceLegend, distanceKeys[0]!].find((text) => text.length <= room);
  if (legend === undefined) return [head, ...lines];
  const withBars = lines.map((line, at) => `${line}  ${distanceBar(table.rows[at]!.item, room)}`.trimEnd());
  return [`${head}  ${colors.dim(legend)}`, ...withBars];
}
