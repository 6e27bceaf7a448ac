import { type Markup, markup, type MarkupPart } from '../../lib/escape/markup.ts';
import { formatMs } from '../../lib/text/format-number.ts';
import { stepsOf } from '../../load/figures/steps.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import { phaseNames, type PhaseRow, phaseRows, phaseSegments, phasesIn } from '../content/phases.ts';
import { hasResponses, varies } from '../series-choice.ts';
import { phaseColors } from '../series-colors.ts';
import { series } from '../series.ts';
import { phasesNote, phaseTable } from '../tables/details.ts';
import { requestTable } from '../tables/requests.ts';
import { detailsOf } from '../tables/row-details.ts';
import {
  asideOf,
  foldedAtFirst,
  hasDetails,
  passesNote,
  rowsAtFirst,
  scopeOf,
  sortRank,
  type StepRow,
  rowHeadings,
} from '../tables/steps.ts';
import type { Table } from '../tables/table.ts';
import { key, painted } from './chart.ts';
import { bodyCells, frame, headCells, note, table } from './table.ts';
import { metricChart, requestChart, responseChart, responseSparkline, type TimeAxis } from './time-charts.ts';
import { limitsOn } from '../limits.ts';
import { timingCharts } from '../metric-charts.ts';
import { notableSteps } from '../content/figures.ts';

/**
 * The table of steps, or of regions. Each row has a `details` element around its name, and the style sheet shows what
 * belongs to the row while that element is open. So rows open and fold without a script, and a browser that blocks the
 * style sheet shows everything.
 */

/** Limits the size of the file. The details of a step take about 8 KB, so 200 steps have all of theirs. */
const maxBytes = { steps: 1_900_000, regions: 400_000 };
const maxStepsOfRegion = 24;

const bytesOf = (part: MarkupPart): number => new TextEncoder().encode(markup`${part}`.source).length;

/** Renders the rows as one table, or returns null if there are none. `sharesRoomWith` leaves less room for details. */
export function stepTable(
  report: RunReport,
  rowsOf: 'steps' | 'regions',
  all: readonly StepRow[],
  axis: TimeAxis,
  sharesRoomWith: MarkupPart = null,
): Markup | null {
  if (all.length === 0) return null;
  const { title, columns, rows } = requestTable(report, rowHeadings[rowsOf], all);
  const folded = foldedAtFirst(all);
  const hasTrends = all.some(({ timeline = [] }) => hasResponses(timeline));
  const head = [...headCells(columns), ...(hasTrends ? [markup`<th class="trend">p95 over time</th>`] : [])];
  const lines = rows.map((row) => {
    const { item } = row;
    const isOpen = hasDetails(item) ? all.length === 1 : !folded.has(item.id);
    const trend = hasTrends
      ? markup`<td class="trend">${item.timeline ? responseSparkline(axis, item.timeline) : null}</td>`
      : null;
    return markup`<tr>${nameCell(item, asideOf(item, report), isOpen)}${bodyCells(columns, row, true).slice(1)}${trend}</tr>`;
  });
  const details = detailsWithin(maxBytes[rowsOf] - bytesOf([lines, sharesRoomWith]), all, (row) =>
    detailsMarkup(row, report, axis),
  );
  const bodies = all.map((row, index) => {
    const classes = [row.kind, ...(row.kind === 'step' && row.failed > 0 ? ['failing'] : []), ...row.parents];
    const more = details.get(row) ?? note('The JSON result has the details. They would make this file too large.');
    return markup`<tbody class="${classes.join(' ')}" data-rank="${sortRank(row)}">${lines[index]!}${
      hasDetails(row) ? markup`<tr class="more"><td colspan="${head.length}"><div>${more}</div></td></tr>` : null
    }</tbody>\n`;
  });
  const headings = columns.map((column) => column.title);
  const isTall = all.filter(({ parents }) => !parents.some((id) => folded.has(id))).length > rowsAtFirst;
  return markup`${frame(title, headings, head, bodies, isTall ? 'table rows tall' : 'table rows')}${note(passesNote(all))}`;
}

/** Returns the style rules that hide the rows inside a folded group or scenario. Print and a sorted table show all rows. */
export function foldingStyle(rows: readonly StepRow[]): Markup {
  const hidden = rows
    .filter(({ hasChildren }) => hasChildren)
    .map(({ id }) => `.rows:not(.sorted):has(#${id}:not([open])) .${id}`);
  return { source: hidden.length === 0 ? '' : `@media screen { ${hidden.join(', ')} { display: none } }\n` };
}

function nameCell(row: StepRow, aside: string, isOpen: boolean): Markup {
  const { id, name, title, parents, hasChildren } = row;
  const scenario = title === name ? null : markup`<span class="within" hidden>${title.slice(0, -name.length)}</span>`;
  const label = markup`${scenario}${name}${aside === '' ? null : markup` <small>${aside}</small>`}`;
  const content =
    hasDetails(row) || hasChildren
      ? markup`<details id="${id}"${isOpen ? markup` open` : null}><summary>${label}</summary></details>`
      : markup`<p>${label}</p>`;
  return markup`<th scope="row" style="--depth:${parents.length}">${content}</th>`;
}

/** Renders details until they fill `bytes`: first those of the total, then of the rows that failed most or were slowest. */
function detailsWithin(
  bytes: number,
  rows: readonly StepRow[],
  render: (row: StepRow) => Markup,
): ReadonlyMap<StepRow, Markup> {
  const p95 = ({ response }: StepRow): number => response?.p95 ?? 0;
  const worstFirst = rows
    .filter(hasDetails)
    .sort((a, b) => sortRank(b) - sortRank(a) || b.failed - a.failed || p95(b) - p95(a));
  const rendered = new Map<StepRow, Markup>();
  // Even if the rows alone fill the file, the worst of them get their details.
  let left = Math.max(bytes, maxBytes.regions);
  for (const row of worstFirst) {
    if (left <= 0) break;
    rendered.set(row, render(row));
    left -= bytesOf(rendered.get(row)!);
  }
  return rendered;
}

const titled = (content: Table, rendered = table(content)): Markup | null =>
  rendered && markup`<h3>${content.title}</h3>${rendered}`;

function detailsMarkup(row: StepRow, report: RunReport, axis: TimeAxis): Markup {
  const { lines, phases, tables } = detailsOf(row, report);
  const parts = [
    charts(row, report, axis),
    ...lines.map((line) => markup`<p>${line}</p>`),
    phases ? markup`<h3>Time by phase</h3>${phaseBar(phases, phases.totalMs)}${phaseLegend(phases)}` : null,
    phases && row.kind === 'total' ? note(phasesNote) : null,
    ...tables.map((each) => titled(each)),
    row.kind === 'region' ? stepsOfRegion(report.regions[row.position!]!) : null,
  ].filter((part) => part !== null);
  return markup`${parts.length > 0 ? parts : note('Nothing more was measured.')}`;
}

/** The total has no charts here, because they are the charts of the run. */
function charts(row: StepRow, report: RunReport, axis: TimeAxis): Markup | null {
  const { kind, failed, step, timeline = [] } = row;
  if (kind === 'total') return null;
  const small = { ...axis, isSmall: true };
  const shown = [
    ...(hasResponses(timeline) ? [responseChart(small, timeline, limitsOn(report, 'responseTime', scopeOf(row)))] : []),
    ...timingCharts(step?.metrics, timeline).map((chart) => metricChart(small, chart)),
    ...(timeline.length > 0 && (failed > 0 || varies(timeline, series.requests))
      ? [requestChart(small, timeline)]
      : []),
  ];
  return shown.length === 0 ? null : markup`<div class="charts">${shown}</div>`;
}

function phaseBar(row: PhaseRow, longestMs: number): Markup {
  const segments = phaseSegments(row, longestMs).map(
    ({ phase, x, width, text }) =>
      markup`<rect ${painted(phaseColors[phase])} x="${x}" width="${width}" height="14" fill="currentColor"><title>${text}</title></rect>`,
  );
  return markup`<svg class="phases" aria-hidden="true" width="100%" height="14">${segments}</svg>`;
}

function phaseLegend(row: PhaseRow): Markup {
  const keys = phasesIn([row]).map((phase) =>
    key(`${phaseNames[phase]} ${formatMs(row.phases[phase]!.perRequest)}`, phaseColors[phase]),
  );
  return markup`<p class="legend">${keys}</p>`;
}

/** Shows the phases of a region's notable steps, as bars on one scale. */
function stepsOfRegion(region: RunReport['regions'][number]): Markup | null {
  const rows = phaseRows(notableSteps(stepsOf(region), maxStepsOfRegion));
  const longestMs = Math.max(...rows.map(({ totalMs }) => totalMs));
  const content = { ...phaseTable(rows), title: `Steps in region ${region.region}`, note: null };
  return titled(content, table(content, { bars: rows.map((row) => phaseBar(row, longestMs)) }));
}
