import { describe, expect, it } from 'vitest';
import { applyOverrides, planFor, withRaisedLoad } from '../../../../node/src/load/editing.ts';
import { selectScenarios } from '../../../../node/src/load/plan/select/select-scenarios.ts';
import { templateExpressions } from '../../../../node/src/load/plan/steps.ts';
import { maskPlan } from '../../../../node/src/load/secrets/mask-plan.ts';
import { describePlan } from '../../../../node/src/load/validate/describe-plan.ts';
import { planOf, refusalsOf } from './a-plan.ts';

const usual = "splitBy: { instance: { header: X-Served-By }, tenant: '${account.tenant}' }";

const textOf = (config = usual, rest = ''): string => `config:
  baseUrl: http://shop.example
  duration: 10s
  ${config}
load: { model: rps, target: 1 }
variables: { stage: blue, apiToken: abc }
data:
  account: { rows: [{ name: ann, tenant: north, password: a, badge: b }, { name: bob, tenant: south, password: c, badge: d }] }
  spare: { rows: [{ id: 1 }] }
scenarios:
  - name: member
    steps:
      - name: log in
        request: { path: '/\${account.name}', headers: { X-Api-Key: '\${account.badge}' } }
        extract:
          - { type: jsonPath, name: role, jsonPath: $.role }
          - { type: cookie, name: visit, cookie: sid }
      - set: { copy: '\${visit}', term: '\${randomElement(["a", "b"])}' }
      - name: buy
        steps: [{ name: pay, request: { path: /pay }, extract: [{ type: jsonPath, name: last, jsonPath: $.id }] }]
  - name: guest
    steps:
      - { name: look, request: { path: / }, extract: [{ type: jsonPath, name: page, jsonPath: $.page }] }
      - { name: leave, request: { path: /bye } }
${rest}`;

const by = (value: string): string => textOf(`splitBy: { group: ${value} }`);
const judged = (...thresholds: readonly string[]): string =>
  textOf(usual, `thresholds: [${thresholds.map((each) => `{ ${each} }`).join(', ')}]`);
const ofTime = 'metric: responseTime, expect: p95 < 300ms';

describe('config.splitBy', () => {
  it('is stored with its headers in lower case, and only where a plan has it', () => {
    expect(planOf(textOf()).splits).toEqual([
      { name: 'instance', header: 'x-served-by' },
      { name: 'tenant', value: '${account.tenant}' },
    ]);
    expect(planOf(textOf('defaultSplits: false')).defaultSplits).toBe(false);
    expect(Object.keys(planOf(textOf('splitBy: {}\n  defaultSplits: true'))).join()).not.toMatch(/split/i);
  });

  it('gives no scenario a data set that it does not use', () => {
    expect(planOf(textOf()).scenarios.map(({ sets }) => sets)).toEqual([[0], undefined]);
  });

  it('adds its column to a set from the setup', () => {
    const setup = 'setup: [{ request: { path: / }, extract: [{ type: jsonPath, name: all, jsonPath: $.all }] }]';
    const { tables } = planOf(textOf(usual, setup).replace(/account: \{ rows.*/, 'account: { from: all }'));
    expect(tables!.find(({ from }) => from === 'all')!.columns).toContain('tenant');
  });

  it('stays a template, and keeps a variable that a figure uses too', () => {
    const text = textOf("splitBy: { size: '${rate}' }", 'profiles: { big: { rate: 5 } }\nprofile: big');
    const plan = planOf(applyOverrides(text.replace('target: 1', "target: '${rate}'"), { var: [['rate', '7']] }).text);
    expect(plan.splits).toEqual([{ name: 'size', value: '${rate}' }]);
    expect(plan.variables).toContainEqual(expect.objectContaining({ name: 'rate', text: '7' }));
  });

  it('has its expressions compiled before the run', () => {
    expect(templateExpressions(planOf(by("'${size(role)}'")))).toContain('size(role)');
  });

  it('is described, and readable in a shared plan', () => {
    const text = 'instance by the header x-served-by, tenant by ${account.tenant}';
    expect(describePlan(planOf(textOf()))).toContainEqual(['splits', text]);
    expect(maskPlan(textOf())).toContain(usual);
  });

  it.each([
    '${stage}',
    '${user}',
    '${role}',
    '${term}',
    '${account.tenant}/${role}',
    '${account["tenant"]}',
    '${has(vars.page) ? "guest" : role}',
  ])('accepts %s', (template) => {
    expect(refusalsOf(by(`'${template}'`))).toEqual([]);
  });

  it.each([
    ['X-Served-By', 'write { header: X-Served-By } for a header'],
    ["'${1 + 1}'", 'has no variable'],
    ['{ header: "X Served" }', 'is not the name of a header'],
    ['{ heder: X-Served-By }', 'expected { header: X-Served-By }'],
    ['5', 'expected { header: X-Served-By }, or a template'],
    ["'${rol}'", 'did you mean ${role}?'],
    ["'${account.tenent}'", 'did you mean account.tenant?'],
    ["'${spare.id}'", 'no request would have a value of group'],
    ["'${last}'", 'no request would have a value of group'],
    ["'${role} ${page}'", 'no request would have a value of group'],
    ["'${uuid}'", '${uuid} gives a new value each time'],
    ["'${timestamp / 1000}'", '${timestamp} gives a new value'],
    ["'${iteration % 2}'", '${iteration} gives a new value'],
    ["'${randomInt(1, 3)}'", 'compute one in a step with "set"'],
    ['\'${formatDate(now(), "HH")}\'', 'now() gives a new value'],
    ["'${secret.key}'", '${secret.key} counts as a secret'],
    ["'${env.STAGE}'", 'which --var can set'],
    ["'${apiToken}'", '${apiToken} counts as a secret'],
    ["'${sha256(account.password)}'", '${account.password} counts as a secret'],
    ["'${account.badge}'", '${account.badge} counts as a secret'],
    ["'${account}'", '${account.password} counts as a secret'],
    ["'${visit}'", '${visit} counts as a secret'],
    ["'${copy}'", '${copy} counts as a secret'],
    ...['Set-Cookie', 'Authorization', 'X-Api-Key', 'X-CSRF-Token'].map((name) => [
      `{ header: ${name} }`,
      'holds a credential',
    ]),
  ])('refuses the value %s', (value, advice) => {
    expect(refusalsOf(by(value))).toEqual([expect.stringContaining(advice)]);
  });

  it.each([
    ['splitBy: false', 'write "defaultSplits: false"'],
    ['splitBy: X-Served-By', 'write, for example, { instance: { header: X-Served-By } }'],
    ['splitBy: [X-Served-By]', 'write, for example, { instance: { header: X-Served-By } }'],
    ['splitBy: { header: X-Served-By }', 'give the split a name'],
    ['groupBy: { a: { header: A } }', 'did you mean "splitBy"?'],
    ['splitBy: { served-by: { header: A } }', 'use a letter followed by letters, digits and _'],
    [`splitBy: { ${'a'.repeat(41)}: { header: A } }`, 'is longer than 40 characters'],
    ['splitBy: { region: { header: A } }', 'every run is split by region already'],
    ['splitBy: { a: { header: X-Pod }, b: { header: x-pod } }', 'has the same header as "a"'],
    ['splitBy: { a: { header: A }, b: { header: B }, c: { header: C }, d: { header: D } }', 'has more than 3 names'],
  ])('refuses %s', (config, advice) => {
    expect(refusalsOf(textOf(config))).toEqual([expect.stringContaining(advice)]);
  });

  it('accepts the value of the last step within a loop', () => {
    expect(refusalsOf(by("'${last}'").replace('name: buy', 'repeat: { times: 2 }'))).toEqual([]);
  });

  it('allows 100 steps, and the default splits allow more', () => {
    const withSteps = (count: number, config: string): string =>
      textOf(config, Array.from({ length: count - 4 }, (_, at) => `      - request: { path: /${at} }`).join('\n'));
    expect([refusalsOf(withSteps(100, usual)), refusalsOf(withSteps(101, ''))]).toEqual([[], []]);
    expect(refusalsOf(withSteps(101, usual))).toEqual([
      expect.stringContaining('may have 100 steps, and this one has 101'),
    ]);
  });

  it.each([
    ['account.', `data: { account: ROWS }\nscenarios:\n  - name: a`],
    ['', `scenarios:\n  - name: a\n    dataFile: ROWS`],
  ])('refuses to name another row than the one that onStart has logged in with: %j', (prefix, data) => {
    const text = (config: string): string => `config: { baseUrl: 'http://shop.example', duration: 10s, ${config} }
load: { model: concurrent }
${data.replace('ROWS', '{ rows: [{ name: a, tenant: b }, { name: c, tenant: d }] }')}
    onStart: [{ request: { path: '/\${${prefix}name}' } }]
    steps: [{ request: { path: / } }]`;
    expect(refusalsOf(text(''))).toEqual([]);
    expect(refusalsOf(text(`splitBy: { tenant: '\${${prefix}tenant}' }`))).toEqual([
      expect.stringContaining('per: user'),
    ]);
  });

  it.each(['${account.tenant}', '${role}', '${has(vars.role) ? role : "none"}'])(
    'by %s is left out with its thresholds if the chosen scenarios lack its variables',
    (template) => {
      const text = judged(`${ofTime}, each: tenant`, `${ofTime}, each: instance`).replace(
        '${account.tenant}',
        template,
      );
      const selected = selectScenarios(text, planOf(text), ['guest'], true);
      expect(refusalsOf(selected)).toEqual([]);
      expect(planOf(selected)).toMatchObject({ splits: [{ name: 'instance' }], thresholds: [{ split: 'instance' }] });
      expect(planOf(selectScenarios(text, planOf(text), ['member'], true)).splits).toHaveLength(2);
    },
  );
});

describe('a threshold for each value of a split', () => {
  it('names the split in place of a part', () => {
    expect(planOf(judged(`${ofTime}, each: instance`)).thresholds).toEqual([
      { metric: 'responseTime', statistic: 'p95', operator: '<', limit: 300, split: 'instance' },
    ]);
  });

  it.each([
    `${ofTime}, scenario: member, step: pay, region: local, only: requests, abortOnFail: true`,
    'metric: responseTime, expect: mean < baseline + 10%',
    'metric: failedRequests, expect: share < 1%',
    'metric: failedRequests, expect: count < 5',
    'metric: requests, expect: count > 5',
  ])('may have %s', (keys) => {
    expect(refusalsOf(judged(`${keys}, each: tenant`))).toEqual([]);
  });

  it.each([
    ['metric: serviceTime, expect: p95 < 1s', 'a split has only responseTime, failedRequests, requests'],
    ['metric: requests, expect: perSecond > 5', 'a split has no perSecond'],
    ['metric: failedRequests, expect: share < baseline + 1%', 'only responseTime can refer to the baseline'],
    [`${ofTime}, status: 200`, 'cannot be combined with "each: tenant"'],
    [`${ofTime}, outcome: failed`, 'cannot be combined with "each: tenant"'],
    ['metric: requests, expect: count < 5, error: timeout_error', 'cannot be combined with "each: tenant"'],
    [`${ofTime}, from: 2s`, 'a split covers the whole run'],
    [`${ofTime}, to: 2s`, 'a split covers the whole run'],
    [`${ofTime}, step: buy`, 'names a group, which has no splits'],
  ])('may not have %s', (keys, advice) => {
    expect(refusalsOf(judged(`${keys}, each: tenant`))).toEqual([expect.stringContaining(advice)]);
  });

  it.each([
    ['steps', 'did you mean "step"?'],
    ['tenent', 'did you mean "tenant"?'],
    ['X-Served-By', 'did you mean "instance"?'],
    ['canary', 'write one of step, scenario, region, instance, tenant, or add the name to config'],
    ['server-address', 'a default split cannot decide a threshold'],
  ])('may not name %s', (name, advice) => {
    expect(refusalsOf(judged(`${ofTime}, each: ${name}`))).toEqual([expect.stringContaining(advice)]);
  });

  it('is accepted after following the advice for a default split', () => {
    const text = (config: string, each: string): string => textOf(config, `thresholds: [{ ${ofTime}, ${each} }]`);
    const [, config, each] = /add "(.*)" to config, and write "(.*)"/.exec(refusalsOf(text('', 'each: x-cache'))[0]!)!;
    expect([config, refusalsOf(text(config!, each!))]).toEqual(['splitBy: { cache: { header: x-cache } }', []]);
  });

  it('judges each value in the runs of a search, also with the limit of a baseline', async () => {
    const text = judged(`${ofTime}, each: tenant`, 'metric: responseTime, expect: p95 < baseline, each: instance');
    const { thresholds, baselineThresholds, ...rest } = planOf(text);
    const limited = [...thresholds!, { ...baselineThresholds![0]!, limit: 80 }];
    const plan = { ...rest, baselineThresholds: baselineThresholds!, thresholds: limited };
    const run = { purpose: 'search', ratePerSecond: 8, durationMs: 5_000, pauseMs: 0 } as const;
    const derived = await planFor(await withRaisedLoad({ text, plan, displayName: 'plan.yaml' }), run, {
      number: 1,
      fromMs: 1_000,
    });
    expect(derived.plan.thresholds).toMatchObject([
      { split: 'tenant', limit: 300 },
      { split: 'instance', limit: 80 },
    ]);
  });
});
