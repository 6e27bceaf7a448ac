import type { ASTNode } from '@marcbachmann/cel-js';
import { type Binding, fieldReader, type Subject } from './subject.ts';
import { ExpressionFailure, spend } from './budget.ts';
import type { Run, Scope } from './frame.ts';
import { current, loadFaker } from './functions.ts';
import { asBool, attempt, compileLoop } from './logic.ts';
import { functionOf } from './overloads.ts';
import { bodyFields } from '../expression-text.ts';
import { environment, loopVariableOf, referenceOf, testOf, usesOf, variableOf, type Reference } from './parse-tree.ts';
import {
  Boxed,
  double,
  fromJson,
  lookUp,
  MapLiteral,
  typeOf,
  types,
  uint,
  wholeNumberOf,
  type CelMap,
} from './types.ts';

/** A compiled expression. */
export interface Program {
  readonly needsBody: boolean;
  readonly neededHeaders: readonly string[];
  /** Returns a value of CEL. Throws ExpressionFailure. Call it within `withBudget`, to limit its work. */
  evaluate(scope: Scope, subject?: Subject): unknown;
}

const programs = new Map<string, Program>();

/** Compiles an expression of a template, and caches the result. Throws if the expression is invalid. */
export function programOf(source: string): Program {
  let program = programs.get(source);
  if (program === undefined) programs.set(source, (program = compileProgram(source)));
  return program;
}

/** Compiles an expression that refers to its subject as `binding`. Throws if the expression is invalid. */
export function compileProgram(source: string, binding?: Binding): Program {
  const { ast } = environment().parse(source);
  const { references, calls } = usesOf(ast);
  if (calls.some(({ args }) => args[0] === 'fake')) loadFaker();
  const ofSubject = references.filter(({ name }) => name === binding);
  const run = compile(ast, { source, binding, locals: [] });
  return {
    needsBody: ofSubject.some(({ keys }) => bodyFields.includes(keys[0]!)),
    neededHeaders: ofSubject.flatMap(({ keys }) => (keys[0] === 'headers' ? [keys[1]!.toLowerCase()] : [])),
    evaluate(scope, subject) {
      current.surroundings = scope;
      return run({ scope, subject, locals: [], rounds: 0 });
    },
  };
}

/** The context of a syntax node. `locals` are the variables of the enclosing loops, outermost first. */
interface Context {
  readonly source: string;
  readonly binding: Binding | undefined;
  readonly locals: readonly string[];
}

function compile(node: ASTNode, context: Context): Run {
  const inner = (child: ASTNode): Run => compile(child, context);
  const tested = testOf(node);
  if (node.op === 'in' && tested !== null) {
    const read = compileInput(tested, context);
    if (read !== null) return (frame) => read(frame) !== undefined;
  }
  // The default case handles all other binary operators.
  // oxlint-disable-next-line typescript/switch-exhaustiveness-check
  switch (node.op) {
    case 'value': {
      const value = literalOf(node, context.source);
      return () => value;
    }
    case 'id':
    case '.':
    case '[]':
      return compileAccess(node, context, true);
    case 'list': {
      const elements = node.args.map(inner);
      return (frame) => {
        spend(20 * elements.length);
        return elements.map((element) => element(frame));
      };
    }
    case 'map': {
      const entries = node.args.map(([key, value]) => [inner(key), inner(value)] as const);
      return (frame) => {
        spend(300 + 60 * entries.length);
        const map = new MapLiteral();
        for (const [key, value] of entries) map.add(key(frame), value(frame));
        return map;
      };
    }
    case '?:': {
      const [test, then, otherwise] = [asBool(inner(node.args[0])), inner(node.args[1]), inner(node.args[2])];
      return (frame) => (test(frame) ? then(frame) : otherwise(frame));
    }
    case '&&':
    case '||': {
      const [left, right, decisive] = [asBool(inner(node.args[0])), asBool(inner(node.args[1])), node.op === '||'];
      return (frame) => {
        const first = attempt(left, frame);
        if (first === decisive || right(frame) === decisive) return decisive;
        if (first instanceof ExpressionFailure) throw first;
        return !decisive;
      };
    }
    case '+':
      return compileSum(node.args, context);
    case '!_':
    case '-_':
      return compileCall(node.op[0]!, [inner(node.args)]);
    case 'call': {
      const [name, args] = node.args;
      if (tested === null) return compileCall(name, args.map(inner));
      const read = compileAccess(args[0]!, context, false);
      return (frame) => read(frame) !== undefined;
    }
    case 'rcall': {
      const [name, receiver, args] = node.args;
      const variable = loopVariableOf(node);
      if (variable === null) return compileCall(`.${name}`, [receiver, ...args].map(inner));
      const body = args.slice(1).map((arg) => compile(arg, { ...context, locals: [...context.locals, variable] }));
      return compileLoop(name, inner(receiver), body, context.locals.length);
    }
    default:
      return compileCall(node.op, (node.args as readonly ASTNode[]).map(inner));
  }
}

function literalOf({ args: value, start, end }: ASTNode, source: string): unknown {
  if (typeof value === 'number') return double(value);
  if (typeof value !== 'object' || value === null) return value;
  if (!(value instanceof Uint8Array)) return uint(value.valueOf() as bigint);
  // In a bytes literal, the library keeps only the low byte of each character. So it is given one character for each
  // UTF-8 byte.
  return environment().parse(Buffer.from(source.slice(start, end)).toString('latin1')).ast.args;
}

function compileCall(name: string, args: readonly Run[]): Run {
  const apply = functionOf(name, args.length);
  const [a, b, c] = args;
  return (frame) => apply(a?.(frame), b?.(frame), c?.(frame));
}

function compileSum(operands: readonly [ASTNode, ASTNode], context: Context): Run {
  const [left, right] = [compile(operands[0], context), compile(operands[1], context)];
  const add = functionOf('+', 2);
  // JavaScript copies each part of `a + b + c` only once, so do not count the left side again if it is a sum itself.
  const isLeftCounted = operands[0].op === '+';
  return (frame) => {
    const [head, tail] = [left(frame), right(frame)];
    if (typeof head !== 'string' || typeof tail !== 'string') return add(head, tail);
    spend(2 * (tail.length + (isLeftCounted ? 0 : head.length)));
    return head + tail;
  };
}

/** Compiles a name, a field or an index. A missing last key yields undefined, or a failure if `isRequired`. */
function compileAccess(node: ASTNode, context: Context, isRequired: boolean): Run {
  const reference = referenceOf(node);
  const path = reference === null ? null : [reference.name, ...reference.keys].join('.');
  const input = reference === null ? null : compileInput(reference, context);
  if (input !== null) {
    const variable = reference!.name === context.binding ? null : variableOf(reference!);
    return (frame) => {
      const value = input(frame);
      if (value !== undefined || !isRequired) return value;
      throw new ExpressionFailure(variable === null ? `there is no ${path!}` : frame.scope.whyUnset(variable));
    };
  }
  if (node.op !== '.' && node.op !== '[]') throw new Error(`cannot read ${path ?? node.op}`);
  const mayBeColumn = reference?.keys.length === 1;
  const parent = mayBeColumn ? compileAccess(node.args[0], context, false) : compile(node.args[0], context);
  const key: Run = node.op === '.' ? () => node.args[1] : compile(node.args[1], context);
  const isOfVariable = mayBeColumn && reference.name !== context.binding && !context.locals.includes(reference.name);
  return (frame) => {
    // A column means the same whether or not the plan also uses its whole row.
    if (isOfVariable && frame.scope.written?.(path!) !== undefined) return frame.scope.typed(path!);
    const [container, index] = [parent(frame), key(frame)];
    if (container === undefined && mayBeColumn) {
      // A data set is not a variable itself: each of its columns is one, with a name such as `account.name`.
      const cell = frame.scope.typed(path!);
      if (cell !== undefined) return cell;
      throw new ExpressionFailure(frame.scope.whyUnset(reference.name));
    }
    const value = elementOf(container, index);
    if (value !== undefined || !isRequired) return value;
    if (path !== null) throw new ExpressionFailure(`there is no ${path}`);
    const shown = typeof index === 'string' ? index.slice(0, 200) : (wholeNumberOf(index) ?? `a ${typeOf(index)}`);
    throw new ExpressionFailure(`no such key: ${shown}`, true);
  };
}

function elementOf(container: unknown, key: unknown): unknown {
  if (typeOf(container) === 'map') return lookUp(container as CelMap, key);
  const index = wholeNumberOf(key);
  if (!Array.isArray(container) || index === null) return undefined;
  if (index >= 0 && index < container.length) return fromJson(container[Number(index)]);
  throw new ExpressionFailure(`index out of bounds: ${index} in a list of ${container.length}`, true);
}

/**
 * Compiles a reference that is exactly a variable, a type, or a field or header of the subject, and returns null for
 * any other. Values are read on demand, so an expression pays only for the values that it uses.
 */
function compileInput(reference: Reference, { binding, locals }: Context): Run | null {
  const { name, keys } = reference;
  const slot = locals.lastIndexOf(name);
  if (slot !== -1) return keys.length === 0 ? (frame) => frame.locals[slot] : null;
  if (name === binding) {
    if (keys.length !== (keys[0] === 'headers' ? 2 : 1)) return null;
    const [read, header] = [fieldReader(keys[0]!), keys[1]?.toLowerCase()];
    return ({ subject }) => (header === undefined ? read(subject!) : subject!.response!.headers(header)[0]);
  }
  if (keys.length !== (name === 'vars' || name === 'env' || name === 'secret' ? 1 : 0)) return null;
  // `timestamp` and `duration` are not type names here: CEL has longer names for these types, and `timestamp` is a
  // variable.
  const type = types.find((each) => each === name && each !== 'timestamp' && each !== 'duration');
  const variable = variableOf(reference)!;
  return type === undefined ? ({ scope }) => scope.typed(variable) : () => new Boxed('type', type);
}
