import { convertInPieces, ExpressionFailure, spend, utf8InPieces } from './budget.ts';
import type { Overloads } from './types.ts';

/** CEL counts in code points, and JavaScript in units of UTF-16. They differ only in texts that match this. */
const surrogate = /[\ud800-\udbff]/;

/** Walks over at most `max` code points, and returns their number and the offset after them. */
function walk(text: string, max: number): { readonly count: number; readonly offset: number } {
  const plain = Math.min(max, text.length);
  spend(plain / 16);
  if (!surrogate.test(text.slice(0, plain))) return { count: plain, offset: plain };
  spend(3 * plain);
  let [count, offset] = [0, 0];
  for (; count < max && offset < text.length; count++) offset += text.codePointAt(offset)! > 0xffff ? 2 : 1;
  return { count, offset };
}

const sizeOf = (text: string): bigint => BigInt(walk(text, Infinity).count);
const indexAt = (text: string, offset: number): bigint => (offset === -1 ? -1n : sizeOf(text.slice(0, offset)));

function offsetAt(text: string, index: bigint): number {
  const { count, offset } = walk(text, Math.max(0, Number(index)));
  if (count !== Number(index)) throw new ExpressionFailure('the index is out of the range of the text');
  return offset;
}

/**
 * A search in JavaScript can take time proportional to the product of both lengths, so only this many characters of
 * `part` are searched for.
 */
const headLength = 32;

function hasAt(text: string, part: string, offset: number): boolean {
  spend(20 + part.length / 8);
  return text.slice(offset, offset + part.length) === part;
}

/** A search can be 100 times slower than its counted cost, so the budget is checked after this many characters. */
const windowLength = 1_000_000;

/** Returns the offset of `part` in `text`, or -1. Throws once the work limit is reached. */
export function find(text: string, part: string, from = 0): number {
  const head = part.slice(0, headLength);
  for (let start = from; start <= text.length;) {
    const window = text.slice(start, start + windowLength + head.length);
    const at = window.indexOf(head);
    spend((at === -1 ? window.length : at) / 8);
    if (at !== -1 && (head === part || hasAt(text, part, start + at))) return start + at;
    start += at === -1 ? windowLength : at + 1;
  }
  return -1;
}

function findLast(text: string, part: string, from = text.length): number {
  const head = part.slice(0, 4);
  for (let start = from; start >= 0;) {
    const offset = text.lastIndexOf(head, start);
    spend(start - offset);
    if (offset === -1 || hasAt(text, part, offset)) return offset;
    start = offset - 1;
  }
  return -1;
}

/** Returns at most `limit` parts, the last of which holds the rest. A negative limit means no limit. */
function split(text: string, separator: string, limit = -1n): readonly string[] {
  const max = limit < 0n ? Infinity : Number(limit);
  if (max === 0) return [];
  if (separator === '') {
    spend(20 * Math.min(text.length, max));
    const { count, offset } = walk(text, max - 1);
    const [head, rest] = [text.slice(0, offset), text.slice(offset)];
    // V8 reuses the strings of single Latin-1 characters, but allocates a string for any other character, which costs
    // more.
    if (/[^\0-\xff]/.test(head)) spend(60 * count);
    const parts = count === offset ? head.split('') : Array.from(head);
    return rest === '' ? parts : parts.concat(rest);
  }
  const parts: string[] = [];
  let start = 0;
  for (let end; parts.length < max - 1 && (end = find(text, separator, start)) !== -1; start = end + separator.length) {
    spend(50);
    parts.push(text.slice(start, end));
  }
  parts.push(text.slice(start));
  return parts;
}

function substring(text: string, start: bigint, end?: bigint): string {
  if (end !== undefined && end < start) throw new ExpressionFailure('the end of a substring is before its start');
  return text.slice(offsetAt(text, start), end === undefined ? undefined : offsetAt(text, end));
}

/** JavaScript's own `trim` removes U+FEFF and leaves U+0085. */
function trim(text: string): string {
  const isSpace = (offset: number): boolean => {
    spend(20);
    return /\p{White_Space}/u.test(text[offset]!);
  };
  let [start, end] = [0, text.length];
  while (start < end && isSpace(start)) start++;
  while (end > start && isSpace(end - 1)) end--;
  return text.slice(start, end);
}

function changeCase(text: string, change: (ascii: string) => string): string {
  spend(text.length);
  if (Buffer.byteLength(text) === text.length) return change(text);
  spend(20 * text.length);
  return convertInPieces(text, (piece) => piece.replace(/[ -~]+/g, change));
}

/** Reads each byte as one character, so that the search for texts also serves bytes. */
function charactersOf(bytes: Uint8Array): string {
  spend(bytes.length);
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1');
}

const findInBytes = (bytes: Uint8Array, part: string): number =>
  find(charactersOf(bytes), charactersOf(utf8InPieces(part)));

function partOfBytes(bytes: Uint8Array, start: bigint, end = BigInt(bytes.length)): Uint8Array {
  if (start < 0 || start > end || end > bytes.length)
    throw new ExpressionFailure('the index is out of the range of the bytes');
  return bytes.subarray(Number(start), Number(end));
}

/** The methods that tutti adds to bytes. The type check takes their result types from these signatures. */
export const bytesMethods: Overloads = {
  'bytes.contains(string): bool': (bytes: Uint8Array, part: string) => findInBytes(bytes, part) !== -1,
  'bytes.indexOf(string): int': (bytes: Uint8Array, part: string) => BigInt(findInBytes(bytes, part)),
  'bytes.substring(int): bytes': partOfBytes,
  'bytes.substring(int, int): bytes': partOfBytes,
};

/** The methods of strings, except `matches`. */
export const textFunctions: Overloads = {
  'size(string)': sizeOf,
  'string.size()': sizeOf,
  'string.contains(string)': (text: string, part: string) => find(text, part) !== -1,
  'string.startsWith(string)': (text: string, part: string) => hasAt(text, part, 0),
  'string.endsWith(string)': (text: string, part: string) => hasAt(text, part, Math.max(0, text.length - part.length)),
  'string.indexOf(string)': (text: string, part: string) => indexAt(text, find(text, part)),
  'string.indexOf(string, int)': (text: string, part: string, from: bigint) =>
    indexAt(text, find(text, part, offsetAt(text, from))),
  'string.lastIndexOf(string)': (text: string, part: string) => indexAt(text, findLast(text, part)),
  'string.lastIndexOf(string, int)': (text: string, part: string, from: bigint) =>
    indexAt(text, findLast(text, part, offsetAt(text, from))),
  'string.substring(int)': substring,
  'string.substring(int, int)': substring,
  'string.split(string)': split,
  'string.split(string, int)': split,
  'string.trim()': trim,
  'string.lowerAscii()': (text: string) => changeCase(text, (ascii) => ascii.toLowerCase()),
  'string.upperAscii()': (text: string) => changeCase(text, (ascii) => ascii.toUpperCase()),
};
