import { clockTime, formatCount, formatGauge, formatRate } from '../../lib/text/format-number.ts';
import { formatBound } from '../../load/figures/times.ts';
import { columnsOf, valueOver } from '../columns.ts';
import type { Limit } from '../limits.ts';
import type { Point } from '../paths.ts';
import type { Color } from '../series-colors.ts';
import type { Series, Span } from '../series.ts';

/** The chart under the verdict of a run or a comparison: panels on one time axis, with labels above them. */
export interface Picture extends Span {
  readonly title: string;
  readonly panels: readonly Panel[];
  readonly labels: readonly Label[];
  readonly bands: readonly Band[];
  readonly note?: string;
}

export interface Panel {
  /** The title of a gauge and the names of its traces may contain what users or the target wrote. */
  readonly title: string;
  readonly unit: 'count' | 'level' | 'time' | 'gauge';
  readonly traces: readonly Trace[];
  readonly limits?: readonly Limit[];
  readonly remark?: string;
}

/** The values of one series. */
export interface Trace {
  readonly name: string;
  readonly color: Color;
  /** Tells traces apart without colours. The load is `dashed`, and a `stacked` trace lies on the `area` before it. */
  readonly look: 'area' | 'stacked' | 'bold' | 'thin' | 'dashed' | 'dotted';
  /** Drawn as single points, because a line would suggest a trend that was not measured. */
  readonly isSparse?: boolean;
  readonly points: readonly (Point & { readonly isLowerBound?: boolean })[];
}

/** A shaded part of the run, or a vertical line if it has no length. */
export interface Band extends Span {
  /** Explains the band in the legend, if no label does. */
  readonly name?: string;
  readonly color: Color;
}

/** A few words about a finding or an event, which stand above its time. They may contain what users wrote. */
export interface Label extends Band {
  readonly text: string;
  /** The whole sentence. */
  readonly tip: string;
}

/** Measures a count or a level in columns that are at least `widthMs` wide. */
export function traceOf<Part extends Span>(
  periods: readonly Part[],
  widthMs: number,
  each: Series<Part>,
  look: Trace['look'],
): Trace {
  const points = columnsOf(periods, widthMs).map((column) => ({
    fromMs: column.fromMs,
    toMs: column.toMs,
    value: valueOver(column, each),
  }));
  return { name: each.shortName, color: each.color, look, points };
}

export const covers = ({ fromMs, toMs }: Span, atMs: number): boolean => fromMs <= atMs && atMs < toMs;
export const middleOf = ({ fromMs, toMs }: Span): number => (fromMs + toMs) / 2;
export const spanText = ({ fromMs, toMs }: Span): string => `${clockTime(fromMs)} to ${clockTime(toMs)}`;

/** Lists the periods whose values a reader can ask for. In a comparison, these are the periods of the longer run. */
export function periodsOf({ panels }: Picture): readonly Span[] {
  const all = panels.flatMap(({ traces }) => traces.map(({ points }) => points));
  const endOf = (points: readonly Span[]): number => points.at(-1)?.toMs ?? 0;
  return all.sort((one, other) => endOf(other) - endOf(one) || other.length - one.length)[0] ?? [];
}

/** Formats the value of a trace in one of the `periodsOf` its picture. Returns null if it has none. */
export function valueText({ unit }: Panel, { points }: Trace, period: Span): string | null {
  const { value = null, isLowerBound } = points.find((point) => covers(point, middleOf(period))) ?? {};
  if (value === null) return null;
  if (unit === 'time') return formatBound(value, isLowerBound);
  if (unit === 'gauge') return formatGauge(value);
  if (unit === 'level') return formatCount(value);
  return value > 0 && value < 0.1 ? '<0.1' : formatRate(value);
}
