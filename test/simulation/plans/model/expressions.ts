// docs/reference/expressions.md, for the expressions that are generated: operators have spaces around them, and none is in brackets.
import { Plain, type Written } from '../plan.ts';
import {
  convert,
  fromJson,
  fromVariables,
  isScalar,
  jsonOf,
  jsonScalar,
  scalar,
  shortest,
  textOf,
  type Scalar,
  type Value,
} from './values.ts';

export type Lookup = (name: string) => Value | undefined;

/** A step has failed, or an expression could not be evaluated. */
export class Failure extends Error {}

/** Returns undefined instead of a `Failure`. */
export function attempt<Result>(action: () => Result): Result | undefined {
  try {
    return action();
  } catch (error) {
    if (error instanceof Failure) return undefined;
    throw error;
  }
}

const dataOf = (value: Value): Scalar['data'] => (isScalar(value) ? value.data : jsonOf(value));
const numberOf = (value: Value): number => Number(dataOf(value));

/** From the lowest precedence to the highest. */
const operators: Record<string, (left: Value, right: Value) => Value> = {
  '==': (left, right) => scalar(dataOf(left) === dataOf(right)),
  '!=': (left, right) => scalar(dataOf(left) !== dataOf(right)),
  '>': (left, right) => scalar(numberOf(left) > numberOf(right)),
  in: (left, right) => scalar((right as Value[]).map(dataOf).includes(dataOf(left))),
  '+': (left, right) => scalar(numberOf(left) + numberOf(right)),
  '%': (left, right) => scalar(numberOf(left) % numberOf(right)),
  '/': (left, right) => scalar(Math.trunc(numberOf(left) / numberOf(right))),
};

const functions: Record<string, (value: Value) => Scalar['data']> = {
  int: numberOf,
  bool: (value) => textOf(value).toLowerCase() === 'true',
  string: (value) => String(dataOf(value)),
  size: (value) => (Array.isArray(value) ? value.length : Array.from(textOf(value)).length),
  toJson: jsonOf,
  urlEncode: (value) => encodeURIComponent(textOf(value)),
  base64: (value) => Buffer.from(textOf(value)).toString('base64'),
};

export function evaluate(source: string, lookup: Lookup): Value {
  const of = (part: string | undefined): Value => evaluate(part!, lookup);
  let found = /^(.+) \? (.+) : (.+)$/.exec(source);
  if (found) return shortest(of(holds(found[1]!, lookup) ? found[2] : found[3]));
  for (const [sign, operate] of Object.entries(operators)) {
    const [left, right] = source.split(` ${sign} `);
    if (right !== undefined) return operate(of(left), of(right));
  }
  if (source.startsWith('!')) return scalar(!holds(source.slice(1), lookup));
  if (/^["[].*["\]]$/.test(source) || jsonScalar.test(source)) return fromJson(source);
  if ((found = /^has\(vars\.(\w+)\)$/.exec(source))) return scalar(lookup(found[1]!) !== undefined);
  if ((found = /^(.+)\.join\(","\)$/.exec(source)))
    return scalar((shortest(of(found[1])) as Value[]).map(textOf).join(','));
  if ((found = /^(\w+)\((.+)\)$/.exec(source))) return scalar(functions[found[1]!]!(shortest(of(found[2]))));
  if (source.startsWith('vars.')) return shortest(of(source.slice(5)));
  let value = lookup(source);
  if (value === undefined && (found = /^(.+)[.[](\w+)\]?$/.exec(source))) {
    const whole = shortest(of(found[1]));
    if (!isScalar(whole)) value = Array.isArray(whole) ? whole[Number(found[2])] : whole.get(found[2]!);
  }
  if (value === undefined) throw new Failure(`${source} is not set`);
  return value;
}

export const holds = (condition: string, lookup: Lookup): boolean => dataOf(evaluate(condition, lookup)) === true;

export const render = (template: string, lookup: Lookup): string =>
  template.replaceAll(/\$\$\{|\$\{(.+?)\}/g, (_all, source?: string) =>
    source === undefined ? '${' : textOf(evaluate(source, lookup)),
  );

/** Returns a value of `json`, `set`, `with` or `default`, where a `${...}` that is the whole value keeps its type. */
export const compute = (written: Written, lookup: Lookup): Value =>
  convert(written, (leaf) => {
    const isPlain = leaf instanceof Plain;
    const text = isPlain ? leaf.text : leaf;
    const source = /^\$\{([^}]+)\}$/.exec(text)?.[1];
    if (source === undefined) return isPlain ? fromJson(jsonOf(fromVariables(leaf))) : scalar(render(text, lookup));
    const value = evaluate(source, lookup);
    if (isPlain)
      return typeof dataOf(value) === 'string' && jsonScalar.test(textOf(value)) ? fromJson(textOf(value)) : value;
    return ['iteration', 'scenarioIteration', 'user'].includes(source) ? scalar(textOf(value)) : value;
  });
