import { type ComponentChild, h } from 'preact';
import { useMemo } from 'preact/hooks';
import type { Period, RunReport, ThresholdReport } from '../../load/result/schema/report.ts';
import { activityOf, type Lane } from '../../report/activity.ts';
import { loadTable } from '../../report/tables/loads.ts';
import { spanOf, times } from '../charts/charts.ts';
import { TimeChart } from '../charts/time-chart.ts';
import { TableCard } from './table.ts';
import { limitsOn } from '../../report/limits.ts';
import { type MetricChart, metricCharts, thresholdCharts } from '../../report/metric-charts.ts';
import { metricProblems, metricTable } from '../../report/tables/metrics.ts';
import { muted } from '../parts.ts';
import type { ShownRun } from '../status.ts';
import { useWholeReport } from './whole-report.ts';

export interface ExplanationsProps {
  readonly run: ShownRun;
  readonly lastMs: number;
}

const maxThresholdCharts = 4;

const failedIn = ({ thresholds = [] }: RunReport): readonly ThresholdReport[] =>
  thresholds.filter(({ passed }) => passed === false);

/** Draws the failed thresholds, and then the response times above what may explain them: loads and timings. */
export function Explanations({ run, lastMs }: ExplanationsProps): ComponentChild {
  const { report } = run;
  const shown = { report, lastMs };
  const span = useMemo(() => spanOf(report, report.scenarios[0]?.timeline ?? [], lastMs), [report, lastMs]);
  const activity = activityOf(report, span);
  const below = activity?.lanes.map(lane);
  const { stacked, others } = metricCharts(report);
  // The timelines of steps and regions are too large to fetch again and again during a run.
  const whole = useWholeReport(run, failedIn(report).length > 0 && report.run.ended !== null);
  const timed = typeof whole === 'object' && whole?.run.id === report.run.id ? whole : report;
  const limits = limitsOn(report, 'responseTime');
  const ofRun = { title: 'All responses', periods: report.timeline ?? [], lines: times, limits };
  return [
    h('div', { class: 'charts' }, drawCharts(thresholdCharts(timed, failedIn(timed), maxThresholdCharts), shown)),
    activity && h(TimeChart<Period>, { ...activity, span, below, unit: 'response times', kind: 'times' }),
    drawCharts(activity === null && stacked.length > 0 ? [ofRun, ...stacked] : stacked, shown),
    h(TableCard, { table: metricTable(report) }),
    metricProblems(report).map((problem) => muted(problem)),
    h('div', { class: 'charts' }, drawCharts(others, shown)),
    h(TableCard, { table: loadTable(report) }),
  ];
}

const unitNames = {
  time: 'times',
  percent: 'percent',
  count: 'rate',
  level: 'values',
  value: 'values',
  peak: 'values',
};

/** Draws the last `lastMs` of each chart, on the time axis of the run. */
export const drawCharts = (
  charts: readonly MetricChart[],
  { report, lastMs }: { readonly report: RunReport; readonly lastMs: number },
): ComponentChild =>
  charts.map(({ periods, isLinear, ...chart }, at) => {
    const { unit } = chart.lines[0]!;
    const [span, kind] = [spanOf(report, periods, lastMs), unit === 'time' && !isLinear ? 'times' : 'counts'] as const;
    return h(TimeChart<Period>, {
      ...chart,
      key: `${at} ${kind}`,
      span,
      kind,
      unit: isLinear ? 'milliseconds' : unitNames[unit],
    });
  });

function lane({ name, peak, color, path }: Lane): ComponentChild {
  const frame = { viewBox: '0 0 1000 1000', preserveAspectRatio: 'none', 'aria-hidden': true };
  const strip = h('svg', frame, h('path', { d: path, style: { fill: `var(--${color})` } }));
  return h('div', { class: 'lane' }, h('b', null, name), ` ${peak}`, strip);
}
