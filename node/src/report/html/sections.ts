import { type Markup, markup, markupLines, type MarkupPart } from '../../lib/escape/markup.ts';
import type { ShownPlan } from '../formats.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import { formatBytes, formatCount, formatCounted, formatRunTime } from '../../lib/text/format-number.ts';
import { notableSteps, stepsOf } from '../../load/result/steps.ts';
import { firstRulesNote } from '../../load/result/times.ts';
import { heatMap, histogramChart } from './distribution-charts.ts';
import { note, table } from './table.ts';
import {
  errorChart,
  lineChart,
  olderRateChart,
  requestChart,
  responseChart,
  responseSparkline,
  type TimeAxis,
} from './time-charts.ts';
import { phaseNames, type PhaseRow, phaseRows, phaseRowsOf, phaseSegments, phasesIn } from '../content/phases.ts';
import { featureTables, kindsIn } from '../kinds/kinds.ts';
import { series } from '../series.ts';
import { phaseColors } from '../series-colors.ts';
import { exampleTable, phaseTable } from '../tables/details.ts';
import {
  outcomeTable,
  regionTable,
  type RequestRow,
  requestTable,
  statusTable,
  withTotal,
} from '../tables/requests.ts';
import { accountingTable, errorTable, nodeTable, scenarioTable, timeTable } from '../tables/run.ts';
import type { Table } from '../tables/table.ts';
import { usageTable } from '../tables/usage.ts';
import { key, painted } from './chart.ts';

/** The sections of the HTML report. Each returns null if it has nothing to show. */

/** Limits the size of the file: the charts of one step or region take about 10 KB. */
const maxDetails = 24;
const maxOpenDetails = 4;
/** Limits the size of the file: each row repeats the name of its step, which may be long. */
const maxDetailRows = 50;

/** Returns a table under a heading of its own, or null if it has no rows. */
const titled = (content: Table): Markup | null =>
  content.rows.length === 0 ? null : markup`<h3>${content.title}</h3>${table(content, { maxRows: maxDetailRows })}`;

export function charts(report: RunReport, axis: TimeAxis): Markup | null {
  const { timeline, totals, firedPerSecond } = report;
  if (timeline === undefined) return firedPerSecond.length === 0 ? null : olderRateChart(axis, report);
  if (timeline.length === 0) return null;
  const hints = [
    ...(axis.marks.length > 0 ? ['The numbered lines mark the events in the story of the run.'] : []),
    ...(axis.stalls.length > 0
      ? ['Red shading marks where the target stalled; open requests count with the time that they had waited.']
      : []),
    ...(axis.loadEndMs < axis.endMs
      ? ['Grey shading marks the time after the load ended, while the last iterations finished.']
      : []),
  ];
  const duringLoad = timeline.filter(({ fromMs }) => fromMs < axis.loadEndMs);
  const hasResponses = totals.response.count > 0;
  return markup`<div class="charts">${[
    requestChart(axis, timeline),
    hasResponses ? responseChart(axis, timeline) : null,
    totals.failedRequests > 0 ? errorChart(axis, timeline, totals.errors) : null,
    heatMap(axis, timeline),
    lineChart(axis, duringLoad, 'Iterations per second', [series.started], { optional: series.dropped }),
    lineChart(axis, timeline, 'In flight', [series.waiting, series.inFlight]),
    kindsIn(totals).map(({ chart }) => (chart ? lineChart(axis, timeline, chart.title, [chart.series]) : null)),
    totals.histogram === undefined ? null : histogramChart(totals.histogram, totals.response),
  ]}</div>\n${note(hints.length === 0 ? null : hints.join(' '))}`;
}

const hasTimeline = ({ timeline = [] }: RequestRow): boolean => timeline.length > 0;

const trendsOf = (axis: TimeAxis, { rows }: Table<RequestRow>): readonly (Markup | null)[] =>
  rows.map(({ item: { timeline } }) => (timeline === undefined ? null : responseSparkline(axis, timeline)));

function details(axis: TimeAxis, all: readonly RequestRow[]): MarkupPart {
  const small = { ...axis, isSmall: true };
  const open = all.length <= maxOpenDetails ? markup` open` : null;
  return all.map(
    ({ title, timeline = [] }) =>
      markup`<details${open}><summary>${title}</summary><div class="charts">${requestChart(small, timeline)}${responseChart(small, timeline)}</div></details>\n`,
  );
}

export function steps(report: RunReport, axis: TimeAxis): Markup {
  const all = stepsOf(report);
  const requests = requestTable(report, 'Step', withTotal(report, all));
  const charted = all.filter(hasTimeline);
  const chosen = notableSteps(charted, maxDetails);
  const choice = `These ${maxDetails} steps failed most often or were the slowest. The JSON result has all of them over time.`;
  return markup`${[
    table(requests, { maxRows: Infinity, hasTotal: all.length > 1, trends: trendsOf(axis, requests) }),
    [...featureTables(report), outcomeTable(report)].map(titled),
    chosen.length === 0 ? null : markup`<h3>Steps over time</h3>`,
    note(chosen.length < charted.length ? choice : null),
    details(axis, chosen),
    titled(statusTable(report)),
    markup`<h3>Duration of iterations</h3>${table(scenarioTable(report))}`,
    markup`<h3>Response time and service time</h3>${table(timeTable(report))}`,
  ]}`;
}

export function regions(report: RunReport, axis: TimeAxis): Markup | null {
  const requests = regionTable(report);
  if (requests.rows.length === 0) return null;
  const charted = requests.rows.map(({ item }) => item).filter(hasTimeline);
  return markup`${[
    table(requests, { trends: trendsOf(axis, requests) }),
    details(axis, charted.slice(0, maxDetails)),
    note(charted.length > maxDetails ? 'The JSON result has the other regions over time.' : null),
  ]}`;
}

/** Returns the table with a stacked bar in each row. All bars have the same scale. */
function withBars(content: Table<PhaseRow>): Markup | null {
  const longestMs = Math.max(...content.rows.map(({ item }) => item.totalMs));
  const bars = content.rows.map(({ item }) => {
    const segments = phaseSegments(item, longestMs).map(
      ({ phase, x, width, text }) =>
        markup`<rect ${painted(phaseColors[phase])} x="${x}" width="${width}" height="14" fill="currentColor"><title>${text}</title></rect>`,
    );
    return markup`<svg aria-hidden="true" width="100%" height="14">${segments}</svg>`;
  });
  return table({ ...content, note: null }, { bars });
}

export function phases(report: RunReport): Markup | null {
  const rows = phaseRowsOf(report, maxDetailRows);
  if (rows.length === 0) return null;
  const regions = (report.regions.length > 1 ? report.regions.slice(0, maxDetails) : []).map((each) => {
    const title = `Steps in region ${each.region}`;
    const chart = withBars({ ...phaseTable(phaseRows(notableSteps(stepsOf(each), maxDetails))), title });
    return chart && markup`<details><summary>${title}</summary>${chart}</details>\n`;
  });
  const choice = stepsOf(report).length > maxDetailRows ? ` These are the ${maxDetailRows} slowest steps.` : '';
  const legend = phasesIn(rows).map((phase) => key(phaseNames[phase], phaseColors[phase]));
  const all = phaseTable(rows);
  return markup`<p class="legend">${legend}</p>${withBars(all)}${note(all.note! + choice)}${regions}`;
}

export function errors(report: RunReport): Markup | null {
  const causes = table(errorTable(report));
  return causes && markup`${causes}${titled(exampleTable(report))}`;
}

export function nodes(report: RunReport): Markup | null {
  if (report.nodes.length === 0) return null;
  const lostRows = report.nodes.flatMap(({ node, lostRows: files = [] }) =>
    files.map(({ file, atMost }) =>
      note(
        `Node ${node} was lost with ${atMost === null ? 'its rows' : `up to ${formatCounted(atMost, 'row')}`} of ${file}.`,
      ),
    ),
  );
  const usage = table(usageTable(report));
  return markup`${table(nodeTable(report))}${lostRows}${usage && markup`<h3>Usage</h3>${usage}`}`;
}

export function accounting(report: RunReport): Markup {
  const { books, run, totals } = report;
  const balance = books.balanced ? 'The counts add up.' : 'THE COUNTS DO NOT ADD UP.';
  const sentences = [
    run.ended === null ? 'The counts add up only when the run has ended.' : balance,
    ...(books.heldUserMs > 0 ? [`Users were held back for ${formatRunTime(books.heldUserMs)} in total.`] : []),
    `Data: ${formatBytes(totals.bytesReceived)} received, ${formatBytes(totals.bytesSent)} sent.`,
    ...(totals.redirects > 0 ? [`Redirects followed: ${formatCount(totals.redirects)}.`] : []),
    ...(totals.resent > 0 ? [`Requests sent again on a new connection: ${formatCount(totals.resent)}.`] : []),
  ];
  return markup`${table(accountingTable(report))}${note(sentences.join(' '))}${note(firstRulesNote(report))}`;
}

export function plan(shown: ShownPlan, { loadChanges }: RunReport): Markup {
  if ('missing' in shown) return markup`<p>The plan is not included: ${shown.missing}.</p>`;
  const changed = loadChanges.length > 0 ? ' This is the plan before its load was changed.' : '';
  return markup`<pre>${markupLines(shown.masked)}</pre>
${note(`*** stands for a value that may be secret. Comments are left out.${changed}`)}`;
}
