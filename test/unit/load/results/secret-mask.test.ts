import { expect, it } from 'vitest';
import { SecretMask } from '../../../../node/src/load/results/secrets/secret-mask.ts';

it.each([
  ['Authorization: Bearer abc.def', 'Authorization: Bearer ***'],
  ['X-Api-Key: 12345', 'X-Api-Key: ***'],
  ['Cookie: a=1; session=two; c', 'Cookie: a=***; session=***; ***'],
  ['set-cookie: id=abc=; Path=/; HttpOnly', 'set-cookie: id=***; Path=/; HttpOnly'],
  ['Accept: text/html', 'Accept: text/html'],
  ['location: /home?access_token=abc&lang=de', 'location: /home?access_token=***&lang=de'],
])('the header %s is shown as %s', (line, shown) => {
  expect(new SecretMask().header(line)).toBe(shown);
});

it.each([
  ['{"password": "a \\"b\\"", "author": "Ada", "n": 1}', '{"password": "***", "author": "Ada", "n": 1}'],
  ['{"token":{"access":"a","apiKey":12}}', '{"token":{"access":"a","apiKey":***}}'],
  ['user=ada&password=a%20b&next=%2F', 'user=ada&password=***&next=%2F'],
  ['user%5Bpassword%5D=x', 'user%5Bpassword%5D=***'],
  [
    '--x\r\nContent-Disposition: form-data; name="password"\r\n\r\nsecret\r\n--x--',
    '--x\r\nContent-Disposition: form-data; name="password"\r\n\r\n***\r\n--x--',
  ],
  ['{"password":"cut he', '{"password":"***'],
  ['<a href="/in?token=abc">', '<a href="/in?token=***">'],
  [String.raw`{"body":"{\"password\":\"abc\",\"n\":1}"}`, String.raw`{"body":"{\"password\":\"***\",\"n\":1}"}`],
])('the text %j is shown as %j', (text, shown) => {
  expect(new SecretMask().text(text)).toBe(shown);
});

it('a secret is hidden wherever it appears later, but not a short one', () => {
  const mask = new SecretMask();
  expect(mask.hasHidden).toBe(false);
  expect(mask.value('token', 'a/secret+value')).toBe('***');
  expect(mask.value('pass', 'de')).toBe('***');
  expect(mask.text('/x/a%2Fsecret%2Bvalue/de/a/secret+value')).toBe('/x/***/de/***');
  expect(mask.text('a%2fsecret+value, but a/secret is no secret')).toBe('***, but a/secret is no secret');
  expect(mask.value('id', 'p-1')).toBe('p-1');
  expect(mask.hasHidden).toBe(true);
});

it('long texts without fields take no longer than others', () => {
  const text = 'a'.repeat(65_536);
  expect(new SecretMask().text(text)).toBe(text);
});
