import type { AnyNode, AssignmentProperty, CallExpression } from 'acorn';
import { jsonPathOf } from '../text/json.ts';

// What the expressions of a Postman script stand for, as far as their syntax tells.

/** What a script stores in a variable: a part of the response, or a text that may contain `{{variables}}`. */
export type Kept = { readonly extraction: Readonly<Record<string, string>> } | { readonly text: string };

export type JsonKeys = readonly (string | number)[];

interface Statuses {
  readonly statuses: readonly number[];
}

/** What is known about a value without running the script. Null is any value, and undefined is none. */
export type Value = Kept | { readonly json: JsonKeys } | Statuses | null | undefined;

/** The values that something may have, depending on the branches that the script takes. */
export type Values = readonly Value[];

/** More values than this count as unknown, since each statement could double them. */
const maxValues = 16;

export const either = (one: Values, other: Values): Values =>
  one.length + other.length > maxValues ? [null] : [...one, ...other];

export const only = (values: Values): Value => (values.length === 1 ? values[0] : null);

/** Gives a name its values. Under a condition, it may also keep those that it had. */
export function assign(names: Map<string, Values>, name: string, values: Values, isConditional: boolean): void {
  names.set(name, isConditional ? either(names.get(name) ?? [undefined], values) : values);
}

export function keptOf(value: Value): Kept | null | undefined {
  if (value == null) return value;
  if ('json' in value) return { extraction: { type: 'jsonPath', jsonPath: jsonPathOf(value.json) } };
  return 'statuses' in value ? null : value;
}

/** Returns whether one path lies within the other. */
export const overlap = (one: JsonKeys, other: JsonKeys): boolean =>
  one.every((key, at) => at >= other.length || String(key) === String(other[at]));

export const isEmpty = (node: AnyNode): boolean =>
  (node.type === 'ObjectExpression' && node.properties.length === 0) ||
  (node.type === 'ArrayExpression' && node.elements.length === 0);

export const isPlainProperty = (node: AnyNode): node is AssignmentProperty =>
  node.type === 'Property' && !node.computed;

export const childrenOf = (node: AnyNode): readonly AnyNode[] =>
  (Object.values(node).flat() as readonly (Partial<AnyNode> | null)[]).filter(
    (each): each is AnyNode => typeof each?.type === 'string',
  );

export const constantOf = (node: AnyNode | null | undefined): string | number | null =>
  node?.type === 'Literal' && (typeof node.value === 'string' || typeof node.value === 'number') ? node.value : null;

/** Reads `200` or `[200, 201]`. */
export function statusesIn(node: AnyNode | undefined): Value {
  const statuses = (node?.type === 'ArrayExpression' ? node.elements : [node]).map(constantOf);
  return statuses.every((each) => typeof each === 'number') ? { statuses } : null;
}

export function resultOf({ callee, arguments: [first] }: CallExpression): Value {
  const name = dotted(callee);
  if (
    name === 'pm.response.json' ||
    (name === 'JSON.parse' && /^(?:responseBody|pm\.response\.text\(\))$/.test(dotted(first)))
  )
    return { json: [] };
  if (name === 'Date.now') return { text: '{{$timestampMs}}' };
  const text = first?.type === 'Literal' ? String(first.value) : null;
  if (text === null) return null;
  if (/^(?:pm\.response\.headers\.get|postman\.getResponseHeader)$/.test(name))
    return { extraction: { type: 'header', header: text } };
  if (/^pm\.(?:response\.)?cookies\.get$/.test(name)) return { extraction: { type: 'cookie', cookie: text } };
  return name === 'pm.variables.replaceIn' ? { text } : null;
}

export const member = (value: Value, key: string | number): Value =>
  value === undefined
    ? value
    : value !== null && 'json' in value && key !== 'length'
      ? { json: [...value.json, key] }
      : null;

/** Writes names and calls, such as `pm.expect(pm.response.code).to.eql`. Anything else is a question mark. */
export function dotted(node: AnyNode | undefined): string {
  if (node?.type === 'Identifier') return node.name;
  if (node?.type === 'MemberExpression') return `${dotted(node.object)}.${node.computed ? '?' : dotted(node.property)}`;
  return node?.type === 'CallExpression' ? `${dotted(node.callee)}(${node.arguments.map(dotted).join()})` : '?';
}
