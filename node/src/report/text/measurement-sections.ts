import { formatBytes, formatCount, formatCounted, formatRate, formatShare } from '../../lib/text/format-number.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import { alignColumns, wrap, type TextLines, type Colors } from './layout.ts';
import { hookFacts } from '../../load/judge/findings/setup-teardown.ts';
import { splitNotBuilt, timeNotes } from '../../load/result/times.ts';
import { lossCounters } from '../../load/measure/step-counters.ts';
import { errorText, explainErrors } from '../../load/judge/findings/errors.ts';
import { kindFacts } from '../kinds/kinds.ts';
import { summaryTable } from '../tables/summary.ts';
import { connectionsText } from '../tables/usage.ts';
import { tableLines } from './table.ts';

/** The sections of the text report that show the measurements: totals, steps and errors. */

export function totals(report: RunReport, _colors: Colors, width: number): TextLines {
  const { totals: sum } = report;
  const failed = (count: number, of: number): string => `${formatCount(count)} failed (${formatShare(count, of)})`;
  const { notBuilt, closed } = splitNotBuilt(report);
  const begun = sum.duringLoad?.begun ?? 0;
  const open = begun > sum.requests ? ` ended of ${formatCount(begun)} begun` : '';
  return [
    `requests    ${formatCount(sum.requests)}${open} (${formatRate(sum.requestsPerSecond)} per second), ${failed(sum.failedRequests - notBuilt, sum.requests)}`,
    ...(notBuilt > 0 ? [`not built   ${formatCounted(notBuilt, 'step')}, which failed without sending a request`] : []),
    ...(closed > 0
      ? [`closed      ${formatCounted(closed, 'conversation')} among these failures, closed by the target`]
      : []),
    `iterations  ${formatCount(sum.iterations)}, ${failed(sum.failedIterations, sum.iterations)}`,
    ...(sum.resent > 0
      ? [`resent      ${formatCounted(sum.resent, 'request')}, because the target had closed the kept-alive connection`]
      : []),
    ...(sum.redirects > 0 ? [`redirects   ${formatCount(sum.redirects)} followed`] : []),
    ...[...hookFacts(report), ...kindFacts(report)].map(([label, text]) => `${label.padEnd(11)} ${text}`),
    ...(sum.connections === undefined ? [] : [`connections ${connectionsText(sum.connections)}`]),
    `data        ${formatBytes(sum.bytesReceived)} received, ${formatBytes(sum.bytesSent)} sent`,
  ].flatMap((line) => wrap(line, width, ' '.repeat(12)));
}

/** The shortest table of times has its headings, one step and the row of all steps. */
export const minTableLines = 3;

/**
 * Renders the table of times. If it needs more than `room` lines, a short version follows for the last screen: the
 * steps that failed most often, or else the slowest step, and the row of all steps.
 */
export function steps(report: RunReport, colors: Colors, width: number, room: number): TextLines {
  const table = summaryTable(report);
  const [head = '', ...lines] = tableLines(table, colors, width, '');
  if (lines.length + 1 > room) {
    const rows = table.rows.map(({ item }, index) => ({ ...item, line: lines[index]! }));
    const worst = rows
      .filter(({ kind }) => kind === 'step')
      .sort((one, other) => other.counts!.failed - one.counts!.failed || other.times!.p95 - one.times!.p95)
      .filter(({ counts }, rank) => rank === 0 || (counts!.failed > 0 && rank <= room - minTableLines));
    lines.push('', head, ...[...worst, ...rows.filter(({ kind }) => kind === 'total')].map(({ line }) => line));
  }
  // The notes come first, which leaves more of the last screen to the table.
  const notes = ['Response time is the service time plus any delay in sending the request.', ...timeNotes(report)];
  return [...notes.flatMap((each) => wrap(each, width, '')).map(colors.dim), head, ...lines];
}

export function errors(report: RunReport, colors: Colors, width: number): TextLines {
  const causes = explainErrors(report.scenarios.flatMap((scenario) => scenario.steps)).map((error) => ({
    what: error.cause,
    count: error.count,
    meaning: errorText(error),
  }));
  const found = [...causes, ...losses(report)];
  if (found.length === 0) return [];
  const cells = found.map(({ what, count }) => [`  ${what}`, formatCount(count)]);
  const lines = alignColumns(cells, Infinity).flatMap((row, at) =>
    wrap(`${row}  ${found[at]!.meaning}`, width, '    '),
  );
  return [colors.bold('errors'), ...lines];
}

/** A plan may have hundreds of steps. The JSON result lists them all. */
const maxStepsNamed = 3;

/**
 * Lists problems that are not failed requests but often explain them. For example, a value that was not extracted
 * causes template errors, and a user whose cookie was dropped is not logged in.
 */
function losses({ scenarios }: RunReport): { what: string; count: number; meaning: string }[] {
  const steps = scenarios.flatMap((scenario) => scenario.steps);
  return lossCounters.flatMap(({ name: lost, what, meaning }) => {
    const concerned = steps.filter((step) => step[lost] > 0);
    if (concerned.length === 0) return [];
    const named = concerned.slice(0, maxStepsNamed).map((step) => `${step.name}: ${formatCount(step[lost])}`);
    const where = [...named, ...(concerned.length > maxStepsNamed ? ['…'] : [])].join(', ');
    return [{ what, count: concerned.reduce((sum, step) => sum + step[lost], 0), meaning: `${meaning} (${where})` }];
  });
}
