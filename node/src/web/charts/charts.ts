import { type ComponentChild, h } from 'preact';
import { useMemo, useRef, useState } from 'preact/hooks';
import uPlot from 'uplot';
import { errorCategories } from '../../load/plan/error-categories.ts';
import { type Bins, binStartMs, type RunReport } from '../../load/result/schema/report.ts';
import { formatCount, formatMs, formatShare } from '../../lib/text/format-number.ts';
import { eventsOf } from '../../load/judge/findings/stalls.ts';
import { Chart, type ChartOptions } from './chart.ts';
import { axes, binAxis, color, percentAxis } from './drawing.ts';
import { binRange, edgesOf, humpsMs } from './plot-data.ts';
import { shortMs, errorSeries, percentileSeries, series } from '../../report/series.ts';
import { type Line, type Span, TimeChart } from './time-chart.ts';
import { kindsIn } from '../../report/kinds/kinds.ts';

const filled = (line: Line): Line => ({ ...line, isFilled: true });

const times = (['p50', 'p95', 'p99'] as const).map(percentileSeries);
const minAxisMs = 30_000;

/** Draws all charts of a run. The charts over time show only the last `lastMs` of the run. */
export function Charts({ report, lastMs }: { readonly report: RunReport; readonly lastMs: number }): ComponentChild {
  const span = useMemo(() => spanOf(report, lastMs), [report, lastMs]);
  const rates = [filled(series.requests), series.started, ...(report.books.dropped > 0 ? [series.dropped] : [])];
  const errors = errorCategories
    .filter((cause) => report.totals.errors[cause])
    .map((cause) => filled(errorSeries(cause)));
  if (errors.length === 0) errors.push({ ...series.failed, color: 'grey' });
  const counts = (title: string, lines: readonly Line[]): ComponentChild =>
    h(TimeChart, { span, title, unit: lines[0]!.unit === 'count' ? 'per second' : 'at a time', kind: 'counts', lines });
  return h(
    'div',
    { class: 'charts' },
    counts('Rate', rates),
    h(TimeChart, { span, title: 'Response times', unit: 'percentiles', kind: 'times', lines: times }),
    counts('Errors', errors),
    h(TimeChart, { span, title: 'Heat map', unit: 'response times', kind: 'heatMap', lines: [] }),
    counts('In flight', [filled(series.inFlight), series.waiting]),
    report.totals.histogram && h(Distribution, { bins: report.totals.histogram }),
    kindsIn(report.totals).map(({ chart }) => chart && counts(chart.liveTitle ?? chart.title, [filled(chart.series)])),
  );
}

function spanOf(report: RunReport, lastMs: number): Span {
  const { timeline = [], stalls = [], run } = report;
  const events = eventsOf(report);
  const endMs = Math.max(timeline.at(-1)?.toMs ?? 1_000, ...events.map(({ atMs }) => atMs));
  // Early in a run, the axis has a fixed length, so that it does not move while the lines grow.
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
    axes: axes(binAxis, percentAxis),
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
