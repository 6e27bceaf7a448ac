import { requirePackage } from '../../../lib/process/require-package.ts';
import { spendWork } from '../../../lib/work-limit.ts';
import { find } from '../expression/text.ts';
import { nodeTypes, type XmlNode } from './xml-node.ts';

/**
 * The package `xpath`, adapted in three ways: it counts its work, follows paths in linear time, and matches
 * names without declared namespaces. It has no options for these, so this file replaces functions that it exports.
 * The types are here because the package's own leave out those functions, and need the DOM's.
 */

/** A set of nodes, a string, a number or a boolean. */
export interface XPathValue {
  readonly str?: string;
  readonly num?: number;
  toArray?(): XmlNode[];
  stringValue(): string;
  booleanValue(): boolean;
}

/** A node of the syntax tree. Which fields it has depends on its kind. */
export interface Syntax {
  readonly functionName?: string;
  readonly variable?: string;
  readonly prefix?: string | null;
  readonly axis?: number;
  evaluate?(context: Context): XPathValue;
}

interface Context {
  contextNode: XmlNode;
  contextSize: number;
  contextPosition: number;
  clone(): Context;
  readonly namespaceResolver: { getNamespace(prefix: string): string | undefined };
}

interface Step {
  readonly axis: number;
  readonly predicates: readonly Syntax[];
  readonly nodeTest: { matches(node: XmlNode, context: Context): boolean };
}

interface FunctionResolver {
  getFunction(name: string, namespace: string): unknown;
  addFunction(namespace: string, name: string, call: (context: Context, ...operands: Syntax[]) => XPathValue): void;
}

interface NodeSet {
  nodes: readonly XmlNode[];
  size: number;
  tree: unknown;
  addArray: (this: NodeSet, nodes: readonly XmlNode[]) => void;
  toArray: (this: NodeSet) => XmlNode[];
  first: (this: NodeSet) => XmlNode | null;
  stringForNode: (node: XmlNode) => string;
}

interface Library {
  parse(source: string): { readonly expression: { readonly expression: Syntax } };
  readonly XPathContext: new (
    variables: { getVariable(name: string): XPathValue },
    namespaces: Context['namespaceResolver'],
    functions: FunctionResolver,
  ) => Context;
  readonly FunctionResolver: new () => FunctionResolver;
  readonly XString: new (text: string) => XPathValue;
  readonly XBoolean: new (value: boolean) => XPathValue;
  readonly XNodeSet: { readonly prototype: NodeSet };
  readonly Step: Readonly<Record<'ATTRIBUTE' | 'CHILD' | 'NAMESPACE' | 'PRECEDING', number>>;
  readonly NodeTest: {
    readonly NameTestQName: { readonly prototype: Step['nodeTest'] };
    readonly nodeTest: Step['nodeTest'];
    nameSpaceMatches: typeof isInNamespace;
  };
  readonly PathExpr: {
    readonly prototype: { evaluate: (this: unknown, context: Context) => XPathValue };
    predicateMatches(predicate: Syntax, context: Context): boolean;
    applyStep: (step: Omit<Step, 'predicates'>, context: Context, node: XmlNode) => XmlNode[];
    applySteps: (steps: readonly Step[], context: Context, nodes: XmlNode[]) => XmlNode[];
  };
}

let loaded: Library | undefined;

/** Loads the library on the first call. */
export function xpathLibrary(): Library {
  if (loaded !== undefined) return loaded;
  loaded = requirePackage('xpath') as Library;
  countWork(loaded);
  followPaths(loaded);
  keepSetsInLists(loaded);
  matchNames(loaded);
  return loaded;
}

/** Returns the functions of XPath. The library's own search for a text can take quadratic time, and cannot be stopped. */
export function xpathFunctions(): FunctionResolver {
  const { FunctionResolver, XBoolean, XString } = xpathLibrary();
  const functions = new FunctionResolver();
  const addSearch = (name: string, resultOf: (at: number, text: string, part: string) => XPathValue): void =>
    functions.addFunction('', name, (context, ...operands) => {
      if (operands.length !== 2) throw new Error(`Function ${name} expects (string, string)`);
      const [text = '', part = ''] = operands.map((each) => each.evaluate!(context).stringValue());
      return resultOf(find(text, part), text, part);
    });
  addSearch('contains', (at) => new XBoolean(at >= 0));
  addSearch('substring-before', (at, text) => new XString(at < 0 ? '' : text.slice(0, at)));
  addSearch('substring-after', (at, text, part) => new XString(at < 0 ? '' : text.slice(at + part.length)));
  return functions;
}

const subject = 'an XPath';

function countWork({ PathExpr, Step, XNodeSet }: Library): void {
  const { applyStep } = PathExpr;
  PathExpr.applyStep = ({ axis, nodeTest }, context, node) => {
    spendWork(20, subject);
    let moved = 0;
    const matches = (each: XmlNode): boolean => {
      const isMatch = nodeTest.matches(each, context);
      // On the preceding axis, the library moves all earlier matches to make room for a new one.
      spendWork(isMatch ? 50 + (axis === Step.PRECEDING ? moved++ >> 3 : 0) : 4, subject);
      return isMatch;
    };
    return applyStep({ axis, nodeTest: { matches } }, context, node);
  };
  // Each operand and each argument is a path expression, even a literal.
  const { evaluate } = PathExpr.prototype;
  PathExpr.prototype.evaluate = function (context) {
    const value = evaluate.call(this, context);
    spendWork(30 + 8 * (value.str?.length ?? 0), subject);
    return value;
  };
  XNodeSet.prototype.stringForNode = (node) => node.text;
}

/**
 * The library builds several lists for each node that a step starts from, which after `//` is every node. It also
 * removes duplicates only after the last step.
 */
function followPaths({ PathExpr, Step, NodeTest }: Library): void {
  const collect = (step: Step, context: Context, node: XmlNode, found: XmlNode[]): void => {
    if (step.axis !== Step.CHILD) {
      for (const each of PathExpr.applyStep(step, context, node)) found.push(each);
      return;
    }
    for (let child = node.firstChild; child !== null; child = child.nextSibling) {
      const isMatch = step.nodeTest.matches(child, context);
      spendWork(isMatch ? 50 : 4, subject);
      if (isMatch) found.push(child);
    }
  };
  // The nodes come in the order of their axis, which is the order in which a predicate counts them.
  const narrow = (predicate: Syntax, context: Context, found: XmlNode[], from: number): void => {
    const inner = context.clone();
    inner.contextSize = found.length - from;
    inner.contextPosition = 0;
    for (const node of found.splice(from)) {
      inner.contextNode = node;
      inner.contextPosition++;
      if (PathExpr.predicateMatches(predicate, inner)) found.push(node);
    }
  };
  PathExpr.applySteps = (steps, context, start) =>
    steps.reduce((nodes, step) => {
      const found: XmlNode[] = [];
      for (const node of nodes) {
        const from = found.length;
        collect(step, context, node, found);
        if (found.length > from) for (const predicate of step.predicates) narrow(predicate, context, found, from);
      }
      const mayRepeat = nodes.length > 1 && step.axis !== Step.CHILD && step.axis !== Step.ATTRIBUTE;
      return mayRepeat ? [...new Set(found)] : found;
    }, start);
  // This is `node()`, which otherwise searches a list of all types.
  NodeTest.nodeTest.matches = () => true;
}

/** The library finds duplicates in quadratic time, and builds a balanced tree to sort the nodes. */
function keepSetsInLists({ XNodeSet }: Library): void {
  XNodeSet.prototype.toArray = function () {
    return this.nodes.toSorted((one, other) => one.position - other.position);
  };
  XNodeSet.prototype.first = function () {
    return this.toArray()[0] ?? null;
  };
  XNodeSet.prototype.addArray = function (nodes) {
    spendWork(8 * nodes.length, subject);
    this.nodes = this.size === 0 ? nodes : [...new Set([...this.nodes, ...nodes])];
    this.size = this.nodes.length;
    this.tree = null;
  };
}

function matchNames({ NodeTest }: Library): void {
  NodeTest.nameSpaceMatches = isInNamespace;
  NodeTest.NameTestQName.prototype.matches = function (
    this: { prefix: string | null; localName: string },
    node,
    context,
  ) {
    return (
      node.localName === this.localName &&
      node.nodeType !== nodeTypes.instruction &&
      isInNamespace(this.prefix, context, node)
    );
  };
}

/** A name without a prefix matches in any namespace, and a prefix means what it means in the document. */
function isInNamespace(prefix: string | null, { namespaceResolver }: Context, node: XmlNode): boolean {
  if (prefix === null) return !node.needsPrefix;
  return node.prefix === prefix || node.namespaceURI === namespaceResolver.getNamespace(prefix);
}
