import { type ComponentChild, h } from 'preact';
import { useMemo, useRef, useState } from 'preact/hooks';
import uPlot from 'uplot';
import type { ErrorCategory } from '../../load/results/measurements.ts';
import { type Bins, binStartMs, type RunEvent, type RunPeriod, type RunReport } from '../../load/results/report.ts';
import { formatCount, formatMs, formatRate, formatShare } from '../../load/results/text/format.ts';
import { Chart } from './chart.ts';
import { axis, color, drawEvents, drawHeatMap } from './drawing.ts';
import {
  binRange,
  binTicks,
  clockTime,
  humpsMs,
  type Measure,
  perSecond,
  pointsOf,
  shortCount,
  shortMs,
} from './series.ts';

/** The part of the run that the charts show. */
interface Span {
  readonly timeline: readonly RunPeriod[];
  readonly events: readonly RunEvent[];
  readonly fromMs: number;
  readonly toMs: number;
}

interface Line {
  readonly name: string;
  /** The name of a colour in page.css. */
  readonly color: string;
  readonly measure: Measure<RunPeriod>;
  readonly isFilled?: boolean;
}

const rate = (name: string, tint: string, count: (period: RunPeriod) => number, isFilled = false): Line => ({
  name,
  color: tint,
  measure: (period) => perSecond(count(period), period),
  isFilled,
});

const percentile = (name: 'p50' | 'p95' | 'p99', tint: string): Line => ({
  name,
  color: tint,
  measure: ({ response }) => (response.count === 0 ? null : response[name]),
});

const causeColors = ['red', 'orange', 'violet', 'teal', 'blue', 'muted'];
const minAxisMs = 30_000;
const clockSteps = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1_800, 3_600, 7_200, 21_600, 86_400, 604_800];

/** All charts of a run. `lastMs` limits them to its end. */
export function Charts({ report, lastMs }: { readonly report: RunReport; readonly lastMs: number }): ComponentChild {
  const span = useMemo(() => spanOf(report, lastMs), [report, lastMs]);
  const causes = Object.keys(report.totals.errors).sort() as ErrorCategory[];
  const counts = { span, format: formatRate, tick: shortCount };
  const rates = [
    rate('Requests', 'blue', ({ requests }) => requests, true),
    rate('Iterations started', 'teal', ({ started }) => started),
    ...(report.books.dropped > 0 ? [rate('Dropped', 'red', ({ dropped }) => dropped)] : []),
  ];
  const times = [percentile('p50', 'blue'), percentile('p95', 'violet'), percentile('p99', 'orange')];
  const errors = causes.map((cause, index) =>
    rate(cause, causeColors[index % causeColors.length]!, (period) => period.errors[cause] ?? 0, true),
  );
  if (errors.length === 0) errors.push(rate('Failed requests', 'red', ({ failed }) => failed));
  const open: Line[] = [
    { name: 'Iterations in flight', color: 'teal', measure: ({ inFlight }) => inFlight, isFilled: true },
    { name: 'Requests waiting', color: 'orange', measure: ({ waiting }) => waiting },
  ];
  return h(
    'div',
    { class: 'charts' },
    h(TimeChart, { ...counts, title: 'Rate', unit: 'per second', lines: rates }),
    h(TimeChart, { span, title: 'Response times', unit: 'percentiles', lines: times, format: formatMs, tick: shortMs }),
    h(TimeChart, { ...counts, title: 'Errors', unit: 'per second', lines: errors }),
    h(TimeChart, { span, title: 'Heat map', unit: 'response times', lines: [], format: formatMs, tick: shortMs }),
    h(TimeChart, { ...counts, title: 'In flight', unit: 'at a time', lines: open, format: formatCount }),
    report.totals.histogram && h(Distribution, { bins: report.totals.histogram }),
  );
}

function spanOf({ timeline = [], events = [], run }: RunReport, lastMs: number): Span {
  const endMs = Math.max(timeline.at(-1)?.toMs ?? 1_000, ...events.map(({ atMs }) => atMs));
  // At the start, the axis stands still while the lines grow into it.
  const toMs = run.ended === null ? Math.max(endMs, Math.min(run.plannedDurationMs, minAxisMs)) : endMs;
  const fromMs = Math.max(0, toMs - lastMs);
  return { timeline: timeline.filter((period) => period.toMs > fromMs), events, fromMs, toMs };
}

interface TimeChartProps {
  readonly title: string;
  readonly unit: string;
  readonly span: Span;
  /** Without lines, the chart is the heat map. */
  readonly lines: readonly Line[];
  readonly format: (value: number) => string;
  readonly tick: (value: number) => string;
}

function TimeChart(props: TimeChartProps): ComponentChild {
  const { title, unit, span, lines, format } = props;
  const [cursor, onCursor] = useState<number | null>(null);
  const latest = useRef(span);
  latest.current = span;
  const points = useMemo(() => pointsOf(span.timeline), [span]);
  const data = useMemo((): uPlot.AlignedData => {
    const measures = lines.length > 0 ? lines.map(({ measure }) => measure) : [() => 0];
    return [
      points.map(({ x }) => x),
      ...measures.map((measure) => points.map((at) => at.period && measure(at.period))),
    ];
  }, [points]);
  const period = points.at(cursor ?? -1)?.period ?? null;
  const legend = lines.map(({ name, color: tint, measure }) => {
    const value = period && measure(period);
    return h('span', { class: `key ${tint}` }, name, ' ', h('b', null, value === null ? '–' : format(value)));
  });
  const when = period === null ? '' : ` · ${clockTime(period.fromMs)} to ${clockTime(period.toMs)}`;
  const options = timeOptions(props, () => latest.current);
  return h(
    Chart,
    { key: lines.map(({ name }) => name).join(), title, note: unit + when, options, data, onCursor },
    lines.length > 0
      ? legend
      : [
          h('span', null, describeHumps(period?.histogram)),
          h('span', { class: 'shades' }, 'few', h('i', null), 'many'),
        ],
  );
}

function timeOptions({ lines, tick }: TimeChartProps, span: () => Span): Omit<uPlot.Options, 'width' | 'height'> {
  const isHeatMap = lines.length === 0;
  const series = lines.map((line): uPlot.Series => ({
    stroke: () => color(line.color),
    ...(line.isFilled && { fill: () => `${color(line.color)}1c` }),
    width: 1.75,
    points: { show: false, size: 4, fill: () => color(line.color), filter: lonePoints },
  }));
  const linear: uPlot.Scale = { range: (_plot, _min, max) => uPlot.rangeNum(0, max > 0 ? max : 1, 0.1, true) };
  const logarithmic: uPlot.Scale = { range: () => binRange(span().timeline.map(({ histogram }) => histogram)) };
  return {
    padding: [22, 14, 0, 0],
    cursor: { sync: { key: 'time' } },
    series: [{}, ...(isHeatMap ? [{ paths: () => null, points: { show: false } }] : series)],
    scales: {
      x: { time: false, range: () => [span().fromMs / 1_000, span().toMs / 1_000] },
      y: isHeatMap ? logarithmic : linear,
    },
    axes: [
      axis({
        size: 26,
        space: 64,
        incrs: clockSteps,
        grid: { show: false },
        values: each((x) => clockTime(x * 1_000)),
      }),
      axis({ size: 56, space: 32, ...(isHeatMap ? binAxis(6) : { values: each(tick) }) }),
    ],
    hooks: {
      draw: [
        (plot) => {
          if (isHeatMap) drawHeatMap(plot, span().timeline);
          drawEvents(plot, span().events);
        },
      ],
    },
  };
}

/** A value between two gaps has no line, so it gets a dot. */
function lonePoints({ data }: uPlot, series: number): number[] {
  const values = [...data[series]!];
  return [...values.keys()].filter((at) => values[at] != null && values[at - 1] == null && values[at + 1] == null);
}

const each =
  (format: (value: number) => string): uPlot.Axis.DynamicValues =>
  (_plot, values) =>
    values.map(format);

const binAxis = (mostTicks: number): uPlot.Axis => ({
  splits: (_plot, _axis, from, to) => binTicks(from, to, mostTicks),
  values: each((bin) => shortMs(binStartMs(bin))),
});

function describeHumps(bins: Bins | undefined): string {
  const humps = (bins === undefined ? [] : humpsMs(bins)).map((ms) => shortMs(Number(ms.toPrecision(2))));
  if (humps.length === 0) return 'No responses';
  return humps.length > 3 ? `Spread from ${humps[0]!} to ${humps.at(-1)!}` : `Mostly around ${humps.join(' and ')}`;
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
  const bars = uPlot.paths.bars!({ size: [0.85, Infinity] });
  const options: Omit<uPlot.Options, 'width' | 'height'> = {
    padding: [22, 20, 0, 0],
    series: [{}, { paths: bars, fill: () => color('blue'), width: 0, points: { show: false } }],
    scales: {
      x: { time: false, range: () => binRange([latest.current]) },
      y: { range: (_plot, _min, max) => [0, max > 0 ? max * 1.1 : 100] },
    },
    axes: [
      axis({ size: 26, grid: { show: false }, ...binAxis(6) }),
      axis({ size: 56, space: 32, values: each((percent) => `${percent} %`) }),
    ],
  };
  const count = cursor === null ? undefined : counts[cursor];
  const [from, to] = [0, 1].map((edge) => formatMs(binStartMs(first + (cursor ?? 0) + edge)));
  return h(
    Chart,
    { title: 'Distribution', note: 'response times · whole run', options, data, onCursor },
    count === undefined
      ? describeHumps(bins)
      : `${from!} to ${to!}: ${formatCount(count)} (${formatShare(count, total)})`,
  );
}
