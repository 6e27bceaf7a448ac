import type * as cel from '@marcbachmann/cel-js';
import type { ASTNode } from '@marcbachmann/cel-js';
import { requirePackage } from '../../../lib/process/require-package.ts';
import { loopNames } from '../expression-text.ts';

let loaded: cel.Environment | undefined;

/** Loads the library at the first call. tutti uses it only to parse expressions and check their types. */
export function environment(): cel.Environment {
  return (loaded ??= new (requirePackage('@marcbachmann/cel-js') as typeof cel).Environment({
    unlistedVariablesAreDyn: true,
    homogeneousAggregateLiterals: false,
    limits: { maxDepth: 32 },
  }));
}

export type Call = Extract<ASTNode, { op: 'call' | 'rcall' }>;

/** A name from outside the expression, and the literal keys that follow it, as in `response.json.items`. */
export interface Reference {
  readonly name: string;
  readonly keys: readonly string[];
  readonly node: ASTNode;
  /** The expression only asks whether the last key exists, by `has` or `in`. */
  readonly isTest: boolean;
}

/** The variables, calls, loops and map keys that an expression contains. */
export interface Uses {
  readonly references: Reference[];
  readonly calls: Call[];
  /** The nesting depth of each loop such as `map`. An outermost loop has depth 1. */
  readonly loopDepths: number[];
  /** The keys of all map literals. */
  readonly keys: ASTNode[];
}

/** Returns the variable of a loop such as `map`, or null if the node is not a well-formed loop. */
export function loopVariableOf(node: ASTNode): string | null {
  if (node.op !== 'rcall') return null;
  const [name, , args] = node.args;
  const isLoop = loopNames.includes(name) && (args.length === 2 || (args.length === 3 && name === 'map'));
  return isLoop && args[0]?.op === 'id' ? args[0].args : null;
}

export function usesOf(root: ASTNode): Uses {
  const uses: Uses = { references: [], calls: [], loopDepths: [], keys: [] };
  const visit = (node: ASTNode, ofLoops: readonly string[]): void => {
    const reference = referenceOf(node) ?? testOf(node);
    if (reference !== null) {
      if (!ofLoops.includes(reference.name)) uses.references.push(reference);
      return;
    }
    if (node.op === 'map') uses.keys.push(...node.args.map(([key]) => key));
    if (node.op === 'call' || node.op === 'rcall') uses.calls.push(node);
    const variable = loopVariableOf(node);
    if (node.op !== 'rcall' || variable === null) return childrenOf(node).forEach((child) => visit(child, ofLoops));
    const [, list, [, ...body]] = node.args;
    uses.loopDepths.push(ofLoops.length + 1);
    visit(list, ofLoops);
    for (const child of body) visit(child, [...ofLoops, variable]);
  };
  visit(root, []);
  return uses;
}

/** Returns null unless the node is a name, followed by nothing but literal keys. */
export function referenceOf(node: ASTNode): Reference | null {
  if (node.op === 'id') return { name: node.args, keys: [], node, isTest: false };
  if (node.op !== '.' && node.op !== '[]') return null;
  const key = node.op === '.' ? node.args[1] : literalText(node.args[1]);
  const parent = key === null ? null : referenceOf(node.args[0]);
  return parent === null ? null : { ...parent, keys: [...parent.keys, key!], node };
}

/** Returns null unless the node asks whether a reference exists. */
export function testOf(node: ASTNode): Reference | null {
  if (node.op === 'call' && node.args[0] === 'has' && node.args[1].length === 1) {
    const tested = referenceOf(node.args[1][0]!);
    return tested === null ? null : { ...tested, isTest: true };
  }
  if (node.op !== 'in') return null;
  const [key, parent] = [literalText(node.args[0]), referenceOf(node.args[1])];
  // Only `vars` and `response.headers` are known to be maps. Anything else may be a list, which `in` must read in full.
  const isMap =
    parent !== null &&
    (parent.keys.length === 0
      ? parent.name === 'vars'
      : parent.name === 'response' && parent.keys.join() === 'headers');
  return key !== null && isMap ? { ...parent, keys: [...parent.keys, key], isTest: true } : null;
}

/** Returns the text of a string in an expression, or null for any other node. */
export const literalText = (node: ASTNode | undefined): string | null =>
  node?.op === 'value' && typeof node.args === 'string' ? node.args : null;

/** Lists the operands of a node, or the receiver and the arguments of a call. */
export function childrenOf({ op, args }: ASTNode): readonly ASTNode[] {
  if (op === 'value' || op === 'id') return [];
  return [args as unknown].flat(2).filter((each) => typeof each === 'object') as ASTNode[];
}

/** Returns the referenced variable, such as `id` or `env.TOKEN`, or null for a bare `vars`, `env` or `secret`. */
export function variableOf({ name, keys: [key] }: Reference): string | null {
  if (name !== 'vars' && name !== 'env' && name !== 'secret') return name;
  if (key === undefined) return null;
  return name === 'vars' ? key : `${name}.${key}`;
}
