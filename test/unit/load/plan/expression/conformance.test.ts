import { isDeepStrictEqual } from 'node:util';
import { afterEach, expect, it, vi } from 'vitest';
import { requirePackage } from '../../../../../node/src/lib/process/require-package.ts';
import { ExpressionFailure, withBudget } from '../../../../../node/src/load/syntax/expression/budget.ts';
import { checkExpression } from '../../../../../node/src/load/syntax/expression/check.ts';
import { compileProgram } from '../../../../../node/src/load/syntax/expression/program.ts';
import { Boxed, double, MapLiteral, uint } from '../../../../../node/src/load/syntax/expression/types.ts';

/** A value as the specification writes it, such as `{ int64Value: '1' }`. */
interface Written {
  readonly nullValue?: unknown;
  readonly boolValue?: boolean;
  readonly stringValue?: string;
  readonly int64Value?: string;
  readonly uint64Value?: string;
  readonly doubleValue?: number | string;
  readonly bytesValue?: string;
  readonly typeValue?: string;
  readonly listValue?: { readonly values?: readonly Written[] };
  readonly mapValue?: { readonly entries?: readonly { readonly key: Written; readonly value: Written }[] };
  readonly objectValue?: { readonly '@type': string; readonly value?: string };
}

interface Case {
  readonly expr: string;
  readonly bindings?: Readonly<Record<string, { readonly value: Written }>>;
  readonly value?: Written;
  readonly typedResult?: { readonly result?: Written };
  readonly evalError?: unknown;
  readonly checkOnly?: boolean;
}

interface Suite {
  readonly tests?: readonly { readonly original: Case }[];
  readonly suites?: readonly Suite[];
}

const { tests } = requirePackage('@bufbuild/cel-spec/testdata/conformance.js') as { readonly tests: Suite };

const casesOf = ({ tests: own = [], suites = [] }: Suite): readonly Case[] => [
  ...own.map(({ original }) => original),
  ...suites.flatMap(casesOf),
];

/** Returns undefined for the messages and enums of Protocol Buffers, which no variable of a plan can hold. */
function valueOf(written: Written): unknown {
  const { int64Value, uint64Value, doubleValue, bytesValue, typeValue, listValue, mapValue, objectValue } = written;
  if ('nullValue' in written) return null;
  if (int64Value !== undefined) return BigInt(int64Value);
  if (uint64Value !== undefined) return uint(BigInt(uint64Value));
  if (doubleValue !== undefined) return double(Number(doubleValue));
  if (bytesValue !== undefined) return Buffer.from(bytesValue, 'base64');
  if (typeValue !== undefined) return new Boxed('type', typeValue.replace('google.protobuf.', '').toLowerCase());
  if (listValue !== undefined) return (listValue.values ?? []).map(valueOf);
  if (objectValue?.['@type'].endsWith('.Duration'))
    return new Boxed('duration', BigInt(Math.round(Number.parseFloat(objectValue.value!) * 1e9)));
  if (mapValue === undefined) return written.boolValue ?? written.stringValue;
  const map = new MapLiteral();
  for (const { key, value } of mapValue.entries ?? []) map.add(valueOf(key), valueOf(value));
  return map;
}

/** Removes what is no part of a value: the order of keys, and the class of bytes. */
function comparable(value: unknown): unknown {
  if (value instanceof Uint8Array) return Buffer.from(value);
  if (Array.isArray(value)) return value.map(comparable);
  if (!(value instanceof MapLiteral)) return value;
  return new Map([...value.values()].map((each, at) => [value.typedKeys[at], comparable(each)]));
}

/** Treats a case as a plan would: checks it, and then evaluates it. Any other error than a failure fails the test. */
function outcomeOf({ expr, bindings = {}, value, typedResult, evalError }: Case): string {
  if (checkExpression(expr, { typeOf: () => null }).problems.length > 0) return 'refused';
  const typed = (name: string): unknown => (Object.hasOwn(bindings, name) ? valueOf(bindings[name]!.value) : undefined);
  try {
    const scope = { typed, whyUnset: () => 'not set', random: () => 0, unixMs: () => 0 };
    const actual = withBudget(() => compileProgram(expr).evaluate(scope));
    const expected = valueOf(value ?? typedResult?.result ?? { boolValue: true });
    return evalError === undefined && isDeepStrictEqual(comparable(actual), comparable(expected)) ? 'right' : 'wrong';
  } catch (error) {
    if (!(error instanceof ExpressionFailure)) throw error;
    if (evalError !== undefined) return 'right';
    return error.message === 'not set' ? 'refused' : 'failed';
  }
}

afterEach(() => vi.unstubAllEnvs());

it.each([
  ['UTC', 0],
  ['Europe/Berlin', -120],
  ['America/St_Johns', 150],
  ['Pacific/Kiritimati', -840],
])('no conformance case of CEL gives a wrong value in the zone %s', (zone, offsetMinutes) => {
  vi.stubEnv('TZ', zone);
  expect(new Date('2024-07-01').getTimezoneOffset()).toBe(offsetMinutes);
  // A plan has no namespaces, and so no variables such as `x.y`.
  const cases = casesOf(tests).filter(
    ({ checkOnly, bindings = {} }) => checkOnly !== true && !Object.keys(bindings).join().includes('.'),
  );
  const outcomes = cases.map(outcomeOf);
  const withOutcome = (outcome: string): readonly string[] =>
    cases.filter((_, at) => outcomes[at] === outcome).map(({ expr }) => expr);
  expect(withOutcome('wrong')).toEqual([]);
  expect(withOutcome('failed')).toEqual([]);
  // The others are refused with a message. Most need messages of Protocol Buffers, or optional libraries.
  expect(withOutcome('right').length).toBe(1037);
});
