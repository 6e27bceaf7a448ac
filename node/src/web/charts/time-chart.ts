import { type ComponentChild, h } from 'preact';
import { useMemo, useRef, useState } from 'preact/hooks';
import uPlot from 'uplot';
import { formatBound } from '../../load/figures/times.ts';
import type { TimelineEvent } from '../../load/judgement.ts';
import type { Period, RunPeriod, Stall } from '../../load/result/schema/report.ts';
import { clockTime, formatCounted, formatCount, formatRate } from '../../lib/text/format-number.ts';
import { Chart, type ChartOptions, Key } from './chart.ts';
import { axes, binAxis, color, drawEvents, drawHeatMap, drawLimits, drawStalls, labelled } from './drawing.ts';
import { binOf, binRange, type ChartedPeriod, edgesOf, pointsOf, shortCount } from './plot-data.ts';
import { isSparse } from '../../report/series-choice.ts';
import { isSigned, type Series, signedText, valueIn } from '../../report/series.ts';
import type { Limit } from '../../report/limits.ts';
import { formatTime } from '../../report/content/figures.ts';

/** The part of the run that the charts show. */
export interface Span<Part = RunPeriod> {
  readonly timeline: readonly Part[];
  readonly events: readonly TimelineEvent[];
  readonly stalls: readonly Stall[];
  readonly fromMs: number;
  readonly toMs: number;
}

export interface Line<Part = RunPeriod> extends Series<Part> {
  readonly isFilled?: boolean;
}

interface TimeChartProps<Part> {
  readonly title: string;
  readonly unit: string;
  /** Times have a logarithmic scale, so that one outage does not flatten the rest of the run. */
  readonly kind: 'counts' | 'times' | 'heatMap';
  readonly span: Span<Part>;
  readonly lines: readonly Line<Part>[];
  readonly limits?: readonly Limit[];
  readonly below?: ComponentChild;
}

const clockSteps = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1_800, 3_600, 7_200, 21_600, 86_400, 604_800];

/**
 * A chart over the run time, with marks for events. The legend shows the period under the cursor, or else the latest.
 */
export function TimeChart<Part extends ChartedPeriod>(props: TimeChartProps<Part>): ComponentChild {
  const { title, unit, kind, span, lines, limits: given = [], below } = props;
  const [cursor, onCursor] = useState<number | null>(null);
  const sparse = lines.map((line) => isSparse(span.timeline, line));
  const placed = (value: number | null): number | null => (kind === 'times' && value !== null ? binOf(value) : value);
  const limits = given.map((limit) => ({ ...limit, value: placed(limit.value) }));
  const latest = useRef({ span, sparse, limits });
  latest.current = { span, sparse, limits };
  const points = useMemo(() => pointsOf(span.timeline), [span]);
  const data = useMemo((): uPlot.AlignedData => {
    const series = lines.map((line, at) =>
      points.map(({ period }) => {
        const value = period && valueIn(period, line);
        return sparse[at] && value === 0 && !isSigned(line) ? null : placed(value);
      }),
    );
    return [points.map(({ x }) => x), ...(kind === 'heatMap' ? [points.map(() => 0)] : series)];
  }, [points]);
  const period = points.at(cursor ?? -1)?.period ?? null;
  const keys = lines.map((line) => h(Key, { name: line.name, color: line.color, value: valueText(period, line) }));
  const when = period === null ? '' : ` · ${clockTime(period.fromMs)} to ${clockTime(period.toMs)}`;
  const options = optionsOf(props, () => latest.current);
  return h(
    Chart,
    { key: lines.map(({ name }) => name).join(), title, note: unit + when, options, data, onCursor, below },
    kind === 'heatMap' ? heatMapLegend(period?.response) : keys,
    limits.map((limit) => h(Key, { name: limit.name, color: limit.color })),
  );
}

function valueText<Part extends Period>(period: Part | null, line: Line<Part>): string {
  const value = period && valueIn(period, line);
  if (period === null || value === null) return '-';
  if (line.unit === 'time') return formatBound(value, line.isLowerBound?.(period));
  if (isSigned(line)) return signedText(line, value);
  return line.unit === 'count' ? formatRate(value) : formatCount(value);
}

function heatMapLegend(response: RunPeriod['response'] | undefined): ComponentChild {
  const text = response?.count
    ? `${formatCounted(response.count, 'request')}, ${formatTime(response, 'min')} to ${formatTime(response, 'max')}`
    : 'No responses';
  return [h('span', null, text), h('span', { class: 'shades' }, 'few', h('i', null), 'many')];
}

/** The options outlive a rendering, so they ask `latest` for what changes. */
function optionsOf<Part extends ChartedPeriod>(
  { kind, lines }: TimeChartProps<Part>,
  latest: () => { readonly span: Span<Part>; readonly sparse: readonly boolean[]; readonly limits: readonly Limit[] },
): ChartOptions {
  const span = (): Span<Part> => latest().span;
  const linear = uPlot.paths.linear!();
  const series = lines.map((line, at): uPlot.Series => ({
    paths: (...given) => (latest().sparse[at] ? null : linear(...given)),
    stroke: () => color(line.color),
    ...(line.isFilled && { fill: () => `${color(line.color)}1c` }),
    width: 1.75,
    points: {
      show: false,
      size: 5,
      fill: () => color(line.color),
      filter: (plot, index) => dotsOf(plot, index, latest().sparse[at]!),
    },
  }));
  const withLimits = (...ends: readonly number[]): number[] =>
    [...ends, ...latest().limits.map(({ value }) => value ?? NaN)].filter(Number.isFinite);
  const ranges: Record<typeof kind, uPlot.Range.Function> = {
    counts: (_plot, min, max) =>
      uPlot.rangeNum(Math.min(...withLimits(0, min)), Math.max(...withLimits(0, max)) || 1, 0.1, true),
    times: (_plot, min, max) => binRange(withLimits(min, max)),
    heatMap: () => binRange(span().timeline.flatMap(({ histogram }) => (histogram ? edgesOf(histogram) : []))),
  };
  const clock = labelled((seconds) => clockTime(seconds * 1_000));
  return {
    padding: [22, 20, 0, 0],
    cursor: { sync: { key: 'time' } },
    series: [{}, ...(kind === 'heatMap' ? [{ paths: () => null, points: { show: false } }] : series)],
    scales: {
      x: { time: false, range: () => [span().fromMs / 1_000, span().toMs / 1_000] },
      y: { range: ranges[kind] },
    },
    axes: axes(
      { space: 64, incrs: clockSteps, values: clock },
      kind === 'counts' ? { values: labelled(shortCount) } : binAxis,
    ),
    hooks: {
      draw: [
        (plot) => {
          if (kind === 'heatMap') drawHeatMap(plot, span().timeline);
          drawStalls(plot, span().stalls);
          drawLimits(plot, latest().limits);
          drawEvents(plot, span().events);
        },
      ],
    },
  };
}

/** Each value of a sparse series gets a dot, and so does a value between two gaps, which has no line. */
function dotsOf({ data }: uPlot, series: number, isEach: boolean): number[] {
  const values = [...data[series]!];
  return [...values.keys()].filter(
    (at) => values[at] != null && (isEach || (values[at - 1] ?? values[at + 1]) == null),
  );
}
