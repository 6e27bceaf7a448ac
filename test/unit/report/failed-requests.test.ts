import { expect, it } from 'vitest';
import type { RunReport, ThresholdReport } from '../../../node/src/load/result/schema/report.ts';
import { failedRequests } from '../../../node/src/load/judge/findings/failed-requests.ts';
import { reports, threshold } from './reports.ts';

const count = '12 of 2,700 requests failed (0.4 %), all in step browse / list products';
const unjudged = `${count}, and no threshold judges that`;

it.each<[Partial<ThresholdReport>, Partial<RunReport['run']>, string]>([
  [{ unit: 'count', judgesFailures: true }, { rules: 2 }, count],
  [{ unit: 'count' }, { rules: 2 }, unjudged],
  // The run did not reach the time of the threshold.
  [{ unit: 'count', judgesFailures: true, passed: null }, { rules: 2 }, unjudged],
  // Earlier releases do not say what a threshold counts, but one on times cannot judge failures.
  [{ unit: 'count' }, {}, count],
  [{ unit: 'ms' }, {}, unjudged],
])('with a threshold of %j in a run of %j, the report says: %s', (change, run, expected) => {
  const report = reports['valid with failed requests']();
  const thresholds = [{ ...threshold('a condition', 12, true), ...change }];
  expect(failedRequests({ ...report, run: { ...report.run, ...run }, thresholds })?.text).toBe(expected);
});

it('the report is silent if no request failed, and does not call a total failure unjudged', () => {
  expect(failedRequests(reports.valid())).toBeNull();
  expect(failedRequests(reports['total failure']())?.text).toMatch(/\(66\.7 %\), most often in step [^,]*$/);
});
