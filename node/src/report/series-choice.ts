import { errorsByCount } from '../load/figures/errors.ts';
import type { Bins, Period, RunReport } from '../load/result/schema/report.ts';
import type { KindReport } from './kinds/kind.ts';
import { kindsIn } from './kinds/kinds.ts';
import { isSigned, series, type Series, type Span, valueIn } from './series.ts';

/** Decides which charts have something to show, and how to draw them. The HTML report and the live page agree on this. */

/** A line needs this many values in a row, on average, to show a trend. */
const minStretch = 3;
/** The percentiles of fewer responses are just single responses. */
const minSamples = 5;

/**
 * Returns whether to draw a series as points, because a line would suggest a trend that was not measured: its values
 * are scattered between empty periods, or are mostly the times of single responses. The points leave out zeros.
 */
export function isSparse<Part extends Span>(periods: readonly Part[], each: Series<Part>): boolean {
  const { measure, samples } = each;
  const hasValue = periods.map(measure).map((value) => value !== null && (value > 0 || isSigned(each)));
  const filled = periods.filter((_, at) => hasValue[at]);
  const stretches = hasValue.filter((has, at) => has && hasValue[at - 1] !== true).length;
  const thin = samples ? filled.filter((period) => samples(period) < minSamples) : [];
  return (filled.length < periods.length && filled.length < stretches * minStretch) || thin.length > filled.length / 2;
}

/** Returns whether a count or a level changes by more than rounding and jitter do: by more than 1, and than a tenth. */
export function varies<Part extends Span>(periods: readonly Part[], each: Series<Part>): boolean {
  const values = periods.map((period) => valueIn(period, each) ?? 0);
  const most = values.reduce((high, value) => Math.max(high, value), 0);
  return values.some((value) => most - value > Math.max(1, most / 10));
}

export const hasResponses = (periods: readonly Period[]): boolean => periods.some(({ response }) => response.count > 0);

/** Fewer responses, in the run or in its fullest period, have no shape. */
const minForDistribution = 20;
const minForHeatMap = 10;

const countIn = (bins: Bins | undefined): number => bins?.counts.reduce((sum, count) => sum + count, 0) ?? 0;

type OptionalChart = 'errors' | 'heatMap' | 'iterations' | 'inFlight' | 'distribution';

export interface ChartChoice extends Readonly<Record<OptionalChart, boolean>> {
  readonly ofKinds: readonly NonNullable<KindReport['chart']>[];
}

/** Chooses the charts of a run that say more than its figures and its picture do. */
export function chartsOf({ run, totals, scenarios, timeline = [] }: RunReport): ChartChoice {
  const duringLoad = timeline.filter(({ fromMs }) => fromMs < run.durationMs);
  const hasSeveralSteps = scenarios.some(({ steps }) => steps.length > 1);
  const occurs = ({ measure }: Series): boolean => timeline.some((period) => (measure(period) ?? 0) > 0);
  return {
    errors: errorsByCount(totals.errors).length > 1 && occurs(series.failed),
    heatMap: timeline.some(({ histogram }) => countIn(histogram) >= minForHeatMap),
    iterations: (hasSeveralSteps && varies(duringLoad, series.started)) || occurs(series.dropped),
    inFlight: varies(duringLoad, series.inFlight) || varies(duringLoad, series.waiting),
    distribution: countIn(totals.histogram) >= minForDistribution,
    ofKinds: kindsIn(totals).flatMap(({ chart }) => (chart && occurs(chart.series) ? [chart] : [])),
  };
}
