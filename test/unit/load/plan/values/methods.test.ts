import { METHODS } from 'node:http';
import { expect, it } from 'vitest';
import {
  parseMethod,
  parseMethodTemplate,
  parseMethodValue,
} from '../../../../../node/src/load/syntax/values/methods.ts';

it('accepts the methods that Node.js knows, and other tokens as they are written', () => {
  for (const value of [...METHODS.filter((each) => each !== 'CONNECT'), 'PRI', 'LIST', 'BATCH', 'Refresh_1'])
    expect(parseMethod(value)).toEqual({ ok: true, value });
  expect(['get', 'PropFind'].map(parseMethod)).toMatchObject([{ value: 'GET' }, { value: 'PROPFIND' }]);
});

it('keeps a template only if its fixed parts fit a method', () => {
  const texts = ['${m}', '${a ? "GET" : "PUT"}', 'PROP${rest}', 'GET ${path}', '${m', '$${m}'];
  expect(texts.filter((text) => parseMethodTemplate(text).ok)).toEqual(texts.slice(0, 3));
});

it('takes no value of another type for a method', () => {
  expect(['null', 'true', '12', '-1', '[1]', 'put'].map(parseMethodValue).filter(({ ok }) => ok)).toEqual([
    { ok: true, value: 'PUT' },
  ]);
});

it.each([
  ['psot', 'did you mean "POST"?'],
  ['OPTION', 'did you mean "OPTIONS"?'],
  ['connect', 'config.proxy'],
  ['GET /\r\nA: b', 'write one word'],
  ['${method}', 'write one word'],
  ['', 'write one word'],
])('refuses %j', (text, hint) => {
  expect(parseMethod(text)).toEqual({ ok: false, message: expect.stringContaining(hint) as string });
});
