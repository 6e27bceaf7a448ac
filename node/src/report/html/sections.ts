import { type Markup, markup, markupLines, type MarkupPart } from '../../lib/escape/markup.ts';
import { exampleTable, phaseTable, slowestNote, slowestTable } from '../tables/detail-tables.ts';
import { featureTables } from '../tables/feature-tables.ts';
import type { ShownPlan } from '../formats.ts';
import type { Moment } from '../content/story.ts';
import {
  accountingTable,
  assertionTable,
  errorTable,
  nodeTable,
  outcomeTable,
  regionTable,
  requestsOfRun,
  requestTable,
  scenarioTable,
  statusTable,
  type Table,
  thresholdTable,
  timeTable,
  usageTable,
} from '../tables/tables.ts';
import type { Period, RunReport } from '../../load/result/schema/report.ts';
import { bodiesNote } from '../content/examples.ts';
import { formatBytes, formatCount, formatCounted, formatRunTime } from '../../lib/text/format-number.ts';
import { type PhaseRow, phaseRows, phaseRowsOf, phasesNote } from '../content/phase-text.ts';
import { notableSteps, stepsOf } from '../../load/result/steps.ts';
import { firstRulesNote } from '../../load/result/times.ts';
import { usageNote } from '../content/usage-text.ts';
import { heatMap, histogramChart } from './distribution-charts.ts';
import { phaseBars, phaseLegend } from './phase-bars.ts';
import { note, table } from './table.ts';
import {
  errorChart,
  eventChart,
  inFlightChart,
  iterationChart,
  olderRateChart,
  requestChart,
  responseChart,
  responseSparkline,
  type TimeAxis,
  webSocketChart,
} from './time-charts.ts';

/** The sections of the HTML report. Each returns null if it has nothing to show. */

/** The charts of a step or region take about 10 KB. */
const maxDetails = 24;
const maxOpenDetails = 4;
/** Each row repeats the name of its step, which may be long. */
const maxDetailRows = 50;

/** Returns a table under a heading of its own, or null if it has no rows. */
function titled(title: string, content: Table): Markup | null {
  return content.rows.length === 0
    ? null
    : markup`<h3>${title}</h3>${table(title, content, { maxRows: maxDetailRows })}`;
}

export const thresholds = (report: RunReport): Markup | null => table('Thresholds', thresholdTable(report));

export function charts(report: RunReport, axis: TimeAxis): Markup | null {
  const { timeline, totals, firedPerSecond } = report;
  if (timeline === undefined) return firedPerSecond.length === 0 ? null : olderRateChart(axis, report);
  if (timeline.length === 0) return null;
  const hints = [
    ...(axis.marks.length > 0 ? ['The numbered lines mark the events in the story of the run.'] : []),
    ...(axis.stalls.length > 0
      ? ['In the red time, the target stalled; requests count with the time that they had waited.']
      : []),
    ...(axis.loadEndMs < axis.endMs ? ['In the grey time, the load had ended and the last iterations finished.'] : []),
  ];
  const hasResponses = totals.response.count > 0;
  return markup`<div class="charts">${[
    requestChart(axis, timeline),
    hasResponses ? responseChart(axis, timeline) : null,
    totals.failedRequests > 0 ? errorChart(axis, timeline, totals.errors) : null,
    heatMap(axis, timeline),
    iterationChart(axis, timeline),
    inFlightChart(axis, timeline),
    totals.stream ? eventChart(axis, timeline) : null,
    totals.webSocket ? webSocketChart(axis, timeline) : null,
    totals.histogram === undefined ? null : histogramChart(totals.histogram, totals.response),
  ]}</div>\n${note(hints.length === 0 ? null : hints.join(' '))}`;
}

export function story(moments: readonly Moment[]): Markup | null {
  const hasMarks = moments.some(({ mark }) => mark !== null);
  return table('Story of the run', {
    columns: [
      ...(hasMarks ? [{ title: 'Mark', kind: 'figure' } as const] : []),
      { title: 'Time', kind: 'figure' },
      { title: 'What happened', kind: 'text' },
    ],
    rows: moments.map(({ mark, atMs, text }) => ({
      cells: [...(hasMarks ? [String(mark ?? '')] : []), formatRunTime(atMs), text],
    })),
  });
}

interface OverTime {
  readonly title: string;
  readonly timeline?: readonly Period[] | undefined;
}

const hasTimeline = ({ timeline = [] }: OverTime): boolean => timeline.length > 0;

const trendsOf = (axis: TimeAxis, all: readonly Pick<OverTime, 'timeline'>[]): readonly (Markup | null)[] =>
  all.map(({ timeline }) => (timeline === undefined ? null : responseSparkline(axis, timeline)));

function details(axis: TimeAxis, all: readonly OverTime[]): MarkupPart {
  const small = { ...axis, isSmall: true };
  const open = all.length <= maxOpenDetails ? markup` open` : null;
  return all.map(
    ({ title, timeline = [] }) =>
      markup`<details${open}><summary>${title}</summary><div class="charts">${requestChart(small, timeline)}${responseChart(small, timeline)}</div></details>\n`,
  );
}

export function steps(report: RunReport, axis: TimeAxis): Markup {
  const all = stepsOf(report);
  const hasTotal = all.length > 1;
  const rows = hasTotal ? [...all, { title: 'All steps', ...requestsOfRun(report), timeline: report.timeline }] : all;
  const charted = all.filter(hasTimeline);
  const chosen = notableSteps(charted, maxDetails);
  const choice = `These ${maxDetails} steps failed most often or were the slowest. The JSON result has all of them over time.`;
  return markup`${[
    table('Steps', requestTable(report, 'Step', rows), { maxRows: Infinity, hasTotal, trends: trendsOf(axis, rows) }),
    featureTables(report).map((each) => markup`${titled(each.title, each.table)}${note(each.note)}`),
    titled('Successful and failed requests', outcomeTable(report)),
    chosen.length === 0 ? null : markup`<h3>Steps over time</h3>`,
    note(chosen.length < charted.length ? choice : null),
    details(axis, chosen),
    titled('Status codes', statusTable(report)),
    markup`<h3>Duration of iterations</h3>`,
    table('Scenarios', scenarioTable(report)),
    markup`<h3>Response time and service time</h3>`,
    table('Times of all requests', timeTable(report)),
    note(
      'Response time starts at the planned start of a request, so it includes any delay in sending. Service time starts when the request is sent.',
    ),
  ]}`;
}

export function regions(report: RunReport, axis: TimeAxis): Markup | null {
  if (report.regions.length < 2) return null;
  const all = report.regions.map(({ region, timeline }) => ({ title: region, timeline }));
  const charted = all.filter(hasTimeline);
  return markup`${[
    table('Regions', regionTable(report), { trends: trendsOf(axis, all) }),
    details(axis, charted.slice(0, maxDetails)),
    note(charted.length > maxDetails ? 'The JSON result has the other regions over time.' : null),
  ]}`;
}

const phaseChart = (label: string, rows: readonly PhaseRow[]): Markup | null =>
  table(label, phaseTable(rows), { bars: phaseBars(rows) });

export function phases(report: RunReport): Markup | null {
  const rows = phaseRowsOf(report, maxDetailRows);
  if (rows.length === 0) return null;
  const regions = (report.regions.length > 1 ? report.regions.slice(0, maxDetails) : []).map((each) => {
    const title = `Steps in region ${each.region}`;
    const chart = phaseChart(title, phaseRows(notableSteps(stepsOf(each), maxDetails)));
    return chart && markup`<details><summary>${title}</summary>${chart}</details>\n`;
  });
  const choice = stepsOf(report).length > maxDetailRows ? ` These are the ${maxDetailRows} slowest steps.` : '';
  return markup`${phaseLegend(rows)}${phaseChart('Time by phase', rows)}${note(phasesNote + choice)}${regions}`;
}

export function slowest(report: RunReport): Markup | null {
  const requests = table('Slowest requests', slowestTable(report));
  return requests && markup`${requests}${note(slowestNote)}`;
}

export function errors(report: RunReport): Markup | null {
  const causes = table('Errors', errorTable(report));
  return (
    causes && markup`${causes}${titled('Examples of failed requests', exampleTable(report))}${note(bodiesNote(report))}`
  );
}

export const assertions = (report: RunReport): Markup | null => table('Failed assertions', assertionTable(report));

export function nodes(report: RunReport): Markup | null {
  if (report.nodes.length === 0) return null;
  const lostRows = report.nodes.flatMap(({ node, lostRows: files = [] }) =>
    files.map(({ file, atMost }) =>
      note(
        `Node ${node} was lost with ${atMost === null ? 'its rows' : `up to ${formatCounted(atMost, 'row')}`} of ${file}.`,
      ),
    ),
  );
  const usage = table('Usage', usageTable(report));
  return markup`${table('Nodes', nodeTable(report))}${lostRows}${usage && markup`<h3>Usage</h3>${usage}${note(usageNote)}`}`;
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
  return markup`${table('Accounting', accountingTable(report))}${note(sentences.join(' '))}${note(firstRulesNote(report))}`;
}

export function plan(shown: ShownPlan, { loadChanges }: RunReport): Markup {
  if ('missing' in shown) return markup`<p>The plan is not included: ${shown.missing}.</p>`;
  const changed = loadChanges.length > 0 ? ' This is the plan before its load was changed.' : '';
  return markup`<pre>${markupLines(shown.masked)}</pre>
${note(`*** stands for a value that may be secret. Comments are left out.${changed}`)}`;
}
