import { expect, it } from 'vitest';
import type { Assertion, Plan } from '../../../node/src/load/plan/plan.ts';
import { buildReport } from '../../../node/src/load/aggregate/build-report.ts';
import { checkPlanHere } from '../../../node/src/load/validate/check-plan.ts';
import { input, measured, plan } from '../load/result/sample.ts';

/** Returns what the report says about an assertion that failed in the first step. */
function reported(assertion: Assertion, example: string, observedPlan?: Plan): string {
  const measurements = measured(1);
  measurements.scenarios[0]!.steps[0]!.failedAssertions.set(0, { count: 1, example });
  const scenarios = plan.scenarios.map(({ name, steps }) => ({
    name,
    steps: steps.map((step) => ({ ...step, assertions: [assertion] })),
  }));
  const regions = [{ region: 'eu', measurements }];
  const report = buildReport(input({ plan: { scenarios }, regions, ...(observedPlan && { observedPlan }) }));
  expect(JSON.stringify(report)).not.toMatch(/hunter2|987654/);
  const [failure] = report.scenarios[0]!.steps[0]!.assertions.failures!;
  return `${failure!.expected}; found ${failure!.example}`;
}

const json = (path: string, expected: string): Assertion => ({ type: 'jsonPath', path, expected });
const header = (name: string, expected: string): Assertion => ({ type: 'headerExists', header: name, expected });

it.each<[Assertion, string, string]>([
  [json('$.token', 'hunter2'), '"hunter22"', '$.token is "***"; found "***"'],
  [json('$.user.password', '1'), '987654', '$.user.password is "***"; found ***'],
  [json('$.auth', 'x'), '"Bearer hunter2"', '$.auth is "***"; found "Bearer ***"'],
  [json('$.code', 'OK'), '"SOLD_OUT"', '$.code is "OK"; found "SOLD_OUT"'],
  [json('$.author', 'a'), '"b"', '$.author is "a"; found "b"'],
  [json('$.tokens', 'x'), '["hunter2"]', '$.tokens is "***"; found ***'],
  [json('$.token', '${t}'), 'null instead of "hunter2"', '$.token is "${t}"; found null instead of "***"'],
  [json('$.a', '${token}'), '"b" instead of "hunter2"', '$.a is "${token}"; found "***" instead of "***"'],
  [json('$.user', 'x'), '{"id":7,"token":"hunter2"}', '$.user is "x"; found {"id":7,"token":"***"}'],
  [json('$.data', 'x'), '"eyJhbGciOi.hunter2.abc"', '$.data is "x"; found "***"'],
  [header('X-Api-Key', 'hunter2'), '"hunter22"', 'the header X-Api-Key is "***"; found "***"'],
  [
    header('Location', '/'),
    '"https://a.example/?t=hunter2"',
    'the header Location is "/"; found "https://a.example/?t=***"',
  ],
  [header('Location', '/'), '"/reset/hunter2aB3dE5fG7hJ9kL1m"', 'the header Location is "/"; found "/reset/***"'],
  [
    { type: 'bodyContains', text: 'Bearer hunter222' },
    'an empty body',
    'the body contains "Bearer ***"; found an empty body',
  ],
  [{ type: 'bodyMatches', regex: 'token=hunter2' }, 'an empty body', 'the body matches token=***; found an empty body'],
])('a report hides the credentials of %j, which found %s', (assertion, example, expected) => {
  expect(reported(assertion, example)).toBe(expected);
});

it.each<[Assertion, string]>([
  [json('$.status', 'active'), '"Active"'],
  [json('$.id', '${id}'), '7 instead of "8"'],
  [json('$.token', '${t}'), 'no such value'],
  [json('$.token', '${t}'), '""'],
  [header('Content-Type', 'text/plain'), '"text/html; charset=utf-8"'],
])('a report shows that %j found %s', (assertion, example) => {
  expect(reported(assertion, example)).toContain(
    `is "${(assertion as { expected: string }).expected}"; found ${example}`,
  );
});

it('a report hides an expected text that the plan sends as a password', async () => {
  const steps = (count: number): object[] =>
    Array.from({ length: count }, () => ({ request: { method: 'POST', path: '/', json: { password: 'hunter2' } } }));
  const whole = await checkPlanHere(
    JSON.stringify({
      config: { baseUrl: 'http://127.0.0.1', duration: '1s' },
      load: { model: 'rps', target: 1 },
      scenarios: plan.scenarios.map(({ name, steps: { length } }) => ({ name, steps: steps(length) })),
    }),
  );
  expect(reported({ type: 'bodyContains', text: 'Hello hunter2', not: true }, 'it', whole)).toBe(
    'not (the body contains "Hello ***"); found it',
  );
});
