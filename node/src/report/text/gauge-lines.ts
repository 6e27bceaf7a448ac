import { type GaugedPart, gaugeTables } from '../tables/gauges.ts';
import { type Colors, type TextLines, wrap } from './layout.ts';
import { tableLines, withTitle } from './table.ts';
import { widthOf } from './width.ts';

/** Longer names are shortened, so that a table has room for several parts. */
const maxNameWidth = 32;

/** Returns how many of these stages or runs fit beside each other. */
export function partsPerTable(title: string, parts: readonly GaugedPart[], width: number): number {
  const [whole] = gaugeTables(title, parts, parts.length);
  if (whole === undefined) return 1;
  const [names, ...figures] = withTitle(whole).columns.map(
    (column, at) => 2 + Math.max(widthOf(column.title), ...whole.rows.map(({ cells }) => widthOf(cells[at]!))),
  );
  return Math.max(1, Math.floor((width - Math.min(maxNameWidth, names!)) / Math.max(...figures)));
}

/** Draws the gauges of stages or runs, in as many tables as the width requires. */
export const gaugeLines = (title: string, parts: readonly GaugedPart[], colors: Colors, width: number): TextLines =>
  gaugeTables(title, parts, partsPerTable(title, parts, width)).flatMap((table) => [
    ...tableLines(withTitle({ ...table, title }), colors, width),
    ...(table.note === null ? [] : wrap(table.note, width, '').map(colors.dim)),
  ]);
