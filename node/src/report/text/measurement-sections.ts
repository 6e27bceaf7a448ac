import { formatBytes, formatCount, formatCounted, formatRate, formatShare } from '../../lib/text/format-number.ts';
import { splitNotBuilt } from '../../load/figures/times.ts';
import { timeNotes } from '../../load/judgement.ts';
import { explainErrors } from '../../load/figures/errors.ts';
import { shortRate } from '../../load/figures/run.ts';
import { isServerTiming } from '../../load/plan/metrics.ts';
import { alignColumns, wrap, type TextLines, type Colors } from './layout.ts';
import type { Fact } from '../kinds/kind.ts';
import { kindFacts } from '../kinds/kinds.ts';
import { summaryTable } from '../tables/summary.ts';
import { connectionsText } from '../tables/usage.ts';
import { tableLines, withoutMinorColumns, withTitle } from './table.ts';
import type { GaugeValues, MetricReport, RunReport } from '../../load/result/schema/report.ts';
import { largestTimings, metricProblems, metricTable } from '../tables/metrics.ts';
import { seriesOf, wholeOf } from '../../load/figures/gauges.ts';
import { meanText } from '../tables/gauges.ts';
import { type Column, figure } from '../tables/table.ts';
import type { Detail } from './detail.ts';
import { losses } from '../content/problems.ts';
import { hookFacts } from '../content/summary.ts';

/** The sections of the text report that show the measurements: totals, steps and errors. */

const failedText = (count: number, of: number): string => `${formatCount(count)} failed (${formatShare(count, of)})`;
const labelWidth = 12;

const factLines = (facts: readonly Fact[], width: number): TextLines =>
  facts.flatMap(([label, text]) => wrap(`${label.padEnd(labelWidth - 1)} ${text}`, width, ' '.repeat(labelWidth)));

/** Returns the totals that the table of steps lacks. */
function mainFacts(report: RunReport): readonly Fact[] {
  const { iterations, failedIterations, resent } = report.totals;
  const { cutShort = 0 } = report.books;
  const unfinished = cutShort > 0 ? `; ${formatCount(cutShort)} more cut short by the end of the run` : '';
  const [load, other] = report.loads ?? [];
  const reached = load?.overruns === undefined || other ? '' : ` (${shortRate(load.iterationsPerSecond)} per second)`;
  const spacing = report.run.arrivals === undefined ? '' : `, ${report.run.arrivals} arrivals`;
  const why = 'because the target had closed the connection or refused the first attempt';
  return [
    [
      'iterations',
      `${formatCount(iterations)}${reached}, ${failedText(failedIterations, iterations)}${spacing}${unfinished}`,
    ],
    ...(resent > 0 ? [['resent', `${formatCounted(resent, 'request')}, ${why}`] as const] : []),
    ...kindFacts(report),
  ];
}

export const mainTotals = (report: RunReport, _colors: Colors, width: number): TextLines =>
  factLines(mainFacts(report), width);

export function allTotals(report: RunReport, _colors: Colors, width: number): TextLines {
  const { totals: sum } = report;
  const { notBuilt, closed, calls } = splitNotBuilt(report);
  const begun = sum.duringLoad?.begun ?? 0;
  const open = begun > sum.requests ? ` ended of ${formatCount(begun)} begun` : '';
  const failed = failedText(sum.failedRequests - notBuilt - calls, sum.requests);
  const facts: readonly (Fact | false)[] = [
    ['requests', `${formatCount(sum.requests)}${open} (${formatRate(sum.requestsPerSecond)} per second), ${failed}`],
    notBuilt > 0 && ['not sent', `${formatCounted(notBuilt, 'step')}, which failed for a missing or invalid value`],
    calls > 0 && ['code', `${formatCounted(calls, 'call')} failed between requests`],
    closed > 0 && ['closed', `${formatCounted(closed, 'conversation')} among these failures, closed by the target`],
    ...mainFacts(report),
    sum.redirects > 0 && ['redirects', `${formatCount(sum.redirects)} followed`],
    ...hookFacts(report),
    sum.connections !== undefined && ['connections', connectionsText(sum.connections)],
    ['data', `${formatBytes(sum.bytesReceived)} received, ${formatBytes(sum.bytesSent)} sent`],
  ];
  return factLines(
    facts.filter((fact) => fact !== false),
    width,
  );
}

interface StepTableOptions {
  /** Whether to split the times of a step by outcome. */
  readonly splitsSteps: boolean;
  /** Whether to split the times of all steps by outcome, and into service time and lateness. */
  readonly splitsTotal: boolean;
  /** If the table has more lines than this, its headings scroll off the screen, so they are repeated above its total. */
  readonly room: number;
}

interface StepTable {
  readonly lines: TextLines;
  /** The number of lines from the total on, including the headings that a long table repeats above it. */
  readonly linesOfTotal: number;
}

/** Renders the table of steps, followed by the notes on its times. */
export function steps(report: RunReport, colors: Colors, width: number, options: StepTableOptions): StepTable {
  const whole = summaryTable(report);
  const kept = whole.rows.filter(({ item }) => options.splitsSteps || item.kind !== 'outcome');
  const total = kept.findIndex(({ item }) => item.kind === 'total');
  const all = options.splitsTotal ? kept : kept.slice(0, total + 1);
  // The name of the only scenario would take a line and say nothing.
  const rows = report.scenarios.length === 1 ? all.slice(1) : all;
  const table = tableLines(withoutMinorColumns({ ...whole, rows }, width, ['p90']), colors, width, '');
  const sum = options.splitsTotal ? ['Response time is the service time plus any delay in sending the request.'] : [];
  const notes = [...sum, ...timeNotes(report)].flatMap((each) => wrap(each, width, '')).map(colors.dim);
  const mayRepeat = total > maxRowsBelowHeadings;
  const isTooLong = mayRepeat && table.length + notes.length > options.room;
  return {
    lines: [...(isTooLong ? table.toSpliced(total - all.length, 0, table[0]!) : table), ...notes],
    linesOfTotal: Number(mayRepeat) + all.length - total + notes.length,
  };
}

/** Headings that are this close to the total scroll off together with it. */
const maxRowsBelowHeadings = 8;

/** Lists the plan's own metrics and the server's timings. A summary, which has a `detail`, adds the gauges' trouble. */
export function metricSection(report: RunReport, colors: Colors, width: number, detail?: Detail): TextLines {
  const { metrics: all = [] } = report;
  const own = all.filter(({ name }) => !isServerTiming(name));
  const shown = detail?.hasAllSeries === false ? own.filter((each) => !isLesserSeries(each, report)) : own;
  const timings = largestTimings(all, detail?.serverTimings ?? Infinity);
  const metrics = [...shown, ...timings];
  if (metrics.length === 0) return [];
  const more = all.length - own.length - timings.length;
  const title = shown.length < own.length ? 'Metric (worst series)' : 'Metric';
  const table = withTitle({ ...metricTable({ metrics }, detail ? troubleColumns(report) : []), title });
  return [
    ...tableLines(withoutMinorColumns(table, width, ['min', 'p99', 'p50', 'values']), colors, width),
    ...(more > 0 ? [`  and ${formatCounted(more, 'more server timing')}`] : []),
    ...metricProblems(report)
      .flatMap((problem) => wrap(`  ${problem}`, width, '    '))
      .map(colors.yellow),
  ];
}

function isLesserSeries(metric: MetricReport, report: RunReport): boolean {
  if (metric.seriesOf === undefined) return false;
  const whole = wholeOf(metric, report);
  const badness = ({ min, max }: MetricReport): number => (whole.better === 'higher' ? -min : max);
  const failed = report.thresholds?.find(
    ({ condition, passed }) => condition?.metric === whole.name && passed === false,
  );
  const all = seriesOf(whole, report).toSorted((one, other) => badness(other) - badness(one));
  return metric !== (all.find(({ name }) => name === failed?.series) ?? all[0]);
}

/** Sets the mean of each gauge before the gravest trouble beside its mean during it. */
function troubleColumns({ gravestEpisode: episode }: RunReport): readonly Column<MetricReport>[] {
  if (episode === undefined) return [];
  const column = (title: string, gauges: readonly GaugeValues[]): Column<MetricReport> =>
    figure(title, ({ name }) => {
      const values = gauges.find((each) => each.name === name);
      return values ? meanText(values) : '';
    });
  const { before, gauges } = episode;
  return before
    ? [column('Mean before', before.gauges), column('In trouble', gauges)]
    : [column('Mean in trouble', gauges)];
}

export function errors(report: RunReport, colors: Colors, width: number): TextLines {
  const causes = explainErrors(report.scenarios.flatMap((scenario) => scenario.steps)).map((error) => ({
    what: error.cause,
    count: error.count,
    meaning: error.text,
  }));
  const found = [...causes, ...losses(report)];
  if (found.length === 0) return [];
  const cells = found.map(({ what, count }) => [`  ${what}`, formatCount(count)]);
  const lines = alignColumns(cells, Infinity).flatMap((row, at) =>
    wrap(`${row}  ${found[at]!.meaning}`, width, '    '),
  );
  return [colors.bold('errors'), ...lines];
}
