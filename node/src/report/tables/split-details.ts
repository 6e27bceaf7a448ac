import { withoutRepeat } from '../../load/figures/names.ts';
import { stepsOf } from '../../load/figures/steps.ts';
import type { RunReport, SplitReport, SplitRowReport } from '../../load/result/schema/report.ts';
import { splitTable, valueColumns, type ValueRow, valueRows } from './splits.ts';
import { type Table, tableOf, text } from './table.ts';

// The live page needs none of this, so it has a file of its own.

/** Keeps `most` rows of the table in their order: those that stand out, then those with failures, then the slowest. */
export function shortSplitTable(split: SplitReport, most: number): Table<ValueRow> {
  const table = splitTable(split);
  const rank = ({ standsOut, failed }: ValueRow): number => (standsOut ? 2 : Math.sign(failed));
  const worstFirst = table.rows.toSorted(
    ({ item: a }, { item: b }) => rank(b) - rank(a) || b.response.p50 - a.response.p50,
  );
  // Slow rows mean nothing without a quick one beside them.
  const quickest = worstFirst.findLast(({ item }) => item.value !== undefined);
  const chosen = new Set([worstFirst[0], quickest, ...worstFirst]);
  const kept = [...chosen].filter((row) => row !== undefined).slice(0, most);
  return { ...table, rows: table.rows.filter((row) => kept.includes(row)) };
}

export interface StepValueRow extends ValueRow {
  /** Empty except in the first row of a step. */
  readonly step: string;
}

/**
 * Returns the rows of each step, or none if the plan has only one. Beyond `maxRows`, it keeps the steps with failures,
 * and then those whose values differ most.
 */
export function splitStepTable(report: RunReport, split: SplitReport, maxRows = Infinity): Table<StepValueRow> {
  const steps = stepsOf(report).length > 1 ? split.steps : [];
  const fails = (rows: readonly SplitRowReport[]): number => Number(rows.some(({ failed }) => failed > 0));
  const worstFirst = steps.toSorted((a, b) => fails(b.rows) - fails(a.rows) || spreadOf(b.rows) - spreadOf(a.rows));
  let room = maxRows;
  const shown = new Set(worstFirst.filter(({ rows }) => (room -= rows.length) >= 0));
  const items = steps
    .filter((each) => shown.has(each))
    .flatMap(({ scenario, step, rows }) => {
      const title = report.scenarios.length > 1 ? withoutRepeat(`${scenario} / ${step}`) : step;
      return valueRows(rows).map((row, at) => ({ ...row, step: at === 0 ? title : '' }));
    });
  return tableOf<StepValueRow>(
    `Steps by ${split.name}`,
    items,
    [text('Step', ({ step }) => step, { id: 'step' }), ...valueColumns],
    shown.size < steps.length
      ? `Of ${steps.length} steps, these had failures or differed most. CSV and the JSON result have all.`
      : null,
  );
}

function spreadOf(rows: readonly SplitRowReport[]): number {
  const times = rows.filter(({ response }) => response.count > 0).map(({ response }) => response.p50);
  return Math.max(0, Math.max(...times) - Math.min(...times));
}
