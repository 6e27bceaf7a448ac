import { csvLine } from '../../../lib/escape/csv.ts';
import { errorCategories } from '../measurements.ts';
import type { Percentiles, RunReport, StepReport } from '../report.ts';
import { stepsOf } from '../text/steps.ts';
import { requestsOfRegion, requestsOfRun } from './tables.ts';

const times = ['min', 'mean', 'p50', 'p90', 'p95', 'p99', 'p999', 'max'] as const;
const firstColumns = ['run_id', 'scope', 'region', 'scenario', 'step', 'from_ms', 'to_ms', 'requests', 'failed'];

/** How every such file begins, after a byte-order mark if it has one. */
export const csvStart = csvLine(firstColumns);

interface CsvRow {
  readonly scope: 'run' | 'step' | 'region' | 'region_step' | 'period';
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

/** Renders one table with a row for the run and for each step, region and period (docs/reports.md). */
export function renderCsv(report: RunReport): string {
  const header = [...firstColumns, 'requests_per_second', ...times.map((time) => `${time}_ms`), ...errorCategories];
  const lines = [header, ...rowsOf(report).map((row) => cellsOf(row, report.run))].map(csvLine);
  const text = `${lines.join('\n')}\n`;
  // Excel needs the mark to recognize UTF-8, but it is in the way of scripts.
  return /[^\n -~]/.test(text) ? `\ufeff${text}` : text;
}

function rowsOf(report: RunReport): readonly CsvRow[] {
  const { regions, timeline = [], totals } = report;
  return [
    { scope: 'run', ...requestsOfRun(report), errors: totals.errors },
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
    ...timeline.map((period) => ({ scope: 'period' as const, ...period })),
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
  ];
}

const rounded = (value: number | undefined): number | null => (value === undefined ? null : Number(value.toFixed(3)));
