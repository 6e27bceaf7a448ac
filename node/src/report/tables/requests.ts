import { sumBy } from '../../lib/sum.ts';
import { formatCount, formatMs, formatRate, formatShare } from '../../lib/text/format-number.ts';
import { groupsOf, type NamedStep, stepsOf } from '../../load/figures/steps.ts';
import { failedShare } from '../../load/figures/times.ts';
import { shareText, worstFailures } from '../../load/figures/undiluted.ts';
import { requestRateOf } from '../../load/result/rates.ts';
import type { Breakdown, Percentiles, Period, RegionReport, RunReport } from '../../load/result/schema/report.ts';
import {
  badIfFailed,
  type Column,
  figure,
  type Table,
  tableOf,
  text,
  timeColumns,
  titleColumn,
  stepColumn,
} from './table.ts';
import { differingOutcomes, servedLess, statusesText } from '../content/figures.ts';

/** The tables that count requests and show their times, by step, group or region. */

export interface Requests extends Breakdown {
  readonly requests: number;
  readonly failed: number;
  /** Null if the result has no percentiles for these requests. */
  readonly response: Percentiles | null;
  /** Only a region has one. */
  readonly roundTripMs?: number | undefined;
}

export type Counts = Pick<Period, 'requests' | 'failed' | 'notBuilt'> & Pick<RequestRow, 'countsPasses'>;

/** Leaves the column empty in rows that do not count requests. */
const onlyForRequests = <Item extends Counts>(column: Column<Item>): Column<Item> => ({
  ...column,
  cell: (item) => (item.countsPasses ? '' : column.cell(item)),
});

export const requestsColumn = onlyForRequests(
  figure<Counts>('Requests', ({ requests }) => formatCount(requests), {
    value: ({ requests }) => requests,
  }),
);

/** A row that mixes classes of step also names the class that failed most often. */
function failedText(counts: Counts): string {
  if (counts.failed === 0) return '0';
  const worst = worstFailures(counts);
  return `${formatCount(counts.failed)} (${failedShare(counts)}${worst.only ? `; ${shareText(worst)} of ${worst.only}` : ''})`;
}

export const failedColumn = figure<Counts>('Failed', failedText, { tone: badIfFailed, value: ({ failed }) => failed });

/** A narrower form of `failedColumn`, for terminals. */
export const failedShareColumn: Column<Counts> = {
  ...failedColumn,
  cell: (counts) => shareText(worstFailures(counts)),
};

type Distant = Pick<Requests, 'roundTripMs'>;

/** Returns the column of round trips, or nothing if no row has one. */
export function roundTripColumns(rows: readonly Distant[]): readonly Column<Distant>[] {
  if (rows.every(({ roundTripMs }) => roundTripMs === undefined)) return [];
  const cell = ({ roundTripMs }: Distant): string => (roundTripMs === undefined ? '-' : formatMs(roundTripMs));
  return [figure('Round trip', cell, { value: ({ roundTripMs }) => roundTripMs ?? null })];
}

export const requestsOfRun = ({ totals }: RunReport): RunReport['totals'] & Requests => ({
  ...totals,
  failed: totals.failedRequests,
});

export function requestsOfRegion(region: RegionReport): Requests {
  const steps = stepsOf(region);
  return {
    ...region.totals,
    roundTripMs: region.roundTripMs,
    // The totals are optional, and the live view has no steps.
    requests: region.totals?.requests ?? sumBy(steps, (step) => step.requests),
    failed: region.totals?.failedRequests ?? sumBy(steps, (step) => step.failed),
    response: region.totals?.response ?? null,
  };
}

export interface RequestRow extends Requests {
  readonly title: string;
  /** Set for a scenario or a group, whose `requests` is the number of times that it ran. */
  readonly countsPasses?: boolean;
  readonly timeline?: readonly Period[] | undefined;
}

/** Adds a row for the whole run if the plan has several steps. */
export function withTotal(report: RunReport, steps: readonly NamedStep[] = stepsOf(report)): readonly RequestRow[] {
  const total = { title: 'All steps', ...requestsOfRun(report), timeline: report.timeline };
  return report.scenarios.flatMap((scenario) => scenario.steps).length > 1 ? [...steps, total] : steps;
}

/** Returns a table with the count, the rate, the failures and the response times of each row. */
export function requestTable<Item extends RequestRow>(
  report: RunReport,
  heading: string,
  rows: readonly Item[],
): Table<Item> {
  const { run } = report;
  return tableOf<Item>(`${heading}s`, rows, [
    titleColumn(heading),
    requestsColumn,
    onlyForRequests(
      figure<Item>(
        servedLess(report) ? 'Sent/s' : 'Per s',
        (row) => (run.durationMs > 0 ? formatRate(requestRateOf(row, run)) : '-'),
        {
          value: (row) => requestRateOf(row, run),
        },
      ),
    ),
    failedColumn,
    ...roundTripColumns(rows),
    ...timeColumns(({ response }: RequestRow) => response),
  ]);
}

/** Returns a row for each class of step, if the totals mix several. */
export const classRows = ({ totals }: RunReport): readonly (RequestRow & { readonly response: Percentiles })[] =>
  Object.entries(totals.only ?? {}).map(([name, each]) => ({
    ...each,
    title: `all ${name}`,
    failed: each.failedRequests,
  }));

export const classTable = (report: RunReport): Table => ({
  ...requestTable(report, 'Class', classRows(report)),
  title: 'Totals by class of step',
});

/** Has no rows if the run has only one region. */
export function regionTable(report: RunReport): Table<RequestRow> {
  const rows = report.regions.map((each) => ({
    ...requestsOfRegion(each),
    title: each.region,
    timeline: each.timeline,
  }));
  return requestTable(report, 'Region', rows.length > 1 ? rows : []);
}

/** Lists the times of successful and of failed requests for each step and for the run, but only where they differ. */
export function outcomeTable(report: RunReport): Table {
  const rows = withTotal(report).flatMap((row) =>
    differingOutcomes(row).map(([outcome, times]) => ({ ...times, title: `${row.title}: ${outcome}` })),
  );
  return tableOf('Successful and failed requests', rows, [
    stepColumn,
    figure('Requests', ({ count }) => formatCount(count)),
    ...timeColumns((times: (typeof rows)[number]) => times),
  ]);
}

export function statusTable(report: RunReport): Table {
  const steps = stepsOf(report).filter(({ statuses }) => Object.keys(statuses).length > 0);
  return tableOf('Status codes', steps, [
    stepColumn,
    text('Responses by status', ({ statuses }) => statusesText(statuses)),
  ]);
}

export function groupTable(report: RunReport): Table {
  const groups = groupsOf(report);
  return tableOf(
    'Groups and repeated steps',
    groups,
    [
      titleColumn('Group'),
      figure('Count', ({ duration }) => formatCount(duration.count)),
      figure('Failed', ({ failed, duration }) => formatShare(failed, duration.count), { tone: badIfFailed }),
      ...timeColumns(({ duration }: (typeof groups)[number]) => duration),
    ],
    'The total time of each group or repeated step, without think time.',
  );
}

/** Returns a row for each assertion that failed, the most frequent first. */
export function assertionTable(report: RunReport): Table {
  const failures = stepsOf(report)
    .flatMap(({ title, assertions }) => (assertions.failures ?? []).map((failure) => ({ title, ...failure })))
    .sort((a, b) => b.failed - a.failed);
  return tableOf('Failed assertions', failures, [
    stepColumn,
    text('Expected', ({ expected }) => expected),
    text('Found, for example', ({ example }) => example),
    figure('Failed', ({ failed }) => formatCount(failed)),
  ]);
}
