import { parse } from 'lossless-json';
import { orNull } from '../../lib/or-null.ts';
import { literal } from './templates.ts';

/** A JSON number with its original digits, or the variable that replaces the number. */
export class Unquoted {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** Parses a JSON object or list, with numbers as `Unquoted`. Returns undefined if that fails or would lose a key. */
export function parseJson(text: string): unknown {
  if (!/^\s*[[{]/.test(text) || text.includes('"__proto__"')) return undefined;
  return orNull(() => parse(text, null, (digits) => new Unquoted(digits))) ?? undefined;
}

/** Returns the value if it is an object, or else an empty object. Real files often break their schema. */
export const recordOf = (value: unknown): Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value) ? (value as Record<string, unknown>) : {};

export const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);

export const textOf = (value: unknown): string =>
  typeof value === 'string' ? value : typeof value === 'number' || typeof value === 'boolean' ? String(value) : '';

/** Returns the JSONPath of a value, given the keys and positions that lead to it. */
export function jsonPathOf(path: readonly (string | number)[]): string {
  const isPlain = (key: string | number): boolean => /^[A-Za-z_]\w*$/.test(String(key));
  return literal(`$${path.map((key) => (isPlain(key) ? `.${key}` : `[${JSON.stringify(key)}]`)).join('')}`);
}
