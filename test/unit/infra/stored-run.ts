import { buildReport } from '../../../node/src/load/aggregate/build-report.ts';
import { input } from '../load/result/sample.ts';

/** Returns the names and texts that a leader writes to the results bucket for the run with this number. */
export function storedRun(submission: string, number: number, kind: 'valid' | 'degraded'): [string, string][] {
  const [given, run, time] = [input(), `run-${number}`, `2026-11-22T00000${number}Z`];
  const report = buildReport({ ...given, run: { ...given.run, id: run, submission } });
  const record = (state: string): string => JSON.stringify([{ time, state, plan: submission, run, message: run }]);
  return [
    [`status/${time}-1-started.yaml`, record('started')],
    [`${time}-${run}.json`, JSON.stringify({ ...report, verdict: { kind, reasons: [] } })],
    [`status/${time}-2-ended.yaml`, record('ended')],
  ];
}
