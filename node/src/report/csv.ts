import { shownSplits } from '../load/figures/split-rows.ts';
import { csvLine } from '../lib/escape/csv.ts';
import { sum, sumBy } from '../lib/sum.ts';
import { groupsOf, measuredSteps, stepsOf } from '../load/figures/steps.ts';
import { isPooled } from '../load/figures/gauges.ts';
import { headlineOf, stalledMs } from '../load/judgement.ts';
import { errorCategories } from '../load/measure/measurements.ts';
import { phases } from '../load/measure/phases.ts';
import { requestRateOf, timeOfScenario } from '../load/result/rates.ts';
import type {
  Breakdown,
  Features,
  MetricReport,
  Percentiles,
  Period,
  RunReport,
  SplitRowReport,
  StageReport,
  StepReport,
} from '../load/result/schema/report.ts';
import { kinds } from './kinds/kinds.ts';
import { requestsOfRegion, requestsOfRun } from './tables/requests.ts';
import { unmeasuredColumns } from './compat/figures.ts';

type SentFigure = 'distinctRequests' | 'neverRan' | 'redirectedToGet' | 'cutOff';

interface CsvRow
  extends Breakdown, Features, Pick<StepReport, SentFigure>, Partial<Omit<Period, 'response' | 'metrics' | 'only'>> {
  readonly scope: 'run' | 'step' | 'region' | 'region_step' | 'period' | 'group' | 'stage' | 'split' | 'split_step';
  readonly split?: { readonly name: string; readonly row: SplitRowReport };
  readonly stage?: StageReport;
  readonly outcome?: string;
  readonly measured?: boolean;
  readonly metrics?: RunReport['metrics'];
  readonly heldPerSecond?: number;
  readonly stalledMs?: number;
  readonly roundTripMs?: number | undefined;
  readonly outageMs?: number;
  readonly region?: string;
  readonly scenario?: string;
  readonly name?: string;
  readonly requests: number;
  readonly failed: number;
  readonly errors: StepReport['errors'];
  readonly response: Partial<Percentiles> | null;
}

type Column = readonly [
  name: string,
  cellOf: (row: CsvRow, run: RunReport['run']) => string | number | null | undefined,
];

const timeColumns = (name: string, timesOf: (row: CsvRow) => Percentiles | undefined): readonly Column[] =>
  (['p50', 'p95', 'p99'] as const).map((time) => [
    `${name}_${time}_ms`,
    (row) => (timesOf(row)?.count ? rounded(timesOf(row)?.[time]) : null),
  ]);

const kindColumns = kinds
  .flatMap(({ csvColumns }) => csvColumns)
  .flatMap((column): readonly Column[] =>
    'times' in column ? timeColumns(column.name, column.times) : [[column.name, (row) => rounded(column.value(row))]],
  );
/** The position of `held_iterations_per_second` among the columns of the kinds. Newer columns must come after it. */
const heldPosition = 16;
/** Likewise for `profile`. */
const profilePosition = 19;

const causeColumns = errorCategories.map((cause): Column => [
  cause,
  ({ errors, stage, split }) => ((stage ?? split) ? null : (errors[cause] ?? 0)),
]);
const firstReleaseCauses = errorCategories.indexOf('local_error') + 1;
const newerCauses = errorCategories.indexOf('code_error');

function rateOf(row: CsvRow, run: RunReport['run']): number | null {
  const durationMs = (row.toMs ?? run.durationMs) - (row.fromMs ?? 0);
  return durationMs > 0 && !row.stage ? rounded(requestRateOf(row, { durationMs })) : null;
}

/** New columns go to the end of `allColumns`, so that the existing ones keep their positions. */
const columns: readonly Column[] = [
  ['run_id', (_row, { id }) => id],
  ['scope', ({ scope }) => scope],
  ['region', ({ region }) => region],
  ['scenario', ({ scenario }) => scenario],
  ['step', ({ name }) => name],
  ['from_ms', ({ fromMs = 0 }) => rounded(fromMs)],
  ['to_ms', ({ toMs }, { durationMs }) => rounded(toMs ?? durationMs)],
  ['requests', ({ requests }) => requests],
  ['failed', ({ failed }) => failed],
  ['requests_per_second', rateOf],
  ...(['min', 'mean', 'p50', 'p90', 'p95', 'p99', 'p999', 'max'] as const).map((time): Column => [
    `${time}_ms`,
    ({ response }) => (response?.count === 0 ? null : rounded(response?.[time])),
  ]),
  ...causeColumns.slice(0, firstReleaseCauses),
  ['target', (_row, { target }) => target],
  ['outcome', ({ outcome }) => outcome],
  ['not_built', ({ notBuilt = 0, stage, split }) => ((stage ?? split) ? null : notBuilt)],
  ['unanswered', ({ response }) => response?.unanswered ?? 0],
  ['lower_bounds', ({ response }) => response?.atLeast?.join(' ')],
  ...timeColumns('succeeded', ({ outcomes }) => outcomes?.succeeded),
  ...timeColumns('failed', ({ outcomes }) => outcomes?.failed),
  ...phases.map((phase): Column => [
    `${phase.replace(/[A-Z]/, (letter) => `_${letter.toLowerCase()}`)}_ms`,
    (row) => rounded(row.phases?.[phase]?.perRequest),
  ]),
  ['stalled_ms', (row) => rounded(row.stalledMs)],
  ...causeColumns.slice(firstReleaseCauses, newerCauses),
  ...kindColumns
    .toSpliced(heldPosition, 0, ['held_iterations_per_second', (row) => rounded(row.heldPerSecond)])
    .toSpliced(profilePosition, 0, ['profile', (_row, { profile }) => profile]),
  ['round_trip_ms', (row) => rounded(row.roundTripMs)],
  ['outage_ms', (row) => rounded(row.outageMs)],
  ['measured', ({ measured }) => (measured === false ? 'false' : null)],
  ['baseline', ({ scope }, { baseline }) => (scope === 'run' ? baseline : null)],
  ...causeColumns.slice(newerCauses),
];

const metricFields = [
  'name',
  'type',
  'count',
  'sum',
  'min',
  'mean',
  'p50',
  'p90',
  'p95',
  'p99',
  'p999',
  'max',
  'last',
] as const;
const metricColumns = [...metricFields, 'per_second', 'not_recorded'].map((field) => `metric_${field}`);
const stageRemarks = ['inheritsBacklog', 'leavesBacklog', 'isBlended', 'isUnfinished', 'lacksMeasurements'] as const;
/** The columns after those of the metrics. */
const laterColumns: readonly Column[] = [
  ['distinct_requests', ({ distinctRequests }) => distinctRequests?.count],
  ['distinct_is_lower_bound', ({ distinctRequests }) => distinctRequests?.isLowerBound && 'true'],
  ['never_ran', ({ neverRan }) => neverRan && 'true'],
  ['redirected_to_get', ({ redirectedToGet }) => redirectedToGet],
  ['cut_off', ({ cutOff }) => cutOff && sum(Object.values(cutOff))],
  ['resources_cached', ({ resources }) => resources?.cached],
  ['resources_skipped', ({ resources }) => resources?.skipped],
  ['label', (_row, { label }) => label],
  ['stage_load', ({ stage }) => stage?.load],
  ['stage_number', ({ stage }) => stage?.number],
  ['planned_unit', ({ stage }) => stage?.planned?.unit],
  ['planned_from', ({ stage }) => rounded(stage?.planned?.from)],
  ['planned_to', ({ stage }) => rounded(stage?.planned?.to)],
  ['offered_per_second', ({ stage }) => stage?.offeredPerSecond],
  ['served_per_second', ({ stage }) => stage?.servedPerSecond],
  ['dropped_iterations', ({ stage }) => stage?.dropped],
  ['period_ms', ({ stage }) => stage?.periodMs],
  ['stage_remarks', ({ stage }) => stage && stageRemarks.filter((name) => stage[name]).join(' ')],
  ['stage_iterations', ({ stage }) => stage?.iterations],
  ['stage_failed_iterations', ({ stage }) => stage?.failedIterations],
];
/** The columns that only the rows of metrics fill. */
const queryColumns: readonly (readonly [
  name: string,
  cellOf: (metric: MetricReport) => string | number | undefined,
])[] = [
  ['metric_query', ({ query }) => query],
  ['metric_series_of', ({ seriesOf }) => seriesOf],
  ['metric_resolution_ms', ({ resolutionMs }) => resolutionMs],
  ['metric_missing', ({ missing }) => missing],
  ['metric_notes', ({ notes }) => notes?.join('; ')],
];
const splitColumns: readonly Column[] = [
  ['split', ({ split }) => split?.name],
  ['split_value', ({ split }) => split?.row.value],
  ['split_rest', ({ split }) => split?.row.rest],
  ['stands_out', ({ split }) => split?.row.standsOut],
];
const empty = (name: string): Column => [name, () => null];
const allColumns = [
  ...columns,
  ...metricColumns.map(empty),
  ...laterColumns,
  ...queryColumns.map(([name]) => empty(name)),
  ...splitColumns,
];
const header = allColumns.map(([name]) => name);
/** The row of a metric repeats these cells of the row that it belongs to. */
const placeColumns = ['run_id', 'region', 'scenario', 'step', 'from_ms', 'to_ms', 'target', 'profile'];
const stageColumns = ['stage_load', 'stage_number'];

type Cells = readonly (string | number | null)[];

function metricCells(metric: MetricReport, row: CsvRow, run: RunReport['run']): Cells {
  const place = columns.map(([name, cellOf]) =>
    name === 'scope' ? `${row.scope}_metric` : placeColumns.includes(name) ? cellOf(row, run) : null,
  );
  const { name, type, count } = metric;
  // The rows of its series have the figures of a metric with several.
  const known: Partial<MetricReport> =
    count > 0 && !isPooled(metric, { metrics: row.metrics ?? [] }) ? metric : { name, type, count };
  const own = [...metricFields.map((field) => known[field]), known.perSecond, metric.notRecorded?.count];
  const later = laterColumns.map(([column, cellOf]) => (stageColumns.includes(column) ? cellOf(row, run) : null));
  const query = queryColumns.map(([, cellOf]) => cellOf(metric));
  return [...place, ...own, ...later, ...query, ...splitColumns.map(() => null)].map((cell) =>
    typeof cell === 'number' ? Number(cell.toPrecision(15)) : (cell ?? null),
  );
}

/** Every CSV report starts with this text, after a byte-order mark if it has one. */
export const csvStart = csvLine(header.slice(0, header.indexOf('failed') + 1));

/**
 * Renders one table with a row for the run and for each step, region, period, group, stage, value of a split and metric
 * (docs/reference/reports.md).
 */
export function renderCsv(report: RunReport): string {
  const rows = rowsOf(report).map((row) =>
    row.scenario === undefined ? row : { ...row, ...timeOfScenario(report, row.scenario) },
  );
  const unmeasured = unmeasuredColumns(report.run);
  const cells = allColumns.map(([name, cellOf]) => (unmeasured.includes(name) ? null : cellOf));
  const lines = [
    header,
    ...rows.map((row) => header.map((_, at) => cells[at]?.(row, report.run) ?? null)),
    ...rows.flatMap((row) => (row.metrics ?? []).map((metric) => metricCells(metric, row, report.run))),
  ].map(csvLine);
  const text = `${lines.join('\n')}\n`;
  // Excel needs a byte-order mark to recognize UTF-8. The mark confuses scripts, so ASCII files do not get it.
  return /[^\n -~]/.test(text) ? `\ufeff${text}` : text;
}

function rowsOf(report: RunReport): readonly CsvRow[] {
  const { regions, timeline = [], totals } = report;
  return [
    {
      scope: 'run',
      outcome: headlineOf(report).outcome,
      stalledMs: stalledMs(report),
      ...(regions.length === 1 && { roundTripMs: regions[0]!.roundTripMs }),
      ...(report.held && { heldPerSecond: report.held.ratePerSecond ?? 0 }),
      ...requestsOfRun(report),
      errors: totals.errors,
      metrics: report.metrics,
    },
    ...stepsOf(report).map((step) => ({ scope: 'step' as const, ...step })),
    ...(regions.length > 1 ? regions : []).flatMap((each) => {
      const { region } = each;
      const steps = stepsOf(each);
      const errors = Object.fromEntries(
        errorCategories.map((cause) => [cause, sumBy(measuredSteps(each), (step) => step.errors[cause] ?? 0)]),
      );
      return [
        {
          scope: 'region' as const,
          region,
          ...requestsOfRegion(each),
          errors,
          metrics: each.metrics,
          outageMs: outageMs(report, region),
        },
        ...steps.map((step) => ({ scope: 'region_step' as const, region, ...step })),
      ];
    }),
    ...timeline.map((period) => ({
      scope: 'period' as const,
      ...period,
      stalledMs: stalledMs(report, period),
      metrics: report.metrics?.flatMap(({ name, type }) => {
        const figures = period.metrics?.[name];
        return figures ? [{ name, type, ...figures }] : [];
      }),
    })),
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
    ...(report.stages ?? []).map((stage) => ({
      scope: 'stage' as const,
      ...stage,
      stage,
      errors: {},
      metrics: stage.gauges?.map(({ name, count, min = 0, mean = 0, max = 0 }) => ({
        name,
        type: 'gauge' as const,
        count,
        sum: count * mean,
        min,
        mean,
        max,
      })),
    })),
    ...shownSplits(report).flatMap(({ name, rows, steps }) => [
      ...rows.map((row) => ({ scope: 'split' as const, ...splitCells(name, row) })),
      ...steps.flatMap(({ scenario, step, rows: own }) =>
        own.map((row) => ({ scope: 'split_step' as const, scenario, name: step, ...splitCells(name, row) })),
      ),
    ]),
  ];
}

function splitCells(name: string, row: SplitRowReport): Omit<CsvRow, 'scope'> {
  const { requests, failed, response } = row;
  return { split: { name, row }, requests, failed, response, errors: {} };
}

const rounded = (value: number | null | undefined): number | null => (value == null ? null : Number(value.toFixed(3)));

/** Returns for how long a region has failed while others were served. */
const outageMs = ({ outages = [] }: RunReport, region: string): number =>
  sumBy(outages, (each) => (each.region === region ? each.toMs - each.fromMs : 0));
