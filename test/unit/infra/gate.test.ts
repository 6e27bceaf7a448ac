import { describe, expect, it } from 'vitest';
import { judgeTest } from '../../../infra/src/gate/judge-test.ts';
import { baselineOf, labelOf, triggersOf } from '../../../infra/src/config/gate.ts';
import { parseStackConfig } from '../../../infra/src/config/parse.ts';
import { buildReport } from '../../../node/src/load/aggregate/build-report.ts';
import { withComparison } from '../../../node/src/load/baselines.ts';
import { changedPages } from '../../../node/src/load/judge/baseline/comparison.ts';
import { input } from '../load/result/sample.ts';

// The stacks of 0.9.0 are in test/simulation/stack/upgrade.long.test.ts.
describe("a stack's test", () => {
  const sample = buildReport(input());
  const sound = { ...sample, run: { ...sample.run, fingerprint: { load: 'a' } } };
  const [limit, scopedLimit] = ['p95 < 2s', 'p99 < 3s (step a)'].map((text) => ({
    text: `responseTime ${text}`,
    kind: 'fixed',
  }));
  const onBaseline = { text: 'responseTime p95 < 120ms', kind: 'baseline' };
  /** Judges a result as the nodes write it. Null stands for a run without a baseline. */
  const judged = (changes: object, comparison: object | null = {}, version = {}) => {
    const measured = { ...sound, ...changes };
    const report = comparison === null ? measured : withComparison(measured, { kind: 'compared', ...comparison });
    return judgeTest(report, { submission: 'key:1', test: { files: '', nodes: { eu: 2 } }, ...version } as never);
  };
  const accepted = { acceptedRuns: new Map([[sound.run.id, 'today']]) };
  const slower = { ...onBaseline, passed: false };
  const [degraded, limited] = ['degraded', 'generator-limited'].map((kind) => ({ verdict: { kind, reasons: [] } }));

  it('fails if it is slower than its baseline, until that very run is accepted', () => {
    const report = { thresholds: [{ ...limit, passed: true }, slower] };
    expect(judged({ thresholds: [{ ...onBaseline, passed: true }] })).toEqual({ exitCode: 0 });
    expect(judged(report)).toEqual({ exitCode: 99 });
    expect(judged(report, { kind: 'impossible', obstacle: 'it is gone' })).toEqual({ exitCode: 99 });
    expect(judged(report, {}, { acceptedRuns: new Map([['other', 'today']]) })).toEqual({ exitCode: 99 });
    expect(judged(report, {}, accepted)).toEqual({ exitCode: 0, acceptedAt: 'today' });
  });

  it.each([
    ['fixed limit responseTime p95 < 2s', { thresholds: [slower, { ...limit, passed: false }] }],
    [
      'fixed limit responseTime p99',
      { thresholds: [{ ...limit, passed: true }, slower, { ...scopedLimit, passed: false }] },
    ],
    ['exit code 121', { ...degraded, thresholds: [slower] }],
    ['exit code 120', { ...limited, thresholds: [slower] }],
    [
      'abortOnFail',
      {
        run: { ...sound.run, ended: 'stopped' },
        thresholds: [
          { ...limit, passed: true },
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
    const thresholds = [{ text: onBaseline.text, passed: false }];
    const report = { thresholds, run: { ...sample.run, baseline: 'run-0' } };
    expect(judged(report, null, accepted).unacceptable).toContain('an earlier release');
    expect(judged({ thresholds }, null, accepted).unacceptable).toContain('fixed limit');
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
    expect(judged({ loadChanges: [{}] }, null, accepted)).toMatchObject({ exitCode: 1 });
    expect(judged({ loadChanges: [{}] }, {}, accepted)).toMatchObject({ exitCode: 99 });
  });

  it.each([
    [{}, { kind: 'impossible', obstacle: 'it is gone' }],
    [{ skippedThresholds: [onBaseline] }, {}],
    [{ thresholds: [{ ...onBaseline, passed: null }] }, {}],
  ])('that has compared nothing fails until it is accepted, unless it is the first: %j', (report, comparison) => {
    expect(judged(report, comparison)).toEqual({ exitCode: 99 });
    expect(judged(report, comparison, accepted).exitCode).toBe(0);
    expect(judged(report, { kind: 'first' })).toEqual({ exitCode: 0 });
  });

  it('fails if it may have got wrong pages, until that run or an earlier one with such pages is accepted', () => {
    const doubt = (step: string, bytes: number) => ({
      run: { ...sound.run, rules: 6 },
      responseChanges: [{ code: 'size', scenario: 'a', step, bytes }],
    });
    const acceptedPages = changedPages(doubt('home', 1_000) as never);
    expect(judged(doubt('home', 1_000))).toEqual({ exitCode: 99 });
    expect(judged(doubt('home', 1_000), {}, accepted)).toEqual({ exitCode: 0, acceptedAt: 'today' });
    expect(judged(doubt('home', 1_010), { acceptedPages })).toEqual({ exitCode: 0 });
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
    expect(judged({ thresholds: [{ ...limit, passed: null }] })).toEqual({ exitCode: 0 });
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

  it('the baseline is recent if the plan needs one, and cannot be made lenient', () => {
    const needing = { baselineThresholds: [{}] };
    expect([baselineOf(configWith({}), needing), baselineOf(configWith({}), {})]).toEqual(['recent', undefined]);
    expect(baselineOf(configWith({ baseline: 'lastPassed' }), needing)).toBe('lastPassed');
    expect(configWith({ strictBaseline: 'true' }).strictBaseline).toBe(true);
    expect(() => configWith({ baseline: 'lastPassed', strictBaseline: 'false' })).toThrow('can only be true');
    expect(() => configWith({ revision: '' })).toThrow('tutti:revision: must be one line');
  });
});
