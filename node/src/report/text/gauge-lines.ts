import { type GaugedPart, gaugeTables } from '../tables/gauges.ts';
import { type Colors, type TextLines, wrap } from './layout.ts';
import { tableLines, withTitle } from './table.ts';
import { widthOf } from './width.ts';

/** Longer names are shortened, so that a table has room for several parts. */
const maxNameWidth = 32;

/** Draws the gauges of stages or runs, in as many tables as the width requires. */
export function gaugeLines(
  title: string,
  parts: readonly GaugedPart[],
  colors: Colors,
  width: number,
  hasNote: boolean,
): TextLines {
  const [whole] = gaugeTables(title, parts, parts.length);
  if (whole === undefined) return [];
  const [names, ...figures] = withTitle(whole).columns.map(
    (column, at) => 2 + Math.max(widthOf(column.title), ...whole.rows.map(({ cells }) => widthOf(cells[at]!))),
  );
  const perTable = Math.max(1, Math.floor((width - Math.min(maxNameWidth, names!)) / Math.max(...figures)));
  return [
    ...gaugeTables(title, parts, perTable).flatMap((table) =>
      tableLines(withTitle({ ...table, title }), colors, width),
    ),
    ...(hasNote ? wrap(whole.note!, width, '').map(colors.dim) : []),
  ];
}
