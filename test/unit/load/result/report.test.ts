import { describe, expect, it } from 'vitest';
import { exitCodeMeanings, exitCodes } from '../../../../node/src/lib/exit-codes.ts';
import { buildReport } from '../../../../node/src/load/aggregate/build-report.ts';
import type { RunReport } from '../../../../node/src/load/result/schema/report.ts';
import { renderReport } from '../../../../node/src/report/text/render-report.ts';
import { exitCodeOf } from '../../../../node/src/load/judge/exit-code.ts';
import { degradedInput, input, measured, node, plan } from './sample.ts';

describe('measurements', () => {
  it('are merged over all regions, and each region has its own', () => {
    const regions = ['eu', 'us'].map((region) => ({ region, measurements: measured(1_000) }));
    const report = buildReport(input({ regions }));
    expect(report.totals).toMatchObject({
      requests: 6_000,
      requestsPerSecond: 300,
      iterations: 4_000,
      bytesSent: 1_200_000,
    });
    expect(report.scenarios[0]!.steps[1]).toMatchObject({
      name: 'show one product',
      requests: 2_000,
      statuses: { 200: 2_000 },
    });
    expect(report.regions.map(({ scenarios }) => scenarios[0]!.steps[0]!.requests)).toEqual([1_000, 1_000]);
  });

  it('are those of the given plan and regions, whatever was reported before', () => {
    const before = input();
    buildReport(before);
    const regions = [{ region: 'us', measurements: measured(7) }];
    expect(buildReport({ ...before, regions }).totals.requests).toBe(21);
    const renamed = { scenarios: plan.scenarios.map((scenario) => ({ ...scenario, name: `new ${scenario.name}` })) };
    expect(buildReport({ ...before, plan: renamed }).scenarios[0]!.name).toBe('new browse');
    const longer = { ...before.run, durationMs: before.run.durationMs * 2 };
    const { requestsPerSecond } = buildReport(before).totals;
    expect(buildReport({ ...before, run: longer }).totals.requestsPerSecond).toBe(requestsPerSecond / 2);
  });

  it('are in milliseconds', () => {
    const { response, lateness } = buildReport(input()).totals;
    expect(response.min).toBe(1);
    expect(response.p50).toBeCloseTo(50.5, 0);
    expect(response.max).toBeCloseTo(99.9, 1);
    expect(lateness.max).toBe(0.5);
  });

  it('are zero instead of NaN if there are none, because a report is JSON', () => {
    const report = buildReport(input({ regions: [], nodes: [], firedPerSecond: [], endedPerSecond: [] }));
    expect(JSON.parse(JSON.stringify(report))).toEqual(report);
    expect(report.totals.response.count).toBe(0);
  });
});

describe('the measured time of a node', () => {
  it.each([
    ['to the end, and further while iterations were in flight', { intervals: 23, lastInterval: 22 }, 20_000],
    ['in the last second only', { intervals: 1, lastInterval: 19 }, 1_000],
    ['from when it joined', { intervals: 8, lastInterval: 20 }, 7_000],
    ['until it was lost', { intervals: 10, lastInterval: 9 }, 10_000],
    ['never', { intervals: 0, lastInterval: -1 }, 0],
    ['only after the end', { intervals: 1, lastInterval: 25 }, 0],
  ])('covers only the run: measured %s', (_when, rest, countedMs) => {
    expect(buildReport(input({ nodes: [node('a', {}, rest)] })).nodes[0]!.countedMs).toBe(countedMs);
  });
});

describe('the iteration counts', () => {
  it('are balanced if both equations hold', () => {
    expect(buildReport(input()).books).toMatchObject({ planned: 2_000, fired: 2_000, unanswered: 0, balanced: true });
    expect(buildReport(degradedInput()).books).toMatchObject({ lost: 195, unanswered: 3, balanced: true });
  });

  it.each([
    ['one arrival is unaccounted for', { planned: 2_001 }],
    ['one arrival is counted twice', { planned: 1_999 }],
    ['an iteration ended that never started', { nodes: [node('a', { fired: 2_000, answered: 2_001 })] }],
    [
      'an iteration is both in flight and answered',
      { nodes: [node('a', { fired: 2_000, answered: 2_000 }, { inFlight: 1 })] },
    ],
  ])('are not balanced if %s, and the verdict says so', (_what, change) => {
    const report = buildReport(input(change));
    expect(report.books.balanced).toBe(false);
    expect(report.verdict).toMatchObject({ kind: 'degraded', reasons: [expect.stringContaining('do not add up')] });
  });

  it('have only one equation in a closed model', () => {
    expect(buildReport(input({ planned: null })).books.balanced).toBe(true);
  });

  it('need not be balanced while the run is in progress', () => {
    const report = buildReport(input({ settled: false }));
    expect(report.books.balanced).toBe(false);
    expect(report.verdict.kind).toBe('valid');
  });
});

describe('the verdict and its exit code', () => {
  it('is "running" while the run is in progress and nothing went wrong', () => {
    const run = { ...input().run, state: 'running', ended: null };
    const report = buildReport(input({ run, settled: false }));
    expect(report.verdict).toEqual({ kind: 'running', reasons: [] });
    expect(exitCodeOf(report)).not.toBe(0);
    const nodes = [node('a', { fired: 900, answered: 900, notFired: 100 })];
    expect(buildReport(input({ run, settled: false, nodes })).verdict.kind).toBe('degraded');
  });

  it('is degraded by a period without a majority, unless it was very short', () => {
    const span = { agreedMs: 6_200, fromMs: 7_700, toMs: 12_100, arrivals: 440 };
    const nodes = [node('a', { fired: 1_550, answered: 1_550, notFired: 450 })];
    const { verdict, withoutMajority } = buildReport(input({ nodes, withoutMajority: [span] }));
    expect(verdict).toEqual({
      kind: 'degraded',
      reasons: [
        expect.stringMatching(/no leader with a majority .* from 0:06 to 0:12: .* from 0:07 on, .* 440 /),
        expect.stringMatching(/^450 planned iterations .*\(a: 450\), because there was no majority/),
      ],
    });
    expect(withoutMajority).toEqual([span]);
    const short = { ...span, toMs: 7_710, arrivals: 1 };
    expect(buildReport(input({ withoutMajority: [short] })).verdict.kind).toBe('valid');
    const closed = buildReport(input({ planned: null, withoutMajority: Array(5).fill({ ...span, arrivals: null }) }));
    expect(closed.verdict.reasons[0]).toMatch(/from 0:07 on$/);
    expect(closed.verdict.reasons.slice(3)).toEqual([expect.stringContaining('2 more times')]);
  });

  it('is degraded if a closed model lost users with a generator', () => {
    const nodes = [node('a', { fired: 90, answered: 82, failed: 8, lost: 5 })];
    const report = buildReport(input({ planned: null, nodes }));
    expect(report.books.balanced).toBe(true);
    expect(report.verdict).toEqual({ kind: 'degraded', reasons: [expect.stringContaining('5 users were lost')] });
    expect(exitCodeOf(report)).toBe(121);
  });

  it('is valid if requests failed, which is a finding about the target', () => {
    const measurements = measured(1_000);
    measurements.scenarios[0]!.steps[0]!.failed = 1_000;
    const report = buildReport(input({ regions: [{ region: 'eu', measurements }] }));
    expect(report.verdict).toEqual({ kind: 'valid', reasons: [] });
    expect(exitCodeOf(report)).toBe(0);
  });

  it.each([
    [30, 'valid', 0],
    [31, 'generator-limited', 120],
  ])('%d of 3,000 requests late by more than 100 ms: %s, %d', (late, kind, code) => {
    const measurements = measured(1_000);
    const histogram = measurements.scenarios[0]!.steps[0]!.latenessUs;
    histogram.reset();
    histogram.record(500, 1_000 - late);
    histogram.record(150_000, late);
    const report = buildReport(input({ regions: [{ region: 'eu', measurements }] }));
    expect(report.verdict.kind).toBe(kind);
    expect(exitCodeOf(report)).toBe(code);
  });

  it.each([
    ['dropped', 2, 'valid', 0],
    ['dropped', 3, 'generator-limited', 120],
    ['notFired', 2, 'valid', 0],
    ['notFired', 3, 'degraded', 121],
    ['lost', 1, 'degraded', 121],
  ])('%s %d of 2,000 planned: %s, %d', (line, count, kind, code) => {
    const fired = 2_000 - count;
    const report = buildReport(input({ nodes: [node('a', { fired, answered: fired, [line]: count })] }));
    expect(report.verdict.kind).toBe(kind);
    expect(report.books.balanced).toBe(true);
    expect(exitCodeOf(report)).toBe(code);
  });

  it('names the nodes that did not start planned iterations, with their numbers', () => {
    const nodes = [
      node('a', { fired: 1_000, answered: 1_000 }),
      node('b', { fired: 900, answered: 900, notFired: 10 }),
      node('c', { fired: 10, answered: 10, notFired: 80 }),
    ];
    expect(buildReport(input({ nodes })).verdict.reasons).toEqual([
      expect.stringMatching(/^90 planned iterations .*\(c: 80, b: 10\)/),
    ]);
  });

  it.each([
    [100, 'valid', []],
    [101, 'degraded', [expect.stringMatching(/^users were held back for 0\.1 s .*100\.0 s .*b: 0\.1 s/)]],
  ])('5 users held back for %d ms of their combined 100 s: %s', (heldUserMs, kind, reasons) => {
    const nodes = [node('a', { fired: 90, answered: 90 }), node('b', { fired: 80, answered: 80, heldUserMs })];
    const report = buildReport(input({ planned: null, users: 5, nodes }));
    expect(report.verdict).toEqual({ kind, reasons });
    expect(report.books).toMatchObject({ planned: null, plannedUserMs: 100_000, heldUserMs, balanced: true });
  });

  it.each([
    [2, 'valid', 0, []],
    [3, 'degraded', 121, [expect.stringContaining('3 of 2,000 iterations were still unanswered')]],
  ])('%d of 2,000 iterations unanswered at the deadline: %s, %d', (inFlight, kind, code, reasons) => {
    const nodes = [node('a', { fired: 2_000, answered: 2_000 - inFlight }, { inFlight })];
    const report = buildReport(input({ nodes }));
    expect(report.books).toMatchObject({ unanswered: inFlight, balanced: true });
    expect(report.verdict).toEqual({ kind, reasons });
    expect(exitCodeOf(report)).toBe(code);
  });

  it('gives a short time for which users were held back in milliseconds', () => {
    const nodes = [node('a', { fired: 9, answered: 9, heldUserMs: 30 })];
    expect(buildReport(input({ planned: null, users: 1, nodes })).verdict.reasons[0]).toContain('for 30.0 ms');
  });

  it('counts iterations as unanswered only after the run, and those of a lost node with that node', () => {
    const nodes = [node('a', { fired: 2_000, answered: 1_900 }, { inFlight: 100, state: 'running' })];
    const run = { ...input().run, state: 'draining', ended: null };
    expect(buildReport(input({ run, nodes, settled: false })).verdict.kind).toBe('running');
    const lost = { state: 'lost', lost: { fromMs: 9_000, toMs: 20_000, arrivals: 0 } } as const;
    expect(buildReport(input({ nodes: [{ ...nodes[0]!, ...lost }] })).verdict.reasons).toEqual([
      expect.stringContaining('node a was lost'),
    ]);
  });

  it('says which rows of test data were lost with a node', () => {
    const [first] = plan.scenarios;
    const table = { name: 'users.csv', columns: ['id'], rowCount: 1000, rows: '' };
    const nodesWith = (strategy: 'unique' | 'cycle', arrivals: number | null): RunReport => {
      const scenarios = [{ ...first!, data: { table: 0, strategy } }, ...plan.scenarios.slice(1)];
      const lost = { state: 'lost', lost: { fromMs: 9_000, toMs: 20_000, arrivals } } as const;
      const nodes = [node('a', {}, lost), node('b', {})];
      return buildReport({ ...input({ nodes }), plan: { ...plan, scenarios, tables: [table] } });
    };
    const report = nodesWith('unique', 14);
    expect(report.nodes.map(({ lostRows }) => lostRows)).toEqual([[{ file: 'users.csv', atMost: 14 }], undefined]);
    const text = renderReport(report, { width: 120, color: false });
    expect(text).toContain('up to 14 rows of users.csv were lost with the node');
    expect(renderReport(nodesWith('unique', null), { width: 120, color: false })).toContain(
      "this node's rows of users.csv",
    );
    expect(nodesWith('cycle', 14).nodes[0]).not.toHaveProperty('lostRows');
    expect(nodesWith('unique', null).nodes[0]!.lostRows).toEqual([{ file: 'users.csv', atMost: null }]);
  });

  it('a lost node outweighs late requests, but both are named', () => {
    const late = degradedInput();
    late.regions[0]!.measurements.scenarios[0]!.steps[0]!.latenessUs.record(200_000, 400);
    const { kind, reasons } = buildReport(late).verdict;
    expect(kind).toBe('degraded');
    expect(reasons).toEqual([
      expect.stringContaining('node b was lost'),
      expect.stringContaining('400 of 3,100 requests'),
    ]);
  });

  it('names a node that was lost with only iterations in flight', () => {
    const lost = node(
      'b',
      { fired: 1_000, answered: 999 },
      { state: 'lost', inFlight: 1, lost: { fromMs: 9_000, toMs: 9_000, arrivals: 0 } },
    );
    const report = buildReport(input({ nodes: [node('a', { fired: 1_000, answered: 1_000 }), lost] }));
    expect(report.verdict).toEqual({ kind: 'degraded', reasons: [expect.stringContaining('node b was lost')] });
  });

  it('a stopped run exits with 105, whatever its verdict, and an aborted one with 123', () => {
    const report = buildReport(degradedInput());
    const { run } = report;
    expect(exitCodeOf({ ...report, run: { ...run, ended: 'stopped' } })).toBe(105);
    expect(exitCodeOf({ ...report, run: { ...run, state: 'aborted', ended: 'out of time' } })).toBe(123);
    expect(exitCodeOf({ ...report, run: { ...run, state: 'aborted', ended: 'stopped' } })).toBe(105);
  });

  it.each([
    [1_000, 989, 0],
    [1_000, 990, 0],
    [1_000, 991, 99],
    [1, 1, 99],
  ])('%d iterations, of which %d failed: exit code %d', (iterations, failed, code) => {
    const measurements = measured(10);
    const [first, second] = measurements.scenarios;
    Object.assign(first!, { succeeded: iterations - failed, failed });
    Object.assign(second!, { succeeded: 0, failed: 0 });
    const report = buildReport(input({ regions: [{ region: 'eu', measurements }] }));
    expect(report.verdict.kind).toBe('valid');
    expect(exitCodeOf(report)).toBe(code);
    expect(exitCodeOf({ ...report, verdict: { kind: 'degraded', reasons: [] } })).toBe(121);
    expect(exitCodeOf({ ...report, run: { ...report.run, ended: 'stopped' } })).toBe(105);
  });

  it('every exit code has a meaning', () => {
    expect(Object.keys(exitCodeMeanings)).toEqual(Object.values(exitCodes).map(String));
  });
});
