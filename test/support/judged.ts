import { expect } from 'vitest';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';

/**
 * Expects the exit code that the manual gives for the verdict of a run without failed thresholds. Beside other tests, any
 * of these verdicts can be right; sound-run.long.test.ts has the machine to itself, and requires `valid`.
 */
export function expectCodeOfVerdict(code: number | null, { verdict }: RunReport, codeIfValid = 0): void {
  const allowed = [`valid ${codeIfValid}`, 'generator-limited 120', 'degraded 121'];
  // Failed requests decide the exit code before the verdict does.
  if (codeIfValid === 99) allowed.push('generator-limited 99', 'degraded 99');
  expect(allowed, verdict.reasons.join('; ')).toContain(`${verdict.kind} ${code}`);
}

/** Expects a complete run that lost nothing, and the exit code of its verdict. */
export function expectEndedAsJudged(code: number | null, report: RunReport, codeIfValid = 0): void {
  expect(report).toMatchObject({ run: { state: 'finished', ended: 'completed' }, books: { lost: 0, balanced: true } });
  expectCodeOfVerdict(code, report, codeIfValid);
}
