import type { Markup } from '../../lib/escape/markup.ts';
import type { Period, RunPeriod, RunReport, StepReport } from '../../load/result/schema/report.ts';
import { type Color, colorOfCause, seriesColors } from '../series-colors.ts';
import { formatMs, formatRate, formatRunTime } from '../../lib/text/format-number.ts';
import { errorsByCount } from '../../load/judge/findings/errors.ts';
import { isLowerBound } from '../../load/result/times.ts';
import { boxes, chart, line, type Mark, sparkline, type Tip, xOf, yOf } from './chart.ts';
import { average, type Column, columnsOf, perSecond, type Span } from './columns.ts';
import { countLabel, highest, linearScale, logScale, msLabel, type Scale, timeScale } from './scales.ts';

/** What all charts over time share, so that they line up. */
export interface TimeAxis {
  readonly endMs: number;
  /** No iterations start after this. */
  readonly loadEndMs: number;
  readonly marks: readonly Mark[];
  readonly stalls: readonly Span[];
  /** Small charts have fewer columns, and show no values under the pointer. */
  readonly isSmall?: boolean;
}

function columnsOn<Part extends Span>(axis: TimeAxis, periods: readonly Part[]): readonly Column<Part>[] {
  return columnsOf(periods, axis.endMs / (axis.isSmall === true ? 100 : 720));
}

/** A narrower column is hard to point at. */
const tipColumns = 150;

interface Series<Part extends Span> {
  readonly name: string;
  readonly color: Color;
  readonly value: (column: Column<Part>) => number | null;
  readonly isLowerBound?: (column: Column<Part>) => boolean;
  /** Leaves the series out if it is always 0. */
  readonly isOptional?: boolean;
}

interface Lines<Part extends Span> {
  readonly title: string;
  readonly note?: string;
  readonly unit: 'count' | 'ms';
  readonly series: readonly Series<Part>[];
}

function lineChart<Part extends Span>(axis: TimeAxis, periods: readonly Part[], lines: Lines<Part>): Markup {
  const columns = columnsOn(axis, periods);
  const valuesOf = ({ value }: Series<Part>): readonly number[] => columns.flatMap((column) => value(column) ?? []);
  const series = lines.series.filter((each) => each.isOptional !== true || highest(valuesOf(each)) > 0);
  const values = series.flatMap(valuesOf);
  const x = timeScale(axis.endMs);
  const y = lines.unit === 'ms' ? responseScale(values) : linearScale(highest(values), countLabel);
  const pointsOf = ({ value }: Series<Part>): Parameters<typeof line>[0] =>
    columns.map((column) => ({ ...column, value: value(column) }));
  return chart({
    ...lines,
    ...axis,
    x,
    y,
    legend: series,
    // The first series is the most important one, so it is drawn on top.
    shapes: series.toReversed().map((each) => line(pointsOf(each), x, y, each.color)),
    tips: axis.isSmall === true ? [] : tipsOf(columnsOf(periods, axis.endMs / tipColumns), series, lines.unit),
  });
}

/** On a linear axis, one slow response would flatten all other lines. */
function responseScale(values: readonly number[]): Scale {
  const most = highest(values);
  const least = values.reduce((low, value) => Math.min(low, value), most);
  return most > least * 20 ? logScale(least, most) : linearScale(most, msLabel);
}

function tipsOf<Part extends Span>(
  columns: readonly Column<Part>[],
  series: readonly Series<Part>[],
  unit: 'count' | 'ms',
): readonly Tip[] {
  const format = unit === 'ms' ? formatMs : (rate: number) => (rate > 0 && rate < 0.1 ? '<0.1' : formatRate(rate));
  return columns.flatMap((column) => {
    const values = series.flatMap((each) => {
      const value = each.value(column);
      return value === null ? [] : [`${each.name} ${each.isLowerBound?.(column) ? '≥ ' : ''}${format(value)}`];
    });
    const isHighest = unit === 'ms' && column.parts.length > 1;
    const text = `${formatRunTime(column.fromMs)} to ${formatRunTime(column.toMs)}: ${isHighest ? 'highest ' : ''}${values.join(', ')}`;
    return values.length === 0 ? [] : [{ from: column.fromMs, to: column.toMs, text }];
  });
}

export function requestChart(axis: TimeAxis, periods: readonly Period[]): Markup {
  return lineChart(axis, periods, {
    title: 'Requests per second',
    unit: 'count',
    series: [
      { name: 'all', color: seriesColors.requests, value: (column) => perSecond(column, ({ requests }) => requests) },
      {
        name: 'failed',
        color: seriesColors.failed,
        value: (column) => perSecond(column, ({ failed }) => failed),
        isOptional: true,
      },
    ],
  });
}

export function iterationChart(axis: TimeAxis, periods: readonly RunPeriod[]): Markup {
  const duringLoad = periods.filter(({ fromMs }) => fromMs < axis.loadEndMs);
  return lineChart(axis, duringLoad, {
    title: 'Iterations per second',
    unit: 'count',
    series: [
      {
        name: 'started',
        color: seriesColors.iterations,
        value: (column) => perSecond(column, ({ started }) => started),
      },
      {
        name: 'dropped',
        color: seriesColors.dropped,
        value: (column) => perSecond(column, (part) => part.dropped),
        isOptional: true,
      },
    ],
  });
}

export function inFlightChart(axis: TimeAxis, periods: readonly RunPeriod[]): Markup {
  return lineChart(axis, periods, {
    title: 'In flight',
    unit: 'count',
    series: [
      {
        name: 'waiting requests',
        color: seriesColors.waiting,
        value: (column) => average(column, ({ waiting }) => waiting),
      },
      {
        name: 'iterations',
        color: seriesColors.iterations,
        value: (column) => average(column, ({ inFlight }) => inFlight),
      },
    ],
  });
}

export function eventChart(axis: TimeAxis, periods: readonly Period[]): Markup {
  const value = (column: Column<Period>): number => perSecond(column, ({ events = 0 }) => events);
  const series = [{ name: 'all streams', color: seriesColors.events, value }];
  return lineChart(axis, periods, { title: 'Events per second', unit: 'count', series });
}

export function webSocketChart(axis: TimeAxis, periods: readonly Period[]): Markup {
  const value = (column: Column<Period>): number => average(column, ({ openWebSockets = 0 }) => openWebSockets);
  const series = [{ name: 'open', color: seriesColors.webSockets, value }];
  return lineChart(axis, periods, { title: 'WebSockets', unit: 'count', series });
}

/** Draws the only figures over time that the report of an older node has. */
export function olderRateChart(axis: TimeAxis, { firedPerSecond, endedPerSecond }: RunReport): Markup {
  const seconds = Array.from({ length: Math.max(firedPerSecond.length, endedPerSecond.length) }, (_, second) => ({
    fromMs: second * 1_000,
    toMs: (second + 1) * 1_000,
    fired: firedPerSecond[second] ?? 0,
    ended: endedPerSecond[second] ?? 0,
  }));
  return lineChart(axis, seconds, {
    title: 'Iterations per second',
    note: 'This result has no response times over time, because an older version of tutti measured it.',
    unit: 'count',
    series: [
      { name: 'started', color: seriesColors.iterations, value: (column) => perSecond(column, ({ fired }) => fired) },
      { name: 'ended', color: 'blue', value: (column) => perSecond(column, ({ ended }) => ended) },
    ],
  });
}

type Percentile = 'p50' | 'p95' | 'p99' | 'max';

/** Percentiles cannot be averaged, so a column of several periods shows the highest. */
function percentileOf({ parts }: Column<Period>, percentile: Percentile): number | null {
  const measured = parts.filter(({ response }) => response.count > 0);
  return measured.length === 0 ? null : highest(measured.map(({ response }) => response[percentile]));
}

export function responseChart(axis: TimeAxis, periods: readonly Period[]): Markup {
  return lineChart(axis, periods, {
    title: 'Response time',
    unit: 'ms',
    series: (['p50', 'p95', 'p99', 'max'] as const).map((name) => ({
      name,
      color: seriesColors[name],
      value: (column) => percentileOf(column, name),
      isLowerBound: ({ parts }) => parts.some(({ response }) => isLowerBound(response, name)),
    })),
  });
}

/** Draws p95 over time for a row of a table, from 0 to its own highest value. */
export function responseSparkline({ endMs }: TimeAxis, periods: readonly Period[]): Markup {
  const points = columnsOf(periods, endMs / 32).map((column) => ({ ...column, value: percentileOf(column, 'p95') }));
  const y = linearScale(highest(points.map(({ value }) => value ?? 0)), msLabel);
  return sparkline(line(points, timeScale(endMs), y, seriesColors.p95));
}

/** Stacks the errors by cause. */
export function errorChart(axis: TimeAxis, periods: readonly Period[], errors: StepReport['errors']): Markup {
  const series = errorsByCount(errors).map(([cause]): Series<Period> => ({
    name: cause,
    color: colorOfCause(cause),
    value: (column) => perSecond(column, (part) => part.errors[cause] ?? 0) || null,
  }));
  const columns = columnsOn(axis, periods);
  const stacked = (column: Column<Period>, count: number): number =>
    series.slice(0, count).reduce((sum, { value }) => sum + (value(column) ?? 0), 0);
  const x = timeScale(axis.endMs);
  const y = linearScale(highest(columns.map((column) => stacked(column, series.length))), countLabel);
  const shapes = series.map(({ color, value }, index) =>
    boxes(
      columns
        .filter((column) => value(column) !== null)
        .map((column) => ({
          left: xOf(x, column.fromMs),
          right: xOf(x, column.toMs),
          bottom: yOf(y, stacked(column, index)),
          top: yOf(y, stacked(column, index + 1)),
        })),
      color,
    ),
  );
  const tips = tipsOf(columnsOf(periods, axis.endMs / tipColumns), series, 'count');
  return chart({ title: 'Errors per second', ...axis, x, y, shapes, legend: series, tips });
}
