import type { Scale } from './scales.ts';
import type { Span } from './series.ts';

/**
 * Shapes are drawn in a square of this size, which is stretched to the chart. Labels are placed in percent instead, so
 * a chart fits any width without a script, and its text keeps its size.
 */
export const size = 1_000;

export const xOf = (scale: Scale, value: number): number => Math.round(scale.at(value) * size);
export const yOf = (scale: Scale, value: number): number => Math.round((1 - scale.at(value)) * size);
export const percent = (share: number): string => `${Number((share * 100).toFixed(2))}%`;

/** A value over a span of time. The value is null if nothing was measured. */
export interface Point extends Span {
  readonly value: number | null;
  /** When the value was measured, if not in the middle of the span. */
  readonly atMs?: number;
}

const timeOf = ({ fromMs, toMs, atMs = (fromMs + toMs) / 2 }: Point): number => atMs;

/** Draws a line through the middle of each span. The line breaks at a missing value and at a gap between spans. */
export function linePath(points: readonly Point[], x: Scale, y: Scale): string {
  const joins = (a: Point | undefined, b: Point | undefined): boolean =>
    a?.value != null && b?.value != null && a.toMs === b.fromMs;
  const path = points.map((point, index) => {
    if (point.value === null) return '';
    const height = yOf(y, point.value);
    const start = joins(points[index - 1], point) ? '' : `M${xOf(x, point.fromMs)} ${height}`;
    const end = joins(point, points[index + 1]) ? '' : `H${xOf(x, point.toMs)}`;
    return `${start} ${xOf(x, timeOf(point))} ${height}${end}`;
  });
  return path.join('');
}

/** Draws a dot in the middle of each span that has a value. */
export function dotPath(points: readonly Point[], x: Scale, y: Scale): string {
  // A line without length has only its round caps, which stay round when the chart is stretched.
  const path = points.map((point) =>
    point.value !== null ? `M${xOf(x, timeOf(point))} ${yOf(y, point.value)}h.01` : '',
  );
  return path.join('');
}
