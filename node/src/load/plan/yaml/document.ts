import { Composer, isAlias, isMap, isScalar, Lexer, Parser } from 'yaml';
import type { Alias, CST, Node, Scalar, YAMLMap, YAMLSeq } from 'yaml';
import type { Violation, Path } from '../problems.ts';
import { LineIndex } from './line-index.ts';
import { trimSpaces } from '../../syntax/look-alikes.ts';
import { planLimits } from '../limits.ts';
import { syntaxViolations } from './syntax-errors.ts';

/** A YAML document as plain values, with the position of each value in the text. */
export interface PlanDocument {
  readonly value: unknown;
  readonly offsetOf: (violation: Violation) => number;
  /** Returns a scalar as written, for example "1.50" for the value 1.5, or null if the path leads to no scalar. */
  sourceOf(path: Path): string | null;
  /** Returns whether the path leads to a scalar without quotes. */
  isPlain(path: Path): boolean;
}

export interface DocumentResult {
  readonly lines: LineIndex;
  /** Null if the text is not a single, valid YAML document. */
  readonly document: PlanDocument | null;
  readonly violations: readonly Violation[];
}

/** Reads one YAML 1.2 document within the limits of `planLimits`. Never throws. */
export function readDocument(
  text: string,
  ifEmpty = 'the plan is empty; it needs config, load and scenarios',
): DocumentResult {
  const lines = new LineIndex(text);
  const fail = (message: string, offset = 0): DocumentResult => ({
    lines,
    document: null,
    violations: [{ path: [], message, offset }],
  });
  if (text.length > planLimits.textBytes || new TextEncoder().encode(text).length > planLimits.textBytes) {
    return fail(`the plan is larger than ${planLimits.textBytes / 1024 / 1024} MiB; make it shorter`);
  }
  const tokens = tokensOf(text);
  if (tokens === null) return fail(`the plan has more than ${planLimits.lexemes} YAML tokens; make it shorter`);
  const deep = tooDeep(tokens);
  if (deep !== null) return fail(`nested more than ${planLimits.nestingDepth} levels deep; write fewer levels`, deep);
  const composer = new Composer({ uniqueKeys: false, stringKeys: true, prettyErrors: false, resolveKnownTags: false });
  const documents = [...composer.compose(tokens, true, text.length)];
  const [first, second] = documents;
  const violations = syntaxViolations(documents, tokens, text, lines);
  if (second !== undefined) {
    const offset = second.range[0];
    violations.push({
      path: [],
      offset,
      message: 'a second YAML document starts here; remove "---", because a plan is a single document',
    });
  }
  if (violations.length > 0) return { lines, document: null, violations };
  if (first === undefined || (isScalar(first.contents) && first.contents.value === null)) {
    return fail(ifEmpty);
  }
  const reader = new DocumentReader(text);
  const value = reader.read(first.contents, []);
  if (reader.textLength > planLimits.expandedLength) {
    const limit = `${planLimits.expandedLength / 1024 / 1024} MiB`;
    return fail(`the plan is larger than ${limit} once its aliases are expanded; make it shorter`);
  }
  return { lines, document: documentOf(value, reader), violations: reader.violations };
}

function documentOf(value: unknown, reader: DocumentReader): PlanDocument {
  return {
    value,
    offsetOf: (violation) => reader.offsetOf(violation),
    sourceOf(path) {
      const node = reader.origin(path)?.value;
      return isScalar(node) ? (node.source ?? '') : null;
    },
    isPlain(path) {
      const node = reader.origin(path)?.value;
      return isScalar(node) && node.type === 'PLAIN';
    },
  };
}

/**
 * The YAML nodes of a value and of its children, as a tree. A single map with whole paths as its keys would take
 * minutes, because V8 hashes strings of more than 16,383 characters by their length alone.
 */
interface Origin {
  readonly key: Node | null;
  readonly value: Node | null;
  readonly children: Map<string | number, Origin>;
}

/** Converts nodes to values: expands aliases, finds duplicate keys, and enforces the limits. */
class DocumentReader {
  readonly violations: Violation[] = [];
  /** The total length of all keys and values read so far, with aliases expanded. */
  textLength = 0;
  readonly #text: string;
  #root: Origin = { key: null, value: null, children: new Map() };
  readonly #anchors = new Map<string, Node>();
  /** The target of each alias, recorded when the alias is first read, because a later anchor may have the same name. */
  readonly #targets = new Map<Alias, Node>();
  /** The mappings and lists that enclose the node being read. */
  readonly #open = new Set<Node>();
  #values = 0;
  #aliasDepth = 0;

  constructor(text: string) {
    this.#text = text;
  }

  read(node: Node | null, path: Path, key: Node | null = null): unknown {
    this.#setOrigin(path, { key, value: node, children: new Map() });
    if (++this.#values > planLimits.values) {
      // Report this once, and leave out the remaining values, since the plan is refused anyway.
      if (this.#values > planLimits.values + 1) return null;
      return this.#refuse(
        path,
        `the plan has more than ${planLimits.values} values once its aliases are expanded; make it shorter`,
      );
    }
    if (path.length > planLimits.nestingDepth) {
      return this.#refuse(
        path,
        `nested more than ${planLimits.nestingDepth} levels deep once the aliases are expanded; write fewer levels`,
      );
    }
    if (isAlias(node)) return this.#readAlias(node, path, key);
    if (node?.anchor !== undefined && this.#aliasDepth === 0) {
      this.#anchors.set(node.anchor, node);
    }
    if (node === null || isScalar(node)) {
      const value = node?.value ?? null;
      this.textLength += typeof value === 'string' ? value.length : (node?.source?.length ?? 0);
      if (this.textLength > planLimits.expandedLength) return null;
      // YAML reads `! done` as the text "done" with an empty tag, which would turn a condition into its opposite.
      if (
        node?.tag === '!' &&
        ['if', 'until', 'expect'].includes(String(path.at(-1))) &&
        path[0] !== 'thresholds' &&
        !path.includes('request')
      )
        this.violations.push({
          path,
          message: 'starts with !, which YAML removes; put the whole expression in quotes',
        });
      return typeof value === 'string' && node?.type === 'PLAIN' ? trimSpaces(value) : value;
    }
    this.#open.add(node);
    const value = isMap(node) ? this.#readMap(node, path) : this.#readList(node, path);
    this.#open.delete(node);
    return value;
  }

  origin(path: Path): Origin | undefined {
    let origin: Origin | undefined = this.#root;
    for (const part of path) origin = origin?.children.get(part);
    return origin;
  }

  /** Reports a value that cannot be read, and returns null in its place. */
  #refuse(path: Path, message: string): null {
    this.violations.push({ path, message });
    return null;
  }

  #setOrigin(path: Path, origin: Origin): void {
    const last = path.at(-1);
    if (last === undefined) this.#root = origin;
    else this.origin(path.slice(0, -1))?.children.set(last, origin);
  }

  /**
   * Returns the position of a violation in the text. If its field is missing, this is the position of the nearest parent.
   */
  offsetOf({ path, at = 'value', fragment }: Violation): number {
    if (at === 'parent') return this.offsetOf({ path: path.slice(0, -1), message: '', at: 'key' });
    const origin = this.origin(path);
    if (origin === undefined) return path.length === 0 ? 0 : this.offsetOf({ path: path.slice(0, -1), message: '' });
    const node = at === 'key' ? (origin.key ?? origin.value) : (origin.value ?? origin.key);
    const [start, end] = node?.range ?? [0, 0];
    if (fragment === undefined) return start === end && at === 'value' ? (origin.key?.range?.[0] ?? start) : start;
    return start + Math.max(0, this.#text.slice(start, end).indexOf(fragment));
  }

  #readAlias(alias: Alias, path: Path, key: Node | null): unknown {
    const target = this.#targets.get(alias) ?? this.#anchors.get(alias.source);
    if (target === undefined) {
      return this.#refuse(
        path,
        'this alias has no anchor; write &name before the value it stands for, or put text that starts with * in quotes',
      );
    }
    if (this.#open.has(target)) {
      return this.#refuse(path, 'this alias is part of the value it stands for; write the value out');
    }
    this.#targets.set(alias, target);
    this.#aliasDepth++;
    const value = this.read(target, path, key);
    this.#aliasDepth--;
    return value;
  }

  #readList(list: YAMLSeq, path: Path): unknown[] {
    return list.items.map((item, index) => this.read(item as Node | null, [...path, index]));
  }

  #readMap(map: YAMLMap, path: Path): Record<string, unknown> {
    const value: Record<string, unknown> = {};
    for (const { key, value: child } of map.items as { key: Scalar; value: Node | null }[]) {
      const name = String(key.value);
      if ((this.textLength += name.length) > planLimits.expandedLength) break;
      const childPath = [...path, name];
      const offset = key.range?.[0] ?? 0;
      if (name === '__proto__') {
        this.violations.push({ path: childPath, offset, message: 'this key is not allowed; rename it' });
      } else if (Object.hasOwn(value, name)) {
        this.violations.push({ path: childPath, offset, message: 'duplicate key; remove one of them' });
      } else {
        value[name] = this.read(child, childPath, key);
      }
    }
    return value;
  }
}

/** Splits the text into tokens. Returns null if there are too many to process quickly. */
function tokensOf(text: string): readonly CST.Token[] | null {
  const parser = new Parser();
  const tokens: CST.Token[] = [];
  let lexemes = 0;
  for (const lexeme of new Lexer().lex(text)) {
    if (++lexemes > planLimits.lexemes) return null;
    tokens.push(...parser.next(lexeme));
  }
  return [...tokens, ...parser.end()];
}

/**
 * Returns the offset at which the tokens are nested too deeply, or null. It does not recurse, since it protects the
 * functions that do.
 */
function tooDeep(tokens: readonly CST.Token[]): number | null {
  const pending: { readonly token: CST.Token; readonly depth: number }[] = tokens.map((token) => ({ token, depth: 0 }));
  for (let next = pending.pop(); next !== undefined; next = pending.pop()) {
    const { token, depth } = next;
    if (depth > planLimits.nestingDepth) return token.offset;
    if (token.type === 'document' && token.value) pending.push({ token: token.value, depth });
    if (!('items' in token)) continue;
    for (const item of token.items) {
      if (item.key) pending.push({ token: item.key, depth: depth + 1 });
      if (item.value) pending.push({ token: item.value, depth: depth + 1 });
    }
  }
  return null;
}
