// docs/reference/values.md: a value has a type. It also has a spelling, such as `1.10`, which text keeps.
import { Plain, type DataSet, type Written } from '../plan.ts';

export interface Scalar {
  readonly data: string | number | boolean | null;
  readonly spelling: string;
}
export type Value = Scalar | Value[] | Map<string, Value>;

export const scalar = (data: Scalar['data'], spelling = String(data)): Scalar => ({ data, spelling });
export const isScalar = (value: Value): value is Scalar => 'data' in value;
export const textOf = (value: Value): string => (isScalar(value) ? value.spelling : jsonOf(value));
export const jsonScalar = /^(?:true|false|null|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:e[+-]?\d+)?)$/;

export function jsonOf(value: Value): string {
  if (Array.isArray(value)) return `[${value.map(jsonOf).join(',')}]`;
  if (value instanceof Map)
    return `{${[...value].map(([key, each]) => `${JSON.stringify(key)}:${jsonOf(each)}`).join(',')}}`;
  return typeof value.data === 'number' && jsonScalar.test(value.spelling)
    ? value.spelling
    : JSON.stringify(value.data);
}

/** The result of an expression has the shortest spelling. */
export function shortest(value: Value): Value {
  if (isScalar(value)) return scalar(value.data);
  return Array.isArray(value) ? value.map(shortest) : new Map([...value].map(([key, each]) => [key, shortest(each)]));
}

export function fromYaml(text: string): Scalar {
  if (/^(?:true|false)$/i.test(text)) return scalar(text.toLowerCase() === 'true', text);
  if (text === 'null') return scalar(null);
  return Number.isNaN(Number(text)) ? scalar(text) : scalar(Number(text), text);
}

/** Converts a written value. `leaf` gets its texts, with or without quotes. */
export function convert(written: Written, leaf: (text: string | Plain) => Value): Value {
  if (typeof written === 'string' || written instanceof Plain) return leaf(written);
  if (typeof written !== 'object' || written === null) return scalar(written);
  if (Array.isArray(written)) return written.map((each) => convert(each, leaf));
  return new Map(Object.entries(written).map(([key, each]) => [key, convert(each, leaf)]));
}

/** As in YAML, but `007`, `+49`, `0x1F` and `5.` are text. */
export const fromVariables = (written: Written): Value =>
  convert(written, (leaf) => {
    if (typeof leaf === 'string') return scalar(leaf);
    return /^0[\dx]|^\+|\.$/.test(leaf.text) ? scalar(leaf.text) : respelled(fromYaml(leaf.text), leaf === written);
  });

/** Inside a list or a map, a value is spelled as JSON writes it. */
const respelled = (value: Scalar, isAlone: boolean): Value => (isAlone ? value : fromJson(jsonOf(value)));

/** `--var` gives a text, but a number that replaces a number stays one, and so does a boolean. */
export function fromOption(text: string, replaced: Value): Value {
  const value = fromVariables(new Plain(text)) as Scalar;
  return typeof value.data === typeof (replaced as Scalar).data ? value : scalar(text);
}

export function fromCell(cell: string | Plain, { source }: DataSet): Scalar {
  if (typeof cell === 'string') return scalar(cell);
  return ['csv', 'content', 'headless'].includes(source) ? scalar(cell.text) : (fromVariables(cell) as Scalar);
}

export function fromJson(text: string): Value {
  const keepDigits = (_key: string, value: unknown, context?: { source: string }) =>
    typeof value === 'number' ? new Plain(context!.source) : value;
  return convert(JSON.parse(text, keepDigits) as Written, (leaf) =>
    leaf instanceof Plain ? fromYaml(leaf.text) : scalar(leaf),
  );
}
