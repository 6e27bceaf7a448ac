import { expect, it } from 'vitest';
import { renderAs } from '../../../../node/src/load/results/formats/render.ts';
import type { RunReport } from '../../../../node/src/load/results/report.ts';
import { describeThreshold, type Threshold } from '../../../../node/src/load/plan/thresholds.ts';
import { renderReport } from '../../../../node/src/load/results/text/render-report.ts';
import { verdictText } from '../../../../node/src/load/results/text/verdict-text.ts';
import { reports, threshold } from './formats/reports.ts';

/** Twelve requests of the step "list products" in the scenario "browse" have failed. */
function reportWith(change: Partial<Threshold>, passed: boolean | null = true): RunReport {
  const text = describeThreshold({ metric: 'failedRequests', statistic: 'count', operator: '<', limit: 50, ...change });
  return { ...reports['valid with failed requests'](), thresholds: [threshold(text, 12, passed)] };
}

const count = '12 of 2,700 requests failed (0.4 %)';
const unjudged = `${count}, and no threshold judges that`;

it('the verdict of a run that passed says in every format for people that requests failed', () => {
  const report = reportWith({ metric: 'responseTime', statistic: 'p99' });
  expect(renderReport(report, { color: false, width: 100 }).split('\n').slice(-5)).toContain(unjudged);
  expect(renderAs('md', report)).toContain(`Passed: checkout\n\n**${unjudged}**`);
  expect(/<div class="verdict.*?<\/div>/s.exec(renderAs('html', report))![0]).toContain(unjudged);
  expect(renderAs('xml', report)).not.toContain('<failure');
});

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
])('with a threshold of %j, the verdict says: %s', (change, expected) => {
  expect(verdictText(reportWith(change)).failedRequests).toBe(expected);
});

it('a threshold whose time the run did not reach judges nothing', () => {
  expect(verdictText(reportWith({ fromMs: 60_000 }, null)).failedRequests).toBe(unjudged);
});

it('the verdict is silent if no request failed, and does not call a total failure unjudged', () => {
  expect(verdictText(reports.valid()).failedRequests).toBeNull();
  expect(verdictText(reports['total failure']()).failedRequests).toBe('2,000 of 3,000 requests failed (66.7 %)');
});
