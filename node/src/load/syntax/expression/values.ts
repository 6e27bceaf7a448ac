import { parse } from 'lossless-json';
import { ExpressionFailure, spend } from './budget.ts';
import { dateOf, type Time } from './time.ts';
import { Boxed, checkDepth, fromJson, keysOf, lookUp, numberOf, typeOf, type CelMap } from './types.ts';

/** The value of a variable, as plain data. */
export interface Value {
  readonly text: string;
  /**
   * Whether the value is a number, true, false, null, a list or a map. False means a plain string. A value from the plan
   * may have a spelling that JSON lacks, such as `True` (values/spelling.ts).
   */
  readonly isJson: boolean;
  /** Present if the value is a secret or was computed from a secret, so it must be masked. */
  readonly isSecret?: true;
  /** Present if a function has returned bytes. `text` is then hexadecimal. */
  readonly isBytes?: true;
  /** Present if an estimate of the traffic has made the value up, so that its type is unknown. */
  readonly isStandIn?: true;
}

export const isList = ({ text, isJson }: Value): boolean => isJson && text[0] === '[';

/**
 * Returns whether the JSON may hold an integer that JavaScript would round. Such an integer has at least 16 digits. The
 * digits of a fraction, a hash or a quoted id do not count, because the exact parser takes five times as long.
 */
export function hasLongNumber(json: string): boolean {
  // Any run of 16 digits covers one of these positions.
  for (let at = 15; at < json.length; at += 16) {
    if (!isDigitAt(json, at)) continue;
    let from = at;
    while (from > 0 && isDigitAt(json, from - 1)) from--;
    while (at < json.length && isDigitAt(json, at)) at++;
    if (at - from >= 16 && !/[\w."]/.test(json.charAt(from - 1))) return true;
  }
  return false;
}

const isDigitAt = (text: string, at: number): boolean => text.charCodeAt(at) >= 0x30 && text.charCodeAt(at) <= 0x39;

/** Parses JSON, with whole numbers as BigInt if some are long. Throws if the text is not JSON. */
export function parseExactly(json: string): unknown {
  if (!hasLongNumber(json)) return JSON.parse(json);
  return parse(json, null, {
    parseNumber: (digits) => (/^-?\d{1,100}$/.test(digits) ? BigInt(digits) : Number(digits)),
    onDuplicateKey: ({ newValue }) => newValue,
  });
}

/** Lists and maps are parsed once, however many expressions and iterations read them. */
const parsed = new WeakMap<Value, unknown>();

/** Returns the value of a variable as CEL sees it. */
export function typedValue(value: Value): unknown {
  const { text, isJson } = value;
  if (value.isBytes) return bytesIn(value);
  if (!isJson) return text;
  if (text[0] !== '[' && text[0] !== '{') return scalarOf(text);
  if (!parsed.has(value)) {
    spend(20 * text.length);
    parsed.set(value, parseExactly(text));
  }
  return parsed.get(value);
}

/** Returns the content of a value with `isBytes`. */
export function bytesIn({ text }: Value): Buffer {
  spend(text.length);
  return Buffer.from(text, 'hex');
}

/** Values from the plan keep their YAML spelling, such as True or 007, so the text may not be valid JSON. */
function scalarOf(text: string): unknown {
  if (/^[+-]?\d{1,100}$/.test(text)) return BigInt(text);
  if (/^(?:true|false)$/i.test(text)) return text.length === 4;
  if (/^(?:null|~|)$/i.test(text)) return null;
  return Number.isNaN(Number(text)) ? text : fromJson(Number(text));
}

/**
 * This is as much of a body as assertions see. The limit stops a loop that keeps doubling a value before memory runs
 * out.
 */
export const maxValueLength = 10 * 1024 * 1024;

/** Converts a CEL result to plain data: bytes to hexadecimal, and a time to ISO 8601. Throws ExpressionFailure. */
export function plainValue(typed: unknown): Value {
  const asText = textOf(typed);
  return { text: asText ?? toJson(typed), isJson: asText === null };
}

/** Returns the text or the bytes. Throws ExpressionFailure if they are longer than a value may be. */
export function limited<Sized extends { readonly length: number }>(value: Sized): Sized {
  if (value.length > maxValueLength) throw new ExpressionFailure('its value is longer than 10 MiB');
  return value;
}

function textOf(typed: unknown): string | null {
  if (typeof typed === 'string') return limited(typed);
  if (typed instanceof Uint8Array) {
    spend(4 * limited(typed).length);
    return limited(Buffer.from(typed).toString('hex'));
  }
  return typed instanceof Boxed && typed.type === 'timestamp' ? dateOf(typed as Time).toISOString() : null;
}

/** Returns null for a list or a map. */
function scalarToJson(typed: unknown): string | null {
  const text = textOf(typed);
  if (text !== null) return JSON.stringify(text);
  if (typed === null || typeof typed === 'boolean') return String(typed);
  const number = numberOf(typed);
  if (typeof number === 'bigint' || Number.isFinite(number)) return String(number);
  if (number === null && !(typed instanceof Boxed)) return null;
  throw new ExpressionFailure('its value is not a text, a finite number, true, false, null, a time, a list or a map');
}

/**
 * Writes a value of CEL as JSON. Throws ExpressionFailure if JSON has no such value, and as soon as the text is too
 * long, because a short list can refer to a large value many times.
 */
export function toJson(typed: unknown): string {
  const scalar = scalarToJson(typed);
  if (scalar !== null) {
    spend(2 * scalar.length);
    return scalar;
  }
  let json = '';
  const write = (text: string): void => {
    spend(40 + 2 * text.length);
    json = limited(json + text);
  };
  /** The lists and maps that are being written. For a map, `items` holds its keys. */
  const open: { readonly map: CelMap | null; readonly items: readonly unknown[]; next: number }[] = [];
  const begin = (value: unknown): void => {
    const map = typeOf(value) === 'map' ? (value as CelMap) : null;
    write(map === null ? '[' : '{');
    checkDepth(open.push({ map, items: map === null ? (value as unknown[]) : keysOf(map), next: 0 }));
  };
  begin(typed);
  for (let top = open.at(-1); top !== undefined; top = open.at(-1)) {
    const { map, items } = top;
    if (top.next === items.length) {
      write(map === null ? ']' : '}');
      open.pop();
      continue;
    }
    const item = items[top.next++];
    const value = map === null ? item : lookUp(map, item);
    const key = map === null ? '' : `${JSON.stringify(limited(String(numberOf(item) ?? item)))}:`;
    const text = scalarToJson(value);
    write((top.next === 1 ? '' : ',') + key + (text ?? ''));
    if (text === null) begin(value);
  }
  return json;
}
