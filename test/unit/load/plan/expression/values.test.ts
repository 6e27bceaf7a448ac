import { describe, expect, it } from 'vitest';
import { compileAssertion } from '../../../../../node/src/load/generator/scenario/response/assertion.ts';
import { Extractor } from '../../../../../node/src/load/generator/scenario/response/extractor.ts';
import { aResponse } from '../../generator/scenario/a-response.ts';
import { runAgainst, type SimulatedRun } from '../../generator/simulated-site.ts';
import { inStep, planOf } from '../a-plan.ts';

/** Runs 200 iterations, and returns the request lines that the site saw. */
function run(steps: string, bodyFor: (count: number) => unknown): SimulatedRun & { readonly seen: readonly string[] } {
  const seen: string[] = [];
  const plan = planOf(`version: "1.0"
config: { baseUrl: https://shop.example, duration: 2s }
load: { model: rps, target: 100 }
scenarios:
  - name: s
    steps:${steps}`);
  const answer = (_atMs: number, request: string): { readonly status: number; readonly body: string } => ({
    status: 200,
    body: JSON.stringify(bodyFor(seen.push(request.split(' HTTP/')[0]!))),
  });
  return { ...runAgainst({ responseMs: () => 5, answer }, plan), seen };
}

describe('the target sees', () => {
  it.each([
    ['pick: random', '${id}'],
    ['pick: all', '${randomElement(id)}'],
  ])('all elements of a list about equally often with %s', (pick, value) => {
    const steps = `
      - request: { method: GET, path: /products }
        extract: [{ type: jsonPath, name: id, jsonPath: '$.items[*].id', ${pick} }]
      - request: { method: GET, path: '/products/${value}' }`;
    const ids = [11, 12, 13, 14, 15];
    const { seen } = run(steps, () => ({ items: ids.map((id) => ({ id })) }));
    const counts = ids.map((id) => seen.filter((line) => line === `GET /products/${id}`).length);
    expect(counts.reduce((sum, count) => sum + count)).toBe(200);
    expect(Math.min(...counts)).toBeGreaterThan(20);
  });

  it.each(['${uuid}', '${randomString(16)}'])('the same random id in two steps with %s', (value) => {
    const steps = `
      - set: { id: '${value}' }
      - request: { method: PUT, path: '/documents/\${id}' }
      - request: { method: DELETE, path: '/documents/\${id}' }`;
    const { seen } = run(steps, () => ({}));
    const pathsOf = (method: string): ReadonlySet<string> =>
      new Set(seen.filter((line) => line.startsWith(method)).map((line) => line.split(' ')[1]!));
    expect(pathsOf('PUT').size).toBe(200);
    expect(pathsOf('DELETE')).toEqual(pathsOf('PUT'));
  });
});

it.each([
  '{ type: jsonPath, path: $.errors, not: true }',
  "{ type: expression, expect: '!has(response.json.errors) && response.json.data.reviews != null' }",
])('the errors of GraphQL fail their steps with %s', (assertion) => {
  const steps = `\n      - { request: { method: POST, path: /graphql }, assertions: [${assertion}] }`;
  const measured = run(steps, (count) =>
    count % 2 === 0 ? { data: { reviews: null }, errors: [{ message: 'timed out' }] } : { data: { reviews: [] } },
  ).steps;
  expect(measured).toMatchObject({ requests: 200, failed: 100, assertionsFailed: 100 });
});

it('a value that a request cannot have fails the step by its name', () => {
  const steps = `
      - request: { method: GET, path: / }
        extract: [{ type: jsonPath, name: note, jsonPath: $.note }]
      - request: { method: GET, path: /, headers: { X-Note: '\${note}' } }`;
  expect(JSON.stringify(run(steps, () => ({ note: 'a\nb' })).report())).toContain(
    'the value of ${note} has a line break or another character that the header X-Note cannot have',
  );
});

describe('a step of a plan', () => {
  const stepWith = (lines: string): ReturnType<typeof planOf>['scenarios'][number]['steps'][number] =>
    planOf(inStep(lines)).scenarios[0]!.steps[0]!;
  const json = '{"a":[9007199254740993,"b"]}';
  const html = '<a href="1"></a><a></a><a href="2"></a>';

  it.each([
    ["type: jsonPath, jsonPath: '$.a[*]', pick: all", json, '[9007199254740993,"b"]'],
    ["type: jsonPath, jsonPath: '$.a[*]', pick: last", json, 'b'],
    ["type: jsonPath, jsonPath: '$.b[*]', pick: all", json, '[]'],
    ["type: jsonPath, jsonPath: '$.b[*]', pick: all", html, undefined],
    ["type: jsonPath, jsonPath: $.b, default: ['${user + 1}']", json, '[5]'],
    ['type: regex, regex: \'"(\\d)"\', pick: all', html, '["1","2"]'],
    ['type: css, css: a, attribute: href, pick: all', html, '["1","2"]'],
    ['type: header, header: Link, pick: last', '', 'two'],
    ["type: cookie, cookie: a, default: ''", '', ''],
  ])('extracts by { %s } from %s: %s', (extraction, body, expected) => {
    const view = aResponse({ body, headers: ['Link: one', 'Link: two'] });
    new Extractor(stepWith(`extract: [{ name: v, ${extraction} }]`).extract).extract(view, view.variables);
    expect(view.variables.get('v')).toBe(expected);
  });

  it.each([
    ['type: bodyContains, text: Exception', html, true],
    ['type: bodyContains, text: href', html, false],
    ['type: statusCode, expected: 5xx', html, true],
    ["type: jsonPath, path: '$.a[1]', expected: c", json, true],
    // What cannot be judged does not pass by being negated.
    ['type: jsonPath, path: $.errors', html, false],
    ["type: jsonPath, path: '$.a[*]', expected: c", json, false],
    ['type: expression, expect: response.json.b == 1', json, false],
  ])('judges { %s, not: true } on %s as %s', (assertion, body, passes) => {
    const [negated] = stepWith(`assertions: [{ ${assertion}, not: true }]`).assertions;
    expect(compileAssertion(negated!).passes(aResponse({ body }))).toBe(passes);
  });
});
