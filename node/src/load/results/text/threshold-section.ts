import type { RunReport, ThresholdReport } from '../report.ts';
import { formatCount, formatCounted, formatMs, formatRate } from './format.ts';
import { alignColumns, wrap, type Colors, type TextLines } from './layout.ts';

/** Says how many thresholds failed, and which of them stopped the run. Returns null if none failed. */
export function thresholdFailure({ run, thresholds = [] }: RunReport): string | null {
  const failed = thresholds.filter(({ passed }) => passed === false).length;
  if (failed === 0) return null;
  const count = `${formatCount(failed)} OF ${formatCounted(thresholds.length, 'THRESHOLD').toUpperCase()} FAILED`;
  const cause = thresholds.find(({ stoppedRun }) => stoppedRun);
  if (cause !== undefined) return `${count}, and the run was stopped because of ${cause.text}`;
  return run.ended === null ? `${count} SO FAR` : count;
}

/** Lists the thresholds with their values, and then says how many failed. */
export function thresholds(report: RunReport, colors: Colors, width: number): TextLines {
  const all = report.thresholds ?? [];
  if (all.length === 0) return [];
  const rows = alignColumns(
    all.map((each) => [`  ${outcomeOf(each)}`, describeActual(each)]),
    Infinity,
  );
  const lines = all.flatMap(({ passed, text }, index) => {
    const wrapped = wrap(`${rows[index]!}  ${text}`, width, '    ');
    return passed === false ? wrapped.map(colors.red) : wrapped;
  });
  const failure = thresholdFailure(report);
  return [colors.bold('thresholds'), ...lines, ...(failure === null ? [] : wrap(failure, width, '  ').map(colors.red))];
}

export function outcomeOf({ passed }: ThresholdReport): string {
  return passed === null ? 'not judged' : passed ? 'passed' : 'FAILED';
}

/** Returns the measured value of a threshold with its unit. */
export function describeActual({ actual, passed, unit }: ThresholdReport): string {
  if (actual === null) return passed === null ? '-' : 'nothing measured';
  switch (unit) {
    case 'ms':
      return formatMs(actual);
    case 'share':
      return `${Number((actual * 100).toPrecision(3))} %`;
    case 'count':
      return formatCount(actual);
    case 'perSecond':
      return `${formatRate(actual)} per second`;
  }
}
