import { sumBy } from '../../lib/sum.ts';
import { isOfCache, type JudgedSplit, type SplitCell, splitFindings, standoutsOf } from '../judge/index.ts';
import { binsOf } from '../measure/histogram/log-histogram.ts';
import type { Measurements } from '../measure/measurements.ts';
import { responseOf, rowWithoutValue, valueNames } from '../measure/split-values.ts';
import { addRows, otherValues, type SplitRows } from '../measure/split-rows.ts';
import { isMeasured } from '../plan/metrics.ts';
import { isDefaultSplit, kindOfSplit, type Split, splitsOf } from '../plan/splits.ts';
import type { Finding, SplitReport, SplitRowReport } from '../result/schema/report.ts';
import type { ReportInput } from './report-input.ts';

/** Stands for the row without a value among the ids. */
const noValue = -1;

/** Returns the splits of a result, and their findings. Each piece of the work yields how many rows it has dealt with. */
export function* splitReports(
  input: Pick<ReportInput, 'plan' | 'regions'>,
  whole: Measurements,
  showsPrivate: boolean,
): Generator<number, { readonly splits: readonly SplitReport[]; readonly findings: readonly Finding[] }> {
  const judged: JudgedSplit[] = [];
  for (const split of splitsOf(input.plan)) {
    const names = valueNames(split.name, whole, showsPrivate);
    const report = yield* reportOf(split, input.plan, whole, names);
    if (report === null) continue;
    const found =
      isOfCache(report) || names.size < 2 ? [] : yield* standoutsOf([...names.keys()], cellsOf(split.name, input));
    const standouts = found.map((each) => ({ ...each, value: names.get(each.id)! }));
    const rows = report.rows.map((row) => {
      const standsOut = standouts.find(({ value }) => value === row.value)?.how;
      return { ...row, ...(standsOut && { standsOut }) };
    });
    judged.push({ report: { ...report, rows }, standouts });
  }
  return { splits: judged.map(({ report }) => report), findings: splitFindings(judged, input.plan) };
}

/** Returns the rows by step and region, for the steps that make up the rows of the whole split. */
function cellsOf(name: string, { plan, regions }: Pick<ReportInput, 'plan' | 'regions'>): readonly SplitCell[] {
  const [ofMeasured, ofOthers]: [SplitCell[], SplitCell[]] = [[], []];
  for (const [at, scenario] of plan.scenarios.entries()) {
    for (const [position, planned] of scenario.steps.entries()) {
      const step = { scenario: scenario.name, name: planned.name };
      for (const { region, measurements } of regions) {
        const rows = measurements.scenarios[at]!.steps[position]!.splits?.get(name);
        if (rows) (isMeasured(scenario) ? ofMeasured : ofOthers).push({ step, region, rows });
      }
    }
  }
  return ofMeasured.length > 0 ? ofMeasured : ofOthers;
}

function* reportOf(
  split: Split,
  plan: ReportInput['plan'],
  whole: Measurements,
  names: ReadonlyMap<number, string>,
): Generator<number, SplitReport | null> {
  const { name, header } = split;
  const isDefault = isDefaultSplit(name);
  if (isDefault && names.size === 0) return null;
  const [ofMeasured, ofOthers]: [SplitRows, SplitRows] = [new Map(), new Map()];
  const steps: SplitReport['steps'][number][] = [];
  for (const [at, scenario] of plan.scenarios.entries()) {
    for (const [position, step] of scenario.steps.entries()) {
      const measured = whole.scenarios[at]!.steps[position]!;
      const own = measured.splits?.get(name);
      if (own === undefined) continue;
      const rows = new Map(own).set(noValue, rowWithoutValue(name, measured));
      addRows(isMeasured(scenario) ? ofMeasured : ofOthers, rows);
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
