import { type Markup, markup, markupLines } from '../../lib/escape/markup.ts';
import type { ShownPlan } from '../formats.ts';
import { missingDetailsNote } from '../../load/result/compat/notes.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import { formatBytes, formatCount, formatMs, formatRunTime } from '../../lib/text/format-number.ts';
import { heatMap, histogramChart } from './distribution-charts.ts';
import { note, shortTable, table } from './table.ts';
import { errorChart, lineChart, metricChart, responseChart, type TimeAxis } from './time-charts.ts';
import { chartsOf } from '../series-choice.ts';
import { series } from '../series.ts';
import { accountingTable, nodeTable, thresholdTable } from '../tables/run.ts';
import { usageTable } from '../tables/usage.ts';
import { activityOf, p95Lines } from '../activity.ts';
import { loadTable } from '../tables/loads.ts';
import { distanceParts, distanceSegments, distanceTable } from '../content/distance.ts';
import { regionRows } from '../tables/steps.ts';
import { key, painted } from './chart.ts';
import { stepTable } from './step-table.ts';
import { limitsOn } from '../limits.ts';
import { type MetricChart, metricCharts, thresholdCharts } from '../metric-charts.ts';
import { metricProblems, metricTable } from '../tables/metrics.ts';
import { lostRowList } from '../content/problems.ts';

/** The sections of the HTML report. Each returns null if it has nothing to show. */

export function charts(report: RunReport, axis: TimeAxis): Markup | null {
  const { timeline, totals } = report;
  if (timeline === undefined) return null;
  const shows = chartsOf(report);
  const duringLoad = timeline.filter(({ fromMs }) => fromMs < axis.loadEndMs);
  const overTime = [
    shows.errors && errorChart(axis, timeline, totals.errors),
    shows.heatMap && heatMap(axis, timeline),
    shows.iterations &&
      lineChart(axis, duringLoad, 'Iterations per second', [series.started], { optional: series.dropped }),
    shows.inFlight && lineChart(axis, timeline, 'In flight', [series.waiting, series.inFlight]),
    ...shows.ofKinds.map((chart) => lineChart(axis, timeline, chart.title, [chart.series])),
  ];
  const isTooShort = timeline.length < 2;
  const all = [
    ...(isTooShort ? [] : overTime),
    shows.distribution && histogramChart(totals.histogram!, totals.response),
  ].filter((chart) => chart !== false);
  if (all.length === 0) return null;
  const hints = [
    ...(axis.marks.length > 0 ? ['The numbered lines mark the events that are listed below.'] : []),
    ...(axis.stalls.length > 0
      ? ['Red shading marks where the target stalled; open requests count with the time that they had waited.']
      : []),
    ...(axis.loadEndMs < axis.endMs
      ? ['Grey shading marks the time after the load ended, while the last iterations finished.']
      : []),
  ];
  const hint = isTooShort ? '' : hints.join(' ');
  return markup`<div class="charts">${all}</div>\n${note(hint || null)}`;
}

const maxThresholdCharts = { failed: 4, others: 8 };
/** Larger charts of this many metrics would take megabytes. */
const maxLargeCharts = 12;

const grid = (axis: TimeAxis, all: readonly MetricChart[]): Markup | null =>
  all.length === 0 ? null : markup`<div class="charts">${all.map((chart) => metricChart(axis, chart))}</div>`;

/** The table lists the failed thresholds first, and none of them is folded. */
export function thresholds(report: RunReport, axis: TimeAxis, rowsShown: number): Markup | null {
  const { thresholds: all = [], skippedThresholds = [] } = report;
  if (all.length + skippedThresholds.length === 0) return null;
  const failed = all.filter(({ passed }) => passed === false);
  const rest = all.filter(({ passed }) => passed !== false);
  const others = grid({ ...axis, isSmall: true }, thresholdCharts(report, rest, maxThresholdCharts.others));
  return markup`${shortTable(thresholdTable(report), Math.max(rowsShown, failed.length))}
${grid(axis, thresholdCharts(report, failed, maxThresholdCharts.failed))}
${others && markup`<details class="rest"><summary>Charts of thresholds that did not fail</summary>${others}</details>`}`;
}

function activityChart(report: RunReport, axis: TimeAxis): Markup | null {
  const activity = activityOf(report, { fromMs: 0, toMs: axis.endMs });
  return activity && lineChart(axis, activity.periods, activity.title, activity.lines, { lanes: activity.lanes });
}

export function metrics(report: RunReport, axis: TimeAxis): Markup | null {
  const { metrics: all = [], timeline = [] } = report;
  if (all.length === 0) return null;
  const { stacked, others } = metricCharts(report);
  const own = { ...axis, isSmall: stacked.length + others.length > maxLargeCharts };
  const times = (): Markup =>
    activityChart(report, axis) ?? responseChart(axis, timeline, limitsOn(report, 'responseTime'));
  return markup`${stacked.length > 0 ? times() : null}${stacked.map((chart) => metricChart(own, chart))}
${table(metricTable(report))}${metricProblems(report).map(note)}${grid(own, others)}`;
}

/** If timings may explain the response times, the chart stands above those instead. */
export function loads(report: RunReport, axis: TimeAxis): Markup | null {
  if (report.loads === undefined) return null;
  return markup`${metricCharts(report).stacked.length > 0 ? null : activityChart(report, axis)}${table(loadTable(report))}`;
}

export function regions(report: RunReport, axis: TimeAxis): Markup | null {
  const rows = regionRows(report);
  if (rows.length === 0) return null;
  const slowestFirst = rows.toSorted((one, other) => (other.response?.p95 ?? 0) - (one.response?.p95 ?? 0));
  const timed = slowestFirst.map(({ name, timeline = [] }) => ({ name, timeline }));
  const [periods = []] = timed.map(({ timeline }) => timeline).sort((one, other) => other.length - one.length);
  const lines = p95Lines(timed);
  const title = `p95 of ${lines.length < rows.length ? `the ${lines.length} slowest regions` : 'each region'}`;
  const chart = periods.length > 1 ? lineChart(axis, periods, title, lines) : null;
  return markup`${chart}${stepTable(report, 'regions', rows, axis)}${distance(report)}`;
}

function distance(report: RunReport): Markup | null {
  const content = distanceTable(report);
  if (content.rows.length === 0) return null;
  const bars = content.rows.map(({ item }) => {
    const parts = distanceSegments(item).map(
      ({ color, x, width }) =>
        markup`<rect ${painted(color)} x="${x}" width="${width}" height="14" fill="currentColor"></rect>`,
    );
    return markup`<svg class="phases" aria-hidden="true" width="100%" height="14">${parts}</svg>`;
  });
  const legend = distanceParts.map(({ name, color }) => key(name, color));
  return markup`<h3>${content.title}</h3><p class="legend">${legend}</p>${table(content, { bars })}`;
}

export function nodes(report: RunReport): Markup | null {
  if (report.nodes.length === 0) return null;
  const lostRows = lostRowList(report).items.map(note);
  const usage = table(usageTable(report));
  return markup`${table(nodeTable(report))}${lostRows}${usage && markup`<h3>Usage</h3>${usage}`}`;
}

export function accounting(report: RunReport): Markup {
  const { books, run, totals } = report;
  const balance = books.balanced ? 'The counts add up.' : 'THE COUNTS DO NOT ADD UP.';
  const sentences = [
    run.ended === null ? 'The counts add up only when the run has ended.' : balance,
    ...(books.heldUserMs > 0
      ? [`Users were held back for ${(books.heldUserMs < 100 ? formatMs : formatRunTime)(books.heldUserMs)} in total.`]
      : []),
    `Data: ${formatBytes(totals.bytesReceived)} received, ${formatBytes(totals.bytesSent)} sent.`,
    ...(totals.redirects > 0 ? [`Redirects followed: ${formatCount(totals.redirects)}.`] : []),
    ...(totals.resent > 0 ? [`Requests sent again: ${formatCount(totals.resent)}.`] : []),
  ];
  return markup`${table(accountingTable(report))}${note(sentences.join(' '))}${note(missingDetailsNote(report))}`;
}

export function plan(shown: ShownPlan, { loadChanges }: RunReport): Markup {
  if ('missing' in shown) return markup`<p>The plan is not included: ${shown.missing}.</p>`;
  const changed = loadChanges.length > 0 ? ' This is the plan before its load was changed.' : '';
  return markup`<pre>${markupLines(shown.masked)}</pre>
${note(`*** stands for a value that may be secret. Comments are left out.${changed}`)}`;
}
