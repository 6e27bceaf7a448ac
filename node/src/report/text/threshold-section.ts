import type { RunReport, ThresholdReport } from '../../load/result/schema/report.ts';
import { formatCount, formatCounted, formatRate } from '../../lib/text/format-number.ts';
import { alignColumns, wrap, type Colors, type TextLines } from './layout.ts';
import { formatBound } from '../../load/result/times.ts';

/** Says how many thresholds failed. Returns null if none did. */
export function thresholdFailure({ run, thresholds = [] }: RunReport): string | null {
  const failed = thresholds.filter(({ passed }) => passed === false).length;
  if (failed === 0) return null;
  const count = `${formatCount(failed)} of ${formatCounted(thresholds.length, 'threshold')} failed`;
  return run.ended === null ? `${count} so far` : count;
}

/** Says how many thresholds pass only thanks to failed requests. Returns null if none does. */
export function flatteredThresholds({ thresholds = [] }: RunReport): string | null {
  const count = thresholds.filter(({ withoutFailed }) => withoutFailed !== undefined).length;
  if (count === 0) return null;
  return `${formatCounted(count, 'threshold')} ${count === 1 ? 'passes' : 'pass'} only thanks to failed requests`;
}

/** Explains an outcome that the measured value alone does not. Returns null if there is nothing to explain. */
export function caveatOf({ withoutFailed, atLeast, actual, unit, limit, passed }: ThresholdReport): string | null {
  if (atLeast && passed === false && actual !== null && actual <= limit) return 'because requests got no answer';
  if (withoutFailed === undefined) return null;
  const alone = describeActual({ unit, passed, actual: withoutFailed });
  return `only thanks to failed requests: ${withoutFailed === null ? 'none succeeded' : `${alone} without them`}`;
}

/** More thresholds than this would push the table of times off the last screen. */
const maxOnLastScreen = 4;

/**
 * Lists the thresholds for the last screen, in `room` lines if possible: all of a few, or the first ones that failed.
 * If that leaves some out, `all` lists them for an earlier place.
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
  const rows = alignColumns(
    all.map((each) => [`  ${outcomeOf(each)}`, describeActual(each)]),
    Infinity,
  );
  const body = all.flatMap((each, index) => {
    const lines = [`${rows[index]!}  ${each.text}`, ...[caveatOf(each) ?? []].flat().map((caveat) => `    ${caveat}`)];
    const wrapped = lines.flatMap((line) => wrap(line, width, '    '));
    if (each.passed === false) return wrapped.map(colors.red);
    return each.withoutFailed === undefined ? wrapped : wrapped.map(colors.yellow);
  });
  return [colors.bold(title), ...body];
}

export function outcomeOf({ passed }: ThresholdReport): string {
  return passed === null ? 'not judged' : passed ? 'passed' : 'FAILED';
}

/** Returns the measured value of a threshold with its unit. */
export function describeActual({ actual, atLeast, passed, unit }: Omit<ThresholdReport, 'text' | 'limit'>): string {
  if (actual === null) return passed === null ? '-' : 'nothing measured';
  switch (unit) {
    case 'ms':
      return formatBound(actual, atLeast);
    case 'share':
      return `${Number((actual * 100).toPrecision(3))} %`;
    case 'count':
      return formatCount(actual);
    case 'perSecond':
      return `${formatRate(actual)} per second`;
  }
}
