import { expect, it } from 'vitest';
import { selectScenarios } from '../../../../node/src/load/plan/select/select-scenarios.ts';
import { planWarnings } from '../../../../node/src/load/validate/warnings/plan-warnings.ts';
import { parsePlan } from '../../../../node/src/load/plan/parse.ts';
import { planShape } from '../../../../node/src/load/plan/shape/plan-shape.ts';
import { fromStoredPlan, toStoredPlan } from '../../../../node/src/load/plan/shape/stored-plan.ts';
import { maskPlan } from '../../../../node/src/load/secrets/mask-plan.ts';
import { metricsText } from '../result/metrics-sample.ts';
import { planOf, refusalsOf } from './a-plan.ts';

const withStep = (step: string): string => metricsText().replace('record: { visits: 1 }', `{ ${step} }`);
const withMetrics = (...names: string[]): string =>
  metricsText().replace('metrics:\n', `metrics:\n${names.map((name) => `  ${name}: { type: count }\n`).join('')}`);
const get = 'request: { method: GET, path: / }';

it.each([
  ['the name of a built-in metric', withMetrics('requests')],
  ['is a reserved word', withMetrics('constructor')],
  ['is not a name for a metric', withMetrics('serverTiming.db')],
  ['more than 50 metrics', withMetrics(...Array.from({ length: 44 }, (_, at) => `m${at}`))],
  ['did you mean "visits"?', withStep('record: { vists: 1 }')],
  ['must be true or false for a share', withStep('record: { hit: 1 }')],
  ['there is no response here', withStep('record: { visits: response.status }')],
  ['has no effect beside "record"', withStep('record: { visits: 1 }, timeout: 1s')],
  ['add "record" or "fail"', withStep('websocket: { path: /, onMessage: [when: "true"] }')],
  ['needs a conversation', withStep(`${get}, stream: { format: sse, onMessage: [fail: gone] }`)],
  [
    'looks at the body',
    withStep(`${get}, stream: { format: sse }, steps: [receive: {}], record: { visits: response.json.n }`),
  ],
  ['leaves nothing to measure', metricsText().replace('name: buy', 'name: buy\n    measured: false')],
  ['did you mean "tokens"?', metricsText('tokns, expect: count > 1')],
  ['a gauge has no p95; use last, mean, min or max', metricsText('pool, expect: p95 < 1')],
  ['"5" has no unit', metricsText('wait, expect: p95 < 5')],
  ['"5ms" is not a number', metricsText('balance, expect: p95 < 5ms')],
  ['let "record" choose the responses', metricsText('wait, expect: p95 < 5ms, status: 200')],
  ['name that scenario too', metricsText('requests, expect: count > 1, step: scrape')],
])('refuses a plan and says: %s', (words, text) => {
  expect(parsePlan(text)).toMatchObject({ problems: [{ message: expect.stringContaining(words) as string }] });
});

it('refuses a threshold on a metric that nothing records', () => {
  expect([refusalsOf(metricsText('pool, expect: max < 1')), refusalsOf(withMetrics('idle'))]).toEqual([[], []]);
  expect(
    refusalsOf(metricsText('idle, expect: count > 1').replace('metrics:\n', 'metrics:\n  idle: { type: count }\n')),
  ).toEqual([expect.stringContaining('no scenario records it')]);
  expect(refusalsOf(metricsText('pool, expect: max < 1, step: order'))).toEqual([
    expect.stringContaining('"order" does not record it'),
  ]);
});

it('stores the keys in the log, and masks their credentials', () => {
  const entry = `{ when: 'true', record: { hit: 'message.json.password == "hunter22"' }, fail: gone }`;
  const text = withStep(`websocket: { path: /, onMessage: [${entry}] }, steps: [record: { visits: 1 }]`);
  const plan = planOf(text);
  expect(fromStoredPlan(planShape.parse(toStoredPlan(plan)))).toEqual(plan);
  expect(maskPlan(text)).not.toContain('hunter22');
});

it.each([
  ['buy', 'hit'],
  ['watch', 'pool'],
])('--scenario %s keeps only the threshold on %s', (scenario, metric) => {
  const text = metricsText('hit, expect: share > 1%', 'pool, expect: max < 1');
  const selected = planOf(selectScenarios(text, planOf(text), [scenario], true));
  expect(selected.thresholds).toMatchObject([{ metric }]);
  expect(planWarnings(selected)).toEqual([]);
});
