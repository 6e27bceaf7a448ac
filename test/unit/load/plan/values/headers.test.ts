import { describe, expect, it } from 'vitest';
import { compileHeaders } from '../../../../../node/src/load/generator/protocols/request/request-headers.ts';
import { maskPlan } from '../../../../../node/src/load/secrets/mask-plan.ts';
import { changed, planOf, problemsOf } from '../a-plan.ts';

const planWith = (general: string, request = 'path: /'): string =>
  changed('10s', '10s\n  customHeaders: GENERAL')
    .replace('GENERAL', () => general)
    .replace('path: /', () => request);

function namesSent(text: string): readonly string[] {
  const plan = planOf(text);
  return compileHeaders(plan, plan.scenarios[0]!.steps[0]!, null).map(({ name }) => name);
}

describe('customHeaders as a mapping', () => {
  it('give the same plan as the text', () => {
    const plan = planOf(planWith('{Accept: "a, b", X-Version: 1.50}'));
    expect(plan).toEqual(planOf(planWith(String.raw`'Accept: a\, b, X-Version: 1.50'`)));
  });

  it.each([
    ['{A: b, a: c}', 'repeats a header above'],
    ['{Content-Length: 1}', 'tutti derives Content-Length'],
    ['{A: "b\\nC: d"}', 'contains a line break'],
    ['{Cookie: a,hunter2}', 'config.customHeaders: a name here has no value'],
    ['{A: [hunter2]}', 'customHeaders.A: expected text, a number, true or false, found a list'],
    ['[hunter2]', 'expected a mapping of header names to values, or text'],
  ])('are checked: %s', (general, message) => {
    const problems = problemsOf(planWith(general));
    expect(problems).toEqual([expect.stringContaining(message)]);
    expect(problems[0]).not.toContain('hunter2');
  });

  it('are masked', () => {
    const masked = maskPlan(planWith('{Authorization: Bearer hunter2}', 'path: /, headers: {Authorization: null}'));
    expect(masked).not.toContain('hunter2');
    expect(planOf(masked).scenarios[0]!.steps[0]).toMatchObject({ withoutHeaders: ['authorization'] });
  });
});

describe('a step', () => {
  it('leaves out general and default headers', () => {
    const text = planWith('{Authorization: a, X: b}', 'path: /, headers: {authorization: null, Accept: null, Y: c}');
    expect(namesSent(text)).toEqual(['User-Agent', 'Accept-Encoding', 'X', 'Y']);
  });

  it.each(['Authorisation', 'Host'])('cannot leave out %s, because that would have no effect', (name) => {
    expect(problemsOf(planWith('{Authorization: a}', `path: /, headers: {${name}: null}`))).toEqual([
      expect.stringContaining('null leaves out a header of customHeaders, but this header is not there'),
    ]);
  });

  it('is sent without a general header whose column only another scenario has', () => {
    const other = '  - {name: other, dataFile: {rows: [{key: a}]}, steps: [{request: {method: GET, path: /}}]}';
    expect(namesSent(planWith('{X-Key: "${key}"}') + other)).not.toContain('X-Key');
  });
});
