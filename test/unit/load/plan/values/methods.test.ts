import { METHODS } from 'node:http';
import { expect, it } from 'vitest';
import { parseMethod } from '../../../../../node/src/load/syntax/values/methods.ts';

it('accepts the methods that Node.js knows, and other tokens as they are written', () => {
  for (const value of [...METHODS.filter((each) => each !== 'CONNECT'), 'PRI', 'LIST', 'BATCH', 'Refresh_1'])
    expect(parseMethod(value)).toEqual({ ok: true, value });
  expect(['get', 'PropFind'].map(parseMethod)).toMatchObject([{ value: 'GET' }, { value: 'PROPFIND' }]);
});

it.each([
  ['psot', 'did you mean "POST"?'],
  ['OPTION', 'did you mean "OPTIONS"?'],
  ['connect', 'config.proxy'],
  ['GET /\r\nA: b', 'write one word'],
  ['${method}', 'without variables'],
  ['', 'write one word'],
])('refuses %j', (text, hint) => {
  expect(parseMethod(text)).toEqual({ ok: false, message: expect.stringContaining(hint) as string });
});
