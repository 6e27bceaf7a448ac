import { expect, it } from 'vitest';
import type { RunReport } from '../../../../node/src/load/results/report.ts';
import { describeThreshold, type Threshold } from '../../../../node/src/load/plan/thresholds.ts';
import { failedRequests } from '../../../../node/src/load/results/text/failed-requests.ts';
import { reports, threshold } from './formats/reports.ts';

/** Twelve requests of the step "list products" in the scenario "browse" have failed. */
function reportWith(change: Partial<Threshold>, passed: boolean | null = true): RunReport {
  const text = describeThreshold({ metric: 'failedRequests', statistic: 'count', operator: '<', limit: 50, ...change });
  return { ...reports['valid with failed requests'](), thresholds: [threshold(text, 12, passed)] };
}

const count = '12 of 2,700 requests failed (0.4 %), all in step browse / list products';
const unjudged = `${count}, and no threshold judges that`;

it.each<[Partial<Threshold>, string]>([
  [{}, count],
  [{ metric: 'failedIterations', scenario: 'browse' }, count],
  [{ step: 'list products', fromMs: 1_000 }, count],
  [{ metric: 'requests', error: 'server_error' }, count],
  [{ metric: 'requests', status: 200 }, count],
  [{ metric: 'requests' }, unjudged],
  [{ step: 'log in' }, unjudged],
  [{ step: 'list' }, unjudged],
  [{ scenario: 'buy' }, unjudged],
])('with a threshold of %j, the report says: %s', (change, expected) => {
  expect(failedRequests(reportWith(change))?.text).toBe(expected);
});

it('a threshold whose time the run did not reach judges nothing', () => {
  expect(failedRequests(reportWith({ fromMs: 60_000 }, null))?.text).toBe(unjudged);
});

it('the report is silent if no request failed, and does not call a total failure unjudged', () => {
  expect(failedRequests(reports.valid())).toBeNull();
  expect(failedRequests(reports['total failure']())?.text).toMatch(
    /\(66\.7 %\), most often in step browse \/ list products$/,
  );
});
