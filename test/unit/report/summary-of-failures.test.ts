import { expect, it } from 'vitest';
import { renderAs } from '../../../node/src/report/render.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { renderReport } from '../../../node/src/report/text/render-report.ts';
import { explainedReport } from './reports.ts';

const linesOf = (report: RunReport): string[] => renderReport(report, { width: 80, color: false }).split('\n');

it.each([4, 9])('the last screen holds the failing step and all steps, beside %d failed thresholds', (count) => {
  const report = explainedReport();
  const [browse, buy] = report.scenarios;
  const thresholds = Array.from({ length: count }, (_, at) => ({ ...report.thresholds![1]!, text: `limit ${at}.` }));
  const lines = linesOf({ ...report, scenarios: [buy!, browse!, browse!, browse!], thresholds });
  // Four files and the prompt take the other rows.
  expect(lines.slice(-19).join('\n')).toMatch(
    /^response time .* p95 [^]*^ {2}log in [^]*^all steps [^]*FAILED .* limit 0/m,
  );
  for (const { text } of thresholds) expect(lines.join('\n')).toContain(text);
});

it('the times of failed requests say if not all of them have a time', () => {
  const report = explainedReport();
  const failing = (failedRequests: number): RunReport => ({ ...report, totals: { ...report.totals, failedRequests } });
  // Nine of the failures are steps that were not built.
  expect(linesOf(failing(151))).toContainEqual(expect.stringMatching(/^ {2}failed, with a time +75 /));
  expect(renderAs('html', failing(151))).toContain('All steps: failed, with a time');
  expect(renderAs('html', failing(84))).not.toContain('All steps: failed, with a time');
});

it('the target is named at the top, and stands for a plan without a name', () => {
  const named = explainedReport();
  const report = { ...named, run: { ...named.run, planName: null } };
  expect(linesOf(named)[1]).toBe('target shop.example');
  expect(renderAs('md', report)).toContain('Failed: shop.example\n');
  expect(renderAs('html', report)).toContain('<title>shop.example · Failed');
  // CI servers follow a test case by its name, which must not change with the target.
  expect(renderAs('xml', report)).toContain('classname="Unnamed plan.');
});
