import { describe, expect, test } from 'vitest';
import { applyOverrides, withValue } from '../../../../../node/src/load/edit/apply-overrides.ts';
import { withRaisedLoad } from '../../../../../node/src/load/edit/raised-load.ts';
import { planFor } from '../../../../../node/src/load/edit/search-plan.ts';
import { filesNamedIn } from '../../../../../node/src/load/plan/files/named-files.ts';
import { parsePlan } from '../../../../../node/src/load/plan/parse.ts';
import { maskPlan } from '../../../../../node/src/load/secrets/mask-plan.ts';
import { runAgainst } from '../../generator/simulated-site.ts';
import { planOf, problemsOf, refusalsOf } from '../a-plan.ts';
import type { LineCurve } from '../../../../../node/src/load/plan/plan.ts';

const head = "version: '1.0'\nconfig: { baseUrl: 'http://shop.example', duration: 1m }\n";
const steps = 'steps: [{ request: { method: GET, path: / } }]';

describe('lists and maps in variables', () => {
  const text = `${head}variables:
  ramp: [{ target: 5, duration: 10s }]
  site: { zip: 007, price: 1.50, open: True, password: hunter2, pause: { min: 1s, max: 2s } }
profiles:
  peak: { ramp: [{ target: 50, duration: 1s }, { target: 0, duration: 2s }] }
load: { model: rps, stages: '\${ramp}' }
scenarios: [{ name: a, steps: [{ request: { method: GET, path: '/\${site.zip}' }, thinkTime: '\${site.pause}' }] }]
`;
  const ratesOf = (each: string) => (planOf(each).load.curve as LineCurve).points.map(({ value }) => value);
  const withRamp = (value: string) => applyOverrides(text, { var: [['ramp', value]] }).text;

  test('let a profile or an option choose the stages', () => {
    expect(ratesOf(text)).toEqual([0, 5]);
    expect(ratesOf(`${text}profile: peak`)).toEqual([0, 50, 0]);
    expect(ratesOf(withRamp('[{ target: 9, duration: 1s }]'))).toEqual([0, 9]);
    for (const wrong of ['9', '[1], b: [2]', '[1] # ]'])
      expect(() => withRamp(wrong)).toThrow('the variable is a list');
  });

  test('keep their spelling, and stay out of shared plans', () => {
    const { variables, scenarios } = planOf(text);
    expect(variables!.map((each) => each.text)).toEqual([
      expect.stringMatching(/^\{"zip":"007","price":1\.50,"open":true,/),
    ]);
    expect(scenarios[0]!.steps[0]!.thinkTime).toEqual({ minMs: 1_000, maxMs: 2_000 });
    expect(maskPlan(text)).not.toContain('hunter2');
  });

  test('give any of their parts to customHeaders', () => {
    const sent: string[] = [];
    const plan = planOf(`variables: { site: { tags: [a], owner: null, size: { max: 2 } } }
config: { baseUrl: 'http://127.0.0.1', duration: 1s, customHeaders: { X-Site: '\${toJson(site.tags)} \${toJson(site.owner)} \${site.size}' } }
load: { model: rps, target: 1 }
scenarios: [{ name: a, ${steps} }]`);
    runAgainst({ responseMs: (_atMs, request) => sent.push(request) }, plan);
    expect(sent).toEqual([expect.stringContaining('X-Site: ["a"] null {"max":2}')]);
  });

  test('have their problems shown where they are written', () => {
    const problems = problemsOf(`${text.replace('duration: 2s', 'duration: soon')}profile: peak`);
    expect(problems).toEqual([expect.stringMatching(/^7:\d+ profiles\.peak\.ramp\[1\]\.duration/)]);
  });
});

test.each([
  ['variables: { zip: 01234 }', '"10115"'],
  ['variables: { zip: 1 }\nprofiles: { east: { zip: +49 } }\nprofile: east', '"10115"'],
  ['variables: { zip: 1234 }', '10115'],
])('--var keeps the type of the value in %j', (variables, written) => {
  const text = `${head}${variables}\nload: { model: rps, target: 1 }\nscenarios: [{ name: a, ${steps} }]`;
  expect(applyOverrides(text, { var: [['zip', '10115']] }).text).toContain(`zip: ${written}`);
});

test.each(['', 'variables:\n  other: 1\n'])(
  'a profile keeps a variable whose only use is replaced (%j)',
  (variables) => {
    const text = `${head}${variables}profiles:\n  night:\n    rate: 2\nprofile: night
load: { model: rps, target: '\${rate}' }\nscenarios: [{ name: a, ${steps} }]`;
    for (const changed of [applyOverrides(text, { rate: 7 }).text, withValue(text, ['load', 'target'], 7)]) {
      expect(refusalsOf(changed)).toEqual([]);
      expect(planOf(changed).load).toMatchObject({ ratePerSecond: 7 });
    }
    const misspelled = applyOverrides(text.replace('rate: 2', 'rate: 2\n    speed: 3'), { rate: 7 }).text;
    expect(refusalsOf(misspelled)).toEqual([expect.stringContaining('does not use speed')]);
  },
);

describe('variables in paths', () => {
  const text = `${head}variables: { place: test }
profiles: { staging: { place: staging } }
profile: staging
load: { model: rps, target: 1 }
data: { account: { path: '\${place}/accounts.csv' } }
scenarios: [{ name: a, steps: [{ include: 'flows/\${place}.yaml' }] }]
`;

  test("name only the profile's files, relative to the file that has the path", () => {
    const files = { 'flows/staging.yaml': btoa("- request: { method: PUT, path: /, bodyFile: '${place}.bin' }") };
    const paths = filesNamedIn(text, files).map(({ path }) => path);
    expect(paths).toEqual(['flows/staging.yaml', 'staging/accounts.csv', 'flows/staging.bin']);
  });

  test('are refused if they are unknown, even if a file has that name, unless they are escaped', () => {
    const named = (path: string): string => `${head}load: { model: rps, target: 1 }
scenarios: [{ name: a, dataFile: { path: '${path}' }, ${steps} }]`;
    const files = { '${old}.csv': btoa('id\n1\n2') };
    const message: unknown = expect.stringContaining('${old} has no value before the run');
    expect(parsePlan(named('${old}.csv'), files)).toMatchObject({ problems: [{ message }] });
    expect(parsePlan(named('$${old}.csv'), files)).toMatchObject({ plan: { tables: [{ rowCount: 2 }] } });
  });

  test.each(['iteration', 'env.HOME', 'randomInt(1, 2)'])('cannot be %s', (name) => {
    const refusal: unknown = expect.stringContaining("a path takes only the plan's variables");
    expect(problemsOf(text.replaceAll('{place}', `{${name}}`))).toEqual([refusal, refusal]);
  });
});

describe('a weight or a load of 0', () => {
  const textWith = (off: string, shared = 'target: 3') => `${head}load: { model: rps, ${shared} }
scenarios:
  - { name: off, ${off}, ${steps} }
  - { name: own, load: { model: rps, target: 2 }, ${steps} }
  - { name: shared, ${steps} }
thresholds:
  - { metric: responseTime, scenario: off, expect: p95 < 1s }
  - { metric: responseTime, scenario: own, expect: p95 < 2s }
`;

  test.each([
    'weight: 0',
    'load: { model: rps, target: 0 }',
    'load: { model: concurrent, users: 0, iterationsPerUser: 2 }',
    'load: { model: rps, stages: [{ target: 0, duration: 1s }] }',
  ])('leaves out the scenario with %s, and its threshold', (off) => {
    const text = textWith(off);
    expect(planOf(text)).toEqual({ ...planOf(text.replace(/.*: off,.*\n/g, '')), turnedOff: ['off'] });
  });

  test('turns off all scenarios of a shared load, but never all of a plan', () => {
    const text = textWith('weight: 1', 'target: 0');
    expect(planOf(text)).toMatchObject({ load: { ratePerSecond: 2 }, turnedOff: ['off', 'shared'] });
    expect(problemsOf(text.replace('target: 2', 'target: 0')).join()).toContain('nothing would run');
  });

  test.each(["weight: '${5 / 10}'", "load: { model: concurrent, users: '${5 / 10}' }"])('is refused in %s', (off) => {
    expect(problemsOf(textWith(off))).toEqual([expect.stringContaining('is rounded down to 0')]);
  });

  test('leaves out the threshold of a region in which only that load could run', () => {
    const { thresholds = [] } = planOf(`${head}scenarios:
  - { name: anywhere, load: { model: rps, target: 0 }, ${steps} }
  - { name: europe, load: { model: rps, target: 1, regions: { eu: 1 } }, ${steps} }
thresholds: [{ metric: responseTime, region: us, expect: p95 < 1s }]`);
    expect(thresholds).toEqual([]);
  });

  test('leaves out a region', () => {
    const { load } = planOf(textWith('weight: 1', 'target: 3, regions: { eu: 1, us: 0 }'));
    expect(load.regions).toEqual([{ name: 'eu', weight: 1 }]);
  });

  test('does not shift the loads and thresholds that a search rewrites', async () => {
    const text = textWith('weight: 0');
    const searched = await withRaisedLoad({ displayName: 'plan', text, plan: planOf(text) }, 'own');
    const { plan } = await planFor(
      searched,
      { purpose: 'confirm', pauseMs: 0, ratePerSecond: 70, durationMs: 5_000 },
      { number: 1, fromMs: 0 },
    );
    expect(plan.scenarios).toMatchObject([{ name: 'own', load: { ratePerSecond: 70 } }, { name: 'shared' }]);
    expect(plan.thresholds).toMatchObject([{ scenario: 'own' }]);
  });
});
