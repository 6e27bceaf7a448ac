import { mapSteps } from '../../../node/src/load/aggregate/report-input.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';

/** The words with which every medium names the problems that `withProblems` adds. */
export const problems = [
  'the body has no Content-Type',
  'not extracted',
  'up to 40 rows of users.csv',
  'basket could not be recorded 3 times',
] as const;

/** Adds a warning, failed extractions, a metric without values, and rows of test data to each lost node. */
export function withProblems(report: RunReport): RunReport {
  const notRecorded = { count: 3, reason: 'no such key' };
  return {
    ...report,
    warnings: [problems[0]],
    scenarios: mapSteps(report.scenarios, (step) => ({ ...step, extractionsFailed: 12 })),
    nodes: report.nodes.map((node) => (node.lost ? { ...node, lostRows: [{ file: 'users.csv', atMost: 40 }] } : node)),
    metrics: [{ name: 'basket', type: 'value', count: 0, sum: 0, min: 0, mean: 0, max: 0, notRecorded }],
  };
}

const found = { source: 'target', effect: 'note', subject: 'run' } as const;

/** Findings for a run of a minute. Two of them overlap, and the last is short and at the edge. */
export const overlappingFindings: NonNullable<RunReport['findings']> = [
  {
    ...found,
    code: 'target_overloaded',
    text: 'from 0:10 to 0:45, the target served 40 requests a second of the 52 requested, and its queue grew',
    figures: { servedPerSecond: 40.2 },
    fromMs: 10_000,
    toMs: 45_000,
  },
  {
    ...found,
    code: 'target_failing',
    subject: 'step:buy/<b>log in',
    text: 'from 0:26 to 0:32, only in step "<b>log in", 25 % of the requests failed with status 503',
    figures: { failedShare: 0.25, status: 503 },
    fromMs: 26_000,
    toMs: 32_000,
  },
  { ...found, code: 'unknown', text: 'a later release found something else', figures: {}, fromMs: 57_000 },
];
