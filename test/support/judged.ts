import { expect } from 'vitest';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';
import { exitCodeOf } from '../../node/src/load/judge/exit-code.ts';

/**
 * Expects a complete run and the exit code of its verdict. On a busy machine the code may not be 0: one late request of
 * twenty is already more than one in a hundred.
 */
export function expectEndedAsJudged(code: number | null, report: RunReport): void {
  expect(report).toMatchObject({ run: { state: 'finished', ended: 'completed' }, books: { lost: 0, balanced: true } });
  expect(code, report.verdict.reasons.join('; ')).toBe(exitCodeOf(report));
}
