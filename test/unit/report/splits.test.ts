import { parse as parseCsv } from 'csv-parse/sync';
import { DomUtils, parseDocument } from 'htmlparser2';
import { describe, expect, it } from 'vitest';
import { buildReport } from '../../../node/src/load/aggregate/build-report.ts';
import { buildLiveRun } from '../../../node/src/load/aggregate/live-run.ts';
import type { RunProgress } from '../../../node/src/load/result/progress.ts';
import type { RunReport, SplitReport, SplitRowReport } from '../../../node/src/load/result/schema/report.ts';
import type { LoadTerms } from '../../../node/src/load/schedule/types.ts';
import { renderMetrics } from '../../../node/src/report/metrics/prometheus.ts';
import { renderAs } from '../../../node/src/report/render.ts';
import { renderReport } from '../../../node/src/report/text/render-report.ts';
import { inputWithSplit } from '../load/result/split-sample.ts';
import { largestReport, reports } from './reports.ts';
import { plainSpaces } from '../../support/plain-spaces.ts';

const row = (
  title: string | Pick<SplitRowReport, 'rest'>,
  requests: number,
  ms: number,
  failed = 0,
): SplitRowReport => ({
  ...(typeof title === 'string' ? { value: title } : title),
  requests,
  failed,
  response: { count: requests, min: ms / 2, mean: ms, p50: ms, p90: 1.5 * ms, p95: 2 * ms, p99: 3 * ms, max: 4 * ms },
});

const usual = [row('a', 500, 69), row('b', 250, 465, 5), row({ rest: 'other' }, 200, 70), row({ rest: 'none' }, 50, 3)];
const withSlowB = usual.with(1, { ...usual[1]!, standsOut: 'slow' });

function splitOf(rows: readonly SplitRowReport[], more: Partial<SplitReport> = {}): SplitReport {
  const steps = [{ scenario: 'buy', step: 'log in', rows: rows.map(({ standsOut: _standsOut, ...each }) => each) }];
  return { name: 'instance', rows, steps, ...more };
}
const reportOf = (...splits: readonly SplitReport[]): RunReport => ({ ...reports.valid(), splits });

const text = (report: RunReport, width = 120, verbose = false): string =>
  renderReport(report, { color: false, width, verbose });
const elements = (name: string, within: Parameters<typeof DomUtils.getElementsByTagName>[1]) =>
  DomUtils.getElementsByTagName(name, within);
const sectionOf = (report: RunReport) =>
  DomUtils.getElementById('splits', parseDocument(plainSpaces(renderAs('html', report))))!;
const cellsOf = (table: Parameters<typeof elements>[1]): readonly (readonly string[])[] =>
  elements('tr', elements('tbody', table)).map((line) => elements('td', line).map(DomUtils.textContent));
const csvOf = (report: RunReport): readonly Record<string, string>[] =>
  parseCsv(renderAs('csv', report), { columns: true, bom: true });

describe('HTML', () => {
  it('has a row for each value, says in a word which stands out, and folds the steps', () => {
    const section = sectionOf(reportOf(splitOf(withSlowB)));
    expect(cellsOf(elements('table', section)[0]!).map((cells) => cells.slice(0, 8))).toEqual([
      ['a', '', '', '500', '50.0 %', '0', '69.0 ms', '138 ms'],
      ['b', '', 'slow', '250', '25.0 %', '5 (2.0 %)', '465 ms', '930 ms'],
      ['(other values)', '', '', '200', '20.0 %', '0', '70.0 ms', '140 ms'],
      ['(no value)', '', '', '50', '5.0 %', '0', '3.00 ms', '6.00 ms'],
    ]);
    const [fold] = elements('details', section);
    expect(fold!.attribs.open).toBeUndefined();
    expect(cellsOf(fold!)[0]!.slice(0, 3)).toEqual(['buy / log in', 'a', '500']);
  });

  it('draws all values on one axis', () => {
    const section = sectionOf(reportOf(splitOf(usual)));
    expect(elements('text', section).map(DomUtils.textContent).at(-1)).toBe('1 s');
    const widths = (height: string): readonly number[] =>
      elements('rect', section).flatMap(({ attribs }) => (attribs.height === height ? parseFloat(attribs.width!) : []));
    expect([widths('12'), widths('2')]).toEqual([
      [6.9, 46.5, 7, 0.3],
      [13.8, 93, 14, 0.6],
    ]);
  });
});

it('Markdown has the table', () => {
  const markdown = plainSpaces(renderAs('md', reportOf(splitOf(withSlowB))));
  expect(markdown).toContain('### Split by instance');
  expect(markdown).toContain('| **b** | **slow** | 250 | 25.0 % | **5 (2.0 %)** | 465 ms | 930 ms |');
});

it('CSV adds rows with their own scopes, and leaves the others as they were', () => {
  const rows = csvOf(reportOf(splitOf(withSlowB)));
  expect(rows.filter(({ scope }) => !scope!.startsWith('split'))).toEqual(csvOf(reports.valid()));
  const b = { split: 'instance', split_value: 'b', requests: '250', failed: '5', p50_ms: '465', server_error: '' };
  expect(rows.filter(({ split_value }) => split_value === 'b')).toMatchObject([
    { ...b, scope: 'split', step: '', stands_out: 'slow' },
    { ...b, scope: 'split_step', scenario: 'buy', step: 'log in' },
  ]);
  const rests = rows.filter((each) => each.scope === 'split' && each.split_value === '');
  expect(rests.map(({ split_rest }) => split_rest)).toEqual(['other', 'none']);
});

describe('the terminal', () => {
  const byDefault = { name: 'x-served-by', isDefault: true } as const;
  it('shows a split in the summary only if the plan wrote it or a value stands out', () => {
    expect(text(reportOf(splitOf(usual)))).toMatch(/^ {2}b +250 +25\.0 % +2\.0 % +465 ms +930 ms/m);
    expect(text(reportOf(splitOf(withSlowB, byDefault)))).toMatch(/^ {2}b +slow +250 /m);
    expect(text(reportOf(splitOf(usual, byDefault)))).toBe(text(reports.valid()));
  });

  it('shows every split and its steps with --verbose', () => {
    expect(text(reportOf(splitOf(usual, byDefault)), 120, true)).toMatch(
      /^split by x-served-by[^]*^steps by x-served-by .*\nbuy \/ log in\n {2}a +500 /m,
    );
  });

  it('keeps the value that stands out and the quickest when it shortens a table', () => {
    const rows = Array.from({ length: 20 }, (_, at) => row(`v${at}`, 100, 10 + at));
    const summary = text(reportOf(splitOf(rows.with(3, { ...rows[3]!, standsOut: 'failing' }))));
    expect(summary.match(/(?<=^ {2}v)\d+/gm)!.map(Number)).toEqual([0, 3, 14, 15, 16, 17, 18, 19]);
    expect(summary).toContain('--verbose shows all 20 rows');
  });

  it('still fits a low window', () => {
    const rows = Array.from({ length: 20 }, (_, at) => row(`v${at}`, 100, 10 + at));
    const summary = renderReport(reportOf(splitOf(rows)), { color: false, width: 80, height: 24 });
    expect(summary.split('\n').length).toBeLessThanOrEqual(22);
    expect(summary).toContain('split by instance');
  });
});

it("a cache's table has the share of each answer, and of the hits", () => {
  const rows = [row('HIT', 700, 2), row('MISS', 200, 90), row('STALE', 100, 2)];
  const verbose = text(reportOf(splitOf(rows, { name: 'x-cache', kind: 'cache' })), 120, true);
  expect(verbose).toMatch(/^ {2}MISS +200 +20\.0 %/m);
  expect(verbose).toContain('80.0 % of the answers were hits');
});

describe('values from the target', () => {
  const values = ['(no value)', '<img src=x>', '=1+1', 'a|b @me', 'x\u001b[2J\nPASSED', 'x;=2'];
  const report = reportOf(splitOf([...values.map((value) => row(value, 10, 5)), row({ rest: 'none' }, 10, 5)]));

  it('stay text in HTML, and none passes for the row without a value', () => {
    const section = sectionOf(report);
    expect(elements('img', section)).toEqual([]);
    expect(cellsOf(elements('table', section)[0]!).map(([title]) => title)).toEqual([
      '"(no value)"',
      '"<img src=x>"',
      '"=1+1"',
      'a|b @me',
      'x\\u001b[2J\\nPASSED',
      'x;=2',
      '(no value)',
    ]);
  });

  it('stay text in the terminal, in Markdown and in CSV', () => {
    for (const verbose of [false, true]) expect(text(report, 120, verbose)).toContain('  x\\u001b[2J\\nPASSED ');
    expect(renderAs('md', report)).toContain('| `"<img src=x>"` |');
    expect(renderAs('md', report)).toContain('| `a\\|b @me` |');
    expect(csvOf(report).map(({ split_value }) => split_value)).toEqual(expect.arrayContaining(["'=1+1", "x;'=2"]));
  });
});

describe('three splits of 2,000 rows, with values of 100 characters', () => {
  const rows = Array.from({ length: 20 }, (_, at) =>
    row(`${'漢'.repeat(97)}${at}`.padEnd(100, 'x'), 1e7, 900 + at, 999),
  );
  const splitsOf = ({ scenarios }: RunReport): readonly SplitReport[] => {
    const steps = scenarios.flatMap(({ name, steps: all }) =>
      all.map((step) => ({ scenario: name, step: step.name, rows })),
    );
    const whole = rows.with(7, { ...rows[7]!, standsOut: 'failing' });
    const hundred = Array.from({ length: 100 }, (_, at) => steps[at % steps.length]!);
    return ['one', 'two', 'three'].map((name) => ({ name, rows: whole, steps: hundred.map((step) => ({ ...step })) }));
  };

  it('keep the largest report within its limits', { tags: 'long' }, () => {
    const largest = largestReport();
    const report = { ...largest, splits: splitsOf(largest) };
    expect(Buffer.byteLength(renderAs('html', report))).toBeLessThan(3_000_000);
    const markdown = renderAs('md', report);
    expect(Buffer.byteLength(markdown)).toBeLessThanOrEqual(60_000);
    expect(markdown.match(/\*\*failing\*\*/g)).toHaveLength(3);
    expect(csvOf(report).filter(({ scope }) => scope === 'split_step')).toHaveLength(6_000);
  });

  it.for([40, 60, 80, 200])('fit %i columns, and stay apart', (width) => {
    const [split] = splitsOf(reports.valid());
    const report = reportOf({ ...split!, steps: split!.steps.slice(0, 2) });
    const lines = text(report, width, true)
      .split('\n')
      .filter((line) => line.includes('漢'));
    expect(lines).toHaveLength(60);
    expect(Math.max(...lines.map((line) => line.replaceAll('漢', 'xx').length))).toBeLessThanOrEqual(width);
    expect(new Set(lines.slice(0, 20).map((line) => line.trim().split(' ')[0])).size).toBe(20);
    expect(lines[7]).toMatch(/ failing .* 907 ms/);
  });
});

it('the live view has the rows of whole splits, without their steps and distributions', () => {
  const terms = { ratePerSecond: 1, workers: 1, durationMs: 1_000 } as LoadTerms;
  const { splits } = buildLiveRun(inputWithSplit(), {} as RunProgress, terms, terms).report;
  expect(splits).toMatchObject([{ name: 'instance', steps: [] }]);
  expect(splits![0]!.rows[0]).toEqual({
    value: 'pod-a',
    requests: 1,
    failed: 0,
    response: expect.anything() as unknown,
  });
});

it('/metrics has no splits', async () => {
  const given = inputWithSplit();
  const report = buildReport(given);
  expect(JSON.stringify(report)).toContain('pod-a');
  const page = await renderMetrics(report, null, { measured: given });
  expect(page.text).toContain('tutti_requests_total{');
  expect(page.text).not.toMatch(/pod-a|instance=|split/);
});
