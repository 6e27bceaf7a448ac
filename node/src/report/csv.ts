import { csvLine } from '../lib/escape/csv.ts';
import { errorCategories } from '../load/measure/measurements.ts';
import { phases } from '../load/measure/phases.ts';
import { requestRateOf } from '../load/result/rates.ts';
import type { Breakdown, Features, Percentiles, RunReport, StepReport, Period } from '../load/result/schema/report.ts';
import { headlineOf } from '../load/judge/findings/headline.ts';
import { stalledMs } from '../load/judge/findings/stalls.ts';
import { groupsOf, stepsOf } from '../load/result/steps.ts';
import { kinds } from './kinds/kinds.ts';
import { requestsOfRegion, requestsOfRun } from './tables/requests.ts';

const times = ['min', 'mean', 'p50', 'p90', 'p95', 'p99', 'p999', 'max'] as const;
const firstColumns = ['run_id', 'scope', 'region', 'scenario', 'step', 'from_ms', 'to_ms', 'requests', 'failed'];

/** How every such file begins, after a byte-order mark if it has one. */
export const csvStart = csvLine(firstColumns);

interface CsvRow extends Breakdown, Features, Partial<Omit<Period, 'response'>> {
  readonly scope: 'run' | 'step' | 'region' | 'region_step' | 'period' | 'group';
  readonly outcome?: string;
  readonly heldPerSecond?: number;
  readonly stalledMs?: number;
  readonly region?: string;
  readonly scenario?: string;
  readonly name?: string;
  readonly requests: number;
  readonly failed: number;
  readonly errors: StepReport['errors'];
  readonly response: Partial<Percentiles> | null;
}

type LaterColumn = readonly [
  name: string,
  cellOf: (row: CsvRow, run: RunReport['run']) => string | number | null | undefined,
];

const timeColumns = (name: string, timesOf: (row: CsvRow) => Percentiles | undefined): readonly LaterColumn[] =>
  (['p50', 'p95', 'p99'] as const).map((time) => [
    `${name}_${time}_ms`,
    (row) => (timesOf(row)?.count ? rounded(timesOf(row)?.[time]) : null),
  ]);

const kindColumns = kinds
  .flatMap(({ csvColumns }) => csvColumns)
  .flatMap((column): readonly LaterColumn[] =>
    'times' in column ? timeColumns(column.name, column.times) : [[column.name, (row) => rounded(column.value(row))]],
  );
/** The kinds had this many columns when the capacity search added its column. Newer columns must follow that column. */
const heldPosition = 16;

const firstCauses = errorCategories.slice(0, errorCategories.indexOf('local_error') + 1);
const laterCauses = errorCategories.slice(firstCauses.length);

/** These come last, so that the columns of earlier releases keep their positions. */
const laterColumns: readonly LaterColumn[] = [
  ['target', (_row, { target }) => target],
  ['outcome', ({ outcome }) => outcome],
  ['not_built', ({ notBuilt = 0 }, { rules }) => rules && notBuilt],
  ['unanswered', ({ response }, { rules }) => rules && (response?.unanswered ?? 0)],
  ['lower_bounds', ({ response }) => response?.atLeast?.join(' ')],
  ...timeColumns('succeeded', ({ outcomes }) => outcomes?.succeeded),
  ...timeColumns('failed', ({ outcomes }) => outcomes?.failed),
  ...phases.map((phase): LaterColumn => [
    `${phase.replace(/[A-Z]/, (letter) => `_${letter.toLowerCase()}`)}_ms`,
    (row) => rounded(row.phases?.[phase]?.perRequest),
  ]),
  ['stalled_ms', (row, { rules }) => rules && rounded(row.stalledMs)],
  ...laterCauses.map((cause): LaterColumn => [cause, ({ errors }) => errors[cause] ?? 0]),
  ...kindColumns.toSpliced(heldPosition, 0, ['held_iterations_per_second', (row) => rounded(row.heldPerSecond)]),
];

/** Renders one table with a row for the run and for each step, region, period and group (docs/reference/reports.md). */
export function renderCsv(report: RunReport): string {
  const header = [
    ...firstColumns,
    'requests_per_second',
    ...times.map((time) => `${time}_ms`),
    ...firstCauses,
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
      ...(report.held && { heldPerSecond: report.held.ratePerSecond ?? 0 }),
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
    ...groupsOf(report).map(({ scenario, name, failed, duration, duringLoad }) => ({
      scope: 'group' as const,
      scenario,
      name,
      requests: duration.count,
      failed,
      errors: {},
      response: duration,
      ...(duringLoad && { duringLoad }),
    })),
  ];
}

function cellsOf(row: CsvRow, run: RunReport['run']): readonly (string | number | null)[] {
  const { scope, region = null, scenario = null, name = null, fromMs = 0, toMs = run.durationMs } = row;
  const { requests, failed, errors, response } = row;
  const perSecond = toMs > fromMs ? requestRateOf(row, { durationMs: toMs - fromMs }) : undefined;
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
    ...firstCauses.map((cause) => errors[cause] ?? 0),
    ...laterColumns.map(([, cellOf]) => cellOf(row, run) ?? null),
  ];
}

const rounded = (value: number | null | undefined): number | null => (value == null ? null : Number(value.toFixed(3)));
