import { beforeAll, describe, expect, it } from 'vitest';
import { runAgainst, type SimulatedRun } from '../generator/simulated-site.ts';
import { planOf, problemsOf } from '../plan/a-plan.ts';
import { buildReport, type ReportInput } from '../../../../node/src/load/aggregate/build-report.ts';
import { recentFigures } from '../../../../node/src/load/aggregate/periods.ts';
import { summarize } from '../../../../node/src/load/history/kept-run.ts';
import { failuresIn } from '../../../../node/src/load/judge/capacity/rule.ts';
import { compareRuns } from '../../../../node/src/load/judge/compare/compare.ts';
import { exitCodeOf } from '../../../../node/src/load/judge/exit-code.ts';
import { timeNotes } from '../../../../node/src/load/judge/findings/time-notes.ts';
import { worstFailures } from '../../../../node/src/load/figures/undiluted.ts';
import { headlineOf } from '../../../../node/src/load/judge/findings/headline.ts';
import { baselineValue } from '../../../../node/src/load/judge/baseline/values.ts';
import { judgeThresholds } from '../../../../node/src/load/judge/thresholds/judge.ts';
import { samplesOf } from '../../../../node/src/load/judge/thresholds/windows.ts';
import { intervalToJson } from '../../../../node/src/load/measure/encoding/encoding.ts';
import { zeroCounts } from '../../../../node/src/load/measure/measurements.ts';
import { createMeasurements } from '../../../../node/src/load/measure/merge.ts';
import type { Plan } from '../../../../node/src/load/plan/plan.ts';
import { resultShape } from '../../../../node/src/load/result/schema/result-shape.ts';
import { StandaloneResult } from '../../../../node/src/load/run/standalone-result.ts';
import { keyFigures } from '../../../../node/src/report/content/summary.ts';
import { metricLines } from '../../../../node/src/report/tables/metrics.ts';
import { caveatOf } from '../../../../node/src/load/figures/thresholds.ts';

const textOf = (rest: string, thresholds: readonly string[]): string => `version: '1.0'
config: { baseUrl: 'https://127.0.0.1', duration: 4s }
metrics: { reads: { type: value } }
${rest}
thresholds: [${thresholds.map((each) => `{ metric: ${each} }`).join()}]`;

const chat = `load: { model: rps, target: 4 }
scenarios:
  - name: chat
    steps:
      - { name: open, websocket: { path: / }, steps: [{ send: { text: hi } }, { name: a, receive: {} }, { name: b, receive: {} }] }`;

/** Returns the result of four equal seconds. Each step has its count, its failures and its time in each of them. */
function inputOf(plan: Plan, steps: readonly (readonly [count: number, failed: number, ms?: number])[]): ReportInput {
  const measurements = createMeasurements(plan);
  steps.forEach(([requests, failed, ms], at) => {
    const step = Object.assign(measurements.scenarios[0]!.steps[at]!, { requests, failed });
    if (failed > 0) step.errors.set('server_error', failed);
    if (ms !== undefined) step.responseUs.record(ms * 1_000, requests);
  });
  measurements.scenarios[0]!.succeeded = 4;
  const result = new StandaloneResult(plan, { id: 'run', planHash: '' });
  const books = { ...zeroCounts(), fired: 4, answered: 4 };
  for (const number of [0, 1, 2, 3])
    result.add(intervalToJson({ number, final: number === 3, books, inFlight: 0, measurements }));
  return result.reportInput({ state: 'finished', ended: 'completed', endMs: 4_000 });
}

/** The target refuses every fourth socket. */
const refusing = (...thresholds: readonly string[]): ReportInput =>
  inputOf(planOf(textOf(chat, thresholds)), [
    [4, 1, 200],
    [3, 0],
    [3, 0, 1],
    [3, 0, 1],
  ]);

describe('messages', () => {
  it.each(['', ', from: 1s, to: 3s'])('do not let a limit on failures pass%s', (window) => {
    const report = buildReport(refusing(`failedRequests, expect: share < 10%${window}`));
    expect(report.thresholds).toMatchObject([
      { passed: false, actual: expect.closeTo(1 / 13) as number, undiluted: { only: 'requests', actual: 0.25 } },
    ]);
    expect([caveatOf(report.thresholds![0]!), report.warnings]).toEqual([
      'because it is 25 % for requests alone',
      undefined,
    ]);
  });

  it('let it pass in a run of an earlier release, which keeps its outcome', () => {
    const input = refusing('failedRequests, expect: share < 10%');
    expect(exitCodeOf(buildReport({ ...input, run: { ...input.run, rules: 5 } }))).toBe(0);
  });

  it.each([
    ['requests, outcome: succeeded, expect: share > 90%', 12 / 13, 0.75],
    ['requests, expect: count > 20', 52, 16],
    ['responseTime, expect: p50 < 100ms', 1, 200],
  ])('dilute %s, unless it has only', (threshold, diluted, alone) => {
    const { thresholds, warnings } = buildReport(refusing(threshold, `${threshold}, only: requests`));
    expect(thresholds).toMatchObject([
      { passed: true, actual: expect.closeTo(diluted) as number, undiluted: { only: 'requests', actual: alone } },
      { passed: false, actual: alone },
    ]);
    expect(warnings![0]).toMatch(/^messages count as requests in .* for requests alone; add "only: requests"/);
  });

  it('cause no warning if each class meets a limit, or if only the requests reach a minimum', () => {
    const report = buildReport(refusing('failedRequests, expect: share < 30%', 'requests, expect: count >= 16'));
    expect([report.warnings, report.thresholds!.filter(({ undiluted }) => undiluted)]).toEqual([undefined, []]);
  });

  it('stay in the totals, but hide no refusals in a report, the live figures, the history or a capacity search', () => {
    const input = refusing('failedRequests, expect: share < 30%');
    const report = resultShape.parse(JSON.parse(JSON.stringify(buildReport(input))));
    const only = { requests: { requests: 16, failedRequests: 4 }, sends: { requests: 12 }, receives: { requests: 24 } };
    for (const { totals } of [report, ...report.regions]) expect(totals).toMatchObject({ requests: 52, only });
    expect(exitCodeOf(report)).toBe(0);
    expect(headlineOf(report).reason).toMatch(/^4 of 16 requests failed \(25.0 %\)/);
    expect(keyFigures(report)[2]).toMatchObject({ label: 'Failed requests', value: '25.0 %' });
    expect(timeNotes(report).join()).toContain('Requests alone: p50 200 ms');
    const refused = { only: 'requests', attempts: 16, failed: 4 };
    expect(worstFailures(recentFigures(input.timeline.run, 4)!)).toEqual(refused);
    expect(summarize(report, 'key', '')).toMatchObject({ attempts: 52, undiluted: refused });
    expect(failuresIn(report.timeline!, 0.1)?.text).toBe('25.0 % of the requests failed');
  });

  it('are selected in a baseline and by each', () => {
    const report = buildReport(refusing('responseTime, expect: max < 1s, only: receives, each: step'));
    expect(report.thresholds!.map(({ condition }) => condition!.step)).toEqual(['a', 'b']);
    const written = [
      'failedRequests, only: requests, expect: share <= baseline',
      'responseTime, only: receives, expect: max <= baseline',
    ];
    const values = planOf(textOf(chat, written)).baselineThresholds!.map((each) => baselineValue(each, report));
    expect(values).toMatchObject([{ value: 0.25 }, { value: 1 }]);
  });
});

it.each(['send', 'receive', 'call'] as const)('requests hide no failures of a %s either', (kind) => {
  const plan = {
    scenarios: [
      {
        name: 's',
        steps: [
          { name: 'a', kind: 'grpc' },
          { name: 'b', kind },
        ],
      },
    ],
  };
  const measurements = createMeasurements(plan);
  Object.assign(measurements.scenarios[0]!.steps[0]!, { requests: 98 });
  Object.assign(measurements.scenarios[0]!.steps[1]!, { requests: 2, failed: 1 });
  const share = { metric: 'failedRequests', statistic: 'share', operator: '<', limit: 0.1 } as const;
  const judged = { ...plan, thresholds: [share, { ...share, only: `${kind}s` as const }] };
  const samples = samplesOf(judged, [{ region: 'eu', measurements }]);
  expect(judgeThresholds(judged, samples, { durationMs: 1_000, settled: true })).toMatchObject([
    { report: { actual: 0.01, undiluted: { only: `${kind}s`, actual: 0.5 } } },
    { report: { actual: 0.5, passed: false } },
  ]);
});

const warmUp = `scenarios:
  - name: warm-up
    measured: false
    load: { model: rps, target: 3, duration: 1s }
    steps: [{ request: { method: GET, path: / }, record: { reads: '100' } }]
  - name: test
    load: { model: rps, target: 3, duration: 1s, after: 2s }
    steps: [{ request: { method: GET, path: / }, record: { reads: '10' } }]`;

describe('a warm-up', () => {
  let run: SimulatedRun;
  beforeAll(() => {
    const thresholds = ['reads, expect: mean > 20', 'reads, expect: mean < 20, only: measured'];
    run = runAgainst({ responseMs: () => 5 }, planOf(textOf(warmUp, thresholds)));
  });

  it('stays in a metric, which also has its figures without it', () => {
    const report = resultShape.parse(run.report());
    for (const { metrics } of [report, ...report.regions])
      expect(metrics).toMatchObject([{ mean: 55, onlyMeasured: { count: 3, mean: 10 } }]);
    expect(metricLines(report)[1]).toMatch(/^reads \(only measured\): mean 10,/);
    expect(report.thresholds).toMatchObject([{ undiluted: { only: 'measured', actual: 10 } }, { actual: 10 }]);
    expect(headlineOf(report).tone).toBe('warning');
  });

  it('is left out of baselines and comparisons, unless the earlier result cannot leave it out', () => {
    const report = run.report();
    const older = { ...report, metrics: report.metrics!.map(({ onlyMeasured: _alone, ...rest }) => rest) };
    expect([report, older].map((before) => compareRuns(before, report).metrics![1])).toMatchObject([
      { statistic: 'p95', before: 10, after: 10 },
      { before: 100, after: 100 },
    ]);
    const [threshold] = planOf(textOf(warmUp, ['reads, only: measured, expect: mean <= baseline'])).baselineThresholds!;
    expect([report, older].map((each) => baselineValue(threshold!, each))).toMatchObject([
      { value: 10 },
      'the baseline has not measured this',
    ]);
  });
});

it.each([
  ['iterations, expect: count > 1, only: requests', 'applies only to requests', chat],
  ['requests, expect: count > 1, only: measured', 'applies only to your own metrics', chat],
  ['requests, expect: count > 1, only: calls', 'covers no calls', chat],
  ['requests, expect: count > 1, only: requests, step: a', 'covers no requests', chat],
  ['requests, expect: count > 1, only: receives, status: 200', 'have no status', chat],
  ['responseTime, expect: p95 < 1s, only: sends', 'have no time', chat],
  ['reads, expect: max < 1, only: measured, scenario: warm-up', 'nothing to judge', warmUp],
])('the threshold on %s is refused', (threshold, problem, rest) => {
  expect(problemsOf(textOf(rest, [threshold]))).toEqual([expect.stringContaining(problem)]);
});
