import { ExpressionFailure, spend } from './budget.ts';

/**
 * The values of CEL. Strings, bools, null and lists are plain JavaScript values, an int is a BigInt, and bytes are a
 * Uint8Array. Parsed JSON is used as it is, however large: its objects are maps, and `fromJson` gives each number its
 * type when it is read.
 */

export const types = [
  'bool',
  'bytes',
  'double',
  'duration',
  'int',
  'list',
  'map',
  'null_type',
  'string',
  'timestamp',
  'type',
  'uint',
] as const;
export type Type = (typeof types)[number];

/** A value whose CEL type JavaScript cannot express: a double, a uint, a type, or a time in nanoseconds. */
export class Boxed<Content = unknown> {
  readonly type: Type;
  readonly value: Content;

  constructor(type: Type, value: Content) {
    this.type = type;
    this.value = value;
  }
}

export type Double = Boxed<number>;
export type Uint = Boxed<bigint>;
export type CelMap = ReadonlyMap<unknown, unknown> | Readonly<Record<string, unknown>>;

/** Functions by their signatures, such as `size(list)`, `string.contains(string)` or `+(int, int)`. */
export type Overloads = Readonly<Record<string, (...args: never[]) => unknown>>;

export const minInt = -(2n ** 63n);
export const maxInt = 2n ** 63n - 1n;
const maxUint = 2n ** 64n - 1n;

/** Throws ExpressionFailure if the number needs more than 64 bits. */
export function int(value: bigint): bigint {
  if (value < minInt || value > maxInt) throw new ExpressionFailure('integer overflow');
  return value;
}

/** Throws ExpressionFailure if the number is negative, or needs more than 64 bits. */
export function uint(value: bigint): Uint {
  if (value < 0n || value > maxUint) throw new ExpressionFailure('unsigned integer overflow');
  return new Boxed('uint', value);
}

export const double = (value: number): Double => new Boxed('double', value);

/** Converts a JSON number to an int or a double, and returns all other values unchanged. */
export function fromJson(value: unknown): unknown {
  if (typeof value !== 'number') return value;
  return Number.isSafeInteger(value) ? BigInt(value) : double(value);
}

export function typeOf(value: unknown): Type {
  if (typeof value === 'string') return 'string';
  if (typeof value === 'bigint') return 'int';
  if (typeof value === 'boolean') return 'bool';
  if (value === null) return 'null_type';
  if (value instanceof Boxed) return value.type;
  if (Array.isArray(value)) return 'list';
  return value instanceof Uint8Array ? 'bytes' : 'map';
}

/** Returns the content of an int, a uint, a double or a number of JSON, and null for all other values. */
export function numberOf(value: unknown): bigint | number | null {
  if (typeof value === 'bigint' || typeof value === 'number') return value;
  const isNumber = value instanceof Boxed && (value.type === 'double' || value.type === 'uint');
  return isNumber ? (value.value as bigint | number) : null;
}

/** A map that an expression has built. A uint key is stored as its number, and `typedKeys` keeps its type. */
export class MapLiteral extends Map<unknown, unknown> {
  readonly typedKeys: unknown[] = [];

  /** Throws ExpressionFailure if the key exists already, or has a type that keys cannot have. */
  add(key: unknown, value: unknown): void {
    const type = typeOf(key);
    if (type !== 'string' && type !== 'int' && type !== 'uint' && type !== 'bool')
      throw new ExpressionFailure(`a ${type} cannot be the key of a map`);
    if (lookUp(this, key) !== undefined) throw new ExpressionFailure('a map has the same key twice');
    this.set(numberOf(key) ?? key, value);
    this.typedKeys.push(key);
  }
}

/** Listing the keys of a large object is slow, and a loop may ask for them in each round. */
const keysOfLarge = new WeakMap<CelMap, readonly string[]>();

export function keysOf(map: CelMap): readonly unknown[] {
  if (map instanceof MapLiteral) return map.typedKeys;
  const known = keysOfLarge.get(map);
  if (known !== undefined) return known;
  const keys = map instanceof Map ? [...(map as Map<string, unknown>).keys()] : Object.keys(map);
  spend(20 * keys.length);
  if (keys.length > 100) keysOfLarge.set(map, keys);
  return keys;
}

/** Returns the value of a key, or undefined. A number finds an equal number of any type. */
export function lookUp(map: CelMap, key: unknown): unknown {
  if (typeof key === 'string') spend(key.length);
  if (map instanceof Map) return map.get(wholeNumberOf(key) ?? key);
  return typeof key === 'string' && Object.hasOwn(map, key)
    ? fromJson((map as Record<string, unknown>)[key])
    : undefined;
}

/** Returns null unless the value is a number without a fraction. */
export function wholeNumberOf(value: unknown): bigint | null {
  const number = numberOf(value);
  if (typeof number !== 'number') return number;
  return Number.isInteger(number) ? BigInt(number) : null;
}

/** Throws if a value is nested too deeply. Its callers do not recurse, so the limit is the same on every machine. */
export function checkDepth(depth: number): void {
  if (depth > 10_000) throw new ExpressionFailure('a value is nested more than 10000 levels deep');
}
