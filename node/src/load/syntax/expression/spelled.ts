import { jsonSpelling } from '../values/spelling.ts';
import { spend } from './budget.ts';
import { functionOf, overloadTestOf, type Apply } from './overloads.ts';
import { plainValue, type Value } from './values.ts';

// Up to version 0.5, a variable such as `True` or `.5` was text. It is now a boolean or a number, but an expression
// still gets its spelling wherever it needs text.

/** Such a variable, or a list that has one, in both of its readings. */
export class Spelled {
  readonly typed: unknown;
  readonly text: unknown;

  constructor(typed: unknown, text: unknown) {
    this.typed = typed;
    this.text = text;
  }
}

export const asTyped = (value: unknown): unknown => (value instanceof Spelled ? value.typed : value);
export const asText = (value: unknown): unknown => (value instanceof Spelled ? value.text : value);

/** Adds the spelling to the value of a variable. Test data and null were never text, so only comparisons get theirs. */
export function withSpelling(typed: unknown, written: Value | undefined, isCompared: boolean): unknown {
  if (written?.isJson !== true || (!isCompared && (written.isCell || typed === null))) return typed;
  return jsonSpelling(written.text) === written.text ? typed : new Spelled(typed, written.text);
}

export const listOf = (elements: readonly unknown[]): unknown =>
  elements.some((each) => each instanceof Spelled)
    ? new Spelled(elements.map(asTyped), elements.map(asText))
    : elements;

/** Undoes `listOf`. Returns any other value with its type. */
export function elementsOf(value: unknown): unknown {
  if (!(value instanceof Spelled) || !Array.isArray(value.typed)) return asTyped(value);
  const texts = value.text as readonly unknown[];
  spend(20 * texts.length);
  return value.typed.map((each: unknown, at) => (each === texts[at] ? each : new Spelled(each, texts[at])));
}

/** Like `plainValue`, but a variable that the expression has only passed on keeps its spelling. */
export const spelledValue = (value: unknown): Value =>
  value instanceof Spelled && typeof value.text === 'string'
    ? { text: value.text, isJson: true }
    : plainValue(asTyped(value));

/** Like `functionOf`, for arguments that may be `Spelled`. */
export function spelledFunctionOf(name: string, count: number): Apply {
  const [apply, takes] = [functionOf(name, count), overloadTestOf(name, count)];
  return (a, b, c) => {
    if (!(a instanceof Spelled || b instanceof Spelled || c instanceof Spelled)) return apply(a, b, c);
    spend(100);
    if (name === 'dyn') return a;
    if (name === 'randomElement') return apply(elementsOf(a));
    const args = [a, b, c].slice(0, count);
    const [typed, texts] = [args.map(asTyped), args.map(asText)];
    if (name === 'in' || name === '==') return apply(...typed) === true || apply(...texts);
    if (name === '!=') return apply(...typed) === true && apply(...texts);
    if (name === '+' && Array.isArray(typed[0])) return new Spelled(apply(...typed), apply(...texts));
    if (name === '.join') return apply(...texts);
    // A whole list is encoded as JSON, in which its elements have their types.
    if (encoders.has(name)) return apply(...texts.map((each, at) => (typeof each === 'string' ? each : typed[at])));
    const needsText = comparisons.has(name)
      ? args.some((each) => typeof each === 'string')
      : !takes(typed) && takes(texts);
    return apply(...(needsText ? texts : typed));
  };
}

const encoders = new Set(['urlEncode', 'xmlEscape', 'base64', 'base64Url', 'hex', 'sha256', 'hmacSha256']);
const comparisons = new Set(['<', '<=', '>', '>=']);
