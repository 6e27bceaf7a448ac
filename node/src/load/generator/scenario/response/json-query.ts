import type parse from 'jsonpath-rfc9535/parser';
import { LimitExceeded, spendWork } from '../../../../lib/work-limit.ts';

/** Evaluates a parsed JSONPath (RFC 9535). The library's evaluator has no limits, and copies each node's path. */

type Query = ReturnType<typeof parse>;
type Selector = Extract<Query['segments'][number]['node'], { type: 'BracketedSelection' }>['selectors'][number];
type Condition = Extract<Selector, { type: 'FilterSelector' }>['value'];
type Comparison = Extract<Condition, { type: 'ComparisonExpr' }>;
type Call = Extract<Comparison['left'], { type: 'FunctionExpr' }>;
type Operand = Comparison['left'] | Call['arguments'][number];
type Segment = (Query | Extract<Operand, { type: 'RelSingularQuery' }>)['segments'][number];
type Key = string | number;

const subject = 'a JSONPath';
const nodeUnits = 8;
/** Nodes keep their parents in memory. Only a path that visits the same values many times reaches this limit. */
const maxNodes = 8_000_000;

/** A value that the first `matched` segments of a path lead to. */
class Node {
  readonly value: unknown;
  readonly matched: number;
  readonly #parent: Node | null;
  readonly #key: Key;

  constructor(value: unknown, matched: number, parent: Node | null, key: Key) {
    spendWork(nodeUnits, subject);
    this.value = value;
    this.matched = matched;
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

/** Returns the nodes that match, level by level. Throws LimitExceeded if they are too many or take too much work. */
export function queryJson(segments: readonly Segment[], root: unknown, start = root): readonly Node[] {
  const found: Node[] = [];
  let next = [new Node(start, 0, null, '')];
  let count = 0;
  const add = (parent: Node, key: Key, matched: number): void => {
    if (++count > maxNodes)
      throw new LimitExceeded(`${subject} visits more than ${maxNodes / 1e6} million values; narrow it`);
    next.push(new Node(childOf(parent.value, key), matched, parent, key));
  };
  while (next.length > 0) {
    const level = next;
    next = [];
    for (const node of level) {
      const { value, matched } = node;
      const segment = segments[matched];
      if (segment === undefined) found.push(node);
      if (segment === undefined || !isContainer(value)) continue;
      for (const selector of segment.node.type === 'BracketedSelection' ? segment.node.selectors : [segment.node])
        for (const key of select(selector, value, root)) add(node, key, matched + 1);
      if (segment.type === 'DescendantSegment')
        for (const key of keysOf(value)) if (isContainer(childOf(value, key))) add(node, key, matched);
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

function select(
  selector: Selector | Exclude<Segment['node'], { selectors: unknown }>,
  container: object,
  root: unknown,
): readonly Key[] {
  spendWork(2, subject);
  const length = Array.isArray(container) ? container.length : null;
  switch (selector.type) {
    case 'WildcardSelector':
      return keysOf(container);
    case 'FilterSelector':
      return keysOf(container).filter((key) => holds(selector.value, childOf(container, key), root));
    case 'NameSelector':
    case 'MemberNameShorthand':
      return length === null && Object.hasOwn(container, selector.value) ? [selector.value] : [];
    case 'IndexSelector': {
      const index = selector.value < 0 ? (length ?? 0) + selector.value : selector.value;
      return index >= 0 && index < (length ?? 0) ? [index] : [];
    }
    case 'SliceSelector':
      return slice(selector, length ?? 0);
  }
}

function slice({ start, end, step }: Extract<Selector, { type: 'SliceSelector' }>, length: number): readonly number[] {
  const by = step ?? 1;
  const [first, last] = by < 0 ? [-1, length - 1] : [0, length];
  const within = (index: number): number => Math.min(Math.max(index < 0 ? length + index : index, first), last);
  const from = start === null ? (by < 0 ? last : first) : within(start);
  const to = end === null ? (by < 0 ? first : last) : within(end);
  return Array.from({ length: by === 0 ? 0 : Math.ceil((to - from) / by) }, (_, index) => from + index * by);
}

function holds(condition: Condition, current: unknown, root: unknown): boolean {
  spendWork(2, subject);
  switch (condition.type) {
    case 'LogicalNotExpr':
      return !holds(condition.expression, current, root);
    case 'LogicalAndExpr':
      return holds(condition.left, current, root) && holds(condition.right, current, root);
    case 'LogicalOrExpr':
      return holds(condition.left, current, root) || holds(condition.right, current, root);
    case 'ComparisonExpr':
      return compare(valueOf(condition.left, current, root), condition.op, valueOf(condition.right, current, root));
    case 'TestExpr':
      return condition.expression.type === 'FunctionExpr'
        ? call(condition.expression, current, root) === true
        : nodesOf(condition.expression, current, root)!.length > 0;
  }
}

/** Returns null if the operand is not a query. */
function nodesOf(operand: Operand, current: unknown, root: unknown): readonly Node[] | null {
  const query = operand.type === 'FilterQuery' ? operand.value : operand;
  if (!('segments' in query)) return null;
  return queryJson(query.segments, root, query.type.startsWith('Rel') ? current : root);
}

/** Returns undefined for what the standard calls Nothing. */
function valueOf(operand: Operand, current: unknown, root: unknown): unknown {
  if (operand.type === 'Literal') return operand.value;
  if (operand.type === 'FunctionExpr') return call(operand, current, root);
  const nodes = nodesOf(operand, current, root);
  return nodes?.length === 1 ? nodes[0]!.value : undefined;
}

/** Validation refuses `match` and `search`. An unknown function, or one with the wrong arguments, gives false. */
function call({ name, arguments: operands }: Call, current: unknown, root: unknown): unknown {
  // Contrary to its type declarations, the parser returns null if there are no arguments.
  if (!Array.isArray(operands) || operands.length !== 1) return false;
  const operand = operands[0]!;
  if (name === 'count') return nodesOf(operand, current, root)?.length ?? false;
  if (name === 'value') return operand.type === 'FilterQuery' && valueOf(operand, current, root);
  if (name !== 'length') return false;
  const value = valueOf(operand, current, root);
  if (Array.isArray(value)) return value.length;
  if (typeof value !== 'string') return isContainer(value) ? keysOf(value).length : undefined;
  spendWork(value.length, subject);
  return value.replace(/[\ud800-\udbff][\udc00-\udfff]/g, '.').length;
}

function compare(left: unknown, op: Comparison['op'], right: unknown): boolean {
  if (op === '==' || op === '!=') return isEqual(left, right) === (op === '==');
  if (op.endsWith('=') && isEqual(left, right)) return true;
  if (typeof left !== typeof right || (typeof left !== 'number' && typeof left !== 'string')) return false;
  if (typeof left === 'string') spendWork(Math.min(left.length, (right as string).length) >> 4, subject);
  return op.startsWith('<') ? left < (right as typeof left) : left > (right as typeof left);
}

/** Does not recurse, because the values may be nested to any depth. */
function isEqual(left: unknown, right: unknown): boolean {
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
