import fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  isVariableName,
  parseTemplate,
  scanTemplate,
  variablesOf,
} from '../../../../../node/src/load/syntax/template.ts';

test.each([
  ['', []],
  ['plain', ['plain']],
  ['${a}', [{ variable: 'a' }]],
  ['/x/${a}${b-1}/y', ['/x/', { variable: 'a' }, { variable: 'b-1' }, '/y']],
  ['$a $ {a} $$ }', ['$a $ {a} $$ }']],
  ['$${a}', ['${a}']],
  ['1 $${ 2 ${a}', ['1 ${ 2 ', { variable: 'a' }]],
  ['$$${a}', ['$${a}']],
])('%s splits into %j', (text, parts) => {
  expect(parseTemplate(text)).toEqual(parts);
});

test.each(['${', 'x${a', '${}', '${ }', '${"}"', '${${a}'])('%s is refused', (text) => {
  expect(scanTemplate(text).problems).toHaveLength(1);
  expect(() => parseTemplate(text)).toThrow(expect.objectContaining({ code: 'PLAN_INVALID' }));
});

test('variables are listed once, however often they are used', () => {
  expect(variablesOf(parseTemplate('${a}${b}${a}'))).toEqual(['a', 'b']);
});

test('text in which $${ escapes every ${ keeps its meaning', () => {
  fc.assert(
    fc.property(fc.string({ unit: fc.constantFrom('$', '{', '}', 'a', ' ') }), (text) => {
      // A dollar sign just before the escape would become part of it, so such texts are skipped.
      fc.pre(!text.includes('$${'));
      expect(parseTemplate(text.replaceAll('${', () => '$${'))).toEqual(text === '' ? [] : [text]);
    }),
  );
});

test('a template without problems has valid variables only', () => {
  fc.assert(
    fc.property(fc.string({ unit: fc.constantFrom('$', '{', '}', 'a', '-', '1') }), (text) => {
      const { parts, problems } = scanTemplate(text);
      if (problems.length === 0) expect(variablesOf(parts).every(isVariableName)).toBe(true);
    }),
  );
});
