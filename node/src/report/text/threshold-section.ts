import { formatCount } from '../../lib/text/format-number.ts';
import { caveatOf, describeActual, isFlattered, listedThresholds, outcomeOf } from '../../load/figures/thresholds.ts';
import type { RunReport, ThresholdReport } from '../../load/result/schema/report.ts';
import { alignColumns, wrap, type Colors, type TextLines } from './layout.ts';

/** Lists the thresholds. If there are more than `maxShown`, it only counts some of those that passed. */
export function thresholdSection(report: RunReport, colors: Colors, width: number, maxShown: number): TextLines {
  const thresholds = listedThresholds(report);
  if (thresholds.length === 0) return [];
  const passed = thresholds.filter((each) => each.passed === true && caveatOf(each) === null);
  const excess = thresholds.length <= maxShown ? 0 : thresholds.length - maxShown + 1;
  const hidden = new Set(passed.slice(Math.max(0, passed.length - excess)));
  const shown = thresholds.filter((each) => !hidden.has(each));
  const rows = thresholdLines(shown);
  const body = shown.flatMap((each, index) => {
    const lines = [rows[index]!, ...[caveatOf(each) ?? []].flat().map((caveat) => `    ${caveat}`)];
    const wrapped = lines.flatMap((line) => wrap(line, width, '    '));
    if (each.passed === false) return wrapped.map(colors.red);
    return isFlattered(each) ? wrapped.map(colors.yellow) : wrapped;
  });
  const count = formatCount(hidden.size);
  const more = hidden.size === 0 ? [] : [shown.length === 0 ? `  all ${count} passed` : `  and ${count} more passed`];
  return [colors.bold('thresholds'), ...body, ...more];
}

/** Returns a line for each threshold: its outcome and the measured value in aligned columns, and then its text. */
export function thresholdLines(thresholds: readonly ThresholdReport[]): TextLines {
  const cells = thresholds.map((each) => [`  ${outcomeOf(each)}`, describeActual(each)]);
  return alignColumns(cells, Infinity).map((line, at) => `${line}  ${thresholds[at]!.text}`);
}
