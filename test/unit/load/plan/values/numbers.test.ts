import fc from 'fast-check';
import { expect, test } from 'vitest';
import { isSameNumber } from '../../../../../node/src/load/syntax/values/numbers.ts';

test.each([
  ['10.5', '10.50'],
  ['1e3', '1000'],
  ['1000', '10E+2'],
  ['-0.0', '0'],
  ['.5', '0.5'],
  ['+5', '5.'],
  ['8412345678901234567', '8412345678901234567.0'],
  ['0.001', '1e-3'],
])('%s and %s are the same number', (one, other) => {
  expect(isSameNumber(one, other)).toBe(true);
  expect(isSameNumber(other, one)).toBe(true);
});

test.each([
  ['8412345678901234567', '8412345678901234568'],
  ['1', '-1'],
  ['1', '10'],
  ['0.1', '0.01'],
  ['', ''],
  ['a', 'a'],
  ['.', '.'],
  ['1 ', '1'],
])('%j and %j are not', (one, other) => {
  expect(isSameNumber(one, other)).toBe(false);
});

test('numbers that JavaScript holds exactly compare as in JavaScript', () => {
  const numbers = fc.oneof(fc.integer({ min: -1000, max: 1000 }), fc.double({ noNaN: true, noDefaultInfinity: true }));
  fc.assert(
    fc.property(numbers, numbers, (one, other) => {
      expect(isSameNumber(String(one), one.toExponential())).toBe(true);
      expect(isSameNumber(String(one), String(other))).toBe(one === other);
    }),
  );
});
