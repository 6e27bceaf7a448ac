import { describe, expect, it } from 'vitest';
import { compareRuns } from '../../../../node/src/load/judge/compare/compare.ts';
import { baselineValue, limitFrom } from '../../../../node/src/load/judge/baseline/values.ts';
import type { Plan } from '../../../../node/src/load/plan/plan.ts';
import type { RunReport } from '../../../../node/src/load/result/schema/report.ts';
import { resultShape } from '../../../../node/src/load/result/schema/result-shape.ts';
import { renderMetrics } from '../../../../node/src/report/metrics/prometheus.ts';
import { runAgainst } from '../generator/simulated-site.ts';
import { planOf } from '../plan/a-plan.ts';
import { metricsText, runWithMetrics } from './metrics-sample.ts';
import { exitCodeOf } from '../../../../node/src/load/judge/exit-code.ts';

const run = runWithMetrics();
const report = run.report();

const oneIteration = (steps: string, metrics = ''): Plan =>
  planOf(`version: '1.0'
config: { baseUrl: 'https://127.0.0.1', duration: 1s }
load: { model: rps, target: 1 }
metrics: { ${metrics} }
scenarios: [{ name: a, steps: [${steps}] }]`);
const get = 'request: { method: GET, path: / }';

describe('the result', () => {
  it('has what the site sent, for each type', () => {
    const reason = expect.stringContaining('response.json.absent') as string;
    expect(resultShape.parse(JSON.parse(JSON.stringify(report))).metrics).toMatchObject([
      { name: 'hit', count: 100, mean: 0.75 },
      { name: 'tokens', count: 90, sum: 270, perSecond: 27 },
      { name: 'wait', min: 1, mean: 50.5, p95: 95, max: 100 },
      { name: 'balance', min: -49, p50: 0, p99: 49, sum: 50 },
      { name: 'pool', count: 20, max: 20, last: 1 },
      { name: 'visits', sum: 100, perSecond: 10 },
      { name: 'broken', count: 0, notRecorded: { count: 100, reason } },
      { name: 'serverTiming.db', type: 'time', count: 100, max: 0.25 },
    ]);
    const third = { wait: { min: 21, max: 30 }, 'serverTiming.db': { count: 10, sum: 2.5 } };
    expect(report.timeline![2]!.metrics).toMatchObject({ ...third, pool: { mean: 18 }, visits: { sum: 10 } });
    expect(report.scenarios[0]!.steps[0]!.timeline![2]!.metrics).toMatchObject(third);
  });

  it('counts a scenario that is not measured in its own rows only', () => {
    expect(report.totals).toMatchObject({ requests: 100, failedRequests: 10, iterations: 100, requestsPerSecond: 10 });
    expect(report.regions[0]!.totals!.response.max).toBeLessThan(100);
    expect(report.timeline!.reduce((sum, { requests }) => sum + requests, 0)).toBe(100);
    expect(report.scenarios[1]).toMatchObject({ measured: false, totals: { requests: 20 } });
  });

  it('does not record a value again that a later response lacks', () => {
    const keys = "repeat: { times: 3 }, extract: [{ type: regex, name: n, regex: '\\d+' }], record: { m: n }";
    const bodies = ['7', 'none', '7'];
    const site = { responseMs: () => 1, answer: () => ({ status: 200, body: bodies.shift()! }) };
    const { metrics } = runAgainst(site, oneIteration(`{ ${get}, ${keys} }`, 'm: { type: count }')).report();
    expect(metrics).toMatchObject([{ sum: 14, notRecorded: { count: 1 } }]);
  });

  it.each([
    ['time', 'duration("1.5s")', { sum: 1_500 }],
    ['count', 'true', { sum: 1 }],
    ['count', '-1', { notRecorded: { reason: 'its value is not a number of 0 or more' } }],
    ['value', '""', { notRecorded: { reason: 'its value is not a number' } }],
    ['value', '1e16', { notRecorded: { reason: 'its value has more than 15 digits' } }],
  ])('takes for a %s the value %s', (type, value, expected) => {
    const plan = oneIteration(`${get}, record: { m: '${value}' }`, `m: { type: ${type} }`);
    expect(runAgainst({ responseMs: () => 1 }, plan).report().metrics).toMatchObject([expected]);
  });
});

describe('thresholds', () => {
  it.each([
    [2, 'response.json.n', 0],
    [3, 'response.json.n', 99],
    [100, 'has(response.json.n) ? response.json.n : null', 0],
  ])('with %i of 200 values missing from %s give exit code %i', (missing, value, code) => {
    const plan = planOf(`config: { baseUrl: 'https://127.0.0.1', duration: 2s }
load: { model: rps, target: 100 }
metrics: { m: { type: value } }
scenarios: [{ name: a, steps: [{ ${get}, record: { m: '${value}' } }] }]
thresholds: [{ metric: m, expect: max < 5 }]`);
    let count = 0;
    const answer = () => ({ status: 200, body: count++ < missing ? '{"x":1}' : '{"n":1}' });
    const result = runAgainst({ responseMs: () => 1, answer }, plan).report();
    expect(exitCodeOf(result)).toBe(code);
    expect(result.thresholds![0]!.missing?.startsWith('3 of 200 could not be recorded')).toBe(code ? true : undefined);
  });

  it('judge the values that their filters and windows choose', () => {
    const cases = [
      ['hit, expect: share > 90%', 0.75, false],
      ['tokens, expect: sum >= 270, region: local', 270, true],
      ['tokens, expect: count > 0, region: elsewhere', null, false],
      ['tokens, expect: perSecond >= 27', 27, true],
      ['tokens, expect: perSecond > 27, from: 2s, to: 15s', 27, false],
      ['visits, expect: count > 1, step: order', null, false],
      ['wait, expect: p50 < 1s, from: 2s, to: 4s, each: step', 30, true],
      ['balance, expect: min > -49.5, scenario: buy', -49, true],
      ['pool, expect: last < 5, to: 5s', 16, false],
      ['broken, expect: max < 1', null, false],
      ['serverTiming.db, expect: max < 0.3ms', 0.25, true],
      ['serverTiming.db, expect: min < 1s, scenario: watch', 800, true],
      ['requests, expect: perSecond > 0, each: step', 10, true],
      ['iterations, expect: count > 0', 100, true],
      ['requests, expect: count > 0, scenario: watch', 20, true],
    ] as const;
    const { thresholds } = runWithMetrics(planOf(metricsText(...cases.map(([text]) => text)))).report();
    expect(thresholds!.map(({ actual, passed }, at) => [cases[at]?.[0], actual, passed])).toEqual(cases);
  });

  it('stop a run', () => {
    expect(runWithMetrics(planOf(metricsText('wait, expect: max < 65ms, abortOnFail: true'))).stopMs).toBe(7_000);
  });

  it.each([
    ['hit, expect: share > baseline - 5%', 0.7],
    ['tokens, expect: perSecond > baseline - 10%, step: order', 24.3],
    ['balance, expect: min > baseline - 10%, scenario: buy', -53.9],
    ['pool, expect: last < baseline + 2, region: local', 3],
    ['serverTiming.db, expect: p99.9 < baseline + 10%', 0.275],
    ['requests, expect: count >= baseline', 100],
    ['broken, expect: max < baseline', 'the baseline has not measured this'],
  ])('take their limit from a baseline: %s', (text, limit) => {
    const threshold = planOf(metricsText(text)).baselineThresholds![0]!;
    const found = baselineValue(threshold, report);
    expect(typeof found === 'string' ? found : limitFrom(threshold, found.value)).toBe(limit);
  });
});

it('a comparison judges a metric in the direction of its thresholds, and otherwise only shows the change', () => {
  const changed = (...thresholds: string[]): RunReport =>
    runWithMetrics(planOf(metricsText(...thresholds)), { missEvery: 1, dbMs: 5 }).report();
  const { outcome, metrics, steps } = compareRuns(report, changed());
  expect([outcome, steps.length]).toEqual(['unclear', 1]);
  expect(metrics![0]).toMatchObject({ name: 'hit', change: -0.75, judgement: null });
  expect(compareRuns(report, changed('hit, expect: share > 50%')).outcome).toBe('worse');
  expect(compareRuns(report, changed('hit, expect: share < 50%')).outcome).toBe('better');
  expect(compareRuns(report, changed('serverTiming.db, expect: max < 1s')).outcome).toBe('worse');
  expect(compareRuns(report, changed('tokens, expect: count > 1')).outcome).toBe('unclear');
});

it('/metrics agrees with the result', async () => {
  const { text } = await renderMetrics(report, null, { measured: run.reportInput() });
  const lines = text.replaceAll(/run_id="run",tenant="",|,region="local",scenario="buy"/g, '').split('\n');
  for (const line of [
    'tutti_custom_counter_total{metric="tokens",step="order"} 270',
    'tutti_custom_counter_total{metric="visits",step=""} 100',
    'tutti_custom_share_total{metric="hit",step="order",value="false"} 25',
    'tutti_custom_gauge{metric="pool"} 1',
    'tutti_custom_value{metric="balance",quantile="0"} -49',
    'tutti_custom_not_recorded_total{metric="broken"} 100',
    'tutti_custom_time_seconds_bucket{metric="wait",step="order",le="0.05"} 50',
    'tutti_server_timing_seconds_sum{metric="db",step="order"} 0.025',
  ])
    expect(lines).toContain(line);
});
