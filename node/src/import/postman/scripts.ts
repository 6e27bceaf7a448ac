import { type AnyNode, type CallExpression, parse } from 'acorn';
import {
  assign,
  childrenOf,
  constantOf,
  dotted,
  either,
  isEmpty,
  isPlainProperty,
  type JsonKeys,
  type Kept,
  keptOf,
  member,
  only,
  overlap,
  resultOf,
  statusesIn,
  type Value,
  type Values,
} from './script-values.ts';

export interface ScriptFindings {
  readonly kept: ReadonlyMap<string, Kept>;
  /** Those of the `kept` variables that get their value only under a condition. */
  readonly guarded: readonly string[];
  /** Each variable that the script sets, with its scope. */
  readonly scopes: readonly (readonly [name: string, scope: Scope])[];
  /** For each check of the status, the statuses that pass it. */
  readonly statusChecks: readonly (readonly number[])[];
  /** The variables whose value cannot be translated, each with the parts of the response that it may come from. */
  readonly computed: ReadonlyMap<string, readonly string[]>;
  /** Whether the script does anything else, such as checking a body, and whether it jumps or sends requests. */
  readonly doesMore: boolean;
  readonly controlsFlow: boolean;
}

/** Postman's scopes. A variable in a later one hides that of the same name in an earlier one. */
export const scopes = ['global', 'collection', 'environment', 'local'] as const;
export type Scope = (typeof scopes)[number];

interface Block {
  readonly isFunction: boolean;
  readonly locals: Map<string, Values>;
}

const setter =
  /^(?:pm\.(?:environment|globals|collectionVariables|variables)\.set|postman\.set(?:Environment|Global)Variable)$/;
const remover = /^(?:pm\.\w+\.unset|postman\.clear(?:Environment|Global)Variable)$/;
const mutator = /\.(?:sort|reverse|shift|unshift|pop|push|splice|fill|copyWithin)$/;
const status = /^(?:pm\.response\.code|responseCode\.code)$/;
const statusCheck =
  /^pm\.response\.to\.have\.status$|^pm\.expect\((?:pm\.response|responseCode)\.code\)\.to\.(?:be\.)?(?:eql?|equals?|oneOf)$/;

/** Finds the statements of a script that set a variable or check a status. The script is parsed, never run. */
export function readScript(source: string): ScriptFindings {
  const reader = new ScriptReader();
  try {
    reader.statement(
      parse(source, { ecmaVersion: 'latest', allowReturnOutsideFunction: true, allowAwaitOutsideFunction: true }),
      false,
    );
  } catch {
    reader.doesMore = true;
  }
  const controlsFlow = /\b(?:setNextRequest|sendRequest|skipRequest)\b/.test(source);
  const { statusChecks, doesMore } = reader;
  return { ...reader.variables(), scopes: reader.scopes, statusChecks, doesMore, controlsFlow };
}

class ScriptReader {
  readonly statusChecks: (readonly number[])[] = [];
  readonly scopes: (readonly [string, Scope])[] = [];
  doesMore = false;
  readonly #variables = new Map<string, Values>();
  /** The locals of each enclosing block, the innermost last. */
  readonly #blocks: Block[] = [{ isFunction: true, locals: new Map() }];
  readonly #storedTemplates = new Set<Value>();
  /** What the unread parts of the script may change, at any time. */
  readonly #changed = { variables: new Set<string>(), locals: new Set<string>(), paths: [] as JsonKeys[] };
  /** Whether an earlier statement may have left the function. */
  #mayHaveLeft = false;

  /** Sorts the variables by how well their values are known. */
  variables(): Pick<ScriptFindings, 'kept' | 'guarded' | 'computed'> {
    const [kept, guarded, computed] = [new Map<string, Kept>(), [] as string[], new Map<string, readonly string[]>()];
    for (const name of new Set([...this.#variables.keys(), ...this.#changed.variables])) {
      const values = [...(this.#variables.get(name) ?? []), ...(this.#changed.variables.has(name) ? [null] : [])];
      const all = [...new Map(values.map(keptOf).map((each) => [JSON.stringify(each), each])).values()];
      const parts = all.filter((each) => each != null && 'extraction' in each);
      // A constant beside one part of the response is usually the value for a failure.
      const taken = all.includes(null) ? null : all.length === 1 ? all[0] : parts.length === 1 ? parts[0] : null;
      if (taken == null)
        computed.set(
          name,
          parts.map(({ extraction }) => Object.values(extraction).at(-1)!),
        );
      else kept.set(name, taken);
      if (taken != null && all.length > 1) guarded.push(name);
    }
    return { kept, guarded, computed };
  }

  statement(node: AnyNode | null | undefined, isConditional: boolean): void {
    if (node == null || node.type === 'EmptyStatement') return;
    if (node.type === 'Program' || node.type === 'BlockStatement')
      this.#within(false, () => {
        // A function can be called before its declaration.
        for (const each of node.body) if (each.type === 'FunctionDeclaration') this.#skip(each);
        for (const each of node.body) this.statement(each, isConditional);
      });
    else if (node.type === 'ExpressionStatement') this.statement(node.expression, isConditional);
    else if (node.type === 'TryStatement') {
      this.doesMore = true;
      this.statement(node.block, isConditional);
      this.statement(node.handler?.body, true);
      this.statement(node.finalizer, isConditional);
    } else if (node.type === 'IfStatement') {
      this.#skip(node.test);
      for (const branch of [node.consequent, node.alternate]) this.statement(branch, true);
    } else if (node.type === 'VariableDeclaration') {
      const block = this.#blocks.findLast(({ isFunction }) => isFunction || node.kind !== 'var')!;
      for (const { id, init } of node.declarations)
        if (init || node.kind !== 'var')
          this.#bind(id, init ? this.#read(init) : [undefined], isConditional && node.kind === 'var', block);
    } else if (node.type === 'AssignmentExpression' && node.operator === '=' && node.left.type === 'Identifier')
      this.#bind(node.left, this.#read(node.right), isConditional);
    else if (node.type === 'AssignmentExpression' && dotted(node.left).startsWith('tests.'))
      this.#check(only(this.#read(node.right)), isConditional);
    else if (node.type === 'CallExpression') this.#call(node, isConditional);
    else if (/^pm\.response\.to\.be\.ok$/.test(dotted(node))) this.#check({ statuses: [200] }, isConditional);
    else this.#skip(node);
  }

  #within(isFunction: boolean, read: () => void): void {
    const mayHaveLeft = this.#mayHaveLeft;
    this.#blocks.push({ isFunction, locals: new Map() });
    read();
    this.#blocks.pop();
    if (isFunction) this.#mayHaveLeft = mayHaveLeft;
  }

  #blockOf(name: string): Block {
    return this.#blocks.findLast(({ locals }) => locals.has(name)) ?? this.#blocks[0]!;
  }

  /** `declaring` is the block that a declaration adds its names to. */
  #bind(target: AnyNode, values: Values, isConditional: boolean, declaring?: Block): void {
    if (target.type === 'Identifier') {
      const { locals } = declaring ?? this.#blockOf(target.name);
      assign(locals, target.name, values, isConditional || (this.#mayHaveLeft && declaring === undefined));
    } else if (target.type === 'ObjectPattern' && target.properties.every(isPlainProperty))
      for (const { key, value } of target.properties) {
        const members = values.map((each) => member(each, constantOf(key) ?? dotted(key)));
        this.#bind(value, members, isConditional, declaring);
      }
    else {
      this.#skip(target);
      this.#noteAssigned(target);
    }
  }

  #call(node: CallExpression, isConditional: boolean): void {
    const callee = dotted(node.callee);
    const [first, second] = node.arguments;
    if (callee === 'pm.test' && (second?.type === 'FunctionExpression' || second?.type === 'ArrowFunctionExpression'))
      this.#within(true, () => this.statement(second.body, isConditional));
    else if (setter.test(callee) && first?.type === 'Literal') {
      this.scopes.push([String(first.value), scopes.find((each) => callee.toLowerCase().includes(each)) ?? 'local']);
      this.#keep(String(first.value), second ? this.#read(second) : [null], isConditional);
    } else if (statusCheck.test(callee)) this.#check(statusesIn(first), isConditional);
    else if (callee.startsWith('console.')) this.#noteChanges(node, false);
    else this.#skip(node);
  }

  #keep(name: string, values: Values, isConditional: boolean): void {
    for (const value of values) {
      // The plan would draw a random value again for each variable that it is copied to.
      if (value == null || !('text' in value) || !value.text.includes('{{')) continue;
      if (this.#storedTemplates.has(value)) this.doesMore = true;
      this.#storedTemplates.add(value);
    }
    const isChanged = (value: Value): boolean =>
      value != null && 'json' in value && this.#changed.paths.some((path) => overlap(path, value.json));
    const stored = values.map((value) => (isChanged(value) ? null : value));
    assign(this.#variables, name, stored, isConditional || this.#mayHaveLeft);
  }

  #check(value: Value, isConditional: boolean): void {
    if (value != null && 'statuses' in value && !isConditional) this.statusChecks.push(value.statuses);
    else this.doesMore = true;
  }

  /** An unknown value may come from a call that changes anything, such as the request. */
  #read(node: AnyNode): Values {
    const values = this.#values(node);
    if (values.length > 1 || values.includes(null)) this.#skip(node);
    return values;
  }

  #values(node: AnyNode): Values {
    if (node.type === 'Identifier')
      return (!this.#changed.locals.has(node.name) && this.#blockOf(node.name).locals.get(node.name)) || [null];
    // Postman fills in such a text at each use, but the plan only once.
    if (String(constantOf(node)).includes('{{')) this.doesMore = true;
    if (node.type === 'Literal')
      return [node.regex ? null : node.value === null ? undefined : { text: String(node.value) }];
    if (isEmpty(node)) return [undefined];
    if (node.type === 'ChainExpression') return this.#values(node.expression);
    if (node.type === 'MemberExpression') {
      const key = node.computed ? constantOf(node.property) : dotted(node.property);
      return key === null ? [null] : this.#values(node.object).map((each) => member(each, key));
    }
    if (node.type === 'ConditionalExpression')
      return either(this.#values(node.consequent), this.#values(node.alternate));
    if (node.type === 'LogicalExpression' && node.operator !== '&&') {
      // As in `response.user || {}`, this only keeps the script from failing where the plan finds no value either.
      if (isEmpty(node.right)) return this.#values(node.left);
      const both = either(this.#values(node.left), this.#values(node.right));
      const isOfStatus = node.operator === '||' && both.every((each) => each != null && 'statuses' in each);
      return isOfStatus ? [{ statuses: both.flatMap((each) => each.statuses) }] : both;
    }
    if (node.type === 'BinaryExpression' && /^===?$/.test(node.operator) && status.test(dotted(node.left)))
      return [node.right.type === 'Literal' ? { statuses: [Number(node.right.value)] } : null];
    return [node.type === 'CallExpression' ? resultOf(node) : null];
  }

  /** Passes over a part that the reader does not understand. Whatever that part may change becomes unknown. */
  #skip(node: AnyNode): void {
    this.doesMore = true;
    this.#noteChanges(node, false);
  }

  #noteChanges(node: AnyNode, isInFunction: boolean): void {
    if (node.type === 'AssignmentExpression' || node.type === 'ForOfStatement' || node.type === 'ForInStatement')
      this.#noteAssigned(node.left);
    else if (node.type === 'UpdateExpression' || (node.type === 'UnaryExpression' && node.operator === 'delete'))
      this.#noteAssigned(node.argument);
    else if (node.type === 'VariableDeclaration' && node.kind === 'var' && !isInFunction)
      for (const { id } of node.declarations) this.#noteAssigned(id);
    else if (node.type === 'ReturnStatement' || node.type === 'ThrowStatement') this.#mayHaveLeft ||= !isInFunction;
    else if (node.type === 'CallExpression') {
      const [callee, [first]] = [dotted(node.callee), node.arguments];
      if (node.callee.type === 'MemberExpression' && mutator.test(callee)) this.#notePath(node.callee.object);
      else if (callee === 'Object.assign' && first) this.#notePath(first);
      else if (first?.type === 'Literal' && setter.test(callee)) this.#changed.variables.add(String(first.value));
      else if (first?.type === 'Literal' && remover.test(callee) && this.#variables.has(String(first.value)))
        assign(this.#variables, String(first.value), [undefined], true);
    }
    for (const child of childrenOf(node)) this.#noteChanges(child, isInFunction || node.type.includes('Function'));
  }

  #noteAssigned(target: AnyNode): void {
    if (target.type === 'Identifier') this.#changed.locals.add(target.name);
    else if (target.type === 'MemberExpression') this.#notePath(target);
    else if (target.type === 'Property') this.#noteAssigned(target.value);
    else if (target.type === 'AssignmentPattern') this.#noteAssigned(target.left);
    else if (target.type !== 'VariableDeclaration') for (const child of childrenOf(target)) this.#noteAssigned(child);
  }

  /** Notes that the script changes a part of the response that it has parsed. */
  #notePath(node: AnyNode): void {
    const paths = this.#values(node).flatMap((each) => (each != null && 'json' in each ? [each.json] : []));
    if (paths.length === 0 && node.type === 'MemberExpression') this.#notePath(node.object);
    this.#changed.paths.push(...paths);
  }
}
