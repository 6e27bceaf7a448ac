import { describe, expect, it } from 'vitest';
import type { Threshold } from '../../../../node/src/load/plan/thresholds.ts';
import { buildReport } from '../../../../node/src/load/aggregate/build-report.ts';
import { createMeasurements } from '../../../../node/src/load/measure/merge.ts';
import { countExtra } from '../../../../node/src/load/measure/extras.ts';
import { withUsage } from '../../../../node/src/load/measure/node-usage.ts';
import { phases } from '../../../../node/src/load/measure/phases.ts';
import type { RunReport } from '../../../../node/src/load/result/schema/report.ts';
import { SparseHistogram } from '../../../../node/src/load/measure/histogram/sparse-histogram.ts';
import { renderReport } from '../../../../node/src/report/text/render-report.ts';
import { noUsage, type Usage } from '../../../../node/src/load/measure/usage.ts';
import { exitCodeOf } from '../../../../node/src/load/judge/exit-code.ts';
import { input, node, plan } from '../result/sample.ts';

interface Given {
  readonly requests: number;
  /** So many are sent 300 ms late, or wait as long for a connection, or are read as late. */
  readonly sentLate?: number;
  readonly blocked?: number;
  readonly readLate?: number;
  /** The target's time for the request with this number. */
  readonly serviceMs?: (number: number) => number;
  readonly thresholds?: readonly Threshold[];
  readonly usage?: Partial<Usage>;
  readonly rules?: 2 | 3;
  /** The time for which a function ran. It is called for each request. */
  readonly codeMs?: number;
  /** The time for which `until` read responses. */
  readonly readingMs?: number;
}

function reportOf(given: Given): RunReport {
  const { requests, blocked = 0, sentLate = blocked, readLate = 0, thresholds = [], rules = 3 } = given;
  const { serviceMs = (number) => 50 + (number % 10) / 5 } = given;
  const measurements = createMeasurements(plan);
  const scenario = measurements.scenarios[0]!;
  const step = scenario.steps[0]!;
  step.requests = scenario.succeeded = requests;
  for (let number = 0; number < requests; number++) {
    const latenessUs = number < sentLate ? 300_000 : 1_000;
    const serviceUs = serviceMs(number) * 1_000 + (number < readLate ? 300_000 : 0);
    step.latenessUs.record(latenessUs);
    step.serviceUs.record(serviceUs);
    step.responseUs.record(latenessUs + serviceUs);
    if (number < blocked) (step.phasesUs[phases.indexOf('blocked')] ??= new SparseHistogram()).record(latenessUs);
  }
  if (given.readingMs !== undefined) step.readingUs = new Map([[0, given.readingMs * 1_000]]);
  const { codeMs = 0 } = given;
  const code = { functions: ['sign'], modules: [{ path: 'a.ts' }] } as never;
  countExtra(scenario, 'calls', requests, 0);
  countExtra(scenario, 'lateCalls', sentLate, 0);
  countExtra(scenario, 'codeBusyUs', codeMs * 1_000, 0);
  const maxLoopDelayUs = readLate > 0 ? 300_000 : 0;
  const usage = withUsage(undefined, { ...noUsage, elapsedMs: 20_000, readLate, maxLoopDelayUs, ...given.usage })!;
  return buildReport(
    input({
      run: { ...input().run, rules },
      plan: { ...plan, thresholds, ...(codeMs > 0 && { code }) },
      planned: requests,
      regions: [{ region: 'eu', measurements }],
      nodes: [node('a', { fired: requests, answered: requests }, { usage })],
    }),
  );
}

const below = (metric: Threshold['metric'], statistic: Threshold['statistic'], limit: number): readonly Threshold[] => [
  { metric, statistic, operator: '<', limit },
];

describe('a few late requests', () => {
  it.each<[string, Given]>([
    ['one of 60 is sent late', { requests: 60, sentLate: 1 }],
    ['one of 45 is read late', { requests: 45, readLate: 1 }],
    ['a pause delays 3 % of 5,000', { requests: 5_000, sentLate: 150, readLate: 25 }],
    [
      'the times of a quick target jitter',
      { requests: 45, sentLate: 1, serviceMs: (number) => 1 + (number / 45) ** 9 },
    ],
    ['the only late one is hardly slower for it', { requests: 10, sentLate: 1, serviceMs: () => 9_000 }],
    ['a threshold passes all the same', { requests: 60, sentLate: 1, thresholds: below('responseTime', 'max', 500) }],
  ])('are a note if %s', (_what, given) => {
    const report = reportOf(given);
    expect(report.verdict).toEqual({ kind: 'valid', reasons: [], notes: [expect.stringContaining('changes no')] });
    expect(exitCodeOf(report)).toBe(0);
    expect(renderReport(report, { width: 200, color: false })).toMatch(/^note: [\d,]+ of [^]*^VALID: /m);
  });

  it.each([
    ['responseTime', 'p95', 20, 'valid'],
    ['responseTime', 'max', 200, 'generator-limited'],
    ['responseTime', 'mean', 55, 'generator-limited'],
    ['responseTime', 'mean', 40, 'valid'],
    ['serviceTime', 'max', 51.7, 'valid'],
    ['lateness', 'p99', 100, 'generator-limited'],
  ] as const)('beside a failed %s %s < %d ms leave a run %s', (metric, statistic, limit, kind) => {
    const report = reportOf({ requests: 60, sentLate: 1, thresholds: below(metric, statistic, limit) });
    expect([report.thresholds![0]!.passed, report.verdict.kind]).toEqual([false, kind]);
  });

  it.each<[string, Given]>([
    ['they are the p95', { requests: 15, sentLate: 1 }],
    ['they move the p95', { requests: 100, sentLate: 4, serviceMs: (number) => (number < 97 ? 50 : 200) }],
    ['they move the p50', { requests: 100, readLate: 4, serviceMs: (number) => (number < 52 ? 50 : 9_000) }],
    ['they are more than a few', { requests: 100, sentLate: 6, serviceMs: () => 9_000 }],
    ['the generators were often saturated', { requests: 60, sentLate: 1, usage: { saturatedMs: 5_000 } }],
    ['an earlier release has counted the run', { requests: 60, sentLate: 1, rules: 2 }],
  ])('void a run if %s', (_what, given) => {
    expect(exitCodeOf(reportOf(given))).toBe(120);
  });
});

it.each<[RegExp, Partial<Given>]>([
  [/^node a ran short of CPU/, { usage: { saturatedMs: 1_000 } }],
  [/ran out of open files or ports/, { usage: { waitedForSocket: 20 } }],
  [/^requests needed new connections faster/, { blocked: 20 }],
  [/^a generator on node a was blocked for up to 320 ms/, { usage: { maxLoopDelayUs: 320_000 } }],
  [/^a generator on node a was blocked/, { blocked: 20, usage: { maxLoopDelayUs: 3e6, saturatedMs: 4_000 } }],
  [/^node a ran short of CPU/, { usage: { maxLoopDelayUs: 3e6, saturatedMs: 4_000, cpuMs: 9_000, elapsedMs: 10_000 } }],
  [/^node a ran short of CPU/, { readingMs: 500, usage: { cpuMs: 8_000, saturatedMs: 1_000 } }],
  [/^at times, the generators/, { readingMs: 60, usage: { cpuMs: 80 } }],
  [/^at times, the generators had more work/, {}],
])('late requests that void a run have a cause: %s', (cause, given) => {
  expect(reportOf({ requests: 100, sentLate: 20, ...given }).verdict.reasons).toEqual([
    '20 of 100 requests were sent more than 100 ms after their planned start',
    expect.stringMatching(cause),
  ]);
});

it('a single late request is described in the singular', () => {
  expect(reportOf({ requests: 6, sentLate: 1 }).verdict.reasons[0]).toMatch(/was sent .* after its planned start$/);
});

it.each([
  [500, false],
  [8_000, true],
])('a starved machine comes first; code that ran for %i ms is blamed too: %s', (codeMs, isBlamed) => {
  const { reasons } = reportOf({
    requests: 100,
    sentLate: 20,
    codeMs,
    usage: { saturatedMs: 9_000, cpuMs: 1_800 },
  }).verdict;
  expect(reasons[0]).toMatch(/^node a ran short of CPU/);
  expect(reasons.join().includes('the code of sign')).toBe(isBlamed);
});

it('costly reading is the first reason, with its step', () => {
  const { reasons } = reportOf({ requests: 100, sentLate: 20, readingMs: 6_000, usage: { cpuMs: 8_000 } }).verdict;
  expect(reasons[0]).toMatch(/^reading responses took 75.0 %.* "until" of step "list products", with 60.0 ms for each/);
  expect(reasons).toHaveLength(2);
});
