import { describe, expect, it } from 'vitest';
import {
  compileReaders,
  readResponse,
} from '../../../../../../node/src/load/generator/scenario/reading/read-response.ts';
import { inStep, planOf } from '../../../plan/a-plan.ts';
import { aResponse } from '../a-response.ts';
import { get, runFlow } from './run-flow.ts';

describe('a forEach', () => {
  const run = (length: number, more = {}) =>
    runFlow(
      {
        steps: [
          get('/list', { extract: [{ type: 'regex', name: 'all', regex: 'a', pick: 'all' }] }),
          get('/each', { forEach: { in: 'all', as: 'one', ...more } }),
        ],
      },
      () => ({ body: 'a'.repeat(length), ms: 1 }),
    );

  it('fails for a list that is longer than the default of max', () => {
    const { paths, steps } = run(101);
    expect(paths).toEqual(['/list']);
    expect(steps.errorReasons.get('template_error')).toMatch(/more than 100 elements; .*"max"/);
  });

  it.each([
    [100, {}, 100],
    [101, { max: 100 }, 100],
    [101, { max: 200 }, 101],
  ])('handles a list of %i with %j', (length, more, rounds) => {
    const { paths, steps } = run(length, more);
    expect([paths.length - 1, steps.failed]).toEqual([rounds, 0]);
  });
});

describe('a response that is longer than a limit', () => {
  const bodies = {
    page: `<b>1</b>${'<br>'.repeat(40_000)}<b>2</b>`,
    body: `<b>1</b>${' '.repeat(11 * 2 ** 20)}<b>2</b>`,
  };

  function fails(body: keyof typeof bodies, keys: string, until: string | null = null): boolean {
    const step = planOf(inStep(keys)).scenarios[0]!.steps[0]!;
    const view = aResponse({ body: bodies[body] });
    const found = readResponse(compileReaders({ step, until }), view, 'accepted', null, null);
    return found.problem !== null || found.failedAssertions?.length !== 0;
  }

  it.each([
    ['page', 'type: css, css: b', false],
    ['page', 'type: css, css: b, pick: last', true],
    ['page', 'type: css, css: b, pick: all', true],
    ['page', 'type: css, css: i, default: none', true],
    ['page', 'type: regex, regex: b, pick: last', false],
    ['body', 'type: regex, regex: b', false],
    ['body', 'type: regex, regex: b, pick: random', true],
    ['body', 'type: regex, regex: "2", default: none', true],
    ['body', 'type: jsonPath, jsonPath: $.a, default: none', true],
    ['body', 'type: header, header: Link, default: none', false],
  ] as const)('in a long %s, the extraction { %s } fails its step: %s', (body, extraction, expected) => {
    expect(fails(body, `extract: [{ name: v, ${extraction} }]`)).toBe(expected);
  });

  it.each([
    ['response.body.contains("<b>1")', false],
    ['response.status == 200 && response.body.startsWith("<b>")', false],
    ['response.bodyBytes > 0', false],
    ['!response.body.contains("2")', true],
    ['response.body.contains("2") == false', true],
    ['size(response.body) < 11000000', true],
  ])('the condition %s fails: %s', (condition, expected) => {
    expect(fails('body', `assertions: [{ type: expression, expect: '${condition}' }]`)).toBe(expected);
    expect(fails('body', 'name: poll', condition)).toBe(expected);
  });

  it('fails a page whose resources cannot all be found', () => {
    const step = { request: { path: '/', resources: true } };
    const images = (count: number): string => Array.from({ length: count }, (_, at) => `<img src=/${at}>`).join('');
    const run = (count: number) =>
      runFlow({ steps: [step] }, (path) =>
        path === '/' ? { headers: ['Content-Type: text/html'], body: images(count) } : { ms: 1 },
      );
    expect(run(1_000).paths).toHaveLength(1_001);
    expect(run(1_001).steps.errorReasons.get('assertion_failed')).toContain('1,000 resources');
  });
});

describe('null', () => {
  const run = (request: object, scenario = {}, extraction = {}) =>
    runFlow(
      {
        steps: [
          get('/', { extract: [{ type: 'jsonPath', name: 'id', jsonPath: '$.id', ...extraction }] }),
          { request: { method: 'POST', path: '/a', ...request } },
        ],
        ...scenario,
      },
      () => ({ body: '{"id":null}' }),
    );

  it.each<[object, object?]>([
    [{ path: '/orders/${id}' }],
    [{ queryParams: { a: '${id}' } }],
    [{ headers: { 'X-Id': 'a${id}' } }],
    [{ form: { a: '${id}' } }],
    [{}, { auth: { type: 'bearer', token: '${id}' } }],
  ])('fails a step that would send it as text: %j %j', (request, scenario) => {
    const { paths, steps } = run(request, scenario);
    expect(paths).toEqual(['/']);
    expect(steps.errorReasons.get('template_error')).toMatch(/\$\{id\} is null; .*toJson\(id\)/);
  });

  it('is sent in JSON, and by toJson', () => {
    expect(run({ path: '/${toJson(id)}', json: { a: '${id}' } }).requests[1]).toMatch(/^POST \/null .*\{"a":null\}$/s);
  });

  it('takes the default of its extraction', () => {
    expect(run({ path: '/${id}' }, {}, { default: 'none' }).paths).toEqual(['/', '/none']);
  });
});

it.each([
  [{}, ['/pay/7']],
  [{ keep: true }, ['/pay/7', '/pay/7']],
])('a failed step that the iteration survives leaves no value of an earlier round: %j', (more, paid) => {
  const order = get('/${p}', {
    onFailure: 'continue',
    extract: [{ type: 'regex', name: 'id', regex: '\\d+', ...more }],
  });
  const { paths } = runFlow(
    {
      steps: [
        { forEach: { in: '["ok", "fail"]', as: 'p' }, steps: [order, get('/pay/${id}', { if: 'has(vars.id)' })] },
      ],
    },
    (path) => (path === '/fail' ? { status: 500 } : { body: '7' }),
  );
  expect(paths.filter((path) => path.startsWith('/pay'))).toEqual(paid);
});
