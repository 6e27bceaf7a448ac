import { createHash } from 'node:crypto';
import { inspect } from 'node:util';
import { expect, it } from 'vitest';
import { hidePlaces, KnownValues } from '../../../../node/src/load/secrets/known-values.ts';

function hide(text: string, values: readonly string[]): string {
  const known = new KnownValues();
  for (const value of values) known.add(value);
  return hidePlaces(text, known.placesIn(text));
}

it('values are hidden, even if the text was cut', () => {
  const values = ['abcdefghijkl', '12'];
  expect(hide('"abcdefghijkl" and abcdefghijkl, 12', values)).toBe('"***" and ***, 12');
  expect(hide('"Bearer abcdefghij...', values)).toBe('"Bearer ***...');
  const tokens = ['eyJhbGciOiJ.first', 'eyJhbGciOiJ.second'];
  expect(hide('eyJhbGciOiJ.second, eyJhbGciOiJ.fir', tokens)).toBe('***, ***');
  expect(hide('abcde... ends with efghijkl...', values)).toBe('***... ends with ***...');
  expect(hide('abcdef', values)).toBe('abcdef');
});

it.each([
  ['as it is', 'a&b "c\\d/é'],
  ['in a path', '/x/a&b%20"c%5Cd/%C3%A9'],
  ['in a query', '?q=a%26b%20%22c%5Cd%2F%C3%A9'],
  ['in lower case', '?q=a%26b%20%22c%5cd%2f%c3%a9'],
  ['in a query of a query', '?q=a%2526b%2520%2522c%255Cd%252F%25C3%25A9'],
  ['in a form', 'q=a%26b+%22c%5Cd%2F%C3%A9'],
  ['in JSON', String.raw`{"q":"a&b \"c\\d\/\u00e9"}`],
  ['in JSON in JSON', String.raw`"{\"q\":\"a&b \\\"c\\\\d/é\"}"`],
  ['in HTML', '<input value="a&amp;b &quot;c\\d&#x2F;&#233;">'],
])('a value is hidden %s', (_place, text) => {
  const shown = hide(text, ['a&b "c\\d/é']);
  expect(shown).toContain('***');
  expect(shown).not.toMatch(/[bcdé]/);
});

it('finds values as console.log prints them: line by line, or as bytes', () => {
  const lines = ['a', 'b', 'c'].map((seed) => createHash('sha384').update(seed).digest('base64'));
  const pem = ['-----BEGIN PRIVATE KEY-----', ...lines, 'Qx==', '-----END PRIVATE KEY-----'].join('\n');
  const known = new KnownValues();
  for (const value of [pem, 'hunter2', 'c0ffee0123456789']) known.add(value);
  const print = (value: unknown): string => hidePlaces(inspect(value), known.placesIn(inspect(value)));
  for (const value of [[pem], pem.split('\n')]) expect(print(value).replaceAll("n' +", '')).not.toMatch(/\w/);
  for (const bytes of [Buffer.from('hunter2'), Buffer.from('c0ffee0123456789', 'hex')]) {
    expect(print(bytes)).toBe('<Buffer ***>');
    expect(print([...bytes])).not.toMatch(/\d/);
  }
  expect(print(Buffer.from('hello'))).toBe('<Buffer 68 65 6c 6c 6f>');
});
