import { describe, expect, it } from 'vitest';
import { decodeLoosely, decodePlan, decodeText, toUtf8 } from '../../../node/src/lib/text/decode-text.ts';

const text = 'Zoë;5 €\r\n';
const latin1 = (bytes: string): Buffer => Buffer.from(bytes, 'latin1');
const marked = Buffer.from(`\ufeff${text}`);
const utf16 = Buffer.from(`\ufeff${text}`, 'utf16le');
const windows = latin1('Zo\xeb;5 \x80\r\n');

describe.each([
  ['decodeText', decodeText],
  ['toUtf8', (bytes: Buffer, encoding: string | null) => toUtf8(bytes, encoding).toString()],
])('%s', (_name, decode) => {
  it.each([
    ['UTF-8', Buffer.from(text), null, text],
    ['UTF-8 by name', Buffer.from(text), 'UTF8', text],
    ['an empty file', Buffer.alloc(0), null, ''],
    ["Excel's CSV UTF-8", marked, null, text],
    ["Excel's plain CSV", windows, 'windows-1252', text],
    ["Excel's CSV in Japan", latin1('\x93\xfa\x96\x7b'), 'shift_jis', '日本'],
    ["PowerShell's UTF-16", utf16, null, text],
    ['big-endian UTF-16', Buffer.from(utf16).swap16(), null, text],
    ['UTF-16 without a mark by name', utf16.subarray(2), 'utf-16le', text],
    ["UTF-8's mark before the name", marked, 'windows-1252', text],
    ["UTF-16's mark before the name", utf16, 'windows-1252', text],
    ['a code page that begins like a mark', latin1('\xef\xf0\xe8'), 'windows-1251', 'при'],
  ])('reads %s', (_what, bytes, encoding, expected) => {
    expect(decode(bytes, encoding)).toBe(expected);
  });

  it.each([
    ['a code page without its name', windows, null, 'UTF-8'],
    ["a code page after UTF-8's mark", Buffer.concat([marked, windows]), 'windows-1252', 'UTF-8'],
    ['the wrong code page', latin1('a\x93'), 'shift_jis', 'shift_jis'],
    ['UTF-16 that was cut', utf16.subarray(0, 5), null, 'UTF-16LE'],
    ['UTF-16 without a mark', Buffer.from('ab', 'utf16le'), null, 'UTF-8'],
    ['UTF-16 without a mark that begins in Chinese', Buffer.from('名前,name', 'utf16le'), null, 'UTF-8'],
    ['big-endian UTF-16 without a mark', latin1('\0a\0b'), null, 'UTF-8'],
    ['UTF-32', latin1('\xff\xfe\0\0a\0\0\0'), null, 'UTF-16LE'],
  ])('refuses %s', (_what, bytes, encoding, expected) => {
    expect(() => decode(bytes, encoding)).toThrow(`this is not ${expected} text; save the file as UTF-8`);
  });
});

it.each([
  [Buffer.from(text), null],
  [Buffer.from(text), 'utf-8'],
  [marked, 'windows-1252'],
])('a large file in UTF-8 is not copied', (bytes, encoding) => {
  const converted = toUtf8(bytes, encoding);
  expect(converted.buffer).toBe(bytes.buffer);
  expect(converted.byteOffset + converted.length).toBe(bytes.byteOffset + bytes.length);
});

it('a character may span two pieces of a large file', () => {
  const bytes = latin1(`a${'\x93\xfa'.repeat(600_000)}`);
  expect(toUtf8(bytes, 'shift_jis').equals(Buffer.from(`a${'日'.repeat(600_000)}`))).toBe(true);
});

it('a plan keeps its byte-order mark', () => {
  expect([marked, utf16].map(decodePlan)).toEqual([`\ufeff${text}`, `\ufeff${text}`]);
});

it('loose decoding replaces a stray byte', () => {
  expect(decodeLoosely(latin1('\xef\xbb\xbfa\xffb'))).toBe('a\ufffdb');
});
