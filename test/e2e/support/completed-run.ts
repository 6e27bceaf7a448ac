import { expect } from 'vitest';
import { exitCodes } from '../../../node/src/lib/exit-codes.ts';
import type { RunReport } from '../../../node/src/load/results/report.ts';
import type { Ended } from './tutti.ts';

/**
 * Expects that a command with `--json` has completed its run and lost nothing, and returns the report. A busy machine
 * may send load late or skip some; then the exit code has to agree with the verdict that says so.
 */
export function expectCompleted({ code, stdout, stderr }: Ended): RunReport {
  expect(stdout, stderr).not.toBe('');
  const report = JSON.parse(stdout) as RunReport;
  expect(report).toMatchObject({ run: { ended: 'completed' }, books: { lost: 0, failed: 0, balanced: true } });
  const { verdict, books } = report;
  const otherwise = verdict.kind === 'generator-limited' ? exitCodes.generatorLimited : exitCodes.ok;
  const hasSkipped = verdict.kind === 'degraded' && (books.notFired > 0 || report.withoutMajority.length > 0);
  expect(code, `${stderr}${verdict.reasons.join('\n')}`).toBe(hasSkipped ? exitCodes.nodesLost : otherwise);
  return report;
}
