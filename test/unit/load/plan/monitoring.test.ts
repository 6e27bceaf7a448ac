import { expect, it } from 'vitest';
import { fromStoredPlan, toStoredPlan } from '../../../../node/src/load/plan/shape/stored-plan.ts';
import { parsePlan } from '../../../../node/src/load/plan/parse.ts';
import { secretsIn, withSecrets } from '../../../../node/src/load/plan/secrets.ts';
import { selectScenarios } from '../../../../node/src/load/plan/select/select-scenarios.ts';
import { planShape } from '../../../../node/src/load/plan/shape/plan-shape.ts';
import { partsOf } from '../../../../node/src/load/run/monitoring/promql.ts';
import { maskPlan } from '../../../../node/src/load/secrets/mask-plan.ts';
import { minimal, planOf, refusalsOf } from './a-plan.ts';

const prometheus = "{ prometheus: 'http://prometheus:9090' }";
const textOf = (monitoring: string | null, metrics: string | null = 'cpu: { query: up }', threshold?: string): string =>
  [
    minimal,
    monitoring && `monitoring: ${monitoring}`,
    metrics && `metrics: { ${metrics} }`,
    threshold && `thresholds: [{ ${threshold} }]`,
  ].join('\n');
const judging = (keys: string): string => textOf(prometheus, undefined, `metric: cpu, ${keys}`);

it.each([
  ['needs a source', textOf(null)],
  ['has no effect; add a metric', textOf(prometheus, 'hits: { type: count }')],
  ['or a "query"', textOf(null, 'cpu: {}')],
  ['must be gauge', textOf(prometheus, 'cpu: { query: up, type: count }')],
  ['write "prometheus" or "googleProject"', textOf('{ cloudRun: shop }', null)],
  ['cannot be combined with prometheus', textOf("{ prometheus: 'http://a', googleProject: my-project }")],
  ['needs "googleProject"', textOf("{ prometheus: 'http://a', cloudSql: orders }")],
  ["machine's own credentials", textOf('{ googleProject: my-project, auth: { type: bearer, token: a } }')],
  ["machine's own credentials", textOf('{ googleProject: my-project, headers: { X-Scope-OrgID: a } }')],
  [
    'cannot be combined with auth',
    textOf("{ prometheus: 'http://a', auth: { type: bearer, token: a }, headers: { authorization: b } }"),
  ],
  ['is not valid', textOf("{ prometheus: 'http://a', headers: { 'X Tenant': a } }")],
  ['${tenant}', textOf("{ prometheus: 'http://a', headers: { X-Tenant: '${tenant}' } }")],
  ['no effect without "cloudRun"', textOf('{ googleProject: my-project, cloudRunRegion: us-east1 }')],
  ['is not a region', textOf('{ googleProject: my-project, cloudRun: a, cloudRunRegion: us-east1-b }')],
  ['is not the id of a project', textOf('{ googleProject: my-project/../other }')],
  ['without its project', textOf("{ googleProject: my-project, cloudSql: 'my-project:us-central1:orders' }")],
  ['remove /api/v1', textOf("{ prometheus: 'http://a/api/v1/query' }")],
  ['does not start with http', textOf('{ prometheus: "prometheus:9090" }')],
  ['contains a user name or password', textOf("{ prometheus: 'http://me:secret@a' }")],
  ['is not a name for a metric', textOf(prometheus, 'cloudRun.cpu: { query: up }')],
  ['replaces the built-in one', textOf('{ googleProject: my-project, cloudRun: a }', 'cloudRun.cpu: { type: gauge }')],
  [
    'did you mean "cloudRun.cpu"?',
    textOf('{ googleProject: my-project, cloudRun: a }', null, 'metric: cloudrun.cpu, expect: max < 1'),
  ],
  [
    'gets its values from its query',
    textOf(prometheus).replace('- request:', '- record: { cpu: 1 }\n        request:'),
  ],
  ['is read only after the load', judging('expect: max < 1, abortOnFail: true')],
  ['choose its series in the query', judging('expect: max < 1, scenario: look')],
  ['choose its series in the query', judging('expect: max < 1, each: region')],
  ['a gauge has no p95', judging('expect: p95 < 1')],
  ['after the end of the plan', judging('expect: max < 1, from: 1m')],
  ['${job}', textOf(prometheus, `cpu: { query: 'up{job="\${job}"}' }`)],
])('refuses a plan and says: %s', (words, text) => {
  expect(parsePlan(text)).toMatchObject({ problems: [{ message: expect.stringContaining(words) as string }] });
});

it('leaves a plan without monitoring as it was', () => {
  expect(planOf(textOf(null, 'pool: { type: gauge }'))).not.toHaveProperty('monitoring');
});

it('makes a query a gauge that no step has to record, also for one scenario alone', () => {
  const text = judging('expect: max < 0.8').replace(
    'scenarios:',
    'scenarios:\n  - { name: other, steps: [request: { path: / }] }',
  );
  const plan = planOf(text);
  expect(plan).toMatchObject({
    metrics: [{ name: 'cpu', type: 'gauge' }],
    thresholds: [{ type: 'gauge', limit: 0.8 }],
  });
  expect(refusalsOf(text)).toEqual([]);
  const { monitoring, thresholds } = planOf(selectScenarios(text, plan, ['look'], true));
  expect({ monitoring, thresholds }).toEqual({ monitoring: plan.monitoring, thresholds: plan.thresholds });
});

it('fills in variables, leaves secrets to the nodes, and masks credentials', () => {
  const auth = "{ type: basic, user: 007, password: 'hunter22$${x}${secret.pass}' }";
  const text = `${textOf(`{ prometheus: '\${env.PROM}/\${job}', auth: ${auth} }`, `cpu: { query: 'up{job="\${job}"}' }`)}\nvariables: { job: shop }`;
  const plan = planOf(text);
  expect(plan.monitoring).toMatchObject({
    prometheus: '${env.PROM}/shop',
    auth: { user: '007' },
    queries: [{ query: 'up{job="shop"}' }],
  });
  expect(secretsIn(plan)).toEqual(['env.PROM', 'secret.pass']);
  expect(withSecrets(Object.values(plan.monitoring!.auth!).at(-1)!, { 'secret.pass': '!' })).toBe('hunter22${x}!');
  expect(fromStoredPlan(planShape.parse(toStoredPlan(plan)))).toEqual(plan);
  expect(maskPlan(text)).not.toContain('hunter22');
});

it.each([
  [prometheus, undefined, 105_000],
  ['{ googleProject: my-project, cloudRun: shop }', 'cloudRun.cpu: { query: up }', 180_000],
  ['{ googleProject: my-project, cloudRun: shop, cloudSql: orders }', null, 225_000],
  ['{ googleProject: my-project, cloudRun: shop }', undefined, 300_000],
  ['{ googleProject: my-project, delay: 10s }', undefined, 10_000],
])('waits as long as %s needs', (monitoring, metrics, delayMs) => {
  expect(planOf(textOf(monitoring, metrics)).monitoring!.delayMs).toBe(delayMs);
});

it('leaves the secrets in headers to the nodes, and masks the other values', () => {
  const headers = "{ X-Scope-OrgID: 007, X-Team: 'blue-${job}', X-Key: '${secret.key}/${env.PART}' }";
  const text = `${textOf(`{ prometheus: 'http://a', headers: ${headers} }`)}\nvariables: { job: shop }`;
  const plan = planOf(text);
  expect(plan.monitoring!.headers!.map(({ value }) => value)).toEqual([
    '007',
    'blue-shop',
    '${secret.key}/${env.PART}',
  ]);
  expect(secretsIn(plan)).toEqual(['secret.key', 'env.PART']);
  expect(fromStoredPlan(planShape.parse(toStoredPlan(plan)))).toEqual(plan);
  expect(maskPlan(text)).not.toMatch(/007|blue/);
});

it('selects the region of Cloud Run, and none of Cloud SQL', () => {
  const keys = '{ googleProject: my-project, cloudRun: shop, cloudRunRegion: us-east1, cloudSql: orders }';
  const { queries } = planOf(textOf(keys, null)).monitoring!;
  const inRegion = queries.filter(({ query }) => query.includes('location="us-east1"'));
  expect(inRegion.map(({ name }) => name.split('.')[0])).toEqual(Array(4).fill('cloudRun'));
});

it('lets a plan replace one query of a preset', () => {
  const { metrics, monitoring } = planOf(
    textOf('{ googleProject: my-project, cloudRun: shop }', 'cloudRun.cpu: { query: up }'),
  );
  expect(metrics!.map(({ name }) => name).sort()).toEqual(
    ['coldStarts', 'cpu', 'instances', 'memory'].map((name) => `cloudRun.${name}`),
  );
  expect(monitoring!.queries.filter(({ query }) => query === 'up')).toEqual([{ name: 'cloudRun.cpu', query: 'up' }]);
});

it.each(['a"} or secret{b="', 'back\\slash', '$& {}', 'line\nbreak'])(
  'keeps the name %j text in the queries',
  (name) => {
    const { queries } = planOf(
      textOf(JSON.stringify({ googleProject: 'my-project', cloudRun: name }), null),
    ).monitoring!;
    for (const { query } of queries)
      expect(partsOf(query).selectors).toEqual([expect.stringContaining(`service_name=${JSON.stringify(name)}}`)]);
  },
);

it.each([
  ['sum by (job) (rate(a_total{job="x[9h]"}[1m30s])) / b', ['a_total{job="x[9h]"}', 'b'], 90_000],
  ['max_over_time(rate(a[15s])[5m:10s] offset 1m)', ['a'], 300_000],
  ['vector(1)', [], 0],
  ['sum(a) default 0', [], 0],
])('finds what %s reads', (query, selectors, windowMs) => {
  expect(partsOf(query)).toMatchObject({ selectors, windowMs });
});
