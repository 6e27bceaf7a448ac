import { expect } from 'vitest';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { expectEndedAsJudged } from '../../support/judged.ts';
import type { Ended } from './tutti.ts';

/**
 * Expects that a command with `--json` has completed its run and lost nothing, and returns the report. A busy machine
 * may send load late or skip some; then the exit code has to agree with the verdict that says so.
 */
export function expectCompleted({ code, stdout, stderr }: Ended): RunReport {
  expect(stdout, stderr).not.toBe('');
  const report = JSON.parse(stdout) as RunReport;
  expectEndedAsJudged(code, report);
  const failures = report.scenarios
    .flatMap(({ steps }) => steps.filter(({ failed }) => failed > 0))
    .map(({ name, statuses, errorReasons }) => ({ name, statuses, errorReasons }));
  expect(report.books.failed, JSON.stringify(failures)).toBe(0);
  return report;
}
