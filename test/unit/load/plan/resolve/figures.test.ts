import { describe, expect, test } from 'vitest';
import { differInLoadAlone } from '../../../../../node/src/cluster/state/reducer/load-change.ts';
import { jsonSchema } from '../../../../../node/src/load/plan/schema/json-schema.ts';
import { withProfile } from '../../../../../node/src/load/plan/yaml/edit.ts';
import { maskPlan } from '../../../../../node/src/load/secrets/mask-plan.ts';
import { inStep, planOf, problemsOf, refusalsOf } from '../a-plan.ts';

const text = `version: '1.0'
variables: { site: 'https://staging.example', rate: 20, length: 5m, slow: 800ms, lax: true, shop: 007 }
profiles:
  smoke: { rate: 1, length: 10 }
  production: { site: 'https://shop.example', lax: false, shop: 0815, password: hunter2 }
config: { baseUrl: '\${site}/\${env.PREFIX}', duration: '\${length}', skipTlsVerify: '\${lax}' }
load: { model: rps, target: '\${rate * 2}' }
thresholds: [{ metric: responseTime, expect: 'p95 < \${slow}', step: 'GET \${shop}' }]
scenarios:
  - name: a
    steps:
      - name: GET \${shop}
        request: { method: POST, path: '/\${shop}', bodySize: '\${rate}KB', headers: { x-shop: '\${shop}' } }
        assertions: [{ type: statusCode, expected: [200, '\${400 + rate}'] }]
`;

test('a plan with variables in its numeric fields equals the plan that is written out', () => {
  const values = { site: 'https://staging.example', length: '5m', slow: '800ms', rate: '20', '400 + rate': '420' };
  const written = Object.entries(values)
    .reduce((plan, [name, value]) => plan.replace(`\${${name}}`, value), text)
    .replace("'${rate * 2}'", '40')
    .replace("'${lax}'", 'true')
    .replace(/^variables.*/m, 'variables: { shop: 007 }');
  expect({ ...planOf(text), warnings: [] }).toEqual({ ...planOf(written), warnings: [] });
});

test('a variable that only the load uses changes the load alone', () => {
  const plan = text.replace('${rate}KB', '1KB').replace('400 + rate', '404');
  expect(differInLoadAlone(planOf(plan), planOf(plan.replace('rate: 20', 'rate: 30')))).toBe(true);
  const sent = plan.replace("'/${shop}'", "'/${rate + 1}'");
  expect(differInLoadAlone(planOf(sent), planOf(sent.replace('rate: 20', 'rate: 30')))).toBe(false);
});

test.each([
  ['${rtae}', '${rtae} has no value before the run; did you mean ${rate}?'],
  ['${password}', 'choose a profile that sets it'],
  ['${int(env.RATE)}', 'may differ between nodes'],
  ['${randomInt(1, 5)}', 'cannot depend on chance or the time'],
  ['${rate *}', 'is not a valid expression'],
  ['${length * 2}', 'length is text, not a number'],
  ['${rate / 0}', 'the expression fails'],
  ['${rate - 21}', 'found the number -1'],
  ['${rate / 40}', 'write ${rate / 40.0}'],
  ['${rate', 'has no closing brace'],
])('the rate %s has one problem', (written, message) => {
  const problems = problemsOf(text.replace('${rate * 2}', written));
  expect(problems).toEqual([expect.stringContaining(message)]);
  expect(problems[0]).toMatch(/^7:29 load.target: /);
});

test.each([
  ["rps, target: '${rate / 8}'", true],
  ["rps, target: '${50 / rate}'", true],
  ["rps, target: '${rate / 2}'", false],
  ["rps, target: '${rate / 8.0}'", false],
  ["rps, target: '${int(rate / 8)}'", false],
  ["concurrent, users: '${rate / 8}'", false],
])('the load %s is refused for a dropped remainder: %s', (load, isRefused) => {
  const refusals = refusalsOf(text.replace("rps, target: '${rate * 2}'", load));
  expect(refusals.some((each) => each.includes('drops the remainder'))).toBe(isRefused);
});

describe('a think time', () => {
  const planWith = (lines: string): ReturnType<typeof planOf> => planOf(`variables: { pause: 2 }\n${inStep(lines)}`);

  test('of constants is fixed', () => {
    expect(planWith('thinkTime: ${pause * 2}')).toEqual(planOf(inStep('thinkTime: 4s')));
  });

  test.each([
    'thinkTime: ${randomInt(1, pause)}',
    'thinkTime: ${pause + iteration}',
    'thinkTime: ${pause}\nextract: [{ type: header, name: pause, header: retry-after, keep: true }]',
  ])('stays an expression: %s', (lines) => {
    const { scenarios, variables } = planWith(lines);
    expect(JSON.stringify(scenarios[0]!.steps[0]!.thinkTime)).toContain('pause');
    expect(variables).toHaveLength(1);
  });
});

describe('a profile', () => {
  test.each([
    ['block style', text],
    ['a comment instead of the last line break', `${text.trimEnd()} # end`],
    ['CRLF and document markers', `\ufeff---\n${text}...\n`.replaceAll('\n', '\r\n')],
    ['indentation', text.replaceAll(/^/gm, '  ')],
    ['a block of text at its end', `${text}metadata:\n  description: |\n    a\n\n# end\n`],
    ['a profile of its own', `profile: production\n${text}`],
  ])('is written into a plan with %s', (_style, plan) => {
    const expected = { profile: 'smoke', durationMs: 10_000, load: { ratePerSecond: 2 }, skipTlsVerify: true };
    expect(planOf(withProfile(plan, 'smoke'))).toMatchObject({ ...expected, metadata: planOf(plan).metadata });
    const wrong = plan.replace('POST', 'PSOT');
    expect(problemsOf(withProfile(wrong, 'smoke'))).toEqual(problemsOf(wrong));
  });

  test('keeps the spelling of its values, and hides them in reports', () => {
    const plan = planOf(withProfile(text, 'production'));
    expect(plan.variables).toContainEqual({ name: 'shop', text: '0815', isJson: false });
    expect(refusalsOf(text)).toContainEqual(expect.stringContaining('the plan does not use password'));
    expect(maskPlan(text)).not.toContain('hunter2');
  });

  test('is refused if its name or one of its variables is misspelled', () => {
    expect(problemsOf(withProfile(text.replace('rate: 1', 'rates: 1'), 'smok'))).toEqual([
      '4:12 profiles.smoke.rates: the plan has no such variable; did you mean "rate"?',
      '15:10 profile: the plan has no profile "smok"; did you mean "smoke"?',
    ]);
  });
});

test('the schema for editors accepts variables in numeric fields', () => {
  const { users, iterations } = jsonSchema().properties!['load']!.oneOf![0]!.properties!;
  expect(users).toMatchObject({ type: ['integer', 'string'], pattern: '\\$\\{', minimum: 0 });
  expect(iterations!.anyOf).toContainEqual({ type: 'string', pattern: '\\$\\{' });
});

test('the schema for editors suggests methods', () => {
  expect(JSON.stringify(jsonSchema())).toContain('"examples":["GET","POST"');
});
