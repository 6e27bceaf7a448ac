import { sumBy } from '../../lib/sum.ts';
import { extraCount, metricsOf } from '../measure/extras.ts';
import type { Measurements } from '../measure/measurements.ts';
import { meanOf, MetricValues, totalOf } from '../measure/metrics/metric-values.ts';
import { firstByName, scenariosWith, sumOfMetrics } from '../measure/metrics/series.ts';
import { mergeMetric, metricPeriodOf } from '../measure/timeline/metric-spans.ts';
import { addsToMetric, isMeasured, isServerTiming, type MetricType } from '../plan/metrics.ts';
import { isUpperLimit } from '../plan/thresholds.ts';
import { activeMs, perSecondOf, type TimeSpan } from '../result/rates.ts';
import type { MetricReport, RunReport, ScenarioReport } from '../result/schema/report.ts';
import { splitIntoBatches } from './periods.ts';
import { loadOf, type ReportInput } from './report-input.ts';

type Parts = Pick<RunReport, 'scenarios' | 'regions' | 'metrics' | 'serverTimingsLeftOut'>;
type Recorded = ReadonlyMap<string, MetricValues>;

export const noFigures = { count: 0, sum: 0, min: 0, mean: 0, max: 0 };

/** Adds the plan's metrics and the server's timings to the run, and to its regions, scenarios and steps. */
export function withMetrics({ scenarios, regions }: Parts, whole: Measurements, input: ReportInput): Parts {
  const { plan } = input;
  const steps = whole.scenarios.flatMap((each) => each.steps);
  const leftOut = sumBy(steps, (step) => extraCount(step, 'timingsLeftOut'));
  const parts = { scenarios, regions, ...(leftOut > 0 && { serverTimingsLeftOut: leftOut }) };
  if (plan.metrics === undefined && steps.every((step) => metricsOf(step).size === 0)) return parts;

  const loadsWith = (name: string, onlyMeasured = false): readonly TimeSpan[] =>
    scenariosWith(name, whole)
      .filter((at) => (onlyMeasured ? isMeasured(plan.scenarios[at]!) : addsToMetric(plan.scenarios[at], name)))
      .map((at) => loadOf(input, at));
  const listed = (recorded: Recorded, load?: TimeSpan): Pick<RunReport, 'metrics'> => {
    const metrics = inOrder(recorded, plan).map(({ name, type }) => ({
      name,
      type,
      ...figuresOf(type, recorded.get(name)!, () => activeMs(load ? [load] : loadsWith(name))),
    }));
    return metrics.length === 0 ? {} : { metrics };
  };
  /** Lists the metrics of the run or of a region. A metric that a warm-up records too also has its figures without it. */
  const listedTotals = (recorded: Recorded, part: Measurements, hasBatches = false): Pick<RunReport, 'metrics'> => {
    const measured = plan.scenarios.every(isMeasured)
      ? recorded
      : sumOfMetrics({ scenarios: part.scenarios.filter((_, at) => isMeasured(plan.scenarios[at]!)) });
    const metrics = listed(recorded).metrics?.map((metric) => {
      const { name, type, count } = metric;
      const values = measured.get(name);
      if (values === undefined || values.count === 0 || values.count === count) return metric;
      const loads = loadsWith(name, true);
      const figures = figuresOf(type, values, () => activeMs(loads));
      return { ...metric, onlyMeasured: { ...figures, ...(hasBatches && batchesOf(name, loads, input)) } };
    });
    return metrics ? { metrics } : {};
  };
  const total = sumOfMetrics(whole, plan.scenarios);
  const totalIn = (part: Measurements): Recorded => (part === whole ? total : sumOfMetrics(part, plan.scenarios));
  const inScenarios = (reports: Parts['scenarios'], measurements: Measurements): readonly ScenarioReport[] =>
    measurements.scenarios.map((measured, at) => ({
      ...reports[at]!,
      ...listed(
        reports.length === 1 ? totalIn(measurements) : sumOfMetrics({ scenarios: [measured] }),
        loadOf(input, at),
      ),
      steps: measured.steps.map((step, row) => ({
        ...reports[at]!.steps[row]!,
        ...listed(metricsOf(step), loadOf(input, at)),
      })),
    }));
  const empty = (plan.metrics ?? []).map(({ name }) => [name, new MetricValues()] as const);
  const metrics = listedTotals(new Map([...empty, ...total]), whole, input.settled).metrics?.map((metric) => ({
    ...metric,
    ...directionOf(metric.name, plan),
    ...(input.settled && batchesOf(metric.name, loadsWith(metric.name), input)),
  }));
  // The only region has the figures of the run, which need not be computed again.
  const ofRegions = regions.length === 1 ? [whole] : input.regions.map(({ measurements }) => measurements);
  return {
    ...parts,
    ...(metrics && { metrics }),
    scenarios: inScenarios(scenarios, whole),
    regions: ofRegions.map((measurements, at) => ({
      ...regions[at]!,
      ...listedTotals(totalIn(measurements), measurements),
      scenarios: inScenarios(regions[at]!.scenarios, measurements),
    })),
  };
}

function inOrder(recorded: Recorded, { metrics = [] }: ReportInput['plan']): Pick<MetricReport, 'name' | 'type'>[] {
  const timings = firstByName(recorded).flatMap(([name]) => (isServerTiming(name) ? [name] : []));
  return [
    ...metrics.filter(({ name }) => recorded.has(name)),
    ...timings.sort().map((name) => ({ name, type: 'time' as const })),
  ];
}

/** A cache, because a report is often requested several times before new measurements arrive. */
const percentiles = new WeakMap<MetricValues, { readonly count: number; readonly figures: object }>();

function percentilesOf(values: MetricValues): object {
  const known = percentiles.get(values);
  if (known?.count === values.count) return known.figures;
  const [p50, p90, p95, p99, p999] = values.quantiles([0.5, 0.9, 0.95, 0.99, 0.999]);
  const figures = { p50, p90, p95, p99, p999 };
  percentiles.set(values, { count: values.count, figures });
  return figures;
}

function figuresOf(type: MetricType, values: MetricValues, loadMs: () => number): Omit<MetricReport, 'name' | 'type'> {
  const { count, sum, min, max, distribution, latest, failures } = values;
  return {
    ...(count === 0 ? noFigures : { count, sum: totalOf(sum), min, mean: meanOf(values), max }),
    ...(distribution && percentilesOf(values)),
    ...(type === 'count' && { perSecond: perSecondOf(values.sumDuringLoad(), { durationMs: loadMs() }) }),
    ...(latest && { last: latest[1] }),
    ...(failures && { notRecorded: { count: failures[0], reason: failures[2] } }),
  };
}

function directionOf(name: string, { thresholds = [] }: ReportInput['plan']): Pick<MetricReport, 'better'> {
  const areUpper = new Set(thresholds.filter(({ metric }) => metric === name).map(isUpperLimit));
  return areUpper.size === 1 ? { better: areUpper.has(true) ? 'lower' : 'higher' } : {};
}

function batchesOf(name: string, loads: readonly TimeSpan[], { timeline }: ReportInput): Pick<MetricReport, 'batches'> {
  const fromMs = Math.min(...loads.map((load) => load.fromMs));
  const toMs = Math.max(...loads.map((load) => load.toMs));
  if (toMs <= fromMs) return {};
  // The values of a warm-up must not join the first batch.
  const series = timeline.run.filter(({ to }) => to * 1_000 > fromMs);
  const batches = splitIntoBatches(series, { fromMs, toMs }).map((spans) => {
    const own = spans.flatMap(({ metrics }) => metrics?.[name] ?? []);
    const times = spans.map(({ from, to }) => ({ fromMs: from * 1_000, toMs: to * 1_000 }));
    const figures = own.length === 0 ? noFigures : metricPeriodOf(own.reduce(mergeMetric));
    return { ...figures, durationMs: activeMs(times, { fromMs, toMs }) };
  });
  return { batches };
}
