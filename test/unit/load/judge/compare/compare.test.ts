import { DomUtils, parseDocument } from 'htmlparser2';
import { describe, expect, it } from 'vitest';
import { sum } from '../../../../../node/src/lib/sum.ts';
import { compareRuns } from '../../../../../node/src/load/judge/compare/compare.ts';
import { distributionsOf } from '../../../../../node/src/load/judge/compare/distributions.ts';
import { renderComparisonHtml } from '../../../../../node/src/report/compare/render-html.ts';
import { renderComparisonMarkdown } from '../../../../../node/src/report/compare/render-markdown.ts';
import { renderComparisonText } from '../../../../../node/src/report/compare/render-text.ts';
import { headlineOfComparison } from '../../../../../node/src/report/compare/words.ts';
import { criticalT } from '../../../../../node/src/load/judge/compare/statistics.ts';
import type { RunReport, StageReport } from '../../../../../node/src/load/result/schema/report.ts';
import { mapSteps } from '../../../../../node/src/load/aggregate/report-input.ts';
import { largestReport, reports } from '../../../report/reports.ts';
import { simulate, type SimulatedRun } from './simulate.ts';

const run = (seed: number, steps: NonNullable<SimulatedRun['steps']>, rest: SimulatedRun = {}): RunReport =>
  simulate(seed, { seconds: 16, drift: 0.01, steps, ...rest });
const textOf = (before: RunReport, after: RunReport): string =>
  renderComparisonText(compareRuns(before, after), { color: false, width: 300, verbose: true });
const usual = run(1, { home: {} });

describe('a comparison', () => {
  it('judges each step by itself', () => {
    const before = run(1, { home: {}, search: {}, cart: {}, pay: {} });
    const after = run(2, { home: {}, search: { factor: 2 }, cart: { factor: 0.5 }, pay: { failedShare: 0.2 } });
    const { outcome, steps } = compareRuns(before, after);
    expect(outcome).toBe('worse');
    expect(steps.slice(0, 4).map(({ title, p50, failed }) => [title, p50.judgement, failed.judgement])).toEqual([
      ['home', 'unclear', null],
      ['search', 'worse', null],
      ['cart', 'better', null],
      ['pay', 'unclear', 'worse'],
    ]);
    expect(steps[1]!.p50.change).toBeCloseTo(1, 0);
    expect(steps[4]).toMatchObject({ title: 'All steps', isTotal: true });
    expect(textOf(before, after)).toMatch(/^WORSE: the failures of step pay rose from 0 % to \d\d\.\d %\n\d+ more/m);
  });

  it('does not take one bad moment for a change, but points at it', () => {
    const batches = usual.totals.batches!.map((batch, at) => (at === 3 ? { ...batch, failed: batch.attempts } : batch));
    const [scenario] = usual.scenarios;
    const scenarios = [{ ...scenario!, steps: [{ ...scenario!.steps[0]!, failed: 200 }] }];
    const after = { ...usual, scenarios, totals: { ...usual.totals, batches } };
    expect(textOf(usual, after)).toMatch(
      /^NO CLEAR CHANGE.*\nnot certain.*failures of step home rose from 0 % to 12.5 %/m,
    );
    const slower = run(2, { home: { factor: 2 } });
    expect([usual, after].map((each) => compareRuns(slower, each).outcome)).toEqual(['better', 'unclear']);
  });

  it('points at a step that may be much slower, and not at failures that hardly rose', () => {
    const comparison = compareRuns(run(1, { pay: {}, search: {} }), run(2, { pay: {}, search: {} }));
    const [pay, search] = comparison.steps;
    const steps = [
      { ...pay!, failed: { ...pay!.failed, before: 0.22, after: 0.24, change: 0.02 } },
      { ...search!, p50: { ...search!.p50, before: 280, after: 620, change: 1.21 } },
    ];
    expect(headlineOfComparison({ ...comparison, steps }).notes[0]).toMatch(/^not certain.* p50 of step search rose/);
  });

  it('does not call a lower bound faster, or judge a percentile of few requests', () => {
    const faster = run(2, { home: { factor: 0.5 } }, { rate: 100, seconds: 8 });
    const [step] = faster.scenarios[0]!.steps;
    const steps = [{ ...step!, response: { ...step!.response, unanswered: 50, atLeast: ['p95'] as const } }];
    const { p50, p95, p99 } = compareRuns(usual, { ...faster, scenarios: [{ ...faster.scenarios[0]!, steps }] })
      .steps[0]!;
    expect([p50.judgement, p95.judgement, p99.judgement]).toEqual(['better', null, null]);
  });

  it.each<[string, () => RunReport, string]>([
    [
      'another rate',
      () => run(2, { home: {} }, { rate: 50 }),
      'the load differs: 100 iterations/s, then 50 iterations/s',
    ],
    [
      'a load that was changed',
      () => ({ ...usual, books: { ...usual.books, planned: 2_400 } }),
      'on average 100 iterations/s, then 150',
    ],
    [
      'random arrivals, although it was slower at the same rate',
      (): RunReport => {
        const slower = run(2, { home: { factor: 3 } });
        return { ...slower, run: { ...slower.run, arrivals: 'random', load: '100 iterations/s at random times' } };
      },
      'then 100 iterations/s at random times',
    ],
    [
      'the bursts of a log, although it was slower with the same mean and peak',
      (): RunReport => {
        const slower = run(2, { home: { factor: 3 } });
        return { ...slower, run: { ...slower.run, load: '1,600 timestamps (pattern 1f) at speed 1' } };
      },
      'then 1,600 timestamps',
    ],
    ['a lost node', reports.degraded, 'the second run is not valid (degraded)'],
    ['a run in progress', reports.running, 'the second run had not ended'],
    ['a run that never began', reports.aborted, 'the second run is not valid (aborted)'],
    ['other steps', () => run(2, { other: {} }), 'the runs have no step in common'],
  ])('judges nothing after %s', (_what, after, why) => {
    const { outcome, obstacles, steps } = compareRuns(usual, after());
    expect(outcome).toBe('notComparable');
    expect(obstacles.join()).toContain(why);
    expect(steps.filter(({ p50 }) => p50.judgement !== null)).toEqual([]);
  });

  it('does not blame the target for a load that was lowered and raised, but judges a run that was only extended', () => {
    const slower = run(2, { home: { factor: 3 } });
    const changed = (report: RunReport, ...rates: readonly number[]): RunReport => ({
      ...report,
      loadChanges: [{ fromMs: 4_000, durationMs: 16_000, ratePerSecond: rates.at(-1) ?? 100, workers: null }],
      timeline: report.timeline!.map((each, at) => ({ ...each, started: rates[at % rates.length] ?? each.started })),
      stages: rates.map((rate) => ({ planned: { unit: 'perSecond', from: rate, to: rate } }) as StageReport),
    });
    expect(compareRuns(usual, changed(slower, 100, 20, 180))).toMatchObject({
      outcome: 'notComparable',
      obstacles: ['the load differs: 100 iterations/s, then 100 iterations/s, changed at 0:04'],
    });
    expect(compareRuns(changed(usual, 100, 20, 180), changed(slower, 100, 20, 180)).outcome).toBe('worse');
    expect(compareRuns(usual, changed(slower))).toMatchObject({ outcome: 'worse', notes: [] });
  });

  it('shows the changes of older or very short runs, and says why it cannot judge them', () => {
    const { batches: _, ...totals } = usual.totals;
    const older = textOf({ ...usual, totals }, run(2, { home: { factor: 2 } }));
    expect(older).toMatch(/p95 .* \+\d+ % +not judged/);
    expect(older).toContain('NOT JUDGED: an earlier release measured the first run');
    expect(textOf(usual, run(2, { home: {} }, { seconds: 2 }))).toContain(
      'NOT JUDGED: a judgement needs runs of at least',
    );
  });

  it('gives no figures for the range of a median that falls between a fast and a slow step', () => {
    const steps = { fast: {}, slow: { factor: 1_000 } };
    const text = textOf(run(1, steps), run(2, steps));
    expect(text).toMatch(/All steps\n +p50 .* too uncertain +no clear change/);
    expect(text.slice(text.indexOf('\nfast\n')).match(/too uncertain/g)).toHaveLength(1);
  });

  it('notes another number of iterations', () => {
    const withCount = (plannedIterations: number): RunReport => ({
      ...usual,
      run: { ...usual.run, plannedIterations },
    });
    expect(compareRuns(withCount(150), withCount(300)).notes).toContain(
      'the duration differs: 150 iterations, then 300 iterations',
    );
  });

  it('does not take a step named "All steps" for the whole run', () => {
    const steps = { a: {}, b: {}, 'All steps': {} };
    const before = run(1, { gone: {}, ...steps });
    expect(textOf(before, run(2, { ...steps, 'All steps': { factor: 3 } }))).toContain('of step All steps rose');
    expect(textOf(before, run(2, steps))).toContain('3 steps had no clear change: a, b, All steps.');
  });

  it('names new steps, and then leaves out all steps together', () => {
    const { steps, notes } = compareRuns(run(1, { a: {}, b: {} }), run(2, { a: {}, new: {}, b: {} }));
    expect(steps.map(({ title }) => title)).toEqual(['a', 'b']);
    expect(notes).toEqual(['steps that only the second run has: new']);
  });

  it.each([
    [1, 0.05, 12.706],
    [4, 0.05, 2.776],
    [7, 0.05, 2.365],
    [7, 0.001, 5.408],
  ])('agrees with the tables of t for %d degrees at %d', (degrees, probability, expected) => {
    expect(criticalT(degrees, probability)).toBeCloseTo(expected, 2);
  });
});

describe('the formats of a comparison', () => {
  const name = '<script>a|b</script>\u001b[2J';
  const runs = { before: run(1, { [name]: {} }), after: run(2, { [name]: { factor: 2 } }) };
  const comparison = compareRuns(runs.before, runs.after);

  it('draw both distributions whole, and keep names as text', () => {
    const bins = distributionsOf(comparison.steps[0]!);
    for (const side of ['before', 'after'] as const) expect(sum(bins.map((bin) => bin[side]))).toBeCloseTo(1);
    const page = parseDocument(renderComparisonHtml(comparison, runs));
    const [picture, distributions] = DomUtils.getElementsByTagName('figure', page);
    expect(DomUtils.textContent(picture!)).toMatch(/p95 before +p95 after/);
    expect(DomUtils.getElementsByTagName('path', distributions!)).toHaveLength(2);
    expect(DomUtils.getElementsByTagName('script', page)).toEqual([]);
    expect(renderComparisonMarkdown(comparison)).toMatch(/^\| `<script>a\\\|b.*` \| p50 \|.*\*\*worse\*\* \|$/m);
    for (const verbose of [false, true])
      expect(renderComparisonText(comparison, { color: false, width: 80, verbose })).not.toContain('\u001b');
  });

  it('begin with one table of what changed, and have one line for the steps that cannot be judged', () => {
    const names = ['home', 'cart', 'search', 'pay', 'rare 1', 'rare 2', 'rare 3', 'rare 4'];
    const same = Object.fromEntries(names.map((each) => [each, {}]));
    const withoutBatches = (report: RunReport): RunReport => ({
      ...report,
      scenarios: mapSteps(report.scenarios, (step) => (step.name.startsWith('rare') ? { ...step, batches: [] } : step)),
    });
    const after = run(2, { ...same, cart: { factor: 0.5 }, search: { factor: 2 }, pay: { failedShare: 0.2 } });
    const changed = compareRuns(withoutBatches(run(1, same)), after);
    const text = renderComparisonText(changed, { color: false, width: 80 });
    expect(text.split('\n').length).toBeLessThan(22);
    const html = DomUtils.textContent(parseDocument(renderComparisonHtml(changed, runs).split('<details')[0]!));
    for (const start of [text, html, renderComparisonMarkdown(changed).split('<details')[0]!]) {
      expect(start).toMatch(/pay.*failed.*worse.*\n.*search.*worse.*\n.*cart.*better/);
      expect(start).toContain('1 step had no clear change: home.');
      expect(start).toContain('4 steps cannot be judged: rare 1, rare 2, rare 3, and 1 more.');
      expect(start.match(/rare 1|home/g)).toHaveLength(2);
    }
    for (const whole of [renderComparisonHtml(changed, runs), renderComparisonMarkdown(changed)])
      expect(whole).toContain('rare 4');
  });

  it('fit the largest plan into a comment', () => {
    const largest = largestReport();
    expect(Buffer.byteLength(renderComparisonMarkdown(compareRuns(largest, largest)))).toBeLessThan(60_000);
  });
});
