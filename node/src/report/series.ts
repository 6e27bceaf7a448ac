import { isLowerBound } from '../load/figures/times.ts';
import type { ErrorCategory } from '../load/measure/measurements.ts';
import type { Bins, Period, RunPeriod } from '../load/result/schema/report.ts';
import { type Color, colorOfCause, seriesColors } from './series-colors.ts';
import { formatNumber } from '../lib/text/format-number.ts';

export interface Span {
  readonly fromMs: number;
  readonly toMs: number;
}

/** A value over time. The HTML report, the live page and the terminal view all draw these series. */
export interface Series<Part = RunPeriod> {
  readonly name: string;
  /** The name in the HTML report, where the title of the chart already says what is measured. */
  readonly shortName: string;
  readonly color: Color;
  /** A `count` is drawn per second, a `level` as its average, and the others as they are. */
  readonly unit: 'count' | 'level' | 'time' | 'percent' | 'value' | 'peak';
  /** Returns null if the period has no measurement. */
  readonly measure: (period: Part) => number | null;
  readonly isLowerBound?: (period: Part) => boolean;
  /** Returns how many responses a percentile stands for. */
  readonly samples?: (period: Part) => number;
}

/** Returns whether 0 and negative numbers are measurements like any other, and not a sign that nothing happened. */
export const isSigned = ({ unit }: Pick<Series, 'unit'>): boolean =>
  unit === 'percent' || unit === 'value' || unit === 'peak';

export const signedText = ({ unit }: Pick<Series, 'unit'>, value: number): string =>
  formatNumber(value) + (unit === 'percent' ? ' %' : '');

export const perSecond = (count: number, { fromMs, toMs }: Span): number =>
  toMs > fromMs ? (count * 1_000) / (toMs - fromMs) : 0;

/** Returns the value that a chart draws for one period. */
export function valueIn<Part extends Span>(period: Part, { unit, measure }: Series<Part>): number | null {
  const value = measure(period);
  return unit === 'count' && value !== null ? perSecond(value, period) : value;
}

const seriesOfUnit =
  (unit: Series['unit']) =>
  <Part = Period>(name: string, shortName: string, color: Color, measure: Series<Part>['measure']): Series<Part> => ({
    name,
    shortName,
    color,
    unit,
    measure,
  });

export const counted = seriesOfUnit('count');
export const level = seriesOfUnit('level');

export const series = {
  requests: counted('Requests', 'all', 'blue', (it) => it.requests),
  failed: counted('Failed requests', 'failed', seriesColors.failed, (it) => it.failed),
  waiting: level('Requests waiting', 'waiting requests', 'orange', (it) => it.waiting),
  started: counted('Iterations started', 'started', 'teal', (it: Pick<RunPeriod, 'started'>) => it.started),
  dropped: counted('Dropped', 'dropped', 'red', (it: RunPeriod) => it.dropped),
  inFlight: level('Iterations in flight', 'iterations', 'teal', (it: RunPeriod) => it.inFlight),
} as const;

export const percentileSeries = (name: 'p50' | 'p95' | 'p99' | 'max'): Series<Period> => ({
  ...seriesOfUnit('time')(name, name, seriesColors[name], ({ response }) =>
    response.count === 0 ? null : response[name],
  ),
  isLowerBound: ({ response }) => isLowerBound(response, name),
  samples: ({ response }) => response.count,
});

export const errorSeries = (cause: ErrorCategory): Series<Period> =>
  counted(cause, cause, colorOfCause(cause), ({ errors }) => errors[cause] ?? 0);

/** Adds up histograms. Returns the count of each bin that is not empty. */
export function addHistograms(histograms: readonly Bins[]): ReadonlyMap<number, number> {
  const sums = new Map<number, number>();
  for (const { first, counts } of histograms) {
    for (const [index, count] of counts.entries())
      if (count > 0) sums.set(first + index, count + (sums.get(first + index) ?? 0));
  }
  return sums;
}

/** Formats a round time for an axis: 0.5 ms, 20 ms, 1.5 s. */
export function shortMs(ms: number): string {
  const rounded = Number(ms.toPrecision(3));
  return rounded >= 1_000 ? `${rounded / 1_000} s` : `${rounded} ms`;
}
