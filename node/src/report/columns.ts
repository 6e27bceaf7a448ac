import { sum } from '../lib/sum.ts';
import { perSecond, type Series, type Span } from './series.ts';

/** Adjacent periods that a chart draws as one point. */
export interface Column<Part extends Span> extends Span {
  readonly parts: readonly Part[];
}

/**
 * Joins adjacent periods until each column is at least `minWidthMs` wide, so that the size of a chart does not grow
 * with the length of the run. Periods on different sides of a gap are never joined.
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

/** Returns the value of a series over all periods of a column, or null if none of them has a measurement. */
export function valueOver<Part extends Span>(column: Column<Part>, { unit, measure }: Series<Part>): number | null {
  const values = column.parts.flatMap((part) => {
    const value = measure(part);
    if (value === null) return [];
    // A level is weighted by the length of its period, which gives its average over time.
    return [unit === 'level' ? (value * (part.toMs - part.fromMs)) / 1_000 : value];
  });
  if (values.length === 0) return null;
  // Percentiles cannot be averaged, so the column shows the highest.
  if (unit === 'time' || unit === 'peak') return values.reduce((most, value) => Math.max(most, value));
  const total = sum(values);
  return unit === 'percent' || unit === 'value' ? total / values.length : perSecond(total, column);
}
