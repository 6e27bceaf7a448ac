import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { renderAs } from '../../../node/src/report/render.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { colors } from '../../../node/src/report/series-colors.ts';
import { headlineOf } from '../../../node/src/load/judge/findings/headline.ts';
import { renderReport } from '../../../node/src/report/text/render-report.ts';
import { exitCodeOf } from '../../../node/src/load/judge/exit-code.ts';
import { reports, threshold } from './reports.ts';
import { plainSpaces } from '../../support/plain-spaces.ts';

it.each<[keyof typeof reports, string, string]>([
  ['valid', 'Passed', 'good'],
  ['valid with failed requests', 'Completed with failures', 'warning'],
  ['failed threshold', 'Failed', 'bad'],
  ['total failure', 'Failed', 'bad'],
  ['degraded', 'Inconclusive', 'warning'],
  ['stopped', 'Stopped', 'warning'],
  ['running', 'In progress', 'neutral'],
  ['aborted', 'Aborted', 'bad'],
])('a run that is %s has the headline "%s" in every format for people', (kind, outcome, tone) => {
  const report = reports[kind]();
  const { reason, ...headline } = headlineOf(report);
  expect(headline).toMatchObject({ outcome, tone });
  expect(/^(Passed|Completed)/.test(outcome)).toBe(exitCodeOf(report) === 0);
  expect(renderReport(report, { color: false, width: 300 })).toContain(`\n\n${outcome.toUpperCase()}: ${reason}\n`);
  expect(renderAs('md', report).replaceAll('`', '')).toContain(` ${outcome}: checkout\n\n**${reason}**`);
  const escaped = reason.replace('<', '&lt;');
  const box = /<div class="verdict.*?<\/div>/s.exec(plainSpaces(renderAs('html', report)))![0];
  expect(box).toContain(`${tone}"><h2>${outcome}: ${escaped}</h2>`);
  expect(box.match(/\b(good|warning|bad|neutral)"/g)).toHaveLength(1);
  if (kind !== 'running') expect(renderAs('xml', report)).toContain(`${outcome}: ${escaped}`);
});

it('is green above failed requests only if they are few and a threshold judges them', () => {
  const report = reports['valid with failed requests']();
  const headline = (failedRequests: number, judgesFailures: boolean): string => {
    const thresholds = [{ ...threshold('a condition', 0, true), judgesFailures }];
    const changed: RunReport = { ...report, thresholds, totals: { ...report.totals, failedRequests } };
    const { outcome, tone } = headlineOf(changed);
    return `${outcome}, ${tone}`;
  };
  expect(headline(12, true)).toBe('Passed, good');
  expect(headline(12, false)).toBe('Passed with failures, warning');
  expect(headline(650, true)).toBe('Passed with failures, warning');
});

it('is not green if a threshold passes only because failed requests are included', () => {
  const thresholds = [{ ...threshold('a condition', 0, true), judgesFailures: true, withoutFailed: 600 }];
  expect(headlineOf({ ...reports['valid with failed requests'](), thresholds })).toMatchObject({
    tone: 'warning',
    reason: '1 threshold passes only because failed requests are included',
  });
});

it('the page has the colours of the HTML report', () => {
  const css = readFileSync(new URL('../../../node/src/web/page.css', import.meta.url), 'utf8');
  for (const [name, values] of Object.entries(colors))
    expect([...css.matchAll(new RegExp(`--${name}: (.*);`, 'g'))].map(([, value]) => value)).toEqual(values);
});
