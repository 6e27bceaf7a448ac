import { buildReport } from '../../../node/src/load/aggregate/build-report.ts';
import { addMeasurements, createMeasurements } from '../../../node/src/load/measure/merge.ts';
import type {
  Percentiles,
  Period,
  RunReport,
  StepReport,
  ThresholdReport,
} from '../../../node/src/load/result/schema/report.ts';
import { emptyTimeline, withSecond } from '../../../node/src/load/measure/timeline/timeline.ts';
import { recordGroup } from '../../../node/src/load/measure/extras.ts';
import { recordAnswer } from '../../../node/src/load/measure/statuses.ts';
import { planOf } from '../load/plan/a-plan.ts';
import { degradedInput, input, plan } from '../load/result/sample.ts';

export const threshold = (text: string, actual: number | null, passed: boolean | null): ThresholdReport => ({
  text,
  actual,
  passed,
  unit: 'ms',
  limit: 500,
});

/**
 * A minute in two regions. A third of the responses miss a cache and take 200 ms instead of 5 ms. The target stands still
 * from 20 s to 26 s and answers with errors after that, and no node measured the seconds from 40 to 42.
 */
export function eventfulReport(): RunReport {
  const regions = ['europe-west1', 'us-east1'].map((region) => ({ region, measurements: createMeasurements(plan) }));
  let timeline = emptyTimeline;
  for (let second = 0; second < 60; second++) {
    if (second === 40 || second === 41) continue;
    const isSilent = second >= 20 && second < 26;
    const count = isSilent ? 0 : Math.min(30, 10 + 2 * second);
    for (const { region, measurements: whole } of regions) {
      const measurements = createMeasurements(plan);
      for (const step of measurements.scenarios.flatMap(({ steps }) => steps)) {
        Object.assign(step, { requests: count, waiting: isSilent ? 30 * (second - 19) : 1 });
        if (count > 0) step.statuses.set(200, count);
        for (let n = 0; n < count; n++) {
          const us = (n % 3 === 0 ? 200_000 : 5_000) * (1 + 0.2 * Math.sin(n + second) ** 3);
          step.responseUs.record(us);
          step.serviceUs.record(us - 300);
          step.latenessUs.record(300);
        }
      }
      const buy = measurements.scenarios[1]!;
      if (second >= 26 && second < 32) {
        Object.assign(buy.steps[0]!, { failed: 7 }).errors.set('server_error', 5).set('assertion_failed', 2);
        buy.steps[0]!.statuses.set(503, 5);
        buy.steps[0]!.failedAssertions.set(0, { count: 2, example: 'status 202' });
        buy.failed = 7;
      }
      for (const scenario of measurements.scenarios) scenario.succeeded = count - scenario.failed;
      addMeasurements(whole, measurements);
      const iterations = {
        started: 2 * Math.min(30, 10 + 2 * second),
        dropped: 0,
        inFlight: isSilent ? 90 * (second - 19) : 9,
      };
      timeline = withSecond(timeline, { second, region, measurements, iterations });
    }
  }
  const report = buildReport({
    ...degradedInput(),
    regions,
    timeline,
    reportedSeconds: 60,
    run: { ...input().run, durationMs: 60_000, plannedDurationMs: 60_000 },
    events: [
      { atMs: 40_000, kind: 'nodeLost', text: 'node b was lost' },
      { atMs: 40_400, kind: 'leaderElected', text: 'node a became the leader' },
    ],
  });
  const thresholds = [
    threshold('responseTime p50 < 500ms', 5, true),
    threshold('responseTime p99 < 100ms', 240, false),
  ];
  return { ...report, thresholds };
}

const times = (count: number, ms: number): Percentiles => ({
  count,
  min: ms,
  mean: ms,
  p50: ms,
  p90: ms,
  p95: ms,
  p99: ms,
  p999: ms,
  max: ms,
});

/**
 * The eventful minute with all that explains it. Of "log in", 40 requests timed out after 2 s, 9 could not be built, and the
 * failures were quicker than the successes. Its examples have this body.
 */
export function explainedReport(body = 'deadlock detected'): RunReport {
  const report = eventfulReport();
  const [browse, buy] = report.scenarios;
  const phases = {
    tls: { ...times(10, 250), perRequest: 25 },
    firstByte: { ...times(100, 50), perRequest: 50 },
    download: { ...times(100, 25), perRequest: 25 },
  };
  const explained = {
    requests: 91,
    notBuilt: 9,
    response: { ...times(91, 30), p99: 2_000, max: 2_000, unanswered: 40, atLeast: ['p99', 'p999', 'max'] as const },
    outcomes: { succeeded: times(16, 600), failed: times(75, 3) },
    phases,
  };
  const request = { atMs: 26_500, node: 'a' };
  const step: StepReport = {
    ...buy!.steps[0]!,
    ...explained,
    examples: [{ ...request, ms: 3, status: 503, error: 'server_error', traceId: 'ab'.repeat(16), body }],
    slowest: [{ ...request, ms: 2_001, error: 'timeout_error', unanswered: true }],
  };
  const scenarios = [browse!, { ...buy!, steps: [step] }];
  return {
    ...report,
    run: { ...report.run, rules: 2, bodies: 'shown', target: 'shop.example' },
    totals: { ...report.totals, ...explained },
    scenarios,
    regions: report.regions.map((each) => ({ ...each, scenarios, totals: { ...each.totals!, phases } })),
    stalls: [{ fromMs: 20_000, toMs: 26_000, longestWaitMs: 6_000 }],
    thresholds: [
      { ...threshold('responseTime p50 < 500ms', 30, true), withoutFailed: 600 },
      { ...threshold('responseTime p99 < 3s', 2_000, false), limit: 3_000, atLeast: true },
    ],
  };
}

const page = (name: string): string => `{ name: ${name}, request: { method: GET, path: / } }`;
const pages = (name: string, count: number): string =>
  Array.from({ length: count }, (_, index) => page(`GET /shop/${name}/overview/${index + 1}`)).join(', ');

const journey = `version: '1.0'
config: { baseUrl: 'http://shop.example', duration: 60s }
load: { model: rps, target: 1 }
scenarios:
  - name: visit
    steps:
      - ${page('Home')}
      - { name: Browse, steps: [${pages('products', 8)}] }
      - name: Check out
        steps:
          - { name: Cart, parallel: [${page('Items')}, ${page('Prices')}] }
          - { if: 'iteration > 0', steps: [${page('Pay')}] }
      - { name: Account, steps: [${pages('account', 6)}] }
`;

/**
 * A minute of a journey with 18 steps in 4 groups, which begins every other second. The step at position `n` takes about
 * `10 * (n + 1)` ms, but "Pay" takes 900 ms. Every third request of the steps for which `fails` holds gets status 409.
 */
export function journeyReport(fails = (name: string): boolean => name === 'Pay'): RunReport {
  const parsed = planOf(journey);
  const whole = createMeasurements(parsed);
  let timeline = emptyTimeline;
  for (let second = 0; second < 60; second++) {
    const measurements = createMeasurements(parsed);
    const scenario = measurements.scenarios[0]!;
    const started = 1 - (second % 2);
    for (const [position, step] of started === 0 ? [] : scenario.steps.entries()) {
      const { name } = parsed.scenarios[0]!.steps[position]!;
      const us = (name === 'Pay' ? 900_000 : 10_000 * (position + 1)) + 20 * second;
      const isFailed = second % 3 === 0 && fails(name);
      step.requests++;
      recordAnswer(step, isFailed ? 409 : 200, isFailed, us, us);
      if (!isFailed) continue;
      step.errors.set('client_error', ++step.failed);
      step.examples = [{ atMs: second * 1_000, ms: us / 1_000, node: 'a', status: 409, error: 'client_error' }];
    }
    for (let group = 0; group < 4 * started; group++) recordGroup(scenario, group, 1_000_000 * (group + 1), false);
    scenario.succeeded = started;
    addMeasurements(whole, measurements);
    const iterations = { started, dropped: 0, inFlight: 1 };
    timeline = withSecond(timeline, { second, region: 'eu', measurements, iterations });
  }
  const run = { ...input().run, rules: 2, durationMs: 60_000, plannedDurationMs: 60_000 } as const;
  const regions = [{ region: 'eu', measurements: whole }];
  return buildReport(input({ run, plan: parsed, regions, timeline, reportedSeconds: 60 }));
}

/** A day with 500 steps, in which everything that has a name has a long one, and everything that can go wrong does. */
export function largestReport(): RunReport {
  const small = explainedReport('漢'.repeat(200));
  const long = (kind: string, index: number): string => `${kind} ${index} `.padEnd(200, '漢');
  const day = <Part extends Period>(periods: readonly Part[], count: number): readonly Part[] =>
    Array.from({ length: count }, (_, index) => ({
      ...periods[index % periods.length]!,
      fromMs: (index * 86_400_000) / count,
      toMs: ((index + 1) * 86_400_000) / count,
    }));
  const step = small.scenarios[1]!.steps[0]!;
  const scenarios = Array.from({ length: 5 }, (_, scenario) => ({
    ...small.scenarios[1]!,
    name: long('scenario', scenario),
    steps: Array.from({ length: 100 }, (_, index) => ({
      ...step,
      name: long('step', index),
      timeline: day(step.timeline!, 12),
      failed: scenario === 4 && index === 99 ? 999 : step.failed,
    })),
  }));
  return {
    ...small,
    scenarios,
    run: { ...small.run, durationMs: 86_400_000, plannedDurationMs: 86_400_000 },
    thresholds: Array.from({ length: 100 }, (_, index) => threshold(long('threshold', index), 1, index < 99)),
    regions: small.regions.map((region) => ({ ...region, timeline: day(region.timeline!, 600) })),
    nodes: Array.from({ length: 300 }, (_, index) => ({
      ...small.nodes[0]!,
      node: `node-${index}`,
      countedMs: 86_400_000,
    })),
    timeline: day(small.timeline!, 600),
    events: Array.from({ length: 1_000 }, (_, index) => ({ atMs: index * 80_000, kind: 'nodeLost', text: 'lost' })),
    firedPerSecond: Array<number>(86_400).fill(100),
    endedPerSecond: Array<number>(86_400).fill(100),
  };
}

/** Returns the report as a node of the first release makes it. */
export function asOlderNode(report: RunReport): RunReport {
  const newer = new Set(['timeline', 'events', 'histogram', 'load']);
  const regions = report.regions.map(({ region, scenarios }) => ({ region, scenarios }));
  const text = JSON.stringify({ ...report, regions }, (key, value: unknown) => (newer.has(key) ? undefined : value));
  return JSON.parse(text) as RunReport;
}

const { run } = input();
const nothing = { regions: [], nodes: [], firedPerSecond: [], endedPerSecond: [] };

function totalFailure(): RunReport {
  const given = input();
  for (const scenario of given.regions[0]!.measurements.scenarios) {
    Object.assign(scenario, { succeeded: 0, failed: 1_000 });
    Object.assign(scenario.steps[0]!, { failed: 1_000 }).errors.set('server_error', 1_000);
  }
  return buildReport(given);
}

/** A report for each way in which a run can end, or not have ended. */
export const reports = {
  valid: () => ({ ...buildReport(input()), thresholds: [threshold('p95 < 500ms', 95, true)] }),
  'valid with failed requests': () => buildReport(input({ regions: degradedInput().regions })),
  'failed threshold': () => ({ ...buildReport(input()), thresholds: [threshold('p95 < 5ms', 95, false)] }),
  'total failure': totalFailure,
  degraded: () => buildReport(degradedInput()),
  eventful: eventfulReport,
  explained: () => explainedReport(),
  'older node': () => asOlderNode(eventfulReport()),
  stopped: () => ({
    ...buildReport(input({ run: { ...run, ended: 'stopped', plannedDurationMs: 60_000 } })),
    thresholds: [threshold('p95 < 500ms (from 30s)', null, null)],
  }),
  running: () => buildReport(input({ run: { ...run, state: 'running', ended: null }, settled: false })),
  preparing: () =>
    buildReport(
      input({
        ...nothing,
        run: { ...run, state: 'preparing', startedAt: null, durationMs: 0, ended: null },
        settled: false,
      }),
    ),
  aborted: () =>
    buildReport(
      input({
        ...nothing,
        neverBegan: true,
        run: { ...run, state: 'aborted', startedAt: null, durationMs: 0, ended: 'node b could not prepare the run' },
      }),
    ),
} as const satisfies Record<string, () => RunReport>;
