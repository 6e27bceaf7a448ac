import { requestRateOf } from '../../load/result/rates.ts';
import type {
  Breakdown,
  NodeReport,
  Percentiles,
  RegionReport,
  RunReport,
  StepReport,
} from '../../load/result/schema/report.ts';
import { formatCount, formatCounted, formatMs, formatRate, formatRunTime } from '../../lib/text/format-number.ts';
import { errorMeanings, errorsByCount, meaningsFor } from '../../load/judge/findings/errors.ts';
import { statusesText, stepsOf } from '../../load/result/steps.ts';
import { caveatOf, describeActual, outcomeOf } from '../../load/judge/findings/thresholds.ts';
import { differingOutcomes, failedShare, formatTime, type Times } from '../../load/result/times.ts';
import { usageColumns } from '../content/usage-text.ts';
import { lossCounters } from '../../load/measure/step-counters.ts';

/** A table of plain text, which HTML and Markdown each write in their own way. */
export interface Table {
  readonly columns: readonly Column[];
  readonly rows: readonly Row[];
}

export interface Column {
  readonly title: string;
  /** `text` may contain what users wrote. `figure` never does, and is aligned to the right. */
  readonly kind: 'text' | 'figure';
  /** A phone shows this column right after the first one, where it needs no scrolling. */
  readonly isKey?: boolean;
  /** For ids, which people copy. */
  readonly isUnbroken?: boolean;
}

export interface Row {
  readonly cells: readonly string[];
  /** The column that shows what went wrong, if anything did. */
  readonly badColumn?: number;
  /** Whether that is a warning rather than a failure. */
  readonly isWarning?: boolean;
  /** The column that shows an improvement. */
  readonly goodColumn?: number;
}

export const texts = (...titles: readonly string[]): readonly Column[] =>
  titles.map((title) => ({ title, kind: 'text' }));
export const figures = (...titles: readonly string[]): readonly Column[] =>
  titles.map((title) => ({ title, kind: 'figure' }));

export interface Requests extends Breakdown {
  readonly requests: number;
  readonly failed: number;
  /** Null if an older node made the report, and it has no percentiles for these requests. */
  readonly response: Percentiles | null;
}

export const requestsOfRun = ({ totals }: RunReport): Requests => ({ ...totals, failed: totals.failedRequests });

export function requestsOfRegion(region: RegionReport): Requests {
  const steps = stepsOf(region);
  return {
    ...region.totals,
    requests: steps.reduce((sum, step) => sum + step.requests, 0),
    failed: steps.reduce((sum, step) => sum + step.failed, 0),
    response: region.totals?.response ?? null,
  };
}

const shownTimes = ['mean', 'p50', 'p90', 'p95', 'p99', 'max'] as const;
export const timeColumns = figures('Mean', 'p50', 'p90', 'p95', 'p99', 'Max');

export const timeCells = (times: Times | null): readonly string[] => shownTimes.map((each) => formatTime(times, each));

/** Returns a table with the number of requests and their response times for each title. */
export function requestTable(
  { run }: RunReport,
  heading: string,
  entries: readonly (Requests & { readonly title: string })[],
): Table {
  return {
    columns: [...texts(heading), ...figures('Requests', 'Per s', 'Failed'), ...timeColumns].map((column) => ({
      ...column,
      isKey: column.title === 'Failed' || column.title === 'p95',
    })),
    rows: entries.map(({ title, requests, notBuilt, failed, response, duringLoad }) => ({
      cells: [
        title,
        formatCount(requests),
        run.durationMs > 0 ? formatRate(requestRateOf({ requests, duringLoad }, run)) : '-',
        failed === 0 ? '0' : `${formatCount(failed)} (${failedShare({ requests, notBuilt, failed })})`,
        ...timeCells(response),
      ],
      ...(failed > 0 && { badColumn: 3 }),
    })),
  };
}

/** Returns the times of successful and of failed requests, for each step and for the run, where they differ. */
export function outcomeTable(report: RunReport): Table {
  const steps = stepsOf(report);
  const entries =
    steps.length > 1
      ? [...steps, { ...report.totals, failed: report.totals.failedRequests, title: 'All steps' }]
      : steps;
  return {
    columns: [...texts('Step'), ...figures('Requests'), ...timeColumns].map((column) => ({
      ...column,
      isKey: column.title === 'p95',
    })),
    rows: entries.flatMap((entry) =>
      differingOutcomes(entry).map(([outcome, times]) => ({
        cells: [`${entry.title}: ${outcome}`, formatCount(times.count), ...timeCells(times)],
      })),
    ),
  };
}

export function regionTable(report: RunReport): Table {
  const entries = report.regions.map((region) => ({ title: region.region, ...requestsOfRegion(region) }));
  return requestTable(report, 'Region', entries);
}

export function timeTable({ totals: { response, service, lateness } }: RunReport): Table {
  const times = { 'Response time': response, 'Service time': service, 'Sent late by': lateness };
  return {
    columns: [...texts('All requests'), ...timeColumns],
    rows: Object.entries(times).map(([title, each]) => ({ cells: [title, ...timeCells(each)] })),
  };
}

export function scenarioTable({ scenarios }: RunReport): Table {
  return {
    columns: [...texts('Scenario'), ...figures('Succeeded', 'Failed'), ...timeColumns],
    rows: scenarios.map(({ name, succeeded, failed, duration }) => ({
      cells: [name, formatCount(succeeded), formatCount(failed), ...timeCells(duration)],
      ...(failed > 0 && { badColumn: 2 }),
    })),
  };
}

/** The thresholds that failed come first. */
export function thresholdTable({ thresholds = [] }: RunReport): Table {
  return {
    columns: [...texts('Outcome', 'Threshold'), ...figures('Measured')],
    rows: thresholds
      .toSorted((a, b) => Number(b.passed === false) - Number(a.passed === false))
      .map((each) => ({
        cells: [
          outcomeOf(each) + (each.stoppedRun === true ? ', stopped the run' : ''),
          [each.text, caveatOf(each)].filter((part) => part !== null).join(', '),
          describeActual(each),
        ],
        ...(each.passed === false && { badColumn: 0 }),
        ...(each.withoutFailed !== undefined && { badColumn: 0, isWarning: true }),
      })),
  };
}

/** Returns a row for each step and cause, the most frequent first. */
export function errorTable(report: RunReport): Table {
  const found = stepsOf(report).flatMap((step) => problemsOf(step).map((problem) => ({ step, ...problem })));
  return {
    columns: [...texts('Cause', 'Step'), ...figures('Count'), ...texts('Meaning')],
    rows: found
      .sort((a, b) => b.count - a.count)
      .map(({ step, cause, count, meaning }) => ({ cells: [cause, step.title, formatCount(count), meaning] })),
  };
}

export interface Problem {
  readonly cause: string;
  readonly count: number;
  readonly meaning: string;
}

/** Lists the errors of a step, and what often explains the errors of later steps. */
export function problemsOf(step: StepReport): readonly Problem[] {
  const errors = errorsByCount(step.errors).map(([cause, count]) => {
    // A newer node may report a cause that this version does not know.
    const meaning = Object.hasOwn(errorMeanings, cause) ? meaningsFor(step)[cause] : '';
    const detail = step.errorReasons?.[cause] ?? statusesOf(step, cause);
    return { cause, count, meaning: [meaning, detail].filter((part) => part !== '').join(': ') };
  });
  const losses = lossCounters.map(({ name, what, meaning, brief = meaning }) => ({
    cause: what,
    count: step[name],
    meaning: brief,
  }));
  return [...errors, ...losses].filter(({ count }) => count > 0);
}

function statusesOf({ statuses }: StepReport, cause: string): string {
  const hundreds = { client_error: '4', server_error: '5' }[cause];
  return Object.entries(statuses)
    .filter(([status]) => status[0] === hundreds)
    .map(([status, count]) => `${status} (${formatCounted(count, 'time')})`)
    .join(', ');
}

/** Returns a row for each assertion that failed, the most frequent first. */
export function assertionTable(report: RunReport): Table {
  const failures = stepsOf(report).flatMap(({ title, assertions }) =>
    (assertions.failures ?? []).map((failure) => ({ title, ...failure })),
  );
  return {
    columns: [...texts('Step', 'Expected', 'Found, for example'), ...figures('Failed')],
    rows: failures
      .sort((a, b) => b.failed - a.failed)
      .map(({ title, expected, example, failed }) => ({ cells: [title, expected, example, formatCount(failed)] })),
  };
}

/** Returns a row for each step that got responses, with their counts by status code. */
export function statusTable(report: RunReport): Table {
  return {
    columns: texts('Step', 'Responses by status'),
    rows: stepsOf(report)
      .map(({ title, statuses }) => ({ cells: [title, statusesText(statuses)] }))
      .filter(({ cells }) => cells[1] !== ''),
  };
}

/** The nodes that were lost come first. */
export function nodeTable({ nodes }: RunReport): Table {
  return {
    columns: [
      ...texts('Node', 'Region', 'State'),
      ...figures('Measured', 'Started late', 'Fired', 'Failed', 'Dropped', 'Not fired'),
    ],
    rows: nodes
      .toSorted((a, b) => Number(b.state === 'lost') - Number(a.state === 'lost'))
      .map((node) => ({
        cells: [
          node.node,
          node.region,
          stateOf(node),
          formatRunTime(node.countedMs),
          node.startedLateMs === null ? '-' : formatMs(Math.max(0, node.startedLateMs)),
          ...[node.books.fired, node.books.failed, node.books.dropped, node.books.notFired].map(formatCount),
        ],
        ...(node.state === 'lost' && { badColumn: 2 }),
      })),
  };
}

/** Has no row for a node that does not report its usage. */
export function usageTable({ nodes }: RunReport): Table {
  return {
    columns: [...texts('Node'), ...figures(...Object.keys(usageColumns))],
    rows: nodes.flatMap(({ node, usage }) =>
      usage === undefined ? [] : [{ cells: [node, ...Object.values(usageColumns).map((cell) => cell(usage))] }],
    ),
  };
}

function stateOf({ state, lost }: NodeReport): string {
  if (lost === null) return state;
  return `${state}: no measurements from ${formatRunTime(lost.fromMs)} to ${formatRunTime(lost.toMs)}`;
}

/** Accounts for every iteration. A closed model plans none, so its table starts with those that were fired. */
export function accountingTable({ books }: RunReport): Table {
  const planned = [
    ['Planned', books.planned ?? 0, 'fired + dropped + not fired + lost'],
    ['Dropped', books.dropped, 'not started, because too many were in flight or a generator could not keep up'],
    [
      'Not fired',
      books.notFired,
      'not started, for instance because a machine was paused or the cluster had no majority',
    ],
    ['Lost', books.lost, 'lost with a node or a generator'],
  ] as const;
  const fired = [
    ['Fired', books.fired, 'answered + failed + unanswered'],
    ['Answered', books.answered, 'all steps succeeded'],
    ['Failed', books.failed, 'a step failed'],
    ['Unanswered', books.unanswered, 'still in flight at the last measurement'],
    ...(books.cutShort
      ? ([
          ['Cut short', books.cutShort, 'part of unanswered: not left waiting, but longer than config.gracefulStop'],
        ] as const)
      : []),
  ] as const;
  return {
    columns: [...texts('Iterations'), ...figures('Count'), ...texts('Meaning')],
    rows: [...(books.planned === null ? [] : planned), ...fired].map(([name, count, meaning]) => ({
      cells: [name, formatCount(count), meaning],
    })),
  };
}
