import { parse } from 'csv-parse/sync';
import { expect, it } from 'vitest';
import { compareRuns } from '../../../node/src/load/judge/compare/compare.ts';
import type { Comparison } from '../../../node/src/load/judge/compare/comparison.ts';
import { headlineOf } from '../../../node/src/load/judge/findings/headline.ts';
import { buildReport } from '../../../node/src/load/aggregate/build-report.ts';
import type { MetricReport, RunReport } from '../../../node/src/load/result/schema/report.ts';
import { renderComparisonHtml } from '../../../node/src/report/compare/render-html.ts';
import { renderComparisonMarkdown } from '../../../node/src/report/compare/render-markdown.ts';
import { renderComparisonText } from '../../../node/src/report/compare/render-text.ts';
import { renderAs } from '../../../node/src/report/render.ts';
import { renderReport } from '../../../node/src/report/text/render-report.ts';
import { mixedInput } from '../load/result/mixed-sample.ts';
import { plainSpaces } from '../../support/plain-spaces.ts';

const zeros = { count: 0, sum: 0, min: 0, mean: 0, max: 0 };
const metrics: readonly MetricReport[] = [
  { name: 'cacheHit', type: 'share', ...zeros, count: 8, sum: 7, mean: 0.875, max: 1 },
  { name: 'tokens', type: 'count', ...zeros, count: 8, sum: 12_345, perSecond: 308.625 },
  { name: 'balance', type: 'gauge', count: 2, sum: -1_234.5, min: -1_234.5, mean: -617.25, max: 0, last: -1_234.5 },
  { name: 'basket', type: 'value', ...zeros, notRecorded: { count: 3, reason: 'no key <img>\u001b' } },
  { name: 'serverTiming.db', type: 'time', ...zeros, count: 8, sum: 96, mean: 12, p95: 31.5, max: 40 },
];
const plain = buildReport(mixedInput());
const recorded = Object.fromEntries(metrics.filter(({ count }) => count > 0).map((each) => [each.name, each]));
const report: RunReport = {
  ...plain,
  metrics,
  timeline: plain.timeline!.map((each) => ({ ...each, metrics: recorded })),
};
const terminal = { color: false, width: 100 };

it.for(['text', 'html', 'md', 'xml'] as const)('%s shows each type of metric, and what was not recorded', (format) => {
  const text = (format === 'text' ? renderReport(report, terminal) : renderAs(format, report)).replaceAll(
    '\u00a0',
    ' ',
  );
  for (const figure of [
    '87.5 %',
    '12,345 (308.63/s)',
    'last -1,234.5',
    'no values',
    '31.5 ms',
    'recorded 3 times: no key',
  ])
    expect(text).toContain(figure);
  for (const fault of ['\u001b', 'NaN', ...(format.endsWith('ml') ? ['<img>'] : [])]) expect(text).not.toContain(fault);
});

it('draws a gauge that is negative or 0 as a line', () => {
  const [chart] = /<strong>balance.*?<\/figure>/s.exec(renderAs('html', report))!;
  expect(chart).toContain('>-800</text>');
  for (const start of ['d="M0 772 ', 'd="M0 0 ']) expect(chart).toContain(start);
});

it('gives metrics rows of their own in the CSV, and leaves the other rows as they are', () => {
  const csv = renderAs('csv', report);
  expect(csv.startsWith(renderAs('csv', plain))).toBe(true);
  const rows = parse<Record<string, string>>(csv, { columns: true });
  expect(rows.filter(({ scope }) => scope === 'run_metric').slice(2, 4)).toMatchObject([
    { metric_name: 'balance', metric_last: '-1234.5', requests: '' },
    { metric_count: '0', metric_mean: '', metric_not_recorded: '3' },
  ]);
  expect(rows.filter(({ scope }) => scope === 'period_metric')).toHaveLength(4 * 40);
});

it('says in a comparison that only a metric got worse', () => {
  const change = { before: 0.9, after: 0.6, change: -0.3, interval: [-0.35, -0.25], judgement: 'worse' } as const;
  const comparison: Comparison = {
    ...compareRuns(plain, plain),
    outcome: 'worse',
    metrics: [{ name: 'cacheHit', type: 'share', statistic: 'share', ...change }],
  };
  const renderHtml = (): string => plainSpaces(renderComparisonHtml(comparison, { before: plain, after: plain }));
  for (const render of [renderComparisonText, renderHtml, renderComparisonMarkdown]) {
    expect(render(comparison, terminal)).toMatch(/share of \S*cacheHit\S* fell from 90.0 % to 60.0 %/);
    expect(render(comparison, terminal)).toMatch(/-30\spoints/);
  }
});

function judging(metric: string, actual: number | null, scope = {}): RunReport {
  const condition = { metric, statistic: 'max', operator: '<', ...scope } as const;
  return {
    ...report,
    verdict: { kind: 'valid', reasons: [] },
    totals: { ...report.totals, failedRequests: 0 },
    thresholds: [{ text: metric, condition, actual, limit: 9, unit: 'count', passed: actual !== null }],
  };
}

it('warns in the headline if a threshold judged only part of the values', () => {
  const { tone, reason, notes } = headlineOf(judging('basket', 1));
  expect(tone).toBe('warning');
  expect([reason, ...notes].join()).toMatch(/only part of the values.*3 times: no key.*in response.headers &&/);
  for (const whole of [judging('tokens', 1), judging('basket', 1, { step: 'another' })])
    expect(JSON.stringify(headlineOf(whole))).not.toContain('only part');
});

it('says why a threshold measured nothing', () => {
  expect(headlineOf(judging('serverTiming.DB', null)).reason).toContain('the run has serverTiming.db');
  expect(headlineOf(judging('basket', null)).reason).toContain('no key');
});
