import { failureOfStatus } from '../../load/plan/values/statuses.ts';
import { perSecondOf } from '../../load/result/rates.ts';
import { statusCode } from '../../load/measure/statuses.ts';
import { formatBytes, formatCount, formatCounted, formatRate, formatShare } from '../../lib/text/format-number.ts';
import type { ErrorCategory } from '../../load/measure/measurements.ts';
import type { RunReport, StepReport } from '../../load/result/schema/report.ts';
import { featureFacts } from '../content/feature-text.ts';
import { alignColumns, wrap, type TextLines, type Colors } from './layout.ts';
import { hookFacts } from '../../load/judge/findings/setup-teardown.ts';
import { compactTime, differingOutcomes, failedShare, timeNotes, type Times } from '../../load/result/times.ts';
import { connectionsText } from '../content/usage-text.ts';
import { lossCounters } from '../../load/measure/step-counters.ts';
import { errorsByCount, meaningsIn } from '../../load/judge/findings/errors.ts';

/** The sections of the text report that show the measurements: totals, steps and errors. */

export function totals(report: RunReport, _colors: Colors, width: number): TextLines {
  const { totals: sum } = report;
  const failed = (count: number, of: number): string => `${formatCount(count)} failed (${formatShare(count, of)})`;
  const { notBuilt = 0, duringLoad: { begun = 0 } = {} } = sum;
  const open = begun > sum.requests ? ` ended of ${formatCount(begun)} begun` : '';
  return [
    `requests    ${formatCount(sum.requests)}${open} (${formatRate(sum.requestsPerSecond)} per second), ${failed(sum.failedRequests - notBuilt, sum.requests)}`,
    ...(notBuilt > 0 ? [`not built   ${formatCounted(notBuilt, 'step')}, which failed without sending a request`] : []),
    `iterations  ${formatCount(sum.iterations)}, ${failed(sum.failedIterations, sum.iterations)}`,
    ...(sum.resent > 0
      ? [`resent      ${formatCounted(sum.resent, 'request')}, because the target had closed the kept-alive connection`]
      : []),
    ...(sum.redirects > 0 ? [`redirects   ${formatCount(sum.redirects)} followed`] : []),
    ...[...hookFacts(report), ...featureFacts(report)].map(([label, text]) => `${label.padEnd(11)} ${text}`),
    ...(sum.connections === undefined ? [] : [`connections ${connectionsText(sum.connections)}`]),
    `data        ${formatBytes(sum.bytesReceived)} received, ${formatBytes(sum.bytesSent)} sent`,
  ].flatMap((line) => wrap(line, width, ' '.repeat(12)));
}

/** Narrower terminals omit these columns, so that the names of the steps stay readable. */
const minWidths: Readonly<Record<string, number>> = { p90: 90, p95: 76, 'per s': 68 };

type Requests = Pick<StepReport, 'requests' | 'failed' | 'response' | 'notBuilt' | 'outcomes' | 'duringLoad'>;

interface Row {
  readonly cells: readonly string[];
  /** Only in the main row of a step. */
  readonly step?: Requests;
}

/** The headings, one step and the row of all steps. */
export const minTableLines = 3;

/**
 * The table of times. If it is longer than the `room` that the last screen has for it, its main rows follow once more:
 * the steps that failed most often, or else the slowest one, and all steps.
 */
export function steps(report: RunReport, colors: Colors, width: number, room: number): TextLines {
  const { run } = report;
  const shown = ['p50', 'p90', 'p95', 'p99', 'max'] as const;
  const headings = ['response time', 'requests', 'failed', 'per s', ...shown];
  const times = (measured: Times): readonly string[] => shown.map((each) => compactTime(measured, each));
  const rate = (count: number): string => (run.durationMs > 0 ? formatRate(perSecondOf(count, run)) : '-');
  const outcomeRate = ({ duringLoad }: Requests, outcome: string, { count }: Times): string => {
    if (duringLoad === undefined) return rate(count);
    // Rates do not tell the failed requests with a time from those without.
    return outcome === 'succeeded' || outcome === 'failed' ? rate(duringLoad[outcome]) : '';
  };
  const rowsOf = (indent: string, name: string, step: Requests): readonly Row[] => [
    {
      cells: [
        indent + name,
        formatCount(step.requests),
        failedShare(step),
        rate(step.duringLoad?.begun ?? step.requests),
        ...times(step.response),
      ],
      step,
    },
    ...differingOutcomes(step).map(([outcome, each]) => ({
      cells: [`${indent}  ${outcome}`, formatCount(each.count), '', outcomeRate(step, outcome, each), ...times(each)],
    })),
  ];
  const { totals: sum } = report;
  const rows = report.scenarios.flatMap((scenario): readonly Row[] => [
    { cells: [scenario.name] },
    ...scenario.steps.flatMap((step) => rowsOf('  ', step.name, step)),
  ]);
  const table = alignColumns(
    [
      headings,
      ...rows.map(({ cells }) => cells),
      ...rowsOf('', 'all steps', { ...sum, failed: sum.failedRequests }).map(({ cells }) => cells),
      ['  service time', '', '', '', ...times(sum.service)],
      ['  sent late by', '', '', '', ...times(sum.lateness)],
    ].map((cells) => cells.filter((_, column) => width >= (minWidths[headings[column]!] ?? 0))),
    width,
  );
  const [head, ...body] = table;
  const lines = body.map((line, index) => ((rows[index]?.step?.failed ?? 0) > 0 ? colors.red(line) : line));
  if (table.length > room) {
    const worst = rows
      .flatMap(({ step }, index) => (step === undefined ? [] : [{ ...step, line: lines[index]! }]))
      .sort((one, other) => other.failed - one.failed || other.response.p95 - one.response.p95)
      .filter(({ failed }, rank) => rank === 0 || (failed > 0 && rank <= room - minTableLines));
    lines.push('', colors.bold(head!), ...worst.map(({ line }) => line), lines[rows.length]!);
  }
  // The notes come first, which leaves more of the last screen to the table.
  const notes = ['Response time = sent late by + service time.', ...timeNotes(report)];
  return [...notes.flatMap((each) => wrap(each, width, '')).map(colors.dim), colors.bold(head!), ...lines];
}

export function errors(report: RunReport, colors: Colors, width: number): TextLines {
  const found = [
    ...errorsByCount(report.totals.errors).map(([error, count]) => ({
      what: error,
      count,
      meaning: [meaningsIn(report)[error], report.totals.errorReasons?.[error] ?? statusesOf(error, report)]
        .flat()
        .join(': '),
    })),
    ...losses(report),
  ];
  if (found.length === 0) return [];
  const rows = alignColumns(
    found.map(({ what, count }) => [`  ${what}`, formatCount(count)]),
    Infinity,
  );
  return [
    colors.bold('errors'),
    ...rows.flatMap((row, index) => wrap(`${row}  ${found[index]!.meaning}`, width, '    ')),
  ];
}

/** The statuses that cause this error, in the steps that had it, most frequent first. */
function statusesOf(error: ErrorCategory, { scenarios }: RunReport): readonly string[] {
  if (error !== 'client_error' && error !== 'server_error') return [];
  const counts = new Map<string, number>();
  for (const step of scenarios.flatMap(({ steps }) => steps).filter(({ errors }) => error in errors)) {
    for (const [status, count] of Object.entries(step.statuses))
      if (failureOfStatus(statusCode(/^\d/.test(status) ? Number(status) : status)) === error)
        counts.set(status, count + (counts.get(status) ?? 0));
  }
  const most = [...counts].sort(([, one], [, other]) => other - one).slice(0, maxStatusesNamed);
  const named = most.map(([status, count]) => `${status} (${formatCounted(count, 'time')})`);
  return named.length === 0 ? [] : [named.join(', ')];
}

const maxStatusesNamed = 5;

/** A plan may have hundreds of steps. The JSON result lists them all. */
const maxStepsNamed = 3;

/**
 * Shows what explains other errors but is no failed request itself: a missing value causes template errors, and without
 * its cookie a user is not logged in.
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
