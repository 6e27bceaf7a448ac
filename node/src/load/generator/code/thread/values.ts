import { inspect } from 'node:util';
import type { Value } from '../../../syntax/expression/values.ts';
import type { PlanCode } from '../thread-messages.ts';

/** The same as for the value of an expression. */
const maxResultMiB = 10;

/** Parses the JSON of `with`. A whole number that JavaScript would round becomes a text. */
export function parseInput(json: string): unknown {
  const exact = (token: string): string =>
    /^-?\d+$/.test(token) && !Number.isSafeInteger(Number(token)) ? `"${token}"` : token;
  return JSON.parse(/\d{16}/.test(json) ? json.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|[\d.eE+-]+/g, exact) : json);
}

/** Converts the result of a function to the value of a variable. Throws if it is too long, or neither JSON nor bytes. */
export function valueOf(result: unknown): Value {
  const bytes = bytesOf(result);
  if (bytes !== null) return { text: limited(bytes).toString('hex'), isJson: false, isBytes: true };
  if (typeof result === 'string') return { text: limited(result), isJson: false };
  const text = limited(JSON.stringify(result ?? null, toJson));
  return text.startsWith('"') ? { text: JSON.parse(text) as string, isJson: false } : { text, isJson: true };
}

function limited<Sized extends { readonly length: number }>(value: Sized): Sized {
  if (value.length > maxResultMiB * 2 ** 20) throw new Error(`the result is longer than ${maxResultMiB} MiB`);
  return value;
}

function bytesOf(value: unknown): Buffer | null {
  if (ArrayBuffer.isView(value)) return Buffer.from(value.buffer, value.byteOffset, value.byteLength);
  return value instanceof ArrayBuffer ? Buffer.from(value) : null;
}

/** Refuses the values that JSON.stringify would silently turn into `{}` or null. */
function toJson(this: Record<string, unknown>, key: string, value: unknown): unknown {
  if (typeof value === 'bigint') return Number.isSafeInteger(Number(value)) ? Number(value) : String(value);
  const type = [Map, Set, Promise].find((each) => value instanceof each)?.name;
  const isUnfit = key === '' && (typeof value === 'function' || typeof value === 'symbol');
  if (type !== undefined || isUnfit)
    throw new Error(`the result holds a ${type ?? typeof value}; return JSON or bytes`);
  if (typeof value === 'number' && !Number.isFinite(value))
    throw new Error(`the result holds ${value}, which JSON lacks`);
  return bytesOf(this[key])?.toString('hex') ?? value;
}

/** Describes what a function threw, as in `signOrder (helpers.ts, line 12): no key`. */
export function describeThrown(name: string, thrown: unknown, { modules }: PlanCode): string {
  const frames =
    thrown instanceof Error ? String(thrown.stack).matchAll(/^ +at (?:async )?(?:.*? \()?(.+):(\d+):\d+\)?$/gm) : [];
  const own = [...frames].find(([, file]) => modules.some(({ path }) => path === file));
  // The mask would take `jwt.ts:12` or `getToken: 401` for a credential and its value.
  const place = own && `${own[1]!}, line ${own[2]!}`;
  const subject = own?.[1] === name ? place! : place === undefined ? `${name} failed` : `${name} (${place})`;
  const cause = thrown instanceof Error && thrown.cause !== undefined ? `: ${messageOf(thrown.cause)}` : '';
  return `${subject}: ${messageOf(thrown)}${cause}`;
}

function messageOf(thrown: unknown): string {
  // A refused connection to a name with several addresses has its message only in the inner errors.
  const error: unknown = thrown instanceof AggregateError && thrown.message === '' ? thrown.errors[0] : thrown;
  if (error instanceof Error) return error.message || error.name;
  return typeof error === 'string' ? error : inspect(error, { breakLength: Infinity });
}
