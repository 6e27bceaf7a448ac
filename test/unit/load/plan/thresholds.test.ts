import { describe, expect, it } from 'vitest';
import { parsePlan } from '../../../../node/src/load/plan/parse.ts';
import { describeThreshold, type Threshold } from '../../../../node/src/load/plan/thresholds.ts';

const planWith = (threshold: string): string => `version: "1.0"
config: { baseUrl: http://127.0.0.1:8080, duration: 10m }
load: { model: rps, target: 50 }
scenarios:
  - name: buy
    steps:
      - { name: Log in, request: { method: GET, path: /login } }
      - request: { method: GET, path: /cart }
  - name: browse
    steps: [{ name: list, request: { method: GET, path: / } }]
thresholds: [${threshold}]
`;

function thresholdOf(text: string): Threshold {
  const parsed = parsePlan(planWith(text));
  if (!parsed.ok) throw new Error(JSON.stringify(parsed.problems));
  return parsed.plan.thresholds![0]!;
}

function problemsOf(text: string): readonly string[] {
  const parsed = parsePlan(planWith(text));
  return parsed.ok
    ? []
    : parsed.problems.map(({ field, message }) => `${field.replace('thresholds[0].', '')}: ${message}`);
}

describe('a threshold', () => {
  it('has only what the plan uses, in base units', () => {
    expect(thresholdOf('{ metric: responseTime, expect: p95 < 1.5s }')).toEqual({
      metric: 'responseTime',
      statistic: 'p95',
      operator: '<',
      limit: 1_500,
    });
    const full =
      '{ metric: responseTime, expect: mean <= 500ms, step: Log in, region: eu, from: 1m, to: 5m, abortOnFail: true }';
    expect(thresholdOf(full)).toEqual({
      metric: 'responseTime',
      statistic: 'mean',
      operator: '<=',
      limit: 500,
      step: 'Log in',
      region: 'eu',
      fromMs: 60_000,
      toMs: 300_000,
      abortOnFail: true,
    });
    expect(parsePlan(planWith(''))).toMatchObject({
      ok: true,
      plan: expect.not.objectContaining({ thresholds: [] }) as object,
    });
  });

  it.each([
    ['{ metric: responseTime, expect: "p(95)<500ms" }', 'responseTime p95 < 500ms'],
    ['{ metric: iterationDuration, expect: p99.9 < 1m, scenario: buy }', 'iterationDuration p99.9 < 1m (scenario buy)'],
    ['{ metric: failedRequests, expect: share < 7 % }', 'failedRequests share < 7%'],
    ['{ metric: failedIterations, expect: share < 0.001 }', 'failedIterations share < 0.1%'],
    [
      '{ metric: requests, status: 5xx, expect: count <= 0, step: Step 2 }',
      'requests count <= 0 (status 500-599, step Step 2)',
    ],
    [
      '{ metric: requests, error: timeout_error, expect: share < 1%, to: 5m }',
      'requests share < 1% (timeout_error, to 5m)',
    ],
    ['{ metric: responseTime, outcome: failed, expect: max < 1s }', 'responseTime max < 1s (outcome failed)'],
    ['{ metric: firstByte, step: list, expect: p95 < 100ms }', 'firstByte p95 < 100ms (step list)'],
    ['{ metric: iterations, expect: perSecond >= 49.5, from: 1m }', 'iterations perSecond >= 49.5 (from 1m)'],
  ])('is described in the words of the plan: %s', (written, text) => {
    expect(describeThreshold(thresholdOf(written))).toBe(text);
  });

  it.each([
    ['{ metric: tls, outcome: failed, expect: p95 < 1s }', /^outcome: applies only to .*"metric: responseTime"/],
    ['{ metric: responseTime, error: timeout_error, expect: p95 < 1s }', /^error: .*write "outcome: failed"/],
    [
      '{ metric: serviceTime, status: 200, outcome: failed, expect: p95 < 1s }',
      /^outcome: cannot be combined with status/,
    ],
    ['{ metric: download, expect: count < 1 }', /^expect: download has no count; use mean/],
    ['{ metric: responseTime, expect: p95 < 500 }', /^expect: "500" has no unit; write 500ms or 500s/],
    ['{ metric: responseTime, expect: p95 }', /^expect: "p95" is not a condition; write .*p95 < 500ms/],
    ['{ metric: requests, expect: count == 0 }', /^expect: "count == 0" is not a condition; .*with <, <=, > or >=/],
    ['{ metric: responseTime, expect: typical < 1s }', /^expect: "typical" is not known; write p50.*mean/],
    ['{ metric: responseTime, expect: p100 < 1s }', /^expect: "p100" is not known/],
    ['{ metric: responseTime, expect: share < 1% }', /^expect: responseTime has no share; use mean, min, max/],
    ['{ metric: requests, expect: p95 < 1s }', /^expect: requests has no p95; use count, share or perSecond/],
    [
      '{ metric: requests, expect: share < 1% }',
      /^expect: the share of all requests is always 100%; use failedRequests/,
    ],
    ['{ metric: failedRequests, expect: share < 2 }', /^expect: "2" is not a share; write, for example, 1%/],
    ['{ metric: failedRequests, expect: count < 1% }', /^expect: "1%" is not a number/],
    ['{ metric: responseTimes, expect: p95 < 1s }', /^metric: no metric is named.*did you mean "responseTime"/],
    ['{ metric: failedRequests, status: 500, expect: count < 1 }', /^status: applies only to requests/],
    [
      '{ metric: requests, status: 500, error: server_error, expect: count < 1 }',
      /^error: cannot be combined with status/,
    ],
    ['{ metric: iterations, step: list, expect: count > 1 }', /^step: has no effect on iterations; use scenario/],
    [
      '{ metric: responseTime, step: log in, expect: p95 < 1s }',
      /^step: no step is named "log in"; did you mean "Log in"/,
    ],
    ['{ metric: responseTime, scenario: browse, step: Log in, expect: p95 < 1s }', /^step: no step is named "Log in"/],
    ['{ metric: responseTime, scenario: b, expect: p95 < 1s }', /^scenario: no scenario is named "b"/],
    ['{ metric: responseTime, expect: p95 < 1s, from: 500ms }', /^from: is not a whole number of seconds/],
    ['{ metric: responseTime, expect: p95 < 1s, from: 10m }', /^from: is after the end of the plan \(10m\)/],
    ['{ metric: responseTime, expect: p95 < 1s, to: 11m }', /^to: is after the end of the plan/],
    ['{ metric: responseTime, expect: p95 < 1s, from: 2m, to: 1m }', /^to: must be later than from/],
    ['{ metric: iterations, expect: count > 100, abortOnFail: true }', /^abortOnFail: cannot stop the run, .*add "to"/],
  ])('is refused with a remedy: %s', (written, message) => {
    expect(problemsOf(written)).toEqual([expect.stringMatching(message)]);
  });
});
