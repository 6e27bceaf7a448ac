import { expect, test } from 'vitest';
import { draftOf } from '../../../../node/src/load/plan/draft/read-draft.ts';
import { changed, inStep, minimal, problemsOf } from './a-plan.ts';

const fieldsOf = (text: string): readonly string[] =>
  problemsOf(text).map((problem) => / (?:scenarios\[0\]\.)?(\S+):/.exec(problem)![1]!);

test('a draft has converted values, null for unreadable ones, and no defaults', () => {
  const config = { duration: '2m', timeout: 'soon', workers: -1, baseUrl: 'no URL', traceparent: 'yes' };
  expect(draftOf({ config, scenarios: ['look', { name: 'buy' }] })).toStrictEqual({
    config: { duration: 120_000, timeout: null, workers: -1, baseUrl: 'no URL', traceparent: null },
    scenarios: [{}, { name: 'buy' }],
  });
});

test('the rules check the other keys of a step that does not fit the schema', () => {
  const text = inStep('timeout: soon\nthinkTime: {min: 2s, max: 1s}\nif: unset > 1');
  expect(fieldsOf(text)).toEqual(['steps[0].timeout', 'steps[0].thinkTime.min', 'steps[0].if']);
});

test('a window is compared with the length of a load that has another mistake', () => {
  const text = changed('{model: concurrent}', '{model: rps, target: many, duration: 5s}');
  const thresholds = 'thresholds: [{metric: requests, expect: count > 1, each: stp, to: 8s}]';
  expect(fieldsOf(text + thresholds)).toEqual(['load.target', 'thresholds[0].each', 'thresholds[0].to']);
});

test('an extraction with a misspelled type still sets its variable', () => {
  const text = inStep('extract: [{type: jsonpath, name: id, jsonPath: $.id}]');
  expect(fieldsOf(text + '      - request: {method: GET, path: "/${id}"}')).toEqual(['steps[0].extract[0].type']);
});

test('a header with a list as its value is not taken for one that is left out', () => {
  expect(fieldsOf(changed('path: /', 'path: /, headers: {a: [1]}'))).toEqual(['steps[0].request.headers.a']);
});

test('the rules reach the last of the thresholds that a plan may have', () => {
  const valid = '- {metric: requests, expect: count > 1}\n'.repeat(999);
  expect(fieldsOf(`${minimal}thresholds:\n${valid}- {metric: requests, expect: many}`)).toEqual([
    'thresholds[999].expect',
  ]);
});
