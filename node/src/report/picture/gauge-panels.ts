import { sumBy } from '../../lib/sum.ts';
import { shortTime } from '../../lib/text/format-number.ts';
import { seriesOf } from '../../load/figures/gauges.ts';
import type { MetricPeriod, MetricReport, RunReport } from '../../load/result/schema/report.ts';
import { palette } from '../activity.ts';
import { columnsOf } from '../columns.ts';
import { limitsOn } from '../limits.ts';
import type { Span } from '../series.ts';
import { middleOf, type Panel, type Trace } from './picture.ts';

/** Returns a panel for each gauge that has values within `axis`. Those with a failed threshold come first. */
export function gaugePanels(report: RunReport, axis: Span, widthMs: number): readonly Panel[] {
  const { metrics = [], timeline = [], thresholds = [] } = report;
  const gauges = metrics.filter((each) => each.type === 'gauge' && each.seriesOf === undefined);
  const hasFailed = ({ name }: MetricReport): boolean =>
    thresholds.some(({ condition, passed }) => condition?.metric === name && passed === false);
  const columns = columnsOf(
    timeline.filter(({ toMs }) => toMs > axis.fromMs),
    widthMs,
  );
  const samplesOf = ({ name }: MetricReport): readonly Sampled[] =>
    columns.flatMap(({ fromMs, toMs, parts }) => {
      const values = parts.flatMap((part) => part.metrics?.[name] ?? []);
      // The axis may leave out the last period, whose sample thresholds judge like any other.
      return values.length === 0
        ? []
        : { fromMs: Math.min(fromMs, axis.toMs), toMs: Math.min(toMs, axis.toMs), values };
    });
  return gauges
    .sort((one, other) => Number(hasFailed(other)) - Number(hasFailed(one)))
    .map((gauge): Panel => {
      const { name, resolutionMs, missing } = gauge;
      const remarks = [missing && 'values are missing', resolutionMs && `resolution ${shortTime(resolutionMs)}`];
      return {
        title: name,
        unit: 'gauge',
        traces: tracesOf(gauge, seriesOf(gauge, report), samplesOf).filter(({ points }) => points.length > 0),
        limits: limitsOn(report, name),
        remark: remarks.filter(Boolean).join(' · '),
      };
    });
}

interface Sampled extends Span {
  readonly values: readonly MetricPeriod[];
}

const figures = {
  highest: (values) => Math.max(...values.map(({ max }) => max)),
  lowest: (values) => Math.min(...values.map(({ min }) => min)),
  mean: (values) => sumBy(values, ({ sum }) => sum) / sumBy(values, ({ count }) => count),
} as const satisfies Record<string, (values: readonly MetricPeriod[]) => number>;

/** A column with several values shows the worst, so that a line crosses the limit that it has broken. */
function tracesOf(
  gauge: MetricReport,
  series: readonly MetricReport[],
  samplesOf: (metric: MetricReport) => readonly Sampled[],
): readonly Trace[] {
  const edge = gauge.better === 'higher' ? 'lowest' : 'highest';
  if (series.length > 0)
    return series.map((each, at) => ({
      name: each.name.slice(gauge.name.length).replace(/^\{(.*)\}$/s, '$1'),
      color: palette[at % palette.length]!,
      // Ten colours alone are hard to tell apart.
      look: at < palette.length / 2 ? 'thin' : 'dotted',
      points: pointsOf(samplesOf(each), edge),
    }));
  const samples = samplesOf(gauge);
  const mean = { color: 'teal', look: 'thin', points: pointsOf(samples, 'mean') } as const;
  if (samples.every(({ values }) => figures.lowest(values) === figures.highest(values)))
    return [{ ...mean, name: 'value' }];
  return [
    { ...mean, name: 'mean' },
    { name: edge, color: 'grey', look: 'dotted', points: pointsOf(samples, edge) },
  ];
}

/** A line bridges two lost samples, as thresholds do. */
const maxIntervals = 3.5;

/** Widens each sample until it meets its neighbours, so that a line joins them, but not across a gap. */
function pointsOf(samples: readonly Sampled[], figure: keyof typeof figures): Trace['points'] {
  const times = samples.map(middleOf);
  const intervals = times.slice(1).map((ms, at) => ms - times[at]!);
  const usualMs = intervals.toSorted((one, other) => one - other)[intervals.length >> 1] ?? 0;
  const meetingAfter = (at: number): number | undefined =>
    samples[at] && samples[at + 1] && intervals[at]! <= maxIntervals * usualMs
      ? (samples[at].toMs + samples[at + 1]!.fromMs) / 2
      : undefined;
  return samples.map(({ fromMs, toMs, values }, at) => ({
    fromMs: meetingAfter(at - 1) ?? fromMs,
    toMs: meetingAfter(at) ?? toMs,
    atMs: times[at]!,
    value: figures[figure](values),
  }));
}
