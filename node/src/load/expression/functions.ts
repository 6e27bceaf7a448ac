import type { Faker } from '@faker-js/faker';
import type * as cel from '@marcbachmann/cel-js';
import { createHash, createHmac } from 'node:crypto';
import { requirePackage } from '../../lib/require-package.ts';
import { compileRegex } from '../plan/expressions.ts';
import { planLimits } from '../plan/limits.ts';
import { createFaker, fakeKinds } from './fake.ts';
import { ExpressionFailure, joined, limited, plainValue, toJson } from './values.ts';

/** What functions read besides their arguments. */
export interface Surroundings {
  /** A number in [0, 1) with 53 random bits. */
  random(): number;
  unixMs(): number;
  /** Called for each round of a loop such as `map`. Throws if the expression has done too much. */
  countRound(): void;
}

/** CEL with the functions of tutti. */
export class Language {
  readonly environment: cel.Environment;
  readonly #surroundings: Surroundings;
  readonly #regexes = new Map<string, ReturnType<typeof compileRegex>>();
  #faker: Faker | null = null;

  /** Loads the library. */
  constructor(surroundings: Surroundings) {
    const { Environment } = requirePackage('@marcbachmann/cel-js') as typeof cel;
    this.#surroundings = surroundings;
    this.environment = new Environment({
      unlistedVariablesAreDyn: true,
      homogeneousAggregateLiterals: false,
      limits: { maxDepth: 32 },
    });
    // Without this option, the library would check each result for being a promise.
    const options = { async: false };
    for (const [signature, handler] of Object.entries(this.#functions()))
      this.environment.registerFunction(signature, handler, options);
    // JSON does not say whether a price of 10 is a whole number, so the two kinds of numbers mix.
    for (const [operator, apply] of Object.entries(arithmetic))
      for (const signature of [`int ${operator} double: double`, `double ${operator} int: double`])
        this.environment.registerOperator(signature, (a: bigint | number, b: bigint | number) =>
          apply(Number(a), Number(b)),
        );
  }

  /** Loads the library of `fake` unless that has happened. */
  loadFaker(): Faker {
    return (this.#faker ??= createFaker(() => this.#surroundings.random()));
  }

  #functions(): Readonly<Record<string, cel.RegisteredFunctionHandler>> {
    const time = 'google.protobuf.Timestamp';
    return {
      'randomInt(int, int): int': (min: bigint, max: bigint) => this.#randomInt(min, max),
      'randomString(int): string': (length: bigint) => this.#randomString(length, lettersAndDigits),
      'randomString(int, string): string': (length: bigint, from: string) =>
        this.#randomString(length, Array.from(from)),
      'randomElement(list): dyn': (list: readonly unknown[]) => this.#randomElement(list),
      'fake(string): string': (kind: string) => fakeKinds[kind]!(this.loadFaker()),
      [`now(): ${time}`]: () => new Date(this.#surroundings.unixMs()),
      [`formatDate(${time}, string): string`]: formatDate,
      'formatDate(int, string): string': (unixMs: bigint, format: string) =>
        formatDate(new Date(Number(unixMs)), format),
      'urlDecode(string): string': urlDecode,
      'urlEncode(dyn): string': (value: unknown) => encodeURIComponent(plainValue(value).text.toWellFormed()),
      'base64(dyn): string': (value: unknown) => bytesOf(value).toString('base64'),
      'base64Url(dyn): string': (value: unknown) => bytesOf(value).toString('base64url'),
      'hex(dyn): string': (value: unknown) => bytesOf(value).toString('hex'),
      'sha256(dyn): bytes': (value: unknown) => new Uint8Array(createHash('sha256').update(bytesOf(value)).digest()),
      'hmacSha256(dyn, dyn): bytes': (key: unknown, value: unknown) =>
        new Uint8Array(createHmac('sha256', bytesOf(key)).update(bytesOf(value)).digest()),
      'toJson(dyn): string': toJson,
      // Only the check of types sees this one.
      'list<int>.join(string): string': joinAsText,
      // program.ts puts these into expressions.
      'list.joinAsText(): string': (list: readonly unknown[]) => joinAsText(list, ''),
      'list.joinAsText(string): string': joinAsText,
      'string.matchesRe2(string): bool': (text: string, regex: string) => this.#matches(text, regex),
      'countRound(): bool': () => {
        this.#surroundings.countRound();
        return false;
      },
    };
  }

  #randomInt(min: bigint, max: bigint): bigint {
    if (min > max) throw new ExpressionFailure('the first number of randomInt is greater than the second');
    const bits = (): bigint => BigInt(this.#surroundings.random() * 2 ** 53);
    return min + (((bits() << 53n) | bits()) % (max - min + 1n));
  }

  #randomString(length: bigint, characters: readonly string[]): string {
    if (length < 0 || length > maxRandomLength)
      throw new ExpressionFailure(`randomString takes a length from 0 to ${maxRandomLength}`);
    let text = '';
    for (let left = Number(length); left > 0; left--) text += this.#randomElement(characters);
    return text;
  }

  #randomElement<Element>(list: readonly Element[]): Element {
    if (list.length === 0) throw new ExpressionFailure('there is nothing to choose from');
    return list[Math.floor(this.#surroundings.random() * list.length)]!;
  }

  #matches(text: string, source: string): boolean {
    if (this.#regexes.size > planLimits.regexes) this.#regexes.clear();
    const regex = this.#regexes.get(source) ?? compileRegex(source);
    this.#regexes.set(source, regex);
    if (!regex.ok) throw new ExpressionFailure(`the argument of matches ${regex.message}`, true);
    return regex.value.test(text);
  }
}

const maxRandomLength = 100_000;
const lettersAndDigits = Array.from('ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789');

const arithmetic: Readonly<Record<string, (a: number, b: number) => number>> = {
  '+': (a, b) => a + b,
  '-': (a, b) => a - b,
  '*': (a, b) => a * b,
  '/': (a, b) => a / b,
};

const joinAsText = (list: readonly unknown[], separator: string): string =>
  joined(list, separator, (each) => plainValue(each).text);

const bytesOf = (value: unknown): Buffer =>
  value instanceof Uint8Array ? Buffer.from(limited(value)) : Buffer.from(plainValue(value).text);

/** Where each part of a date is in a text of ISO 8601, counted from its end. */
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

/** Always in UTC, so that all nodes agree. */
function urlDecode(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    throw new ExpressionFailure('the argument of urlDecode is not percent-encoded UTF-8');
  }
}

function formatDate(date: Date, format: string): string {
  const iso = date.toISOString();
  if (format === 'iso') return iso;
  if (format === 'http') return date.toUTCString();
  if (format === 'unix') return String(Math.floor(date.getTime() / 1000));
  if (format === 'unixMs') return String(date.getTime());
  const text = format.replace(datePart, (part) => iso.slice(...dateParts[part]!));
  if (text !== format) return text;
  throw new ExpressionFailure('formatDate takes iso, http, unix, unixMs, or a pattern such as "YYYY-MM-DD HH:mm:ss"');
}
