import { ExpressionFailure, spend } from './budget.ts';
import { duration, timestamp, type Time } from './time.ts';
import {
  Boxed,
  checkDepth,
  double,
  int,
  keysOf,
  lookUp,
  minInt,
  numberOf,
  typeOf,
  uint,
  type CelMap,
  type Double,
  type Overloads,
  type Uint,
} from './types.ts';

/** Throws ExpressionFailure if the values are too large or too deep. */
function equal(left: unknown, right: unknown): boolean {
  const outcome = equalAtTop(left, right);
  if (typeof outcome === 'boolean') return outcome;
  const open = [outcome];
  for (let pair = open.at(-1); pair !== undefined; pair = open.at(-1)) {
    if (pair.next === pair.left.length) {
      open.pop();
      continue;
    }
    const inner = equalAtTop(pair.left[pair.next], pair.right[pair.next++]);
    if (inner === false) return false;
    if (inner !== true) checkDepth(open.push(inner));
  }
  return true;
}

/** The elements of two lists, or the values of two maps in the same order, that are still to be compared. */
interface Pair {
  readonly left: readonly unknown[];
  readonly right: readonly unknown[];
  next: number;
}

function equalAtTop(left: unknown, right: unknown): boolean | Pair {
  spend(8);
  if (typeof left === 'string') {
    if (typeof right === 'string' && left.length === right.length) spend(left.length / 8);
    return left === right;
  }
  const number = numberOf(left);
  if (number !== null) {
    const other = numberOf(right);
    return other !== null && compareNumbers(number, other) === 0;
  }
  if (typeof left !== 'object' || left === null || typeof right !== 'object' || right === null) return left === right;
  const type = typeOf(left);
  if (type !== typeOf(right)) return false;
  if (left instanceof Boxed) return left.value === (right as Boxed).value;
  if (left instanceof Uint8Array) return compareBytes(left, right as Uint8Array) === 0;
  spend(30);
  if (Array.isArray(left))
    return left.length === (right as unknown[]).length && { left, right: right as unknown[], next: 0 };
  const keys = keysOf(left as CelMap);
  if (keys.length !== keysOf(right as CelMap).length) return false;
  spend(40 * keys.length);
  const valuesOf = (map: object): readonly unknown[] => keys.map((key) => lookUp(map as CelMap, key));
  return { left: valuesOf(left), right: valuesOf(right), next: 0 };
}

/** Returns NaN if either number is NaN. An integer is compared with a double as the nearest double. */
function compareNumbers(left: bigint | number, right: bigint | number): number {
  if (typeof left !== typeof right) return compareNumbers(Number(left), Number(right));
  return left < right ? -1 : left > right ? 1 : left === right ? 0 : NaN;
}

function compareBytes(left: Uint8Array, right: Uint8Array): number {
  spend(Math.min(left.length, right.length) / 8);
  return Buffer.compare(left, right);
}

/** JavaScript orders by UTF-16 and CEL by code points. That matters only if both texts have characters >= U+D800. */
function compareTexts(left: string, right: string): number {
  const length = Math.min(left.length, right.length) + 1;
  const [a, b] = [left.slice(0, length), right.slice(0, length)];
  spend(length / 4);
  if (!/[\ud800-\uffff]/.test(a) || !/[\ud800-\uffff]/.test(b)) return a < b ? -1 : a > b ? 1 : 0;
  spend(8 * length);
  return compareBytes(Buffer.from(left.slice(0, length + 1)), Buffer.from(right.slice(0, length + 1)));
}

function compare(operator: string, left: unknown, right: unknown): number {
  const [a, b] = [numberOf(left), numberOf(right)];
  if (a !== null && b !== null) return compareNumbers(a, b);
  const type = typeOf(left);
  if (type === typeOf(right)) {
    if (type === 'string') return compareTexts(left as string, right as string);
    if (type === 'bool') return Number(left) - Number(right);
    if (type === 'timestamp' || type === 'duration') return compareNumbers((left as Time).value, (right as Time).value);
  }
  throw noOverload(operator, [left, right]);
}

/** Returns the failure that says that an operator, a function or a method (`.name`) does not take these arguments. */
export function noOverload(name: string, args: readonly unknown[]): ExpressionFailure {
  const [first, ...rest] = args.map(typeOf);
  let call = `${name}(${args.map(typeOf).join(', ')})`;
  if (name.startsWith('.')) call = `${first!}${name}(${rest.join(', ')})`;
  else if (/^(?:\W+|in)$/.test(name) && rest.length === 1) call = `${first!} ${name} ${rest[0]!}`;
  return new ExpressionFailure(
    `the types do not match (no such overload: ${call}); convert a value with int(), double() or string()`,
  );
}

function divisor(value: bigint, operation: string): bigint {
  if (value === 0n) throw new ExpressionFailure(`${operation} by zero`);
  return value;
}

/** JSON does not say whether a price of 10 is a whole number, so the two kinds of numbers mix. */
const withDoubles = (operator: string, apply: (a: number, b: number) => number): Overloads => ({
  [`${operator}(double, double)`]: (a: Double, b: Double) => double(apply(a.value, b.value)),
  [`${operator}(int, double)`]: (a: bigint, b: Double) => double(apply(Number(a), b.value)),
  [`${operator}(double, int)`]: (a: Double, b: bigint) => double(apply(a.value, Number(b))),
});

/** The operators that always evaluate all their operands. program.ts counts the work of joining two texts. */
export const operators: Overloads = {
  '==(dyn, dyn)': equal,
  '!=(dyn, dyn)': (a: unknown, b: unknown) => !equal(a, b),
  '<(dyn, dyn)': (a: unknown, b: unknown) => compare('<', a, b) < 0,
  '<=(dyn, dyn)': (a: unknown, b: unknown) => compare('<=', a, b) <= 0,
  '>(dyn, dyn)': (a: unknown, b: unknown) => compare('>', a, b) > 0,
  '>=(dyn, dyn)': (a: unknown, b: unknown) => compare('>=', a, b) >= 0,
  'in(dyn, list)': (value: unknown, list: readonly unknown[]) => list.some((each) => equal(value, each)),
  'in(dyn, map)': (key: unknown, map: CelMap) => lookUp(map, key) !== undefined,
  '!(bool)': (a: boolean) => !a,

  '+(int, int)': (a: bigint, b: bigint) => int(a + b),
  '-(int, int)': (a: bigint, b: bigint) => int(a - b),
  '*(int, int)': (a: bigint, b: bigint) => int(a * b),
  // Negation, division and remainder overflow only for the smallest int. Integers from JSON that exceed 64 bits keep
  // all their digits.
  '-(int)': (a: bigint) => (a === minInt ? int(-a) : -a),
  '/(int, int)': (a: bigint, b: bigint) => (a === minInt && b === -1n ? int(-a) : a / divisor(b, 'division')),
  '%(int, int)': (a: bigint, b: bigint) => (a === minInt && b === -1n ? int(-a) : a % divisor(b, 'modulo')),

  '-(double)': (a: Double) => double(-a.value),
  ...withDoubles('+', (a, b) => a + b),
  ...withDoubles('-', (a, b) => a - b),
  ...withDoubles('*', (a, b) => a * b),
  ...withDoubles('/', (a, b) => a / b),

  '+(uint, uint)': (a: Uint, b: Uint) => uint(a.value + b.value),
  '-(uint, uint)': (a: Uint, b: Uint) => uint(a.value - b.value),
  '*(uint, uint)': (a: Uint, b: Uint) => uint(a.value * b.value),
  '/(uint, uint)': (a: Uint, b: Uint) => uint(a.value / divisor(b.value, 'division')),
  '%(uint, uint)': (a: Uint, b: Uint) => uint(a.value % divisor(b.value, 'modulo')),

  '+(timestamp, duration)': (a: Time, b: Time) => timestamp(a.value + b.value),
  '+(duration, timestamp)': (a: Time, b: Time) => timestamp(a.value + b.value),
  '+(duration, duration)': (a: Time, b: Time) => duration(a.value + b.value),
  '-(timestamp, duration)': (a: Time, b: Time) => timestamp(a.value - b.value),
  '-(timestamp, timestamp)': (a: Time, b: Time) => duration(a.value - b.value),
  '-(duration, duration)': (a: Time, b: Time) => duration(a.value - b.value),

  '+(list, list)': (a: readonly unknown[], b: readonly unknown[]) => {
    spend(20 * (a.length + b.length));
    return a.concat(b);
  },
  '+(bytes, bytes)': (a: Uint8Array, b: Uint8Array) => {
    spend(2 * (a.length + b.length));
    return Buffer.concat([a, b]);
  },
};
