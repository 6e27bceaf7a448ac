import { expect, test } from 'vitest';
import { regexProblem } from '../../../../../node/src/load/syntax/values/regex.ts';
import { scanRegexTemplate } from '../../../../../node/src/load/syntax/template.ts';

test.each([
  ['a${b}c', ['a', { variable: 'b' }, 'c']],
  ['\\$${price}', ['\\$', { variable: 'price' }]],
  ['\\${2}', ['\\$', '{2}']],
  ['\\\\${a}', ['\\\\', { variable: 'a' }]],
  ['^a$', ['^a$']],
])('%s splits into %j', (text, parts) => {
  expect(scanRegexTemplate(text)).toEqual({ parts, problems: [] });
});

test('an expression with variables is checked as a whole', () => {
  expect(regexProblem('(${a}|b){2}')).toBeNull();
  expect(regexProblem('(${a}')).toContain('missing closing )');
});
