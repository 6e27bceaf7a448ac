import { describe, expect, it } from 'vitest';
import { maskPlan } from '../../../../node/src/load/secrets/mask-plan.ts';
import { changed, inStep, minimal, planOf, problemsOf } from './a-plan.ts';

it('a plan without version and method is the same plan', () => {
  expect(planOf(changed('version: "1.0"\n', '').replace('method: GET, ', ''))).toEqual(planOf(minimal));
});

it('a body is not sent with GET unless the plan says so', () => {
  expect(problemsOf(changed('method: GET', 'json: {}'))).toEqual([expect.stringContaining('add "method: POST"')]);
  expect(problemsOf(changed('GET', 'GET, json: {}'))).toEqual([]);
});

describe.each([
  ['jsonPath', '$.password'],
  ['xpath', '//password'],
])('the key %s of an assertion', (type, path) => {
  const asserting = (...keys: string[]): string =>
    inStep(`assertions: [${keys.map((each) => `{type: ${type}, ${each}}`).join()}]`);
  const own = `${type}: ${path}, expected: swordfish`;

  it('means the same as path', () => {
    const { assertions } = planOf(asserting(own)).scenarios[0]!.steps[0]!;
    expect(assertions).toMatchObject([{ type, path, expected: 'swordfish' }]);
    expect(problemsOf(asserting(own, `${type}: ${path}s, expected: a`))).toEqual([]);
  });

  it('has its expected password masked', () => {
    expect(maskPlan(asserting(own))).not.toContain('swordfish');
  });

  it.each([
    [[''], `add "${type}"`],
    [[`${own}, path: ${path}`], 'remove one of them'],
    [[own, `path: ${path}, expected: a`], 'cannot hold together'],
    [[`${type}: '${path}[\${usr}]'`], 'did you mean ${user}?'],
  ])('is checked: %s', (keys, problem) => {
    expect(problemsOf(asserting(...keys))).toEqual([expect.stringContaining(problem)]);
  });
});
