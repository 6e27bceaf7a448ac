import { type ComponentChild, h } from 'preact';
import { useMemo, useRef, useState } from 'preact/hooks';
import type uPlot from 'uplot';
import type { Trend } from '../../load/comparisons.ts';
import { seriesColors } from '../../report/series-colors.ts';
import { Chart, type ChartOptions, Key } from '../charts/chart.ts';
import { axes, color, labelled } from '../charts/drawing.ts';
import { dateText } from '../charts/plot-data.ts';
import { shortMs } from '../../report/series.ts';
import { formatTime } from '../../report/content/figures.ts';
import { shareText } from '../../load/figures/undiluted.ts';

const percentiles = ['p50', 'p95', 'p99'] as const;
const runSteps = [1, 2, 5, 10, 20, 50, 100, 200, 500];
const dayMs = 86_400_000;

/**
 * Draws the response times of a plan's runs, evenly spaced. The legend shows the run under the cursor, or else the
 * latest run.
 */
export function TrendChart({ trend }: { readonly trend: Trend }): ComponentChild {
  const [cursor, onCursor] = useState<number | null>(null);
  const latest = useRef(trend);
  latest.current = trend;
  const data = useMemo(
    (): uPlot.AlignedData => [
      [...trend.keys()],
      ...percentiles.map((name) => trend.map(({ response }) => response[name])),
    ],
    [trend],
  );
  const options: ChartOptions = {
    padding: [22, 20, 0, 0],
    series: [
      {},
      ...percentiles.map((name) => {
        const tint = (): string => color(seriesColors[name]);
        return { stroke: tint, width: 1.75, points: { show: true, size: 5, fill: tint } };
      }),
    ],
    scales: {
      x: { time: false, range: () => [-0.3, latest.current.length - 0.7] },
      y: { range: (_plot, _min, max) => [0, max > 0 ? max * 1.1 : 1] },
    },
    axes: axes(
      { space: 70, incrs: runSteps, values: labelled((at) => tickOf(latest.current, at)) },
      { values: labelled(shortMs) },
    ),
  };
  const run = trend[cursor ?? -1] ?? trend.at(-1)!;
  const note = [run.load, run.target].filter(Boolean).join(' · ');
  return h(
    Chart,
    { title: `Trend of ${run.plan}`, note, options, data, onCursor },
    percentiles.map((name) => h(Key, { name, color: seriesColors[name], value: formatTime(run.response, name) })),
    h('span', null, 'Failed ', h('b', null, shareText(run.undiluted ?? run))),
    h('span', { class: 'shades' }, dateText(run.at)),
  );
}

/** Labels a run with its time if all runs fall within 24 hours, and otherwise with its date. */
function tickOf(trend: Trend, index: number): string {
  const run = trend[index];
  if (run === undefined) return '';
  const isOneDay = Date.parse(trend.at(-1)!.at) - Date.parse(trend[0].at) < dayMs;
  return new Date(run.at).toLocaleString([], isOneDay ? { timeStyle: 'short' } : { month: 'short', day: 'numeric' });
}
