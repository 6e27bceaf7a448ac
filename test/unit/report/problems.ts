import { mapSteps } from '../../../node/src/load/judge/figures/steps.ts';
import type { RunReport } from '../../../node/src/load/results.ts';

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
