import { hasMatch } from '../../../../lib/text/regex-search.ts';
import { checkWork, LimitExceeded, spendWork } from '../../../../lib/work-limit.ts';
import type { Expression, Operator, Segment, Selector } from '../../../syntax/values/json-path-parser.ts';
import { cachedRegex } from '../../../syntax/values/regex.ts';

/** Evaluates a parsed JSONPath (RFC 9535) within the work limit. */

type Key = string | number;

const subject = 'a JSONPath';
const nodeUnits = 8;
/** Nodes keep their parents in memory. Only a path that visits the same values many times reaches this limit. */
const maxNodes = 8_000_000;

/** A value in a document, and the way to it. */
class Node {
  readonly value: unknown;
  readonly #parent: Node | null;
  readonly #key: Key;

  constructor(value: unknown, parent: Node | null, key: Key) {
    spendWork(nodeUnits, subject);
    this.value = value;
    this.#parent = parent;
    this.#key = key;
  }

  get path(): readonly Key[] {
    if (this.#parent === null) return [];
    const keys = [this.#key];
    for (let node = this.#parent; node.#parent !== null; node = node.#parent) keys.push(node.#key);
    spendWork(keys.length * 2, subject);
    return keys.reverse();
  }
}

/** Returns the nodes that match. Throws LimitExceeded if they are too many or take too much work. */
export function queryJson(segments: readonly Segment[], root: unknown, start = root): readonly Node[] {
  let count = 0;
  const child = (parent: Node, key: Key): Node => {
    if (++count > maxNodes)
      throw new LimitExceeded(`${subject} visits more than ${maxNodes / 1e6} million values; narrow it`);
    return new Node(childOf(parent.value, key), parent, key);
  };
  let found = [new Node(start, null, '')];
  for (const { isDescendant, selectors } of segments) {
    const containers = found.filter(({ value }) => isContainer(value));
    found = [];
    for (const container of containers) {
      // The queue grows while it is read, so descendants come level by level.
      const queue = [container];
      for (const node of queue) {
        const value = node.value as object;
        for (const selector of selectors) for (const key of select(selector, value, root)) found.push(child(node, key));
        if (isDescendant)
          for (const key of keysOf(value)) if (isContainer(childOf(value, key))) queue.push(child(node, key));
      }
    }
  }
  return found;
}

const isContainer = (value: unknown): value is object => typeof value === 'object' && value !== null;
const childOf = (container: unknown, key: Key): unknown => (container as Record<Key, unknown>)[key];

function keysOf(container: object): readonly Key[] {
  const keys = Array.isArray(container) ? container.map((_, index) => index) : Object.keys(container);
  // V8 sorts the keys of a large object each time.
  spendWork(keys.length * (Array.isArray(container) || keys.length < 128 ? 2 : 16), subject);
  return keys;
}

function select(selector: Selector, container: object, root: unknown): readonly Key[] {
  spendWork(2, subject);
  const length = Array.isArray(container) ? container.length : null;
  switch (selector.type) {
    case 'wildcard':
      return keysOf(container);
    case 'filter':
      return keysOf(container).filter((key) => holds(selector.condition, childOf(container, key), root));
    case 'name':
      return length === null && Object.hasOwn(container, selector.name) ? [selector.name] : [];
    case 'index': {
      const index = selector.index < 0 ? (length ?? 0) + selector.index : selector.index;
      return index >= 0 && index < (length ?? 0) ? [index] : [];
    }
    case 'slice':
      return slice(selector, length ?? 0);
  }
}

function slice({ start, end, step: by }: Extract<Selector, { type: 'slice' }>, length: number): readonly number[] {
  const [first, last] = by < 0 ? [-1, length - 1] : [0, length];
  const within = (index: number): number => Math.min(Math.max(index < 0 ? length + index : index, first), last);
  const from = start === null ? (by < 0 ? last : first) : within(start);
  const to = end === null ? (by < 0 ? first : last) : within(end);
  return Array.from({ length: by === 0 ? 0 : Math.ceil((to - from) / by) }, (_, index) => from + index * by);
}

function holds(condition: Expression, current: unknown, root: unknown): boolean {
  spendWork(2, subject);
  switch (condition.type) {
    case 'not':
      return !holds(condition.operands[0]!, current, root);
    case 'and':
      return condition.operands.every((each) => holds(each, current, root));
    case 'or':
      return condition.operands.some((each) => holds(each, current, root));
    case 'comparison': {
      const [left, right] = condition.operands;
      return compare(valueOf(left, current, root), condition.operator, valueOf(right, current, root));
    }
    case 'query':
      return nodesOf(condition, current, root)!.length > 0;
    case 'call':
    case 'literal':
      return valueOf(condition, current, root) === true;
  }
}

/** Returns null if the operand is not a query. */
function nodesOf(operand: Expression, current: unknown, root: unknown): readonly Node[] | null {
  return operand.type === 'query' ? queryJson(operand.segments, root, operand.isRelative ? current : root) : null;
}

/** Returns undefined for what the standard calls Nothing. */
function valueOf(operand: Expression, current: unknown, root: unknown): unknown {
  if (operand.type === 'literal') return operand.value;
  if (operand.type === 'call') return call(operand, current, root);
  return operand.type === 'query' ? onlyValue(operand.segments, root, operand.isRelative ? current : root) : undefined;
}

/** A filter evaluates a query such as `@.price` for every item of a list, so names are followed without creating nodes. */
function onlyValue(segments: readonly Segment[], root: unknown, start: unknown): unknown {
  let value = start;
  for (const { isDescendant, selectors } of segments) {
    const selector = selectors[0]!;
    if (isDescendant || selectors.length > 1 || selector.type !== 'name') {
      const nodes = queryJson(segments, root, start);
      return nodes.length === 1 ? nodes[0]!.value : undefined;
    }
    spendWork(nodeUnits, subject);
    if (!isContainer(value) || Array.isArray(value) || !Object.hasOwn(value, selector.name)) return undefined;
    value = childOf(value, selector.name);
  }
  return value;
}

/** An unknown function, or one with the wrong arguments, gives false. Validation warns of both. */
function call({ name, operands }: Extract<Expression, { type: 'call' }>, current: unknown, root: unknown): unknown {
  if (name === 'match' || name === 'search') {
    const [text, pattern] = operands.map((each) => valueOf(each, current, root));
    return typeof text === 'string' && typeof pattern === 'string' && matches(text, pattern, name === 'match');
  }
  if (operands.length !== 1) return false;
  const operand = operands[0]!;
  if (name === 'count') return nodesOf(operand, current, root)?.length ?? false;
  if (name === 'value') return operand.type === 'query' && valueOf(operand, current, root);
  if (name !== 'length') return false;
  const value = valueOf(operand, current, root);
  if (Array.isArray(value)) return value.length;
  if (typeof value !== 'string') return isContainer(value) ? keysOf(value).length : undefined;
  spendWork(value.length, subject);
  return value.replace(/[\ud800-\udbff][\udc00-\udfff]/g, '.').length;
}

/** As the standard requires, an invalid pattern from the document matches nothing. */
function matches(text: string, pattern: string, isWhole: boolean): boolean {
  spendWork(100 + 10 * pattern.length, subject);
  // Each value may bring its own pattern, and compiling is not counted.
  checkWork(subject);
  if (!cachedRegex(pattern).ok) return false;
  // In RE2, a dot would also match a carriage return.
  const source = pattern.replace(/\\.|\[(?:\\.|[^\\\]])*\]|\./gs, (token) => (token === '.' ? '[^\n\r]' : token));
  const regex = cachedRegex(isWhole ? `^(?:${source})$` : source);
  if (!regex.ok) throw new LimitExceeded(`a pattern in ${subject} ${regex.message}`);
  return hasMatch(regex.value, text);
}

function compare(left: unknown, op: Operator, right: unknown): boolean {
  if (op === '==' || op === '!=') return isEqual(left, right) === (op === '==');
  if (op.endsWith('=') && isEqual(left, right)) return true;
  if (typeof left !== typeof right || (typeof left !== 'number' && typeof left !== 'string')) return false;
  if (typeof left === 'string') spendWork(Math.min(left.length, (right as string).length) >> 4, subject);
  return op.startsWith('<') ? left < (right as typeof left) : left > (right as typeof left);
}

/** Does not recurse, because the values may be nested to any depth. */
function isEqual(left: unknown, right: unknown): boolean {
  if (!isContainer(left) && (typeof left !== 'string' || left.length < 16)) return left === right;
  const pending = [left, right];
  while (pending.length > 0) {
    const [a, b] = [pending.pop(), pending.pop()];
    if (typeof a === 'string' && typeof b === 'string' && a.length === b.length) spendWork(a.length >> 4, subject);
    if (a === b) continue;
    if (!isContainer(a) || !isContainer(b) || Array.isArray(a) !== Array.isArray(b)) return false;
    const keys = keysOf(a);
    if (keys.length !== keysOf(b).length || !keys.every((key) => Object.hasOwn(b, key))) return false;
    for (const key of keys) pending.push(childOf(a, key), childOf(b, key));
  }
  return true;
}
