import { isPooled, wholeOf } from '../../load/figures/gauges.ts';
import { metricsOf } from '../../load/measure/extras.ts';
import { Histogram } from '../../load/measure/histogram/histogram.ts';
import { type MetricValues, totalOf } from '../../load/measure/metrics/metric-values.ts';
import { isServerTiming, type MetricType, serverTimingPrefix } from '../../load/plan/metrics.ts';
import type { MetricReport, RunReport } from '../../load/result/schema/report.ts';
import type { Measured } from './measured-metrics.ts';
import type { Labels, Metric, Sample, TimeSample } from './metrics-page.ts';

// The name of a plan's metric is a label, so that it needs no translation and cannot collide with another name.

interface Series {
  readonly type: MetricType | 'serverTiming';
  readonly labels: Labels;
  readonly values: MetricValues;
}

const labelNames = ['metric', 'region', 'scenario', 'step'];
const ranks = { 0: 'min', 0.5: 'p50', 0.95: 'p95', 0.99: 'p99', 1: 'max' } as const;

/** Returns the plan's own metrics and the server's timings. A type that has no series is left out. */
export function customMetrics({ metrics = [] }: RunReport, measured: Measured): readonly Metric[] {
  const series = seriesOf(measured);
  const ofType = (type: Series['type']): readonly Series[] => series.filter((each) => each.type === type);
  const samples = (type: MetricType, valueOf: (values: MetricValues) => number, more: Labels = {}): readonly Sample[] =>
    ofType(type).map(({ labels, values }) => ({ labels: { ...labels, ...more }, value: valueOf(values) }));
  // Of several series none is the latest, and one with missing values may have ended long ago.
  const current = metrics.filter((each) => !isPooled(each, { metrics }) && !wholeOf(each, { metrics }).missing);
  const sum = (values: MetricValues): number => totalOf(values.sum);
  return [
    ...numbers('counter', 'custom_counter_total', 'Sum of a metric of the type count', samples('count', sum)),
    ...numbers('counter', 'custom_share_total', 'How often a metric of the type share was true or false', [
      ...samples('share', sum, { value: 'true' }),
      ...samples('share', (values) => values.count - sum(values), { value: 'false' }),
    ]),
    ...numbers('gauge', 'custom_gauge', 'Latest value of a metric of the type gauge', current.flatMap(latestOf)),
    ...numbers(
      'gauge',
      'custom_value',
      'A metric of the type value, over the whole run so far',
      metrics.flatMap(quantilesOf),
    ),
    ...numbers('gauge', 'custom_value_amount', 'Sum of a metric of the type value', samples('value', sum)),
    ...numbers(
      'counter',
      'custom_values_total',
      'How often a metric of the type value was recorded',
      samples('value', ({ count }) => count),
    ),
    ...numbers(
      'counter',
      'custom_not_recorded_total',
      'How often a metric got no usable value',
      metrics
        .filter(({ name, query, seriesOf: whole }) => !isServerTiming(name) && (query ?? whole) === undefined)
        .map(({ name, notRecorded }) => ({ labels: { metric: name }, value: notRecorded?.count ?? 0 })),
    ),
    ...times('custom_time_seconds', 'A metric of the type time', ofType('time')),
    ...times('server_timing_seconds', 'A duration in the Server-Timing header', ofType('serverTiming')),
  ];
}

/** A metric that is recorded between steps has an empty label `step`. */
function seriesOf({ plan, regions }: Measured): readonly Series[] {
  const types = new Map(plan.metrics?.map(({ name, type }) => [name, type]));
  return regions.flatMap(({ region, measurements }) =>
    measurements.scenarios.flatMap((measured, index) => {
      const { name: scenario, steps } = plan.scenarios[index]!;
      return [...measured.steps, measured].flatMap((part, row) =>
        [...metricsOf(part)].map(([name, values]): Series => ({
          type: types.get(name) ?? 'serverTiming',
          labels: { metric: name.replace(serverTimingPrefix, ''), region, scenario, step: steps[row]?.name ?? '' },
          values,
        })),
      );
    }),
  );
}

const latestOf = ({ name: metric, last }: MetricReport): readonly Sample[] =>
  last === undefined ? [] : [{ labels: { metric }, value: last }];

function quantilesOf(report: MetricReport): readonly Sample[] {
  if (report.type !== 'value' || report.count === 0) return [];
  return Object.entries(ranks).map(([quantile, rank]) => ({
    labels: { metric: report.name, quantile },
    value: report[rank]!,
  }));
}

const numbers = (
  type: 'counter' | 'gauge',
  name: string,
  help: string,
  samples: readonly Sample[],
): readonly Metric[] =>
  samples.length === 0 ? [] : [{ type, name, help, labelNames: Object.keys(samples[0]!.labels), samples }];

function times(name: string, help: string, series: readonly Series[]): readonly Metric[] {
  function* samples(): IterableIterator<TimeSample> {
    for (const { labels, values } of series) {
      const timesUs = new Histogram();
      values.distribution?.forEach((ms, count) => timesUs.record(ms * 1_000, count));
      const exact = { sum: totalOf(values.sum) * 1_000, min: values.min * 1_000, max: values.max * 1_000 };
      yield { labels, timesUs: Object.assign(timesUs, exact) };
    }
  }
  return series.length === 0 ? [] : [{ type: 'histogram', name, help, labelNames, samples: samples() }];
}
