import { describe, expect, it } from 'vitest';
import { buildReport } from '../../../node/src/load/aggregate/build-report.ts';
import { withLimitsOf } from '../load/judge/baseline/a-baseline.ts';
import { summarize } from '../../../node/src/load/history/kept-run.ts';
import { compareRuns } from '../../../node/src/load/judge/compare/compare.ts';
import { headlineOf } from '../../../node/src/load/judge/findings/headline.ts';
import { overviewOf } from '../../../node/src/load/judge/findings/overview.ts';
import { partsWithoutLimit, unresolvedThresholds } from '../../../node/src/load/judge/baseline/limits.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { runText } from '../../../node/src/report/compare/words.ts';
import { renderCsv } from '../../../node/src/report/csv.ts';
import { renderHtml } from '../../../node/src/report/html/page.ts';
import { renderJunit } from '../../../node/src/report/junit.ts';
import { renderMarkdown } from '../../../node/src/report/markdown/markdown.ts';
import { renderRuns } from '../../../node/src/report/text/history.ts';
import { renderReport } from '../../../node/src/report/text/render-report.ts';
import { input } from '../load/result/sample.ts';
import { plainSpaces } from '../../support/plain-spaces.ts';

const valid = buildReport(input());
const terminal = { color: false, width: 200 };
const judged = (passed: boolean): RunReport => ({
  ...valid,
  thresholds: [{ text: 'fixed', unit: 'ms', limit: 5, actual: passed ? 1 : 9, passed }],
});
const pagesOf = (report: RunReport): string[] => [
  renderHtml(report, { missing: 'it is not needed' }),
  renderJunit(report),
  renderMarkdown(report),
];

it('shows the label everywhere, as text', () => {
  const report = { ...valid, run: { ...valid.run, label: '=rev7<img>\u001b[2J' } };
  const texts = [renderReport(report, terminal), renderRuns([summarize(report, 'key', '')], 1, terminal)];
  for (const output of [...pagesOf(report), ...texts, runText(report.run)]) expect(output).toContain('rev7');
  for (const page of pagesOf(report)) expect(page.replaceAll(/`[^`]*`/g, '')).not.toContain('<img>');
  expect(texts.join()).not.toContain('\u001b');
  expect(renderCsv(report)).toContain("'=rev7");
});

it.each([
  ['passed', judged(true), 'warning'],
  ['failed', judged(false), 'bad'],
  ['was aborted', { ...valid, run: { ...valid.run, state: 'aborted', ended: 'no node is left' } }, 'bad'],
])('the headline of a run that %s names missing regions and changes of the load', (_, report, tone) => {
  const loadChanges = [{ fromMs: 4_000, durationMs: 9_000, ratePerSecond: 100, workers: null }];
  const { headline } = overviewOf({ ...report, missingRegions: ['asia', 'west'], loadChanges });
  expect(headline.reason).toContain('no load came from regions asia, west, and the load was changed at 0:04');
  expect(headline.tone).toBe(tone);
});

it.each([
  [['6/s to 2/s'], 'changed at 0:01 (6/s to 2/s)'],
  [['users 2 to 4', 'duration 9 s to 20 s'], 'changed at 0:01 (users 2 to 4) and at 0:02 (duration 9 s to 20 s)'],
  [
    ['6/s to 2/s', '2/s to 3/s', '3/s to 4/s', '4/s to 5/s'],
    'changed 4 times, first at 0:01 (6/s to 2/s) and last at 0:04 (4/s to 5/s)',
  ],
])('every text that names the load also names its changes: %j', (changes, text) => {
  const events = changes.map(
    (each, at) => ({ atMs: (at + 1) * 1_000, kind: 'loadChanged', text: `the load changed: ${each}` }) as const,
  );
  const loadChanges = events.map(({ atMs }) => ({ fromMs: atMs, durationMs: 9_000, ratePerSecond: 2, workers: null }));
  const report = { ...valid, run: { ...valid.run, load: '6 iterations/s' }, events, loadChanges };
  const outputs = [
    plainSpaces(renderHtml(report, { missing: 'it is not needed' })),
    renderMarkdown(report).replaceAll('\\', ''),
    renderReport(report, terminal),
    renderRuns([summarize(report, 'key', '')], 1, terminal),
    runText(compareRuns(valid, report).after),
  ];
  for (const output of outputs) expect(output).toContain(`6 iterations/s, ${text}`);
});

describe('skipped thresholds', () => {
  const skippedThresholds = [{ text: 'relative' }];
  const planWith = (thresholds: string): string => `version: '1.0'
config: { baseUrl: 'http://127.0.0.1:1', duration: 20s }
load: { model: rps, target: 100 }
scenarios:
  - { name: buy, steps: [{ name: log in, request: { path: / } }, { name: new, request: { path: / } }] }
thresholds:${thresholds}`;

  it.each([
    [judged(true), '1 of 2 thresholds passed, 1 skipped'],
    [judged(false), '1 of 2 thresholds failed, 1 skipped'],
    [valid, 'no request failed, and 1 threshold was skipped'],
  ])('are counted and listed (%#)', (given, reason) => {
    const report = { ...given, skippedThresholds };
    expect(headlineOf(report).reason).toContain(reason);
    for (const page of pagesOf(report)) expect(page).toMatch(/skipped.{1,60}relative|"relative".*\s*<skipped/);
    expect(renderReport(report, terminal)).toMatch(/skipped +- +relative/);
  });

  it('include the steps and regions that the baseline lacks', async () => {
    const text = planWith(`
  - { metric: responseTime, step: new, expect: max < baseline - 5ms }
  - { metric: responseTime, expect: p99 < 1s }
  - { metric: responseTime, each: step, expect: p95 < baseline + 10% }
  - { metric: failedRequests, each: region, expect: share <= baseline + 0.5% }`);
    const { plan } = await withLimitsOf(valid, text);
    const grown = {
      ...valid,
      scenarios: valid.scenarios
        .filter(({ name }) => name === 'buy')
        .map((each) => ({ ...each, steps: [...each.steps, { ...each.steps[0]!, name: 'new' }] })),
      regions: [...valid.regions, { ...valid.regions[0]!, region: 'west' }],
    };
    expect([...unresolvedThresholds(plan), ...partsWithoutLimit(plan, grown)]).toEqual([
      'responseTime max < baseline - 5ms (step new)',
      'responseTime p95 < baseline + 10% (step new)',
    ]);
    expect(partsWithoutLimit(plan, valid)).toEqual([]);
  });
});

it.each([40, 60, 80, 100, 120, 200])('the summary has the whole load in %i columns', (width) => {
  const load = 'only the first 2m of 41,300 timestamps (pattern 9b4a98bb) at speed 3, up to 120 iterations/s';
  for (const verbose of [false, true]) {
    const text = renderReport({ ...valid, run: { ...valid.run, load } }, { color: false, width, verbose });
    expect(text.replaceAll(/\s+/g, ' ')).toContain(load);
    expect(text.split('\n', 4).filter((line) => line.length > width)).toEqual([]);
  }
});
