import { expect, test } from 'vitest';
import {
  acceptsStatus,
  canBothAccept,
  describeStatus,
  parseExpectedStatus,
} from '../../../../../node/src/load/plan/kinds/expected-status.ts';
import { inStep, planOf, problemsOf } from '../a-plan.ts';

test.each([
  [200, [200], [199, 201]],
  ['200', [200], [199, 201]],
  ['2xx', [200, 299], [199, 300]],
  ['4XX', [400, 499], [399, 500]],
  ['200-204', [200, 204], [199, 205]],
  ['*', [100, 599], []],
  [
    [200, '4xx', '500 - 502'],
    [200, 404, 502],
    [201, 503],
  ],
])('%j accepts %j but not %j', (written, accepted, refused) => {
  const parsed = parseExpectedStatus(written);
  if (!parsed.ok) throw new Error(parsed.message);
  expect([...accepted, ...refused].filter((status) => acceptsStatus(parsed.value, status))).toEqual(accepted);
});

test.each([[], 99, 600, 200.5, '', '20', '6xx', 'FINE', '299-200', true, null, [200, [404]]])(
  '%j is not a status',
  (written) => {
    expect(parseExpectedStatus(written)).toMatchObject({ ok: false });
  },
);

test('ranges that overlap can accept the same response', () => {
  const ranges = [{ from: 200, to: 299 }];
  expect(canBothAccept(204, ranges)).toBe(true);
  expect(canBothAccept(ranges, 300)).toBe(false);
  expect(describeStatus([...ranges, { from: 404, to: 404 }])).toBe('200-299, 404');
});

test('a plan keeps a single status as a number', () => {
  const expectedBy = (written: string): unknown =>
    planOf(inStep(`assertions: [{type: statusCode, expected: ${written}}]`)).scenarios[0]!.steps[0]!.assertions[0];
  expect(expectedBy('200')).toEqual({ type: 'statusCode', expected: 200 });
  expect(expectedBy('[200]')).toEqual({ type: 'statusCode', expected: 200 });
  expect(expectedBy('2xx')).toEqual({ type: 'statusCode', expected: [{ from: 200, to: 299 }] });
});

test.each([
  '{type: statusCode, expected: 2xx}, {type: statusCode, expected: 204}',
  '{type: jsonPath, path: $.a, expected: 1.50}, {type: jsonPath, path: $.a, expected: "1.5"}',
  '{type: jsonPath, path: $.a, expected: 8412345678901234567}, {type: jsonPath, path: $.a, expected: "8412345678901234567"}',
  '{type: jsonPath, path: $.a, expected: 1}, {type: jsonPath, path: $.a, expected: "*"}',
  '{type: jsonPath, path: $.a, expected: 1}, {type: jsonPath, path: $.a}',
  '{type: jsonPath, path: $.a, expected: 1}, {type: jsonPath, path: $.a, expected: "${user}"}',
  '{type: jsonPath, path: $.a, expected: 1}, {type: jsonPath, path: $.b, expected: 2}',
])('assertions that can hold together are accepted: %s', (assertions) => {
  expect(problemsOf(inStep(`assertions: [${assertions}]`))).toEqual([]);
});
