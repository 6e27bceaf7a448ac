export interface Span {
  readonly fromMs: number;
  readonly toMs: number;
}

/** Adjacent periods that a chart draws as one. */
export interface Column<Part extends Span> extends Span {
  readonly parts: readonly Part[];
}

/**
 * Joins adjacent periods until each column is at least `minWidthMs` wide, so that the size of a chart does not grow with
 * the length of the run. Periods on different sides of a gap are never joined.
 */
export function columnsOf<Part extends Span>(periods: readonly Part[], minWidthMs: number): readonly Column<Part>[] {
  const columns: { fromMs: number; toMs: number; parts: Part[] }[] = [];
  for (const period of periods) {
    const last = columns.at(-1);
    if (last?.toMs === period.fromMs && last.toMs - last.fromMs < minWidthMs) {
      last.toMs = period.toMs;
      last.parts.push(period);
    } else if (period.toMs > period.fromMs) columns.push({ fromMs: period.fromMs, toMs: period.toMs, parts: [period] });
  }
  return columns;
}

/** Returns the rate of something that each period counts. */
export function perSecond<Part extends Span>(column: Column<Part>, count: (part: Part) => number): number {
  return (column.parts.reduce((sum, part) => sum + count(part), 0) * 1_000) / (column.toMs - column.fromMs);
}

/** Returns the average over time of a level, such as the requests that are waiting. */
export function average<Part extends Span>(column: Column<Part>, level: (part: Part) => number): number {
  return perSecond(column, (part) => (level(part) * (part.toMs - part.fromMs)) / 1_000);
}
