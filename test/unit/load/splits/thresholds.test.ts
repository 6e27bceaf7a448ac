import { describe, expect, it } from 'vitest';
import { prepareBaseline } from '../../../../node/src/load/baselines.ts';
import { withBaseline } from '../../../../node/src/load/judge/baseline/index.ts';
import { exitCodeOf, headlineOf, headlineText } from '../../../../node/src/load/judgement.ts';
import type { RunReport } from '../../../../node/src/load/result/schema/report.ts';
import { thresholdCharts } from '../../../../node/src/report/metric-charts.ts';
import { type Answer, merged, planOf, runOf } from './a-run.ts';

const config = 'splitBy: { instance: { header: X-Node } }';
const eachInstance = '{ metric: responseTime, each: instance, expect: p95 < 300ms }';
const planWith = (thresholds: string, steps?: string) =>
  planOf({ config, more: `thresholds: [${thresholds}]`, ...(steps && { steps }) });
const outcomesOf = ({ thresholds }: RunReport) =>
  thresholds!.map(({ condition, passed }) => [condition!.value, passed]);
const from = (node: string | undefined, more: Answer = {}): Answer => ({ ...more, headers: { 'X-Node': node } });
const withCanary = (canary: Answer) => (n: number) => (n % 25 === 0 ? from('canary', canary) : from('stable'));

describe('a threshold for each value', () => {
  it('fails a slow canary that the percentile of all requests hides, and names it', async () => {
    const plan = await planWith(`{ metric: responseTime, expect: p95 < 300ms }, ${eachInstance}`);
    const report = runOf(plan, withCanary({ ms: 500 })).report();
    expect(outcomesOf(report)).toEqual([
      [undefined, true],
      ['"canary"', false],
      ['"stable"', true],
    ]);
    expect(exitCodeOf(report)).toBe(99);
    expect(headlineText(headlineOf(report))).toMatch(/p95 response time for instance "canary" was (49|50|51)\d ms/);
    expect(thresholdCharts(report, report.thresholds!.slice(1), 9)).toEqual([]);
    expect(new Set(report.thresholds!.map(({ id }) => id)).size).toBe(3);
    expect(exitCodeOf(runOf(plan, withCanary({})).report())).toBe(0);
  });

  it('is the only way in which a split decides an exit code', async () => {
    const answer = (n: number) => ({
      ms: n % 2 === 0 ? 900 : 20,
      headers: { 'X-Node': `n${n % 2}`, 'X-Served-By': `n${n % 2}` },
    });
    expect(exitCodeOf(runOf(await planOf({ config }), answer).report())).toBe(0);
  });

  it('judges the requests without a value, but only in steps that otherwise have one', async () => {
    const plan = await planWith(eachInstance, '{ name: a, request: { path: /a } }, { name: b, request: { path: /b } }');
    const ofOtherService = runOf(plan, (_, path) => (path === '/b' ? { ms: 500 } : from('a'))).report();
    expect(outcomesOf(ofOtherService)).toEqual([['"a"', true]]);
    expect(headlineText(headlineOf(ofOtherService))).toMatch(
      /but a threshold for each instance has not judged step "?b/,
    );
    const unnamed = runOf(plan, (n) => (n % 50 === 0 ? { ms: 500 } : from('a'))).report();
    expect(outcomesOf(unnamed)).toEqual([
      ['"a"', true],
      ['(no value)', false],
    ]);
  });

  it.each([
    [
      'values were left out',
      (n: number) => from(`n${n % 21}`),
      /more than 20 values, and \d+ requests had one that was left out/,
    ],
    [
      'no request had a value',
      () => ({}),
      /for each instance must be below 300 ms, but nothing was measured \(no request had a value\)/,
    ],
  ])('fails if %s, and says so', async (_, answer, text) => {
    const report = runOf(await planWith(eachInstance), answer).report();
    expect([exitCodeOf(report), headlineText(headlineOf(report))]).toEqual([99, expect.stringMatching(text)]);
  });

  it('counts failures and requests, and leaves the default on failures in force', async () => {
    const plan = await planWith(
      '{ metric: failedRequests, each: instance, expect: share < 50% }, { metric: requests, each: instance, expect: count > 10 }',
      '{ name: a, request: { path: /a } }, { name: b, request: { path: /b } }',
    );
    const canary = withCanary({ status: 500 });
    let count = 0;
    const report = runOf(plan, (n, path) =>
      path === '/a' ? canary(count++) : { status: n % 5 === 0 ? 502 : 200 },
    ).report();
    expect(report.thresholds!.map(({ actual, passed }) => [actual, passed])).toEqual([
      [1, false],
      [0, true],
      [8, false],
      [192, true],
    ]);
    expect(report.defaultThresholds!.some(({ passed }) => passed === false)).toBe(true);
  });

  it('can stop a run', async () => {
    const plan = { ...(await planWith(eachInstance.replace(' }', ', abortOnFail: true }'))), durationMs: 10_000 };
    expect([runOf(plan, withCanary({ ms: 500 })).stopMs, runOf(plan, withCanary({})).stopMs]).toEqual([5_000, null]);
  });

  it('covers only its region', async () => {
    const plan = await planWith(['eu', 'us'].map((name) => eachInstance.replace(' }', `, region: ${name} }`)).join());
    const report = merged([
      ['eu', runOf(plan, () => from('a'))],
      ['us', runOf(plan, () => from('a', { ms: 500 }))],
    ]);
    expect(report.thresholds!.map(({ passed }) => passed)).toEqual([true, false]);
  });

  it("holds a new instance to the baseline's figure for all", async () => {
    const plan = await planWith('{ metric: responseTime, each: instance, expect: p50 < baseline + 50% }');
    const report = runOf(plan, () => from('old', { ms: 100 })).report();
    const compared = withBaseline(
      plan,
      prepareBaseline(plan, [{ report, isAccepted: false }], () => undefined),
    );
    const codeOf = (ms: number) =>
      exitCodeOf(runOf(compared, (n) => (n % 20 === 0 ? from('new', { ms }) : from('old', { ms: 100 }))).report());
    expect([codeOf(100), codeOf(200)]).toEqual([0, 99]);
  });
});
