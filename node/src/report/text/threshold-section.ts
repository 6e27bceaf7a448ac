import type { RunReport, ThresholdReport } from '../../load/result/schema/report.ts';
import { alignColumns, wrap, type Colors, type TextLines } from './layout.ts';
import { caveatOf, describeActual, outcomeOf } from '../../load/judge/findings/thresholds.ts';

/** More thresholds than this would push the table of times off the last screen. */
const maxOnLastScreen = 4;

/**
 * Lists the thresholds. `last` goes on the last screen and fits into `room` lines if possible. If the thresholds are
 * too many for that, `last` has only the first failed thresholds, and `all` is the full list, which goes earlier.
 */
export function thresholdSections(
  { thresholds = [] }: RunReport,
  colors: Colors,
  width: number,
  room: number,
): { readonly all: TextLines; readonly last: TextLines } {
  const all = listed('thresholds', thresholds, colors, width);
  if (thresholds.length <= maxOnLastScreen && all.length <= room) return { all: [], last: all };
  const failed = thresholds.filter(({ passed }) => passed === false);
  const first = (count: number): TextLines => {
    const title = failed.length > count ? 'the first failed thresholds' : 'failed thresholds';
    const lines = listed(title, failed.slice(0, count), colors, width);
    return lines.length <= room || count === 1 ? lines : first(count - 1);
  };
  return { all, last: first(maxOnLastScreen) };
}

function listed(title: string, all: readonly ThresholdReport[], colors: Colors, width: number): TextLines {
  if (all.length === 0) return [];
  const rows = thresholdLines(all);
  const body = all.flatMap((each, index) => {
    const lines = [rows[index]!, ...[caveatOf(each) ?? []].flat().map((caveat) => `    ${caveat}`)];
    const wrapped = lines.flatMap((line) => wrap(line, width, '    '));
    if (each.passed === false) return wrapped.map(colors.red);
    return each.withoutFailed === undefined ? wrapped : wrapped.map(colors.yellow);
  });
  return [colors.bold(title), ...body];
}

/** Returns a line for each threshold: its outcome and the measured value in aligned columns, and then its text. */
export function thresholdLines(thresholds: readonly ThresholdReport[]): TextLines {
  const cells = thresholds.map((each) => [`  ${outcomeOf(each)}`, describeActual(each)]);
  return alignColumns(cells, Infinity).map((line, at) => `${line}  ${thresholds[at]!.text}`);
}
