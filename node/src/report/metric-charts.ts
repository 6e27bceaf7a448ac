import { capitalized } from '../lib/text/format-number.ts';
import { stepsOf } from '../load/figures/steps.ts';
import { attemptsOf } from '../load/figures/times.ts';
import { thresholdSentence } from '../load/figures/thresholds.ts';
import { isServerTiming, serverTimingPrefix } from '../load/plan/metrics.ts';
import { choosesStep } from '../load/plan/step-classes.ts';
import type {
  MetricPeriod,
  MetricReport,
  Period,
  RunReport,
  ThresholdCondition,
  ThresholdReport,
} from '../load/result/schema/report.ts';
import { palette } from './activity.ts';
import { isFiltered, type Limit, limitOf, limitsOn, thresholdsOn } from './limits.ts';
import type { Color } from './series-colors.ts';
import { errorSeries, percentileSeries, series, type Series } from './series.ts';
import { largestTimings } from './tables/metrics.ts';

/** Chooses the charts of metrics and of thresholds. The HTML report and the live page draw the same ones. */

export interface MetricChart {
  readonly title: string;
  readonly periods: readonly Period[];
  readonly lines: readonly Line[];
  readonly limits: readonly Limit[];
  /** Parts of a time need a linear axis to be compared with the whole. */
  readonly isLinear?: boolean;
}

type Line = Series<Period>;

const lineOf = (name: string, color: Color, unit: Line['unit'], measure: Line['measure']): Line => ({
  name,
  shortName: name,
  color,
  unit,
  measure,
});

const responseLine = (figure: 'min' | 'mean' | 'p90', name: string = figure, color: Color = 'blue'): Line =>
  lineOf(name, color, 'time', ({ response }) => (response.count === 0 ? null : response[figure]));

function linesOf({ name, type }: MetricReport, periods: readonly Period[], judged = ''): readonly Line[] {
  const all = periods.flatMap((period) => period.metrics?.[name] ?? []);
  const of =
    (figure: keyof MetricPeriod, factor = 1): Line['measure'] =>
    (period) => {
      const value = period.metrics?.[name]?.[figure];
      return value === undefined ? null : value * factor;
    };
  if (all.length === 0) return [];
  if (type === 'share') return [lineOf('share', 'teal', 'percent', of('mean', 100))];
  if (type === 'count') return [lineOf('per second', 'teal', 'count', (period) => of('sum')(period) ?? 0)];
  const [usual, high] = type === 'time' ? (['time', 'time'] as const) : (['value', 'peak'] as const);
  if (all.every(({ count }) => count === 1)) return [lineOf('value', 'teal', high, of('max'))];
  if (all[0]!.p95 !== undefined && !['min', 'mean', 'max'].includes(judged))
    return [lineOf('p50', 'blue', usual, of('p50')), lineOf('p95', 'violet', high, of('p95'))];
  const edge = judged === 'min' ? lineOf('min', 'grey', usual, of('min')) : lineOf('max', 'grey', high, of('max'));
  return [lineOf('mean', 'teal', usual, of('mean')), edge];
}

const maxTimings = 8;

/** Draws the server's timings against the response time, as means, because only those add up. Empty without timings. */
export function timingCharts(
  metrics: RunReport['metrics'] = [],
  periods: readonly Period[] = [],
): readonly MetricChart[] {
  const timings = largestTimings(metrics, maxTimings).map(({ name }, at) =>
    // The first colours are left to the scenarios, whose chart stands right above.
    lineOf(name.slice(serverTimingPrefix.length), palette[(at + 3) % palette.length]!, 'time', (period) => {
      const timing = period.metrics?.[name];
      return timing ? timing.sum / Math.max(timing.count, period.response.count) : null;
    }),
  );
  const lines = [...timings, responseLine('mean', 'whole response', 'grey')];
  const hasValues = timings.some(({ measure }) => periods.some((period) => measure(period) !== null));
  return hasValues
    ? [
        {
          title: 'Where the server spent its time (Server-Timing, mean per response)',
          periods,
          lines,
          limits: [],
          isLinear: true,
        },
      ]
    : [];
}

/** The timings may explain the response times, so they are `stacked` below these. Gauges are in the run's picture. */
export function metricCharts(report: RunReport): Readonly<Record<'stacked' | 'others', readonly MetricChart[]>> {
  const { metrics = [], timeline: periods = [] } = report;
  const others = metrics
    .filter(({ name, type }) => !isServerTiming(name) && type !== 'gauge')
    .map((each) => ({
      title: each.name,
      periods,
      lines: linesOf(each, periods),
      limits: limitsOn(report, each.name),
    }))
    .filter(({ lines }) => lines.length > 0);
  return { stacked: timingCharts(metrics, periods), others };
}

/** Draws what each threshold judges, with its limit and window. Skips those without a timeline, or in the picture. */
export function thresholdCharts(
  report: RunReport,
  thresholds: readonly ThresholdReport[],
  most: number,
): readonly MetricChart[] {
  const charts: MetricChart[] = [];
  for (const threshold of thresholds) {
    const { condition } = threshold;
    if (condition === undefined || charts.length === most) break;
    // The values of a split have no timeline.
    if (condition.split !== undefined || isInPicture(report, threshold, condition)) continue;
    const periods = timelineOf(report, condition) ?? [];
    const lines = judgedLines(report, condition, periods);
    if (periods.length < 2 || !periods.some((period) => lines[0]?.measure(period) != null)) continue;
    const title = capitalized(thresholdSentence(threshold, report));
    charts.push({ title, periods, lines, limits: [limitOf(threshold, condition)] });
  }
  return charts;
}

function isInPicture(report: RunReport, threshold: ThresholdReport, condition: ThresholdCondition): boolean {
  const { metric, type, statistic } = condition;
  const isDrawn = type === 'gauge' || (metric === 'responseTime' && ['p50', 'p95', 'p99'].includes(statistic));
  return isDrawn && thresholdsOn(report, metric).includes(threshold);
}

function timelineOf(report: RunReport, condition: ThresholdCondition): readonly Period[] | undefined {
  const { scenario, region, only } = condition;
  const all = stepsOf(report);
  const steps = all.filter(
    (each) =>
      (scenario ?? each.scenario) === each.scenario &&
      choosesStep(condition, each) &&
      (only !== 'measured' || each.measured !== false),
  );
  // The timelines of the run and of a scenario leave out the resources of pages.
  const areAllOf = (rows: readonly { readonly kind?: string }[]): boolean =>
    steps[0]?.kind !== 'resources' && steps.length === rows.filter(({ kind }) => kind !== 'resources').length;
  const isWhole = areAllOf(all);
  if (region !== undefined && report.regions.some((each) => each.region !== region))
    return isWhole ? report.regions.find((each) => each.region === region)?.timeline : undefined;
  if (isWhole) return report.timeline;
  const own = report.scenarios.find((each) => each.name === steps[0]?.scenario);
  const isScenario = own !== undefined && areAllOf(own.steps) && steps.every((each) => each.scenario === own.name);
  return (steps.length === 1 ? steps[0]!.timeline : undefined) ?? (isScenario ? own.timeline : undefined);
}

function judgedLines(report: RunReport, condition: ThresholdCondition, periods: readonly Period[]): readonly Line[] {
  const { metric, statistic, outcome, error } = condition;
  const counts = (line: Line): readonly Line[] => [
    statistic === 'share'
      ? lineOf('share', 'violet', 'percent', (it) =>
          attemptsOf(it) > 0 ? (100 * line.measure(it)!) / attemptsOf(it) : null,
        )
      : lineOf('per second', 'violet', 'count', line.measure),
  ];
  if (metric === 'failedRequests' || (metric === 'requests' && outcome === 'failed')) return counts(series.failed);
  if (metric === 'requests' && error !== undefined) return counts(errorSeries(error as keyof Period['errors']));
  if (isFiltered(condition)) return [];
  if (metric === 'requests') return counts(series.requests);
  if (metric === 'responseTime') {
    if (statistic === 'min' || statistic === 'mean' || statistic === 'p90') return [responseLine(statistic)];
    const kept = (['p50', 'p95', 'p99', 'max'] as const).map(percentileSeries);
    return kept.some(({ name }) => name === statistic) ? kept.filter(({ name }) => name === statistic) : kept;
  }
  const own = report.metrics?.find(({ name }) => name === metric);
  return own ? linesOf(own, periods, statistic) : [];
}
