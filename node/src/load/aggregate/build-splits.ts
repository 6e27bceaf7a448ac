import { sumBy } from '../../lib/sum.ts';
import { binsOf } from '../measure/histogram/log-histogram.ts';
import { lowerBounds, percentiles } from '../measure/histogram/percentiles.ts';
import type { Measurements } from '../measure/measurements.ts';
import { rowWithoutValue, valueNames } from '../measure/split-values.ts';
import { addRows, otherValues, type SplitRow, type SplitRows } from '../measure/split-rows.ts';
import { isMeasured } from '../plan/metrics.ts';
import { isDefaultSplit, kindOfSplit, type Split, splitsOf } from '../plan/splits.ts';
import { isResources } from '../plan/step-classes.ts';
import type { SplitReport, SplitRowReport } from '../result/schema/report.ts';
import type { ReportInput } from './report-input.ts';

/** Stands for the row without a value among the ids. */
const noValue = -1;

/** Returns the splits of a result. Each piece of the work yields how many rows it has dealt with. */
export function* splitReports(
  plan: ReportInput['plan'],
  whole: Measurements,
  showsPrivate: boolean,
): Generator<number, readonly SplitReport[]> {
  const reports: SplitReport[] = [];
  for (const split of splitsOf(plan)) {
    const report = yield* reportOf(split, plan, whole, showsPrivate);
    if (report !== null) reports.push(report);
  }
  return reports;
}

function* reportOf(
  split: Split,
  plan: ReportInput['plan'],
  whole: Measurements,
  showsPrivate: boolean,
): Generator<number, SplitReport | null> {
  const { name, header } = split;
  const names = valueNames(name, whole, showsPrivate);
  const isDefault = isDefaultSplit(name);
  if (isDefault && names.size < 2) return null;
  const [ofMeasured, ofOthers]: [SplitRows, SplitRows] = [new Map(), new Map()];
  const steps: SplitReport['steps'][number][] = [];
  for (const [at, scenario] of plan.scenarios.entries()) {
    for (const [position, step] of scenario.steps.entries()) {
      const measured = whole.scenarios[at]!.steps[position]!;
      const own = measured.splits?.get(name);
      if (own === undefined) continue;
      const rows = new Map(own).set(noValue, rowWithoutValue(name, measured));
      addRows(isMeasured(scenario) && !isResources(step) ? ofMeasured : ofOthers, rows);
      steps.push({ scenario: scenario.name, step: step.name, rows: rowsOf(rows, names, false) });
      yield rows.size / 4;
    }
  }
  const rows = rowsOf(ofMeasured.size > 0 ? ofMeasured : ofOthers, names, true);
  const named = rows.filter(({ value }) => value !== undefined);
  // Such a header is the id of a request, whatever its name says.
  if (isDefault && sumBy(named, ({ requests }) => requests) < 2 * named.length) return null;
  const kind = kindOfSplit(split);
  return { name, ...(isDefault && { isDefault }), ...(header && { header }), ...(kind && { kind }), rows, steps };
}

function rowsOf(rows: SplitRows, names: ReadonlyMap<number, string>, hasBins: boolean): readonly SplitRowReport[] {
  const titles: readonly (readonly [number, Pick<SplitRowReport, 'value' | 'rest'>])[] = [
    ...[...names].map(([id, value]) => [id, { value }] as const),
    [otherValues, { rest: 'other' }],
    [noValue, { rest: 'none' }],
  ];
  return titles.flatMap(([id, title]) => {
    const row = rows.get(id);
    if (row === undefined || row.requests + row.failed + row.timesUs.count === 0) return [];
    const times = hasBins && { times: binsOf(row.timesUs.toLogHistogram()) };
    return { ...title, requests: row.requests, failed: row.failed, response: responseOf(row), ...times };
  });
}

export function responseOf({ timesUs, brokenUs }: SplitRow): SplitRowReport['response'] {
  const { p999: _, ...figures } = percentiles(timesUs.toHistogram(), undefined, brokenUs?.toHistogram());
  return { ...figures, ...lowerBounds(['min', 'p50', 'p90', 'p95', 'p99', 'max'], timesUs.count, timesUs.unanswered) };
}
