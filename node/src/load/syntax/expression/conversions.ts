import { isUtf8 } from 'node:buffer';
import { ExpressionFailure, spend, utf8InPieces } from './budget.ts';
import {
  Boxed,
  double,
  int,
  keysOf,
  typeOf,
  uint,
  type CelMap,
  type Double,
  type Overloads,
  type Uint,
} from './types.ts';

/** Returns the text if it matches `format`, and throws otherwise. JavaScript alone would accept "", " 1" and "0b1". */
function checked(text: string, format: RegExp, type: string): string {
  spend(4 * text.length);
  if (!format.test(text)) throw new ExpressionFailure(`cannot convert the text to ${type}`);
  return text;
}

function truncated({ value }: Double, above: number): bigint {
  if (!(value > above && Number.isFinite(value))) throw new ExpressionFailure('integer overflow');
  return BigInt(Math.trunc(value));
}

function parseDouble(text: string): Double {
  if (/^[+-]?inf(?:inity)?$/i.test(text)) return double(text.startsWith('-') ? -Infinity : Infinity);
  const value = Number(checked(text, /^(?:[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?|nan)$/i, 'double'));
  if (Math.abs(value) === Infinity) throw new ExpressionFailure('the number is too large for a double');
  return double(value);
}

/** Converts bytes to text. Throws ExpressionFailure if they should be UTF-8, and are not. */
export function encoded(bytes: Uint8Array, encoding: 'utf8' | 'hex' | 'base64'): string {
  spend(4 * bytes.length);
  if (encoding === 'utf8' && !isUtf8(bytes)) throw new ExpressionFailure('the bytes are not UTF-8; use hex or base64');
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString(encoding);
}

const same = (value: unknown): unknown => value;
const lengthOf = ({ length }: ArrayLike<unknown>): bigint => BigInt(length);

/** The conversions of CEL, and the functions of bytes, lists and maps. */
export const conversions: Overloads = {
  'dyn(dyn)': same,
  'type(dyn)': (value: unknown) => new Boxed('type', typeOf(value)),
  'bool(bool)': same,
  'bool(string)': (text: string) => /^[1tT]/.test(checked(text, /^(?:[10tf]|[tT]rue|TRUE|[fF]alse|FALSE)$/, 'bool')),
  'int(int)': same,
  'int(double)': (value: Double) => int(truncated(value, -(2 ** 63))),
  'int(string)': (text: string) => int(BigInt(checked(text, /^[+-]?\d{1,100}$/, 'int'))),
  'uint(uint)': same,
  'uint(int)': uint,
  'uint(double)': (value: Double) => uint(truncated(value, -Number.MIN_VALUE)),
  'uint(string)': (text: string) => uint(BigInt(checked(text, /^\+?\d{1,100}$/, 'uint'))),
  'double(double)': same,
  'double(int)': (value: bigint) => double(Number(value)),
  'double(uint)': ({ value }: Uint) => double(Number(value)),
  'double(string)': parseDouble,
  'string(string)': same,
  'string(bool)': String,
  'string(int)': String,
  'string(uint)': ({ value }: Uint) => String(value),
  'string(double)': ({ value }: Double) =>
    String(value)
      .replace(/^Infinity/, '+Inf')
      .replace('-Infinity', '-Inf'),
  'string(bytes)': (bytes: Uint8Array) => encoded(bytes, 'utf8'),
  'bytes(bytes)': same,
  'bytes(string)': (text: string) => {
    spend(2 * text.length);
    return utf8InPieces(text);
  },
  'bytes.string()': (bytes: Uint8Array) => encoded(bytes, 'utf8'),
  'bytes.hex()': (bytes: Uint8Array) => encoded(bytes, 'hex'),
  'bytes.base64()': (bytes: Uint8Array) => encoded(bytes, 'base64'),
  'bytes.at(int)': (bytes: Uint8Array, index: bigint) => {
    if (index < 0 || index >= bytes.length) throw new ExpressionFailure('the index is out of the range of the bytes');
    return BigInt(bytes[Number(index)]!);
  },
  'size(bytes)': lengthOf,
  'size(list)': lengthOf,
  'size(map)': (map: CelMap) => lengthOf(keysOf(map)),
  'bytes.size()': lengthOf,
  'list.size()': lengthOf,
  'map.size()': (map: CelMap) => lengthOf(keysOf(map)),
};
