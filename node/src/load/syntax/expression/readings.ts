import type { ASTNode } from '@marcbachmann/cel-js';
import { childrenOf, environment, literalText, loopVariableOf, referenceOf, testOf } from './parse-tree.ts';

/**
 * How an expression reads a value. `typed` is certain to mean a boolean or a number. `compared` tests it for equality
 * with something that may be text. `sent` makes it the result of a template, and any other use may need it as `text`.
 */
export type Reading = 'typed' | 'compared' | 'sent' | 'text';

export interface ReadValue {
  /** A variable, or a column such as `account.name`. */
  readonly name: string;
  readonly reading: Reading;
}

const conversions = ['bool', 'int', 'uint', 'double', 'randomInt', 'randomNormal'];
const typedOperators = ['!_', '-_', '&&', '||', '-', '*', '/', '%'];
const equalities = ['==', '!=', 'in'];
const orderings = ['<', '<=', '>', '>='];

/** Lists how a valid expression reads each value. `ofResult` is how its field reads the result. */
export function readingsIn(source: string, ofResult: Reading): readonly ReadValue[] {
  const visit = (node: ASTNode, reading: Reading, ofLoops: readonly string[]): readonly ReadValue[] => {
    if (testOf(node) !== null) return [];
    const reference = referenceOf(node);
    if (reference !== null) {
      const { name, keys } = reference;
      return ofLoops.includes(name) ? [] : [{ name: (name === 'vars' ? keys : [name, ...keys]).join('.'), reading }];
    }
    const variable = loopVariableOf(node);
    return childrenOf(node).flatMap((child, at) =>
      visit(child, readingOfChild(node, at, reading), variable === null || at === 0 ? ofLoops : [...ofLoops, variable]),
    );
  };
  return visit(environment().parse(source).ast, ofResult, []);
}

function readingOfChild(node: ASTNode, at: number, ofNode: Reading): Reading {
  const { op } = node;
  const other = childrenOf(node)[1 - at];
  if (op === '?:' && at === 0) return 'typed';
  // A template writes a list as JSON.
  if (op === 'list' && ofNode === 'sent') return 'typed';
  if (op === '?:' || op === 'list' || isCallOf(node, ['dyn'])) return ofNode;
  if (equalities.includes(op)) return isNeverText(other!) ? 'typed' : 'compared';
  if (op === '+') return other!.op !== 'list' && isNeverText(other!) ? 'typed' : 'text';
  if (orderings.includes(op)) return literalText(other) === null ? 'typed' : 'text';
  const isTyped = op === 'map' || typedOperators.includes(op) || isCallOf(node, [...conversions, 'toJson', 'type']);
  return isTyped ? 'typed' : 'text';
}

const isCallOf = (node: ASTNode, names: readonly string[]): boolean =>
  node.op === 'call' && names.includes(node.args[0]);

function isNeverText(node: ASTNode): boolean {
  if (node.op === 'value') return literalText(node) === null;
  if (node.op === 'list' || node.op === '+') return childrenOf(node).every(isNeverText);
  return [...typedOperators, ...equalities, ...orderings].includes(node.op) || isCallOf(node, [...conversions, 'size']);
}
