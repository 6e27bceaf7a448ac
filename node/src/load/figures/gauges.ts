import { sumBy } from '../../lib/sum.ts';
import type { TimeSpan } from '../result/rates.ts';
import type { GaugeValues, MetricReport, RunReport } from '../result/schema/report.ts';

type Measured = Pick<RunReport, 'metrics'>;

/** Returns the series of a metric whose query has given several. Empty for any other metric. */
export const seriesOf = ({ name }: MetricReport, { metrics = [] }: Measured): readonly MetricReport[] =>
  metrics.filter((each) => each.seriesOf === name);

/** Returns whether a row mixes the samples of several series, so that its mean and its last value describe none. */
export const isPooled = (metric: MetricReport, measured: Measured): boolean =>
  metric.query !== undefined && seriesOf(metric, measured).length > 0;

/** Returns the row that has the query, the resolution and the gaps of a series. Any other metric is its own. */
export const wholeOf = (metric: MetricReport, { metrics = [] }: Measured): MetricReport =>
  (metric.seriesOf === undefined ? undefined : metrics.find(({ name }) => name === metric.seriesOf)) ?? metric;

/** Lists the gauges that have values, with each series in place of its metric. */
const gaugesOf = (measured: Measured): readonly MetricReport[] =>
  (measured.metrics ?? []).filter((each) => each.type === 'gauge' && each.count > 0 && !isPooled(each, measured));

const middleOf = ({ fromMs, toMs }: TimeSpan): number => (fromMs + toMs) / 2;

/**
 * Returns the values of each gauge in a part of the run. A sample of a query stands for the time of its resolution
 * before it, so it counts only if that time lies within the part, or for lack of such a sample, most of it.
 */
export function gaugesIn(report: Pick<RunReport, 'metrics' | 'timeline'>, time: TimeSpan): readonly GaugeValues[] {
  const { timeline = [] } = report;
  const gauges = gaugesOf(report);
  if (gauges.length === 0) return [];
  const periods = timeline.filter((period) => middleOf(period) >= time.fromMs && middleOf(period) < time.toMs);
  return gauges.map((gauge): GaugeValues => {
    const { name } = gauge;
    const { query, resolutionMs = 0 } = wholeOf(gauge, report);
    // The last period also has the samples that were taken after the load.
    const sampled = periods.filter((each) => each.metrics?.[name] && (query === undefined || each !== timeline.at(-1)));
    const isShort = time.toMs - time.fromMs < resolutionMs;
    const covered = [resolutionMs, resolutionMs / 2]
      .map((ms) => sampled.filter((period) => middleOf(period) - ms >= time.fromMs))
      .find(({ length }) => length > 0);
    if (isShort || covered === undefined)
      return { name, count: 0, gap: isShort || sampled.length > 0 ? 'tooCoarse' : 'noSample' };
    const values = covered.map(({ metrics }) => metrics![name]!);
    const count = sumBy(values, (each) => each.count);
    const [min, max] = [Math.min(...values.map((each) => each.min)), Math.max(...values.map((each) => each.max))];
    return { name, count, min, mean: Math.min(max, Math.max(min, sumBy(values, ({ sum }) => sum) / count)), max };
  });
}
