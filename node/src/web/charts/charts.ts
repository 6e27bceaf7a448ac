import { type ComponentChild, h } from 'preact';
import { useMemo, useRef, useState } from 'preact/hooks';
import uPlot from 'uplot';
import { errorCategories } from '../../load/plan/error-categories.ts';
import { type Bins, binStartMs, type RunPeriod, type RunReport } from '../../load/result/schema/report.ts';
import { type Color, colorOfCause, seriesColors } from '../../report/series-colors.ts';
import { formatCount, formatMs, formatRate, formatShare } from '../../lib/text/format-number.ts';
import { eventsOf } from '../../load/judge/findings/stalls.ts';
import { formatTime } from '../../load/result/times.ts';
import { Chart, type ChartOptions } from './chart.ts';
import { axis, binAxis, color, labelled } from './drawing.ts';
import { binRange, edgesOf, humpsMs, perSecond, shortMs } from './series.ts';
import { type Line, type Span, TimeChart } from './time-chart.ts';

const rate = (name: string, tint: Color, count: (period: RunPeriod) => number, isFilled = false): Line => ({
  name,
  color: tint,
  measure: (period) => perSecond(count(period), period),
  format: formatRate,
  isFilled,
});

const percentile = (name: 'p50' | 'p95' | 'p99'): Line => ({
  name,
  color: seriesColors[name],
  measure: ({ response }) => (response.count === 0 ? null : response[name]),
  format: (_ms, { response }) => formatTime(response, name),
});

const times = (['p50', 'p95', 'p99'] as const).map(percentile);
const inFlight: readonly Line[] = [
  {
    name: 'Iterations in flight',
    color: seriesColors.iterations,
    measure: (it) => it.inFlight,
    format: formatCount,
    isFilled: true,
  },
  { name: 'Requests waiting', color: seriesColors.waiting, measure: (it) => it.waiting, format: formatCount },
];
const streamEvents = [rate('Events', seriesColors.events, ({ events = 0 }) => events, true)];
const webSockets: readonly Line[] = [
  {
    name: 'Open',
    color: seriesColors.webSockets,
    measure: (it) => it.openWebSockets ?? 0,
    format: formatCount,
    isFilled: true,
  },
];
const minAxisMs = 30_000;

/** All charts of a run. `lastMs` limits them to its end. */
export function Charts({ report, lastMs }: { readonly report: RunReport; readonly lastMs: number }): ComponentChild {
  const span = useMemo(() => spanOf(report, lastMs), [report, lastMs]);
  const rates = [
    rate('Requests', seriesColors.requests, ({ requests }) => requests, true),
    rate('Iterations started', seriesColors.iterations, ({ started }) => started),
    ...(report.books.dropped > 0 ? [rate('Dropped', seriesColors.dropped, ({ dropped }) => dropped)] : []),
  ];
  const errors = errorCategories
    .filter((cause) => report.totals.errors[cause])
    .map((cause) => rate(cause, colorOfCause(cause), (period) => period.errors[cause] ?? 0, true));
  if (errors.length === 0) errors.push(rate('Failed requests', 'grey', ({ failed }) => failed));
  return h(
    'div',
    { class: 'charts' },
    h(TimeChart, { span, title: 'Rate', unit: 'per second', kind: 'counts', lines: rates }),
    h(TimeChart, { span, title: 'Response times', unit: 'percentiles', kind: 'times', lines: times }),
    h(TimeChart, { span, title: 'Errors', unit: 'per second', kind: 'counts', lines: errors }),
    h(TimeChart, { span, title: 'Heat map', unit: 'response times', kind: 'heatMap', lines: [] }),
    h(TimeChart, { span, title: 'In flight', unit: 'at a time', kind: 'counts', lines: inFlight }),
    report.totals.histogram && h(Distribution, { bins: report.totals.histogram }),
    report.totals.stream &&
      h(TimeChart, { span, title: 'Streams', unit: 'per second', kind: 'counts', lines: streamEvents }),
    report.totals.webSocket &&
      h(TimeChart, { span, title: 'WebSockets', unit: 'at a time', kind: 'counts', lines: webSockets }),
  );
}

function spanOf(report: RunReport, lastMs: number): Span {
  const { timeline = [], stalls = [], run } = report;
  const events = eventsOf(report);
  const endMs = Math.max(timeline.at(-1)?.toMs ?? 1_000, ...events.map(({ atMs }) => atMs));
  // At the start, the axis stands still while the lines grow into it.
  const toMs = run.ended === null ? Math.max(endMs, Math.min(run.plannedDurationMs, minAxisMs)) : endMs;
  const fromMs = Math.max(0, toMs - lastMs);
  return { timeline: timeline.filter((period) => period.toMs > fromMs), events, stalls, fromMs, toMs };
}

function Distribution({ bins }: { readonly bins: Bins }): ComponentChild {
  const [cursor, onCursor] = useState<number | null>(null);
  const latest = useRef(bins);
  latest.current = bins;
  const { first, counts } = bins;
  const total = counts.reduce((sum, count) => sum + count, 0);
  const data = useMemo(
    (): uPlot.AlignedData => [counts.map((_, at) => first + at + 0.5), counts.map((count) => (100 * count) / total)],
    [bins],
  );
  const bars = uPlot.paths.bars!({ size: [0.85, 32] });
  const options: ChartOptions = {
    padding: [22, 20, 0, 0],
    series: [{}, { paths: bars, fill: () => color('blue'), width: 0, points: { show: false } }],
    scales: {
      x: { time: false, range: () => binRange(edgesOf(latest.current)) },
      y: { range: (_plot, _min, max) => [0, max > 0 ? max * 1.1 : 100] },
    },
    axes: [
      axis({ size: 26, grid: { show: false }, ...binAxis }),
      axis({ size: 56, space: 28, values: labelled((percent) => `${percent} %`) }),
    ],
  };
  const count = cursor === null ? undefined : counts[cursor];
  const edges = [0, 1].map((edge) => formatMs(binStartMs(first + (cursor ?? 0) + edge))).join(' to ');
  return h(
    Chart,
    { title: 'Distribution', note: 'response times · whole run', options, data, onCursor },
    count === undefined ? describeHumps(bins) : `${edges}: ${formatCount(count)} (${formatShare(count, total)})`,
  );
}

function describeHumps(bins: Bins): string {
  const humps = humpsMs(bins).map((ms) => shortMs(Number(ms.toPrecision(2))));
  if (humps.length === 0) return 'No responses';
  return humps.length > 3 ? 'Widely spread' : `${humps.length > 1 ? 'Peaks' : 'Peak'} at about ${humps.join(' and ')}`;
}
