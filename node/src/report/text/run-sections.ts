import { sum } from '../../lib/sum.ts';
import {
  clockSpan,
  clockTime,
  formatCount,
  formatCounted,
  formatMs,
  formatRunTime,
} from '../../lib/text/format-number.ts';
import { eventsOf } from '../../load/judgement.ts';
import { lostTimeText } from '../../load/figures/run.ts';
import type { LoadReport, NodeReport, RunReport } from '../../load/result/schema/report.ts';
import { type Colors, listLines, moreLine, sparkline, type TextLines, wrap } from './layout.ts';
import { nodeColumns } from '../tables/run.ts';
import { figure, tableOf } from '../tables/table.ts';
import { shorten } from './width.ts';
import { tableLines } from './table.ts';
import { impliedLoadEvents } from '../compat/events.ts';

/** The sections of the text report that show how the run went: timeline, iterations, nodes and events. */

export function timeline(report: RunReport, colors: Colors, width: number): TextLines {
  // Omit the seconds in which the run drained: no iterations start then, but that is not a dip.
  const seconds = Math.ceil(report.run.durationMs / 1000);
  // The last measurements of a lost node are missing, so a dip in the chart may not be real.
  const known = report.nodes.some(({ lost }) => lost !== null) ? ', as far as measured' : '';
  return [
    ...chart(`iterations started per second${known}`, report.firedPerSecond.slice(0, seconds), colors, width),
    ...chart(`successful requests per second${known}`, successes(report).slice(0, seconds), colors, width),
  ];
}

/**
 * Returns the successful requests of each second. They show an outage of the target, which the rate of iterations does
 * not, because iterations keep starting during an outage.
 */
function successes({ timeline = [] }: RunReport): readonly number[] {
  const series = new Array<number>(Math.ceil((timeline.at(-1)?.toMs ?? 0) / 1_000)).fill(0);
  for (const { fromMs, toMs, requests, notBuilt = 0, failed } of timeline)
    series.fill(((requests + notBuilt - failed) * 1_000) / (toMs - fromMs), fromMs / 1_000, Math.ceil(toMs / 1_000));
  return series;
}

function chart(title: string, series: readonly number[], colors: Colors, width: number): TextLines {
  if (series.length === 0) return [];
  // Math.min(...series) would overflow the stack if the run took two days.
  const lowest = series.reduce((least, count) => Math.min(least, count));
  const highest = series.reduce((most, count) => Math.max(most, count));
  const scale =
    lowest === highest
      ? `  ${formatCount(lowest)} in every second`
      : `  lowest ${formatCount(lowest)} (second ${series.indexOf(lowest)}), highest ${formatCount(highest)}`;
  return [colors.bold(title), `  ${sparkline(series, width - 2)}`, colors.dim(scale)];
}

export function iterationCounts(report: RunReport, colors: Colors, width: number): TextLines {
  const { loads = [] } = report;
  const title = colors.bold('iterations by outcome');
  if (loads.length < 2) return [title, ...countLines(report, loads[0] ?? report, colors, width)];
  const lines = loads.flatMap((load) => [
    shorten(load.name, width - 2),
    ...countLines(report, load, colors, width - 2),
  ]);
  return [title, ...lines.map((line) => `  ${line}`)];
}

function countLines(
  { run, verdict }: RunReport,
  { books, overruns }: Pick<LoadReport, 'books' | 'overruns'>,
  colors: Colors,
  width: number,
): TextLines {
  const { planned, fired, dropped, notFired, lost, answered, failed, unanswered, cutShort = 0 } = books;
  const second: CountsLine = ['started', fired, { succeeded: answered, failed, unanswered }];
  const name = run.ended === 'stopped' && verdict.kind !== 'aborted' ? 'planned until the stop' : 'planned';
  const first: CountsLine | null =
    planned === null ? null : [name, planned, { started: fired, dropped, 'not started': notFired, lost }];
  const next = overruns !== undefined ? 'at its own pace' : 'when the previous one ends';
  const closed = `  no planned number: each user starts its next iteration ${next}`;
  const cause = run.ended === 'stopped' ? 'the stop' : 'the end of the run; raise config.gracefulStop to wait longer';
  const shortened = `  ${formatCount(cutShort)} of ${formatCount(unanswered)} unanswered were only cut short by ${cause}`;
  const held =
    books.heldUserMs === 0
      ? []
      : [
          `  users were held back for ${(books.heldUserMs < 100 ? formatMs : formatRunTime)(books.heldUserMs)} in total`,
        ];
  return [
    ...(first === null ? wrap(closed, width, '    ') : countsLine(run, first, colors, width)),
    ...countsLine(run, second, colors, width),
    ...held,
    ...(cutShort > 0 ? wrap(shortened, width, '    ') : []),
  ];
}

type CountsLine = readonly [name: string, whole: number, parts: Readonly<Record<string, number>>];

function countsLine(run: RunReport['run'], [name, whole, parts]: CountsLine, colors: Colors, width: number): TextLines {
  const total = sum(Object.values(parts));
  const terms = Object.entries(parts).map(([part, count]) => `${formatCount(count)} ${part}`);
  const withCheck = (counts: string, check: string, color: (text: string) => string): TextLines => {
    const lines = wrap(`  ${name} ${formatCount(whole)}${counts}`, width, '    ');
    const last = lines.at(-1)!;
    const fits = last.length + 3 + check.length <= width;
    return fits ? [...lines.slice(0, -1), `${last}   ${color(check)}`] : [...lines, `    ${color(check)}`];
  };
  // While the run is in progress, the counts need not add up yet.
  if (run.ended === null) return withCheck(`: ${terms.join(', ')}`, 'so far', colors.dim);
  const equation = ` = ${terms.join(' + ')}`;
  if (whole === total) return withCheck(equation, 'adds up', colors.green);
  return withCheck(equation, `DOES NOT ADD UP: off by ${formatCount(Math.abs(whole - total))}`, colors.red);
}

/** The JSON result lists them all. */
const maxSpansShown = 10;

/** Shows when the cluster had no majority, and how many iterations that cost. */
export function majorityGaps({ withoutMajority: spans }: RunReport, colors: Colors, width: number): TextLines {
  if (spans.length === 0) return [];
  const lines = spans.slice(0, maxSpansShown).flatMap(({ agreedMs, fromMs, toMs, arrivals }) => {
    const due = arrivals === null ? '' : ` (${formatCount(arrivals)} were planned)`;
    const span = `  ${clockSpan(agreedMs, toMs)}: no iterations could start from ${clockTime(fromMs)} on${due}`;
    return wrap(span, width, '    ');
  });
  const title = colors.bold('no leader with a majority of the nodes');
  return [title, ...lines.map(colors.red), ...moreLine(spans.length - maxSpansShown, ' times')];
}

/** A longer region name could wrap to the start of the next line, where it could pass for a verdict. */
const maxRegionLength = 16;

export function nodes(report: RunReport, colors: Colors, width: number): TextLines {
  if (report.nodes.length === 0) return [];
  const { node, region, state, measured, late, fired, failed } = nodeColumns;
  const table = tableOf('Nodes', report.nodes, [
    { ...node, title: 'Nodes' },
    { ...region, cell: (each) => shorten(each.region, maxRegionLength) },
    // The lines below a row say what is missing, which leaves this column narrow.
    { ...state, cell: (each) => (each.state === 'lost' ? 'LOST' : each.state) },
    measured,
    { ...fired, minWidth: 68 },
    { ...failed, minWidth: 96 },
    { ...late, minWidth: 80 },
    figure('Clock error', ({ clockErrorMs: ms }) => (ms ? `±${formatMs(ms)}` : '-'), { minWidth: 100 }),
  ]);
  const [head = '', ...rows] = tableLines(table, colors, width);
  const lines = report.nodes.flatMap((each, index) => [rows[index]!, ...lostOf(each, width)]);
  const absent = `  not connected when the run started: ${report.missing.join(', ')}`;
  const missing = report.missing.length === 0 ? [] : wrap(absent, width, '    ').map(colors.red);
  return [head, ...lines, ...missing];
}

/** Lists the events of the run. */
export function events(report: RunReport, colors: Colors, width: number): TextLines {
  const all = [...eventsOf(report), ...impliedLoadEvents(report)];
  const items = all.map(({ atMs, text }) => `at ${clockTime(atMs)}: ${text}`);
  return listLines('events', items, colors, width);
}

function lostOf({ lost, lostRows = [] }: NodeReport, width: number): TextLines {
  if (lost === null) return [];
  const arrivals = lost.arrivals === null ? '' : ` (${formatCounted(lost.arrivals, 'planned iteration')})`;
  const unmeasured = `    ${lostTimeText(lost)}${arrivals}`;
  const rows = lostRows.map(({ file, atMost }) => {
    const which = atMost === null ? "this node's rows" : `up to ${formatCounted(atMost, 'row')}`;
    return `    ${which} of ${file} were lost with ${atMost === null ? 'it' : 'the node'}, and no other node uses them`;
  });
  return [unmeasured, ...rows].flatMap((line) => wrap(line, width, '      '));
}
