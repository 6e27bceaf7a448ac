import { compile } from 'css-select';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { cssSelectorProblem } from '../../../../../node/src/load/syntax/values/css-selector.ts';

test.each([
  'input[name="csrf"]',
  'form#login > input[type=hidden]:not([disabled])',
  'tr[data-id="${id}"] a:nth-child(2n+1)',
  'h1, .title ~ p:contains("Total")',
])('%s is a selector', (selector) => {
  expect(cssSelectorProblem(selector)).toBeNull();
});

test.each([
  ['a[', 'not a valid CSS selector'],
  ['a,', 'not a valid CSS selector'],
  ['p::before', 'contains ::before'],
  ['p:hover', 'contains :hover, which is not supported; use :first-child'],
  ['p:not(:visited)', 'contains :visited'],
  ['li:nth-child(x)', 'contains :nth-child'],
  ['svg|a', 'contains a namespace'],
  ['a || b', 'contains ||'],
])('%s is refused: %s', (selector, reason) => {
  expect(cssSelectorProblem(selector)).toContain(reason);
});

test('css-select can use every selector that is accepted', () => {
  const part = fc.constantFrom(
    'a',
    '*',
    '#b',
    '.c',
    '[d]',
    '[d="e"]',
    ' ',
    ' > ',
    ' + ',
    ' ~ ',
    ', ',
    '|',
    '::x',
    '(',
    ')',
    '2n+1',
    'odd',
    '-n',
    ...[
      'first-child',
      'last-of-type',
      'nth-child(2)',
      'nth-last-of-type(even)',
      'empty',
      'root',
      'checked',
      'enabled',
    ].map((name) => `:${name}`),
    ...['not(', 'is(', 'has(', 'where(', 'contains(', 'icontains(', 'nth-child(', 'hover', 'selected'].map(
      (name) => `:${name}`,
    ),
  );
  fc.assert(
    fc.property(fc.array(part, { minLength: 1, maxLength: 6 }), (parts) => {
      const selector = parts.join('');
      if (cssSelectorProblem(selector) === null) expect(() => compile(selector)).not.toThrow();
    }),
    { numRuns: 2000 },
  );
});
