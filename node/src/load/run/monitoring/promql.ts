import { parser } from '@prometheus-io/lezer-promql';
import { parseDurationMs } from '../../../lib/text/units.ts';

type Node = ReturnType<typeof parser.parse>['topNode'];

export interface Operand {
  readonly text: string;
  readonly selectors: readonly string[];
}

/** What a query reads. */
export interface QueryParts {
  /** Such as `http_requests_total{job="shop"}`. Empty if the query cannot be parsed, as in another server's dialect. */
  readonly selectors: readonly string[];
  /** The selectors without a window, which give the last sample of a series even if that is minutes old. */
  readonly repeated: ReadonlySet<string>;
  /** The longest time over which it looks back, such as a minute for `rate(x[1m])` or `job:x:rate1m`. 0 if it reads only the last samples. */
  readonly windowMs: number;
  /** The shortest window that is written in it, or 0. */
  readonly shortestWindowMs: number;
  /** Whether it reads a recording rule whose name does not tell its window. */
  readonly hasUnknownWindow: boolean;
  /** Whether it gives values also while a selector has no series, as with `or vector(0)`. */
  readonly mayLackSeries: boolean;
  /** Whether its series take turns, as with `topk`. */
  readonly takesTurns: boolean;
  /** Whether `offset` or `@` moves each selector to another time. */
  readonly isShifted: boolean;
  /** The parts that must give a value while all their selectors have samples, and whose lack the query would hide. */
  readonly operands: readonly Operand[];
  /** Such as `job="shop"`, if all selectors have it. */
  readonly jobMatcher: string;
}

/** Never throws: only the server decides whether a query is valid. */
export function partsOf(query: string): QueryParts {
  const [selectors, repeated, jobs] = [new Set<string>(), new Set<string>(), new Set<string>()];
  let [windowMs, isValid, hasUnknownWindow, mayLackSeries, takesTurns] = [0, true, false, false, false];
  const written: number[] = [];
  const tree = parser.parse(query);
  tree.iterate({
    enter({ name, type, from, to, node }) {
      const text = query.slice(from, to);
      let window =
        name === 'MatrixSelector' || name === 'SubqueryExpr' ? /\[\s*(\w+)[^[]*$/.exec(text)?.[1] : undefined;
      if (type.isError) isValid = false;
      if (['Or', 'Unless', 'Absent', 'AbsentOverTime'].includes(name)) mayLackSeries = true;
      if (name === 'Topk' || name === 'Bottomk') takesTurns = true;
      if (name === 'VectorSelector') {
        selectors.add(text);
        if (node.parent?.name !== 'MatrixSelector') repeated.add(text);
        jobs.add(/[{,]\s*(job\s*=~?\s*"[^"\\]+")/.exec(text)?.[1] ?? '');
        // By convention, a recording rule is named level:metric:operations.
        const operations = /^\w*:\w+:([\w:]+)/.exec(text)?.[1];
        window = operations?.match(/\d+[smhdw](?![a-z])/g)?.at(-1);
        hasUnknownWindow ||= operations !== undefined && window === undefined;
      }
      const parsed = parseDurationMs(window ?? '');
      if (!parsed.ok) return;
      if (name !== 'VectorSelector') written.push(parsed.value);
      // These take the last two samples, however long their window is.
      if (!['Irate', 'Idelta'].includes(functionOf(node.parent?.parent))) windowMs = Math.max(windowMs, parsed.value);
    },
  });
  const jobMatcher = jobs.size === 1 ? [...jobs][0]! : '';
  const isShifted = isValid && selectors.size > 0 && !readsPresent(tree.topNode);
  const operands = isValid && mayLackSeries ? operandsIn(tree.topNode, query) : [];
  return {
    selectors: isValid ? [...selectors] : [],
    repeated,
    windowMs,
    shortestWindowMs: written.length > 0 ? Math.min(...written) : 0,
    hasUnknownWindow,
    mayLackSeries,
    takesTurns,
    isShifted,
    operands,
    jobMatcher,
  };
}

const childrenOf = (node: Node): readonly Node[] => (node.getChild('FunctionCallBody') ?? node).getChildren('Expr');
const nodesIn = (node: Node): readonly Node[] => [node, ...childrenOf(node).flatMap(nodesIn)];

/** Whether it is meant to leave series out, or gives something else than series. */
function isFilter(node: Node): boolean {
  const has = (...names: readonly string[]): boolean => names.some((name) => node.getChild(name) !== null);
  return (
    has('And', 'Or', 'Unless') ||
    (has('Eql', 'Neq', 'Gtr', 'Gte', 'Lss', 'Lte') && !has('BoolModifier')) ||
    ['Absent', 'AbsentOverTime', 'Scalar'].includes(functionOf(node))
  );
}

const functionOf = (node: Node | null | undefined): string =>
  node?.getChild('FunctionIdentifier')?.firstChild?.name ?? '';

/** Returns the largest parts without a filter that can be empty although they have samples. */
function operandsIn(node: Node, query: string): readonly Operand[] {
  const selectorsIn = (part: Node): readonly string[] =>
    nodesIn(part).flatMap(({ name, from, to }) => (name === 'VectorSelector' ? query.slice(from, to) : []));
  const [nodes, children, selectors] = [nodesIn(node), childrenOf(node), selectorsIn(node)];
  if (nodes.some(isFilter)) {
    // In `rate(x[5s]) or irate(x[5m])`, the right side stands in with the same samples.
    const isReplaced = node.getChild('Or') && selectors.every((each) => selectorsIn(children[1]!).includes(each));
    return children.slice(isReplaced ? 1 : 0).flatMap((child) => operandsIn(child, query));
  }
  const mayBeEmpty = selectors.length > 1 || nodes.some(({ name }) => name === 'FunctionCall');
  const isRange = functionOf(node.parent?.parent) === 'AbsentOverTime';
  return mayBeEmpty && selectors.length > 0 && !isRange ? [{ text: query.slice(node.from, node.to), selectors }] : [];
}

function readsPresent(node: Node, isMoved = false): boolean {
  const movesLast = isMoved || ['OffsetExpr', 'StepInvariantExpr'].includes(node.name);
  // The parser puts all of `x - x` below the `offset` that follows it, although that moves only the last operand.
  if (movesLast && !['OffsetExpr', 'StepInvariantExpr', 'BinaryExpr', 'UnaryExpr'].includes(node.name)) return false;
  const last = node.name === 'BinaryExpr' ? 1 : 0;
  return (
    node.name === 'VectorSelector' ||
    childrenOf(node).some((child, at) => readsPresent(child, movesLast && at === last))
  );
}
