import { formatCount, formatRate } from '../../lib/text/format-number.ts';
import { failedShare, type Times } from '../../load/figures/times.ts';
import { perSecondOf } from '../../load/result/rates.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import { classRows, type Counts, type Requests, requestsOfRun } from './requests.ts';
import { badIfFailed, figure, type Table, tableOf, titleColumn } from './table.ts';
import { scenarioLabel } from './steps.ts';
import { compactTime, differingOutcomes, servedLess } from '../content/figures.ts';

/** A row of the summary's table. Cells whose field is missing stay empty. */
interface SummaryRow {
  readonly title: string;
  /** Set in the main row of a step, a class or all steps, and in the rows that split it by outcome. */
  readonly kind?: 'step' | 'class' | 'total' | 'outcome';
  readonly counts?: Counts;
  readonly requests?: number;
  /** The requests that began during the load. The rate is computed from this count. */
  readonly duringLoad?: number | undefined;
  /** The time for which the load was active, if it is not that of the run. */
  readonly durationMs?: number | undefined;
  readonly times?: Times;
}

/** Returns the main row, and a row each for the successful and the failed requests if their times differ. */
function rowsOf(
  kind: 'step' | 'class' | 'total',
  name: string,
  counts: Requests & { readonly response: Times },
): readonly SummaryRow[] {
  const { requests, duringLoad, response } = counts;
  const indent = kind === 'step' ? '  ' : '';
  // `duringLoad` has no count for the rows "failed, with a time" and "failed or open", so they show no rate.
  const begun: Partial<Record<string, number>> = { succeeded: duringLoad?.succeeded, failed: duringLoad?.failed };
  return [
    { title: indent + name, kind, counts, requests, duringLoad: duringLoad?.begun ?? requests, times: response },
    ...differingOutcomes(counts).map(([outcome, times]) => ({
      title: `${indent}  ${outcome}`,
      kind: 'outcome' as const,
      requests: times.count,
      duringLoad: duringLoad === undefined ? times.count : begun[outcome],
      times,
    })),
  ].map((row) => ({ ...row, durationMs: duringLoad?.durationMs }));
}

const minWidths = { p50: 0, p90: 90, p95: 76, p99: 0, max: 0 } as const;

/** Returns the table of response times that ends the text report. Steps are indented below their scenario. */
export function summaryTable(report: RunReport): Table<SummaryRow> {
  const { run, scenarios, totals } = report;
  const rows = [
    ...scenarios.flatMap((scenario) => [
      { title: scenarioLabel(scenario) },
      ...scenario.steps.flatMap((step) => rowsOf('step', step.name, step)),
    ]),
    ...classRows(report).map((row) => rowsOf('class', row.title, row)[0]!),
    ...rowsOf('total', 'all steps', requestsOfRun(report)),
    { title: '  service time', times: totals.service },
    { title: '  sent late by', times: totals.lateness },
  ];
  const rate = ({ duringLoad, durationMs = run.durationMs }: SummaryRow): string =>
    duringLoad === undefined ? '' : durationMs > 0 ? formatRate(perSecondOf(duringLoad, { durationMs })) : '-';
  return tableOf<SummaryRow>('Summary', rows, [
    titleColumn('Response time'),
    figure('Requests', ({ requests }) => (requests === undefined ? '' : formatCount(requests))),
    figure('Failed', ({ counts }) => (counts ? failedShare(counts) : ''), {
      tone: ({ kind, counts }) => (kind === 'step' ? badIfFailed(counts!) : null),
    }),
    figure(servedLess(report) ? 'Sent/s' : 'Per s', rate, { minWidth: 68 }),
    ...(['p50', 'p90', 'p95', 'p99', 'max'] as const).map((name) =>
      figure<SummaryRow>(name, ({ times }) => (times ? compactTime(times, name) : ''), {
        id: name,
        minWidth: minWidths[name],
      }),
    ),
  ]);
}
