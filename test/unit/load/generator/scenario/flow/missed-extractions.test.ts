import { describe, expect, it } from 'vitest';
import { problemsOf } from '../../../plan/a-plan.ts';
import { get, runFlow } from './run-flow.ts';

const id = (more = {}): object => ({ extract: [{ type: 'jsonPath', name: 'id', jsonPath: '$.id', ...more }] });
const firstOnly = (_: string, count: number) => ({ body: count === 1 ? '{"id":7}' : '{}' });
const use = get('/use/${has(vars.id) ? id : "unset"}');
const used = ({ paths }: { readonly paths: readonly string[] }): readonly string[] =>
  paths.flatMap((path) => path.split('/use/')[1] ?? []);

describe('an extraction that finds nothing', () => {
  it('does not leave the value of the round before', () => {
    const run = runFlow(
      { steps: [{ repeat: { times: 3 }, steps: [get('/order', id()), get('/use/${id}')] }] },
      firstOnly,
    );
    expect(used(run)).toEqual(['7']);
    expect(run.steps.errorReasons.get('template_error')).toBe('${id} is not set, because its extraction found nothing');
  });

  it.each([
    [{}, 'unset'],
    [{ keep: false }, 'unset'],
    [{ keep: true }, '7'],
    [{ default: 0 }, '0'],
  ])('in a loop with %j gives %s', (more, expected) => {
    const steps = [{ repeat: { times: 2 }, steps: [get('/order', id(more)), use] }];
    expect(used(runFlow({ steps }, firstOnly))).toEqual(['7', expected]);
  });

  it('in a parallel round hides the value from outside', () => {
    const loop = { forEach: { in: '[1, 2]', as: 'n', parallel: 2 }, steps: [get('/a', id({ keep: false })), use] };
    expect(used(runFlow({ steps: [{ set: { id: 1 } }, loop, use] }))).toEqual(['unset', 'unset', 'unset']);
  });

  it.each([
    [{}, ['7', 'unset']],
    [{ keep: false }, ['unset', 'unset']],
  ])('in a repeated step with %j keeps only what that step has found', (more, expected) => {
    const steps = [{ repeat: { times: 2 }, steps: [get('/poll', { ...id(more), repeat: { times: 2 } }), use] }];
    expect(used(runFlow({ steps }, firstOnly))).toEqual(expected);
  });

  it.each([
    [true, ['/login', '/renew', '/renew']],
    [false, ['/login', '/renew']],
  ])('with keep: %s decides whether a user still has its token', (keep, expected) => {
    const { paths } = runFlow(
      { onStart: [get('/login', id())], steps: [get('/renew', id({ keep }))] },
      (path) => ({ body: path === '/login' ? '{"id":7}' : '{}' }),
      { config: { customHeaders: { Authorization: '${id}' } }, load: { model: 'concurrent', users: 1, iterations: 2 } },
    );
    expect(paths).toEqual(expected);
  });
});

it('several matches without pick fail the step', () => {
  const steps = [get('/', id({ jsonPath: '$[*]', default: 0 })), use];
  const run = runFlow({ steps }, () => ({ body: '[1,2]' }));
  expect(run.paths).toEqual(['/']);
  expect(run.steps.errorReasons.get('assertion_failed')).toMatch(/\$\{id\} found 2 .*"pick"/);
});

describe('a variable that may already have a value', () => {
  const problems = (scenario: object, more = {}): readonly string[] =>
    problemsOf(
      JSON.stringify({
        config: { baseUrl: 'http://shop.example', duration: '1s' },
        load: { model: 'rps', target: 1 },
        scenarios: [{ name: 'only', ...scenario }],
        ...more,
      }),
    );

  it.each<[object, object?]>([
    [{ steps: [get('/', id()), get('/', id())] }],
    [{ steps: [{ if: 'user > 1', set: { id: 1 } }, get('/', id())] }],
    [{ onStart: [get('/', id())], steps: [get('/', id())] }],
    [{ steps: [get('/', id())] }, { variables: { id: 1 } }],
    [{ steps: [get('/', id())] }, { setup: [get('/', id())] }],
  ])('needs a choice: %j %j', (scenario, more) => {
    expect(problems(scenario, more)).toEqual([expect.stringMatching(/extract\[0\].*"keep: true".*"keep: false"/)]);
  });

  it.each([
    id({ keep: true }),
    id({ keep: false }),
    id({ default: null }),
    id({ pick: 'all' }),
    { ...id(), assertions: [{ type: 'jsonPath', path: '$.id' }] },
  ])('needs none with %j', (second) => {
    expect(problems({ steps: [get('/', id()), get('/', second)] })).toEqual([]);
  });

  it('needs none in the other branch', () => {
    expect(problems({ steps: [{ if: 'user > 1', steps: [get('/', id())], else: [get('/', id())] }] })).toEqual([]);
  });

  it('cannot have both a default and keep', () => {
    expect(problems({ steps: [get('/', id({ default: 0, keep: true }))] })).toEqual([
      expect.stringContaining('remove one of them'),
    ]);
  });
});
