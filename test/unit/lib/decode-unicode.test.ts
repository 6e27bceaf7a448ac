import { expect, it } from 'vitest';
import { decodeUnicode } from '../../../node/src/lib/text/decode-unicode.ts';

const text = 'name: café\r\nprice: 10 €\n';
const utf16 = Buffer.from(text, 'utf16le');
const swapped = Buffer.from(utf16).swap16();

it.each([
  ['UTF-8', Buffer.from(text), text],
  ['UTF-8 with a mark', Buffer.from(`\ufeff${text}`), `\ufeff${text}`],
  ['UTF-16, as PowerShell writes it', Buffer.concat([Buffer.from([0xff, 0xfe]), utf16]), `\ufeff${text}`],
  ['UTF-16 without a mark', utf16, text],
  ['big-endian UTF-16', Buffer.concat([Buffer.from([0xfe, 0xff]), swapped]), `\ufeff${text}`],
  ['big-endian UTF-16 without a mark', swapped, text],
  ['nothing', Buffer.alloc(0), ''],
  ['U+FFFD', Buffer.from('a\ufffdb'), 'a\ufffdb'],
])('reads %s', (_, bytes, expected) => {
  expect(decodeUnicode(bytes)).toBe(expected);
});

it.each([
  ['a code page', Buffer.from('a: 1\nb: é\ufffd\nname: caf\u00e9!', 'latin1'), 'line 2, column 4: '],
  ['a code page after other text', Buffer.from([...Buffer.from('ä: \ufffd\nb: ü'), 0xe9, 0x0a]), 'line 2, column 5: '],
  ['a single byte', Buffer.from([0xff]), 'line 1, column 1: '],
])('refuses %s, and says where it begins and what to do', (_, bytes, place) => {
  expect(() => decodeUnicode(bytes)).toThrow(place);
  expect(() => decodeUnicode(bytes)).toThrow(/not UTF-8 .*save the file as UTF-8$/);
});

it('refuses UTF-16 that was cut', () => {
  expect(() => decodeUnicode(utf16.subarray(0, 5))).toThrow('damaged or incomplete');
});

it.each([
  [0xff, 0xfe, 0, 0, 0x76, 0, 0, 0],
  [0, 0, 0xfe, 0xff, 0, 0, 0, 0x76],
])('refuses UTF-32 by name', (...bytes) => {
  expect(() => decodeUnicode(Uint8Array.from(bytes))).toThrow('this is UTF-32 text; save the file as UTF-8');
});
