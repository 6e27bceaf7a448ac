import { describe, expect, it } from 'vitest';
import { changedPages, fixedConditions, isBroken, judgeTest } from '../../../infra/src/gate/judge-test.ts';
import { hasStrictBaseline, labelOf, triggersOf } from '../../../infra/src/config/gate.ts';
import { parseStackConfig } from '../../../infra/src/config/parse.ts';
import { loadDigest, loadObstacle, mixDigest, regionChange } from '../../../node/src/load/judge/baseline/same-load.ts';
import { buildReport } from '../../../node/src/load/aggregate/build-report.ts';
import { describeLoad } from '../../../node/src/load/parsing.ts';
import { planOf } from '../load/plan/a-plan.ts';
import { input, node } from '../load/result/sample.ts';

const planWith = ({ load = 'rps, target: 7', duration = '20s', steps = '{ request: { path: /a } }', more = '' }) =>
  planOf(`config: { baseUrl: 'https://shop.example', duration: ${duration} }
load: { model: ${load} }
scenarios: [{ name: a, steps: [${steps}] }]
${more}`);

describe("a stack's test", () => {
  const sound = buildReport(input());
  const fixed = fixedConditions(
    planWith({
      more: 'thresholds: [{ metric: responseTime, expect: p95 < 2s }, { metric: responseTime, expect: p99 < 3s, each: step }]',
    }),
  );
  const [limit, scopedLimit, onBaseline] = ['p95 < 2s', 'p99 < 3s (step a)', 'p95 < 120ms'].map(
    (condition) => `responseTime ${condition}`,
  );
  const versionWith = (comparison: object | null, rest = {}): never =>
    ({
      submission: 'key:1',
      test: {
        files: '',
        nodes: { eu: 2 },
        ...(comparison && { comparison: { kind: 'compared', isStrict: true, fixed, ...comparison } }),
      },
      ...rest,
    }) as never;
  const judged = (report: object, comparison: object | null = {}, version = {}, expected = {}) =>
    judgeTest({ ...sound, ...report }, versionWith(comparison, version), expected);
  const accepted = { acceptedRuns: new Map([[sound.run.id, 'today']]) };
  const slower = { text: onBaseline, passed: false };
  const [degraded, limited] = ['degraded', 'generator-limited'].map((kind) => ({ verdict: { kind, reasons: [] } }));

  it('fails if it is slower than its baseline, until that very run is accepted', () => {
    const report = { thresholds: [{ text: limit, passed: true }, slower] };
    expect(judged({ thresholds: [{ text: onBaseline, passed: true }] })).toEqual({ exitCode: 0 });
    expect(judged(report)).toEqual({ exitCode: 99 });
    expect(judged(report, { obstacle: 'it is gone' })).toEqual({ exitCode: 99 });
    expect(judged(report, {}, { acceptedRuns: new Map([['other', 'today']]) })).toEqual({ exitCode: 99 });
    expect(judged(report, {}, accepted)).toEqual({ exitCode: 0, acceptedAt: 'today' });
  });

  it.each([
    ['fixed limit responseTime p95 < 2s', { thresholds: [slower, { text: limit, passed: false }] }],
    [
      'fixed limit responseTime p99',
      { thresholds: [{ text: limit, passed: true }, slower, { text: scopedLimit, passed: false }] },
    ],
    ['exit code 121', { ...degraded, thresholds: [slower] }],
    ['exit code 120', { ...limited, thresholds: [slower] }],
    [
      'abortOnFail',
      {
        run: { ...sound.run, ended: 'stopped' },
        thresholds: [
          { text: limit, passed: true },
          { ...slower, stoppedRun: true },
        ],
      },
    ],
  ])('cannot be accepted because of: %s', (cause, report) => {
    expect(judged(report, {}, accepted)).toEqual({
      exitCode: 99,
      unacceptable: expect.stringContaining(cause) as unknown,
    });
  });

  it('of an earlier release cannot be accepted, because its limits cannot be told apart', () => {
    const report = { thresholds: [slower], run: { ...sound.run, baseline: {} } };
    expect(judged(report, null, accepted).unacceptable).toContain('an earlier release');
    expect(judged({ thresholds: [slower] }, null, accepted).unacceptable).toContain('fixed limit');
    expect(judged({ ...report, ...degraded }).unacceptable).toContain('exit code 121');
  });

  it('is no pass if a region was silent or the load was changed, even if it is accepted', () => {
    const silent = 'no load came from us';
    expect(judged({ missingRegions: ['us'] }, {}, accepted)).toEqual({
      exitCode: 121,
      reason: silent,
      unacceptable: silent,
    });
    expect(judged({}, {}, { test: { files: '', nodes: { eu: 1, us: 1 } } })).toMatchObject({ exitCode: 121 });
    expect(judged({ missingRegions: ['us'], thresholds: [slower] })).toEqual({ exitCode: 99, unacceptable: silent });
    expect(judged({ loadChanges: [{}] }, {}, accepted)).toMatchObject({ exitCode: 1 });
  });

  it.each([
    ['because it is gone', {}, { kind: 'impossible', obstacle: 'it is gone' }],
    ['120ms compared nothing', { skippedThresholds: [{ text: onBaseline }] }, {}],
    ['120ms compared nothing', { thresholds: [{ text: onBaseline, passed: null }] }, {}],
  ])('fails under strictBaseline only, and until it is accepted: %s', (reason, report, comparison) => {
    expect(judged(report, comparison)).toEqual({ exitCode: 99, reason: expect.stringContaining(reason) as unknown });
    expect(judged(report, comparison, accepted).exitCode).toBe(0);
    expect(judged(report, { ...comparison, isStrict: false })).toEqual({ exitCode: 0 });
    expect(judged(report, { ...comparison, kind: 'first' })).toEqual({ exitCode: 0 });
  });

  it('fails if it may have got wrong pages, until that run or an earlier one with such pages is accepted', () => {
    const doubt = (step: string, bytes: number) => ({
      run: { ...sound.run, rules: 6 },
      responseChanges: [{ code: 'size', scenario: 'a', step, bytes }],
    });
    const acceptedPages = changedPages(doubt('home', 1_000) as never);
    expect(judged(doubt('home', 1_000))).toEqual({ exitCode: 99 });
    expect(judged(doubt('home', 1_000), {}, accepted)).toEqual({ exitCode: 0, acceptedAt: 'today' });
    expect(judged(doubt('home', 1_010), { acceptedPages })).toEqual({ exitCode: 0, hasAcceptedPages: true });
    expect(judged(doubt('home', 90), { acceptedPages })).toEqual({ exitCode: 99 });
    expect(judged(doubt('cart', 1_000), { acceptedPages })).toEqual({ exitCode: 99 });
  });

  it('cannot be accepted if more requests failed than the default allows', () => {
    const defaultThresholds = [{ text: 'failedRequests share <= 1%', passed: false }];
    expect(judged({ defaultThresholds }, {}, accepted)).toMatchObject({
      exitCode: 99,
      unacceptable: 'it fails the fixed limit failedRequests share <= 1%',
    });
  });

  it('passes although a fixed limit had nothing to judge', () => {
    expect(judged({ thresholds: [{ text: limit, passed: null }] })).toEqual({ exitCode: 0 });
  });

  it('fails a strict update if a checkout without the key has started it since the stack gained the key', () => {
    const exitCodeWith = (followsStrictUpdate: boolean, isStrict?: boolean) =>
      judged({}, { isStrict: false }, { followsStrictUpdate }, { isStrict }).exitCode;
    expect([exitCodeWith(true, true), exitCodeWith(false, true), exitCodeWith(true)]).toEqual([99, 0, 0]);
  });

  it('needs each region that sent load for nine tenths of the run, unless allowLost decides', () => {
    const session = (name: string, countedMs: number, fired = 1) => ({
      ...node(name, { fired }, { region: name.slice(0, 2) }),
      countedMs,
    });
    const reasonWith = (sessions: object[], verdict = sound.verdict) =>
      judged({ nodes: [session('eu-1', 100), ...sessions], verdict }).reason;
    expect(reasonWith([session('us-1', 89)])).toContain('us took part in only 89 %');
    expect(reasonWith([session('us-1', 25), session('us-1', 25, 0), session('us-2', 40, 0)])).toContain('only 50 %');
    expect(reasonWith([session('us-1', 90), session('us-2', 10)])).toBeUndefined();
    expect(reasonWith([session('us-1', 45), session('us-1', 45)])).toBeUndefined();
    expect(reasonWith([session('us-1', 10, 0)])).toBeUndefined();
    const lost = { share: 0.5, allowedShare: 0.5 };
    expect(reasonWith([session('us-1', 50)], { ...sound.verdict, lost })).toBeUndefined();
  });

  it.each([
    [300, 0.2, true],
    [299, 0.2, false],
    [0, 0, false],
    [1_000, undefined, false],
  ])('with %d failures of 1,000, beside a share of %s in the baseline, is broken: %s', (failed, failedShare, is) => {
    const totals = { ...sound.totals, requests: 1_000, failedRequests: failed };
    expect(isBroken({ ...sound, totals }, versionWith({ failedShare }))).toBe(is);
  });
});

describe('the load of a baseline', () => {
  const obstacle = (before: object, change: object, hasDigest = true) => {
    const plan = planWith(before);
    const run = { load: describeLoad(plan), plannedDurationMs: plan.durationMs };
    return loadObstacle(planWith({ ...before, ...change }), run, hasDigest ? loadDigest(plan) : undefined);
  };
  const stages = (...targets: number[]): string =>
    `rps, stages: [${targets.map((target) => `{ target: ${target}, duration: 5s }`).join()}]`;
  const counted = 'thresholds: [{ metric: failedRequests, expect: count < baseline + 20% }]';
  const timed = 'thresholds: [{ metric: responseTime, expect: p95 < baseline + 20% }]';

  it.each([
    [{}, {}],
    [{ more: counted }, {}],
    [{ more: timed }, { duration: '1m' }],
    [{ load: 'rps, target: 7, arrivals: random' }, { duration: '1m' }],
    [{ load: stages(5, 9, 9, 9) }, { duration: '1m' }],
    [{ load: stages(9, 1) }, { duration: '22s' }],
    [{ load: stages(9, 1) }, { duration: '10s' }],
  ])('%j stays comparable with %j', (before, change) => {
    expect([obstacle(before, change), obstacle(before, change, false)]).toEqual([null, null]);
  });

  it.each([
    [{}, { load: 'rps, target: 6' }, 'from 7 iterations/s to 6 iterations/s'],
    [{ load: 'concurrent, users: 4' }, { load: 'concurrent, users: 3' }, 'from 4 concurrent users to 3'],
    [{ load: stages(9, 1) }, { duration: '23s' }, 'quiet time'],
    [{ load: 'ramp, min: 1, max: 9, rampDuration: 30s' }, { duration: '1m' }, 'still rises or falls'],
    [{ more: counted }, { duration: '21s' }, 'compares a count'],
  ])('%j is not comparable with %j', (before, change, cause) => {
    expect(obstacle(before, change)).toContain(cause);
    expect(obstacle(before, change, false)).toContain(cause);
  });

  it('has changed if only its digest shows that', () => {
    expect(obstacle({ load: stages(1, 5, 9) }, { load: stages(1, 6, 9) })).toBe('the load has changed');
  });

  it('has another mix with other pauses, or other steps in a branch, a loop or a parallel block', () => {
    const get = '{ request: { path: /a } }';
    const mixes = [
      `${get}, ${get}`,
      `${get}, { request: { path: /a }, thinkTime: 1s }`,
      ...['1s', '2s'].map((time) => `${get}, { thinkTime: ${time} }, ${get}`),
      `{ parallel: [${get}, ${get}] }`,
      ...["if: 'iteration > 5'", 'repeat: { times: 2 }', "forEach: { in: '[1, 2]', as: id }"].flatMap((block) => [
        `{ ${block}, steps: [${get}] }, ${get}`,
        `{ ${block}, steps: [${get}, ${get}] }`,
      ]),
    ];
    expect(new Set(mixes.map((steps) => mixDigest(planWith({ steps })))).size).toBe(mixes.length);
    expect(mixDigest(planWith({ steps: `{ name: both, steps: [${get}, ${get}] }` }))).toBe(
      mixDigest(planWith({ steps: mixes[0] })),
    );
  });
});

describe('the keys of a gate', () => {
  const configWith = (values: Record<string, string>) =>
    parseStackConfig({
      project: 'my-project',
      stack: 'dev',
      values: { regions: '["us-east1"]', nodesPerRegion: '3', plan: 'plan.yaml', ...values },
    });

  it.each(['3f9c2ab', '1234e56', '0012345', 'true', 'europe-docker.pkg.dev/p/r/shop@sha256:4f'])(
    'the revision %s is the first trigger and the label',
    (revision) => {
      const config = configWith({ revision, triggers: '[2]' });
      expect([triggersOf(config), labelOf(config)]).toEqual([[revision, '2'], revision]);
    },
  );

  it('a label takes the place of the revision, and a long revision keeps its end', () => {
    expect(labelOf(configWith({ revision: 'a', label: 'b' }))).toBe('b');
    expect(labelOf(configWith({ revision: `${'x'.repeat(300)}:v2` }))).toBe(`...${'x'.repeat(194)}:v2`);
    expect(labelOf(configWith({}))).toBeUndefined();
  });

  it('recent is strict, and cannot be told otherwise', () => {
    expect(['recent', 'lastPassed'].map((baseline) => hasStrictBaseline(configWith({ baseline })))).toEqual([
      true,
      false,
    ]);
    expect(() => configWith({ baseline: 'recent', strictBaseline: 'false' })).toThrow('always strict');
    expect(() => configWith({ revision: '' })).toThrow('tutti:revision: must be one line');
  });

  it('a region that no load uses is no change of the regions', () => {
    const report = buildReport(input());
    const regions = [...report.regions.map(({ region }) => region), 'mars'];
    expect(regionChange(planWith({}), regions, report)).toBe('the load now also comes from mars');
    expect(regionChange(planWith({}), regions, report, { mars: 1 })).toBeNull();
    expect(regionChange(planWith({ load: 'rps, target: 7, regions: { eu: 1 }' }), regions, report)).toBeNull();
  });
});
