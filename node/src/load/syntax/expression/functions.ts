import type { Faker } from '@faker-js/faker';
import { createHash, createHmac } from 'node:crypto';
import { hasMatch } from '../../../lib/text/regex-search.ts';
import { cachedRegex } from '../values/regex.ts';
import { ExpressionFailure, spend } from './budget.ts';
import { encoded } from './conversions.ts';
import { createFaker, fakeKinds } from './fake.ts';
import { dateOf, fromUnixMs, type Time } from './time.ts';
import { double, fromJson, numberOf, type Double, type Overloads } from './types.ts';
import { limited, parseExactly, plainValue, toJson } from './values.ts';

/** The sources of randomness and time for functions such as `randomInt` and `now`. */
export interface Surroundings {
  /** A number in [0, 1) with 53 random bits. */
  random(): number;
  unixMs(): number;
}

/** The sources of the evaluation in progress. Evaluations never overlap. */
export const current = { surroundings: null as Surroundings | null };
const random = (): number => current.surroundings!.random();

let faker: Faker | undefined;

/** Returns the library behind `fake`, and loads it on the first call. */
export const loadFaker = (): Faker => (faker ??= createFaker(random));

/** The functions that tutti adds to CEL. The type check takes their result types from these signatures. */
export const extensions: Overloads = {
  'randomInt(int, int): int': randomInt,
  'randomNormal(int, int): double': randomNormal,
  'randomNormal(int, double): double': randomNormal,
  'randomNormal(double, int): double': randomNormal,
  'randomNormal(double, double): double': randomNormal,
  'randomString(int): string': (length: bigint) => randomString(length, lettersAndDigits),
  'randomString(int, string): string': (length: bigint, from: string) => {
    spend(100 * from.length);
    return randomString(length, Array.from(from));
  },
  'randomElement(list): dyn': (list: readonly unknown[]) => fromJson(randomElement(list)),
  'fake(string): string': (kind: string) => {
    spend(5000);
    return fakeKinds[kind]!(loadFaker());
  },
  'now(): timestamp': () => fromUnixMs(current.surroundings!.unixMs()),
  'formatDate(timestamp, string): string': (time: Time, format: string) => formatDate(dateOf(time), format),
  'formatDate(int, string): string': (unixMs: bigint, format: string) => formatDate(new Date(Number(unixMs)), format),
  'urlDecode(string): string': urlDecode,
  'urlEncode(dyn): string': (value: unknown) => {
    const text = encodeURIComponent(plainValue(value).text.toWellFormed());
    spend(4 * text.length);
    return text;
  },
  'resolveUrl(string, string): string': resolveUrl,
  'xmlEscape(dyn): string': xmlEscape,
  'base64(dyn): string': (value: unknown) => bytesOf(value).toString('base64'),
  'base64Url(dyn): string': (value: unknown) => bytesOf(value).toString('base64url'),
  'hex(dyn): string': (value: unknown) => bytesOf(value).toString('hex'),
  'sha256(dyn): bytes': (value: unknown) => createHash('sha256').update(bytesOf(value)).digest(),
  'hmacSha256(dyn, dyn): bytes': (key: unknown, value: unknown) =>
    createHmac('sha256', bytesOf(key)).update(bytesOf(value)).digest(),
  'toJson(dyn): string': toJson,
  'parseJson(string): dyn': parseJson,
  'parseJson(bytes): dyn': (bytes: Uint8Array) => parseJson(encoded(bytes, 'utf8')),
};

/** CEL methods that tutti changes: `join` accepts values of any type, and `matches` has the limits of an assertion. */
export const adaptedMethods: Overloads = {
  'list.join()': join,
  'list.join(string)': join,
  'string.matches(string)': matches,
};

function randomInt(min: bigint, max: bigint): bigint {
  if (min > max) throw new ExpressionFailure('the first number of randomInt is greater than the second');
  const bits = (): bigint => BigInt(random() * 2 ** 53);
  return min + (((bits() << 53n) | bits()) % (max - min + 1n));
}

/** Draws from a normal distribution with the Box-Muller transform. */
function randomNormal(mean: bigint | Double, deviation: bigint | Double): Double {
  const spread = Number(numberOf(deviation));
  if (spread < 0) throw new ExpressionFailure('the deviation of randomNormal must not be negative');
  const radius = Math.sqrt(-2 * Math.log(1 - random()));
  return double(Number(numberOf(mean)) + spread * radius * Math.cos(2 * Math.PI * random()));
}

export const maxRandomLength = 100_000;
const lettersAndDigits = Array.from('ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789');

function randomString(length: bigint, characters: readonly string[]): string {
  if (length < 0 || length > maxRandomLength)
    throw new ExpressionFailure(`randomString takes a length from 0 to ${maxRandomLength}`);
  spend(40 * Number(length));
  let text = '';
  for (let left = Number(length); left > 0; left--) text += randomElement(characters);
  return text;
}

function randomElement<Element>(list: readonly Element[]): Element {
  if (list.length === 0) throw new ExpressionFailure('there is nothing to choose from');
  return list[Math.floor(random() * list.length)]!;
}

function matches(text: string, source: string): boolean {
  // Compiling is not counted, because that would depend on the cache. The time limit (lib/work-limit.ts) still applies.
  spend(10_000 + source.length);
  const regex = cachedRegex(source);
  if (!regex.ok) throw new ExpressionFailure(`the argument of matches ${regex.message}`, true);
  return hasMatch(regex.value, text);
}

function join(list: readonly unknown[], separator = ''): string {
  let text: string | null = null;
  for (const each of list) {
    const item: string = (text === null ? '' : separator) + plainValue(each).text;
    spend(40 + 2 * item.length);
    text = limited((text ?? '') + item);
  }
  return text ?? '';
}

function parseJson(text: string): unknown {
  spend(100 + 20 * limited(text).length);
  try {
    return fromJson(parseExactly(text));
  } catch (error) {
    // The parser's own message quotes the text, which may hold a secret.
    throw error instanceof SyntaxError ? new ExpressionFailure('the argument of parseJson is not JSON') : error;
  }
}

function bytesOf(value: unknown): Buffer {
  const content = value instanceof Uint8Array ? limited(value) : plainValue(value).text;
  spend(1000 + 2 * content.length);
  return Buffer.from(content);
}

/** Where each part of a date is in an ISO 8601 string, as offsets from its end. */
const dateParts: Readonly<Record<string, readonly [from: number, to: number]>> = {
  YYYY: [-24, -20],
  yyyy: [-24, -20],
  MM: [-19, -17],
  DD: [-16, -14],
  dd: [-16, -14],
  HH: [-13, -11],
  mm: [-10, -8],
  ss: [-7, -5],
  SSS: [-4, -1],
};
const datePart = new RegExp(Object.keys(dateParts).join('|'), 'g');

function urlDecode(text: string): string {
  spend(20 * text.length);
  try {
    return decodeURIComponent(text);
  } catch {
    throw new ExpressionFailure('the argument of urlDecode is not percent-encoded UTF-8');
  }
}

/** Returns the URL that a browser requests for a link on the page `base`, so it has no fragment. */
function resolveUrl(base: string, link: string): string {
  // Encoding an international host name takes quadratic time.
  if (Math.max(base.length, link.length) > maxUrlLength)
    throw new ExpressionFailure(`an argument of resolveUrl is longer than ${maxUrlLength} characters`);
  spend(500 + 20 * (base.length + link.length));
  const url = URL.parse(link, base);
  if (url !== null) return url.href.split('#', 1)[0]!;
  throw new ExpressionFailure(
    URL.parse(base) === null
      ? 'the first argument of resolveUrl must be a complete URL, such as https://shop.example/cart'
      : 'the second argument of resolveUrl is not a valid link',
  );
}

const maxUrlLength = 16_384;

/** Tabs and line breaks are escaped too, because a parser turns them into spaces in an attribute. */
const xmlEscapes: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
  "'": '&apos;',
  '\t': '&#9;',
  '\n': '&#10;',
  '\r': '&#13;',
};

/** A character that XML cannot hold, even as a reference, becomes the replacement character. */
function xmlEscape(value: unknown): string {
  const { text } = plainValue(value);
  spend(4 * text.length);
  return limited(
    text.toWellFormed().replace(/[&<>"'\u0000-\u001f\ufffe\uffff]/g, (character) => {
      spend(40);
      return xmlEscapes[character] ?? '\ufffd';
    }),
  );
}

/** Always in UTC, so that all nodes agree. */
function formatDate(date: Date, format: string): string {
  spend(1000 + 50 * format.length);
  if (Number.isNaN(date.getTime())) throw new ExpressionFailure('the time of formatDate is out of range');
  const iso = date.toISOString();
  if (format === 'iso') return iso;
  if (format === 'http') return date.toUTCString();
  if (format === 'unix') return String(Math.floor(date.getTime() / 1000));
  if (format === 'unixMs') return String(date.getTime());
  const text = format.replace(datePart, (part) => iso.slice(...dateParts[part]!));
  if (text !== format) return text;
  throw new ExpressionFailure('formatDate takes iso, http, unix, unixMs, or a pattern such as "YYYY-MM-DD HH:mm:ss"');
}
