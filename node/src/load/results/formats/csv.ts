import { csvLine } from '../../../lib/escape/csv.ts';
import { errorCategories } from '../measurements.ts';
import { phases } from '../phases.ts';
import type { Breakdown, Percentiles, RunReport, StepReport } from '../report.ts';
import { headlineOf } from '../text/headline.ts';
import { stalledMs } from '../text/stalls.ts';
import { stepsOf } from '../text/steps.ts';
import { requestsOfRegion, requestsOfRun } from './tables.ts';

const times = ['min', 'mean', 'p50', 'p90', 'p95', 'p99', 'p999', 'max'] as const;
const firstColumns = ['run_id', 'scope', 'region', 'scenario', 'step', 'from_ms', 'to_ms', 'requests', 'failed'];

/** How every such file begins, after a byte-order mark if it has one. */
export const csvStart = csvLine(firstColumns);

interface CsvRow extends Breakdown {
  readonly scope: 'run' | 'step' | 'region' | 'region_step' | 'period';
  readonly outcome?: string;
  readonly stalledMs?: number;
  readonly region?: string;
  readonly scenario?: string;
  readonly name?: string;
  readonly fromMs?: number;
  readonly toMs?: number;
  readonly requests: number;
  readonly failed: number;
  readonly errors: StepReport['errors'];
  readonly response: Partial<Percentiles> | null;
}

type LaterColumn = readonly [
  name: string,
  cellOf: (row: CsvRow, run: RunReport['run']) => string | number | null | undefined,
];

/** These come last, so that the columns of earlier releases keep their positions. */
const laterColumns: readonly LaterColumn[] = [
  ['target', (_row, { target }) => target],
  ['outcome', ({ outcome }) => outcome],
  ['not_built', ({ notBuilt = 0 }, { rules }) => rules && notBuilt],
  ['unanswered', ({ response }, { rules }) => rules && (response?.unanswered ?? 0)],
  ['lower_bounds', ({ response }) => response?.atLeast?.join(' ')],
  ...(['succeeded', 'failed'] as const).flatMap((outcome) =>
    (['p50', 'p95', 'p99'] as const).map((time): LaterColumn => [
      `${outcome}_${time}_ms`,
      ({ outcomes }) => (outcomes?.[outcome].count ? rounded(outcomes[outcome][time]) : null),
    ]),
  ),
  ...phases.map((phase): LaterColumn => [
    `${phase.replace(/[A-Z]/, (letter) => `_${letter.toLowerCase()}`)}_ms`,
    (row) => rounded(row.phases?.[phase]?.perRequest),
  ]),
  ['stalled_ms', (row, { rules }) => rules && rounded(row.stalledMs)],
];

/** Renders one table with a row for the run and for each step, region and period (docs/reports.md). */
export function renderCsv(report: RunReport): string {
  const header = [
    ...firstColumns,
    'requests_per_second',
    ...times.map((time) => `${time}_ms`),
    ...errorCategories,
    ...laterColumns.map(([name]) => name),
  ];
  const lines = [header, ...rowsOf(report).map((row) => cellsOf(row, report.run))].map(csvLine);
  const text = `${lines.join('\n')}\n`;
  // Excel needs the mark to recognize UTF-8, but it is in the way of scripts.
  return /[^\n -~]/.test(text) ? `\ufeff${text}` : text;
}

function rowsOf(report: RunReport): readonly CsvRow[] {
  const { regions, timeline = [], totals } = report;
  return [
    {
      scope: 'run',
      outcome: headlineOf(report).outcome,
      stalledMs: stalledMs(report),
      ...requestsOfRun(report),
      errors: totals.errors,
    },
    ...stepsOf(report).map((step) => ({ scope: 'step' as const, ...step })),
    ...(regions.length > 1 ? regions : []).flatMap((each) => {
      const { region } = each;
      const steps = stepsOf(each);
      const errors = Object.fromEntries(
        errorCategories.map((cause) => [cause, steps.reduce((sum, step) => sum + (step.errors[cause] ?? 0), 0)]),
      );
      return [
        { scope: 'region' as const, region, ...requestsOfRegion(each), errors },
        ...steps.map((step) => ({ scope: 'region_step' as const, region, ...step })),
      ];
    }),
    ...timeline.map((period) => ({ scope: 'period' as const, ...period, stalledMs: stalledMs(report, period) })),
  ];
}

function cellsOf(row: CsvRow, run: RunReport['run']): readonly (string | number | null)[] {
  const { scope, region = null, scenario = null, name = null, fromMs = 0, toMs = run.durationMs } = row;
  const { requests, failed, errors, response } = row;
  const perSecond = toMs > fromMs ? (requests * 1_000) / (toMs - fromMs) : undefined;
  return [
    run.id,
    scope,
    region,
    scenario,
    name,
    rounded(fromMs),
    rounded(toMs),
    requests,
    failed,
    rounded(perSecond),
    ...times.map((time) => (response?.count === 0 ? null : rounded(response?.[time]))),
    ...errorCategories.map((cause) => errors[cause] ?? 0),
    ...laterColumns.map(([, cellOf]) => cellOf(row, run) ?? null),
  ];
}

const rounded = (value: number | undefined): number | null => (value === undefined ? null : Number(value.toFixed(3)));
