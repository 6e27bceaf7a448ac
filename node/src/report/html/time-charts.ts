import type { Markup } from '../../lib/escape/markup.ts';
import { sumBy } from '../../lib/sum.ts';
import { errorsByCount } from '../../load/figures/errors.ts';
import type { Period, StepReport } from '../../load/result/schema/report.ts';
import { hasResponses, isSparse } from '../series-choice.ts';
import { clockTime, formatMs, formatRate } from '../../lib/text/format-number.ts';
import { boxes, chart, dots, line, type Mark, sparkline, type Tip, type Chart } from './chart.ts';
import { type Point, xOf, yOf } from '../paths.ts';
import { type Column, columnsOf, valueOver } from '../columns.ts';
import { countLabel, highest, linearScale, logScale, type Scale, timeScale } from '../scales.ts';
import {
  errorSeries,
  isSigned,
  signedText,
  percentileSeries,
  series,
  type Series,
  type Span,
  shortMs,
} from '../series.ts';
import type { Limit } from '../limits.ts';
import type { MetricChart } from '../metric-charts.ts';

/** The horizontal axis that all charts over time share, so that they line up. */
export interface TimeAxis {
  readonly endMs: number;
  /** No iterations start after this. */
  readonly loadEndMs: number;
  readonly marks: readonly Mark[];
  readonly stalls: readonly Span[];
  /** Small charts have fewer points and no tooltips. */
  readonly isSmall?: boolean;
}

function columnsOn<Part extends Span>(axis: TimeAxis, periods: readonly Part[]): readonly Column<Part>[] {
  return columnsOf(periods, axis.endMs / (axis.isSmall === true ? 100 : 720));
}

/** With more tooltips than this, each would be too narrow to point at. */
const tipColumns = 150;

interface LineOptions<Part> extends Pick<Chart, 'note' | 'lanes' | 'limits'> {
  /** Drawn only if it ever exceeds 0. */
  readonly optional?: Series<Part>;
  /** Keeps even a wide range of times on a linear axis. */
  readonly isLinear?: boolean;
}

/** Draws a line for each series, or points if it is sparse. The unit of the first chooses the axis. */
export function lineChart<Part extends Span>(
  axis: TimeAxis,
  periods: readonly Part[],
  title: string,
  required: readonly Series<Part>[],
  { optional, isLinear, ...options }: LineOptions<Part> = {},
): Markup {
  const columns = columnsOn(axis, periods);
  const valuesOf = (each: Series<Part>): readonly number[] =>
    columns.flatMap((column) => valueOver(column, each) ?? []);
  const all = optional && highest(valuesOf(optional)) > 0 ? [...required, optional] : required;
  const values = [...all.flatMap(valuesOf), ...(options.limits ?? []).flatMap(({ value }) => value ?? [])];
  const x = timeScale(axis.endMs);
  const y = isLinear ? linearScale(highest(values), shortMs) : scaleOf(all[0]!.unit, values);
  // The first series is the most important, so it is drawn on top, below only the failures that it would hide.
  const shapes = [...required.toReversed(), ...all.slice(required.length)].map((each) => {
    const points = pointsOf(columns, each);
    if (!isSparse(periods, each)) return line(points, x, y, each.color);
    return dots(
      points.filter(({ value }) => value !== 0 || isSigned(each)),
      x,
      y,
      each.color,
    );
  });
  const tips = axis.isSmall === true ? [] : tipsOf(axis, periods, all);
  return chart({ title, ...options, ...axis, x, y, shapes, legend: legendOf(all), tips });
}

const pointsOf = <Part extends Span>(columns: readonly Column<Part>[], each: Series<Part>): readonly Point[] =>
  columns.map((column) => ({ ...column, value: valueOver(column, each) }));

const legendOf = (all: readonly Series<never>[]): NonNullable<Chart['legend']> =>
  all.map(({ shortName: name, color }) => ({ name, color }));

/** Uses a logarithmic axis for a wide range of times, where one slow response would flatten all other lines. */
function scaleOf(unit: Series['unit'], values: readonly number[]): Scale {
  const most = highest(values);
  const least = values.reduce((low, value) => Math.min(low, value), most);
  // A server may report a timing of 0, which a logarithmic axis does not have.
  if (unit === 'time') return most > least * 20 ? logScale(least || most / 1e4, most) : linearScale(most, shortMs);
  // The margin of the axis must not take it beyond 100 %.
  if (unit === 'percent') return linearScale(Math.min(most, 96), (value) => `${countLabel(value)} %`);
  return linearScale(most, countLabel, Math.min(0, least));
}

function tipsOf<Part extends Span>(
  axis: TimeAxis,
  periods: readonly Part[],
  all: readonly Series<Part>[],
): readonly Tip[] {
  const isTime = all[0]?.unit === 'time';
  const format = isTime ? formatMs : (rate: number) => (rate > 0 && rate < 0.1 ? '<0.1' : formatRate(rate));
  return columnsOf(periods, axis.endMs / tipColumns).flatMap((column) => {
    const values = all.flatMap((each) => {
      const value = valueOver(column, each);
      const isBound = column.parts.some((part) => each.isLowerBound?.(part));
      return value === null
        ? []
        : [`${each.shortName} ${isBound ? '≥ ' : ''}${isSigned(each) ? signedText(each, value) : format(value)}`];
    });
    const isHighest = isTime && column.parts.length > 1;
    const text = `${clockTime(column.fromMs)} to ${clockTime(column.toMs)}: ${isHighest ? 'highest ' : ''}${values.join(', ')}`;
    return values.length === 0 ? [] : [{ from: column.fromMs, to: column.toMs, text }];
  });
}

export const requestChart = (axis: TimeAxis, periods: readonly Period[]): Markup =>
  lineChart(axis, periods, 'Requests per second', [series.requests], { optional: series.failed });

/** Of fewer responses, p95 and p99 are the slowest one. */
const minForPercentiles = 20;

export function responseChart(axis: TimeAxis, periods: readonly Period[], limits: readonly Limit[]): Markup {
  const hasMany = periods.some(({ response }) => response.count >= minForPercentiles);
  const names = hasMany ? (['p50', 'p95', 'p99', 'max'] as const) : (['p50', 'max'] as const);
  return lineChart(axis, periods, 'Response time', names.map(percentileSeries), { limits });
}

export const metricChart = (axis: TimeAxis, { title, periods, lines, ...options }: MetricChart): Markup =>
  lineChart(axis, periods, title, lines, options);

/** Draws p95 over time for a row of a table, from 0 to its own highest value. Returns null without responses. */
export function responseSparkline({ endMs }: TimeAxis, periods: readonly Period[]): Markup | null {
  if (!hasResponses(periods)) return null;
  const p95 = percentileSeries('p95');
  const points = pointsOf(columnsOf(periods, endMs / 32), p95);
  const y = linearScale(highest(points.map(({ value }) => value ?? 0)), shortMs);
  const x = timeScale(endMs);
  return sparkline(isSparse(periods, p95) ? dots(points, x, y, p95.color, 2.5) : line(points, x, y, p95.color));
}

/** Stacks the errors by cause. */
export function errorChart(axis: TimeAxis, periods: readonly Period[], errors: StepReport['errors']): Markup {
  const causes = errorsByCount(errors).map(([cause]) => ({
    ...errorSeries(cause),
    // A period without this cause gets neither a box nor an entry in the tooltip.
    measure: (period: Period) => period.errors[cause] || null,
  }));
  const columns = columnsOn(axis, periods);
  const stacked = (column: Column<Period>, count: number): number =>
    sumBy(causes.slice(0, count), (each) => valueOver(column, each) ?? 0);
  const x = timeScale(axis.endMs);
  const y = linearScale(highest(columns.map((column) => stacked(column, causes.length))), countLabel);
  const shapes = causes.map((each, index) => {
    const filled = columns.filter((column) => valueOver(column, each) !== null);
    const layer = filled.map((column) => ({
      left: xOf(x, column.fromMs),
      right: xOf(x, column.toMs),
      bottom: yOf(y, stacked(column, index)),
      top: yOf(y, stacked(column, index + 1)),
    }));
    return boxes(layer, each.color);
  });
  const tips = tipsOf(axis, periods, causes);
  return chart({ title: 'Errors per second', ...axis, x, y, shapes, legend: legendOf(causes), tips });
}
