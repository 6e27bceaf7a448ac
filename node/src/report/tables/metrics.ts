import { groupBy } from '../../lib/collections.ts';
import {
  formatCount,
  formatCounted,
  formatGauge,
  formatMs,
  formatNumber,
  formatShare,
} from '../../lib/text/format-number.ts';
import { isPooled, wholeOf } from '../../load/figures/gauges.ts';
import { isServerTiming, type MetricType } from '../../load/plan/metrics.ts';
import type { MetricReport, RunReport } from '../../load/result/schema/report.ts';
import { queryList } from '../content/queries.ts';
import { type Column, figure, type Table, tableOf, text } from './table.ts';

/** The plan's own metrics and the server's timings, of the run or of one of its parts. The caller escapes the texts. */

type Measured = Pick<RunReport, 'metrics' | 'serverTimingsLeftOut'>;

export const formatMetric = (type: MetricType, value: number): string =>
  type === 'time' ? formatMs(value) : type === 'share' ? formatShare(value, 1) : formatNumber(value);

const isQueried = ({ query, seriesOf }: MetricReport): boolean => (query ?? seriesOf) !== undefined;

/** Returns the figure that sums up a metric of its type. */
function resultOf(metric: MetricReport): string {
  const { type, count, sum, mean, perSecond, last, query, missing } = metric;
  if (count === 0) return query !== undefined && missing === undefined ? 'read after the load' : 'no values';
  // The last sample of a query is from after the load.
  if (isQueried(metric)) return `mean ${formatGauge(mean)}`;
  if (type === 'share') return formatShare(sum, count);
  if (type === 'count') return formatNumber(sum) + (perSecond === undefined ? '' : ` (${formatNumber(perSecond)}/s)`);
  return last === undefined ? `mean ${formatMetric(type, mean)}` : `last ${formatNumber(last)}`;
}

const ranks = { Min: 'min', p50: 'p50', p95: 'p95', p99: 'p99', Max: 'max' } as const;

function rankText(metric: MetricReport, rank: (typeof ranks)[keyof typeof ranks]): string {
  const { type, count, [rank]: value } = metric;
  if (value === undefined || count === 0 || type === 'share' || type === 'count') return '';
  return isQueried(metric) ? formatGauge(value) : formatMetric(type, value);
}

/** A metric that a warm-up has recorded too gets a second row, and one with several series a row for each. */
const rowsOf = ({ metrics = [] }: Measured): readonly MetricReport[] =>
  metrics.flatMap((metric) => {
    const { name, type, onlyMeasured } = metric;
    if (isPooled(metric, { metrics })) return [];
    return onlyMeasured ? [metric, { name: `${name} (only measured)`, type, ...onlyMeasured }] : metric;
  });

/** Omits the columns that no metric fills. */
export function metricTable(measured: Measured, more: readonly Column<MetricReport>[] = []): Table<MetricReport> {
  const metrics = rowsOf(measured);
  const spread = Object.entries(ranks).map(([title, rank]): Column<MetricReport> =>
    figure(title, (metric) => rankText(metric, rank), { id: rank }),
  );
  return tableOf<MetricReport>('Metrics', metrics, [
    text('Metric', ({ name }) => name),
    figure('Values', ({ count }) => formatCount(count), {
      id: 'values',
      tone: (metric) => ((metric.notRecorded ?? wholeOf(metric, measured).missing) ? 'warning' : null),
    }),
    figure('Result', resultOf),
    ...[...spread, ...more].filter(({ cell }) => metrics.some((metric) => cell(metric) !== '')),
  ]);
}

/** Says what the table lacks, in sentences without a full stop. */
export const metricProblems = ({ metrics = [], serverTimingsLeftOut }: Measured): readonly string[] => [
  ...metrics.flatMap(({ name, notRecorded: missed }) =>
    missed ? [`${name} could not be recorded ${formatCounted(missed.count, 'time')}: ${missed.reason}`] : [],
  ),
  ...queryProblems(metrics),
  ...(serverTimingsLeftOut ? ['some server timings were left out, because their step had too many names'] : []),
];

/** The metrics of one source often have the same problem, so they share a sentence. */
function queryProblems(metrics: readonly MetricReport[]): readonly string[] {
  const problems = metrics.flatMap(({ name, missing, notes = [] }) =>
    [...(missing === undefined ? [] : [`values are missing: ${missing}`]), ...notes].map((problem) => ({
      name,
      problem,
    })),
  );
  return [...groupBy(problems, ({ problem }) => problem)].map(
    ([problem, all]) => `${all.map(({ name }) => name).join(', ')}: ${problem}`,
  );
}

/** Returns a line for each metric, each problem and each query, for a format without tables. */
export function metricLines(measured: Measured): readonly string[] {
  const lines = rowsOf(measured).map((metric) => {
    const spread = Object.values(ranks).flatMap(
      (rank) => rankText(metric, rank) && `${rank} ${rankText(metric, rank)}`,
    );
    const count = metric.count > 0 && formatCounted(metric.count, 'value');
    return `${metric.name}: ${[resultOf(metric), ...spread, count].filter(Boolean).join(', ')}`;
  });
  return [...lines, ...metricProblems(measured), ...queryList(measured).items];
}

/** Chooses the server timings in which the most time was spent. They keep their order. */
export function largestTimings(metrics: readonly MetricReport[], count: number): readonly MetricReport[] {
  const timings = metrics.filter(({ name }) => isServerTiming(name));
  const largest = timings.toSorted((one, other) => other.sum - one.sum).slice(0, count);
  return timings.filter((timing) => largest.includes(timing));
}
