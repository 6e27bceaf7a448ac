import { type ComponentChild, h } from 'preact';
import { useMemo, useRef, useState } from 'preact/hooks';
import uPlot from 'uplot';
import { sum } from '../../lib/sum.ts';
import { eventsOf } from '../../load/judgement.ts';
import { errorCategories } from '../../load/plan/statuses.ts';
import { type Bins, binStartMs, type Period, type RunPeriod, type RunReport } from '../../load/result/schema/report.ts';
import { formatCount, formatMs, formatShare } from '../../lib/text/format-number.ts';
import { Chart, type ChartOptions } from './chart.ts';
import { axes, binAxis, color, percentAxis } from './drawing.ts';
import { binRange, edgesOf, humpsMs } from './plot-data.ts';
import { shortMs, errorSeries, percentileSeries, series } from '../../report/series.ts';
import { type Line, type Span, TimeChart } from './time-chart.ts';
import { chartsOf, hasResponses, varies } from '../../report/series-choice.ts';
import { limitsOn, type Scope } from '../../report/limits.ts';

const filled = <Part>(line: Line<Part>): Line<Part> => ({ ...line, isFilled: true });

export const times = (['p50', 'p95', 'p99'] as const).map(percentileSeries);
const minAxisMs = 30_000;

export interface ChartsProps {
  readonly report: RunReport;
  readonly lastMs: number;
}

/** Draws the charts of a run that have something to show. The charts over time show only the last `lastMs` of the run. */
export function Charts({ report, lastMs }: ChartsProps): ComponentChild {
  const span = useMemo(() => spanOf(report, report.timeline ?? [], lastMs), [report, lastMs]);
  const shows = chartsOf(report);
  const iterations = [filled(series.started), ...(report.books.dropped > 0 ? [series.dropped] : [])];
  const errors = errorCategories
    .filter((cause) => report.totals.errors[cause])
    .map((cause) => filled(errorSeries(cause)));
  const counts = (title: string, lines: readonly Line[]): ComponentChild =>
    h(TimeChart<RunPeriod>, {
      key: title,
      span,
      title,
      unit: lines[0]!.unit === 'count' ? 'per second' : 'at a time',
      kind: 'counts',
      lines,
    });
  return h(
    'div',
    { class: 'charts' },
    shows.errors && counts('Errors', errors),
    shows.heatMap &&
      h(TimeChart<RunPeriod>, { span, title: 'Heat map', unit: 'response times', kind: 'heatMap', lines: [] }),
    shows.iterations && counts('Iterations', iterations),
    shows.inFlight && counts('In flight', [filled(series.inFlight), series.waiting]),
    shows.distribution && h(Distribution, { bins: report.totals.histogram! }),
    shows.ofKinds.map((chart) => counts(chart.liveTitle ?? chart.title, [filled(chart.series)])),
  );
}

interface RowChartsProps {
  readonly report: RunReport;
  /** What the row is, such as "step". */
  readonly name: string;
  readonly scope: Scope;
  readonly timeline: readonly Period[] | undefined;
  readonly lastMs: number;
}

/** Draws the charts of a step or a region that have something to show, on the time axis of the run. */
export function RowCharts({ report, name, scope, timeline = [], lastMs }: RowChartsProps): ComponentChild {
  const span = useMemo(() => spanOf(report, timeline, lastMs), [report, lastMs]);
  const hasFailed = timeline.some(({ failed }) => failed > 0);
  const rates = [filled(series.requests), ...(hasFailed ? [series.failed] : [])];
  return h(
    'div',
    { class: 'charts' },
    hasResponses(timeline) &&
      h(TimeChart<Period>, {
        span,
        title: `Response times of the ${name}`,
        unit: 'percentiles',
        kind: 'times',
        lines: times,
        limits: limitsOn(report, 'responseTime', scope),
      }),
    (hasFailed || varies(timeline, series.requests)) &&
      h(TimeChart<Period>, { span, title: `Rate of the ${name}`, unit: 'per second', kind: 'counts', lines: rates }),
  );
}

/** Cuts a timeline to the last `lastMs` of the run, on the axis that all charts share. */
export function spanOf<Part extends Period>(report: RunReport, timeline: readonly Part[], lastMs: number): Span<Part> {
  const { stalls = [], run } = report;
  const events = eventsOf(report);
  const endMs = Math.max(report.timeline?.at(-1)?.toMs ?? 1_000, ...events.map(({ atMs }) => atMs));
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
  const total = sum(counts);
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
