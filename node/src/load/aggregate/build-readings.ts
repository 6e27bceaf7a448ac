import { groupBy } from '../../lib/collections.ts';
import { formatShare } from '../../lib/text/format-number.ts';
import { readingOf } from '../judge/thresholds/index.ts';
import { coverageOf, figuresOfSamples, type MetricSample, type Reading } from '../measure/metrics/readings.ts';
import { queryOf } from '../plan/monitoring.ts';
import type { MetricPeriod, MetricReport, RunPeriod, RunReport } from '../result/schema/report.ts';
import { maskQuery } from '../secrets/mask-query.ts';
import { noFigures } from './build-metrics.ts';
import { batchCount } from './periods.ts';
import type { ReportInput } from './report-input.ts';

type Parts = Pick<RunReport, 'metrics' | 'timeline'>;

/** Gives the metrics with a query their values, in the list of the run's metrics and in its timeline. */
export function withReadings<Report extends Parts>(report: Report, input: ReportInput): Report {
  const { plan, readings = [], settled, run } = input;
  if (plan.monitoring === undefined) return report;
  const metrics = (report.metrics ?? []).flatMap((metric): readonly MetricReport[] => {
    const { query } = queryOf(plan, metric.name) ?? {};
    if (query === undefined) return [metric];
    const queried = { ...metric, query: maskQuery(query) };
    return settled ? rowsOf(queried, readingOf(metric.name, readings), run.durationMs) : [queried];
  });
  return { ...report, metrics, ...(report.timeline && { timeline: withSamples(report.timeline, readings) }) };
}

/** Returns the metric with the samples of all its series, and then each series if it has several. */
function rowsOf(metric: MetricReport, reading: Reading, durationMs: number): readonly MetricReport[] {
  const { series, gaps: _gaps, unchecked: _unchecked, ...about } = reading;
  const { name, type, better } = metric;
  const figuresOf = (samples: readonly MetricSample[]): Omit<MetricReport, 'name' | 'type'> => ({
    ...(figuresOfSamples(samples) ?? noFigures),
    ...(samples.length > 0 && { batches: batchesOf(samples, durationMs) }),
  });
  const all = series.flatMap(({ samples }) => samples).sort(([one], [other]) => one - other);
  const parts = series.filter(({ labels }) => labels !== '');
  return [
    { ...metric, ...about, ...coverageIn(reading, durationMs), ...figuresOf(all) },
    ...parts.map(({ labels, samples }) => ({
      name: name + labels,
      type,
      seriesOf: name,
      ...(better && { better }),
      ...figuresOf(samples),
    })),
  ];
}

function coverageIn(
  reading: Reading,
  durationMs: number,
): Pick<MetricReport, 'coverage' | 'isUnchecked' | 'missing' | 'notes'> {
  const { gaps, unchecked, notes = [] } = reading;
  if (gaps === undefined || reading.missing !== undefined) return {};
  const { share, ...why } = coverageOf(reading, 0, durationMs);
  if (unchecked !== undefined)
    return { ...why, isUnchecked: true, notes: [`the coverage is unchecked, because ${unchecked}`, ...notes] };
  // Rounding down keeps a small gap from reading as 100 %.
  const coverage = Math.floor(1_000 * share + 1e-6) / 1_000;
  return {
    ...why,
    coverage,
    ...(coverage < 1 && { notes: [`samples cover ${formatShare(coverage, 1)} of the load`, ...notes] }),
  };
}

function periodOf(samples: readonly MetricSample[] = []): MetricPeriod {
  const { count, sum, min, mean, max } = figuresOfSamples(samples) ?? noFigures;
  return { count, sum, min, mean, max };
}

function batchesOf(samples: readonly MetricSample[], durationMs: number): NonNullable<MetricReport['batches']> {
  const batchMs = durationMs / batchCount;
  const batches = groupBy(samples, ([atMs]) => Math.min(batchCount - 1, Math.floor(atMs / batchMs)));
  return Array.from({ length: batchCount }, (_, at) => ({ ...periodOf(batches.get(at)), durationMs: batchMs }));
}

/** A sample from after the end of the timeline goes into its last period. */
function withSamples(timeline: readonly RunPeriod[], readings: readonly Reading[]): readonly RunPeriod[] {
  const periods = [...timeline];
  for (const { name, series } of timeline.length > 0 ? readings : [])
    for (const { labels, samples } of series) {
      let at = 0;
      const placeOf = ([atMs]: MetricSample): number => {
        while (at < timeline.length - 1 && timeline[at]!.toMs <= atMs) at++;
        return at;
      };
      for (const [place, own] of groupBy(samples, placeOf))
        periods[place] = {
          ...periods[place]!,
          metrics: { ...periods[place]!.metrics, [name + labels]: periodOf(own) },
        };
    }
  return periods;
}
