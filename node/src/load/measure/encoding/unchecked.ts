import { TuttiError } from '../../../lib/errors.ts';
import { decodeHistogram } from './encode-histogram.ts';
import type { Histogram } from '../histogram/histogram.ts';

// These functions read parts of encoded measurements. If a value is invalid, they throw INTERNAL with the position
// `at`.

/** A value whose fields still need to be checked when they are read. */
export type Unchecked<Shape> = { readonly [Field in keyof Shape]?: unknown };

export function list(value: unknown, at: string): readonly unknown[] {
  if (!Array.isArray(value)) throw unreadable(at, 'a list is missing');
  return value;
}

export function record(value: unknown, at: string): Readonly<Record<string, unknown>> {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) throw unreadable(at, 'an object is missing');
  return value as Readonly<Record<string, unknown>>;
}

export function count(value: unknown, at: string): number {
  if (typeof value === 'number' && Number.isSafeInteger(value) && value >= 0) return value;
  throw unreadable(at, `a count is ${String(value)}`);
}

export function histogram(value: unknown, at: string): Histogram {
  if (typeof value === 'string') return decodeHistogram(value);
  throw unreadable(at, 'a histogram is missing');
}

/** Reads an object whose keys are whole numbers. */
export function byNumber<Value>(
  value: unknown,
  at: string,
  read: (each: unknown, at: string) => Value,
): Map<number, Value> {
  return new Map(Object.entries(record(value, at)).map(([key, each]) => [count(Number(key), at), read(each, at)]));
}

export function unreadable(at: string, why: string): TuttiError {
  return new TuttiError('INTERNAL', `cannot read encoded measurements (${at}): ${why}`);
}
