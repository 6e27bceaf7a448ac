/** Parses the syntax of JSONPath (RFC 9535) in one pass, without backtracking. */

export interface Segment {
  /** Whether the selectors apply at every depth, as after `..`. */
  readonly isDescendant: boolean;
  readonly selectors: readonly Selector[];
}

export type Selector =
  | { readonly type: 'name'; readonly name: string }
  | { readonly type: 'index'; readonly index: number }
  | { readonly type: 'wildcard' }
  | { readonly type: 'slice'; readonly start: number | null; readonly end: number | null; readonly step: number }
  | { readonly type: 'filter'; readonly condition: Expression };

export type Operator = '==' | '!=' | '<' | '<=' | '>' | '>=';

export type Expression =
  | { readonly type: 'literal'; readonly value: string | number | boolean | null }
  | { readonly type: 'query'; readonly isRelative: boolean; readonly segments: readonly Segment[] }
  | { readonly type: 'call'; readonly name: string; readonly operands: readonly Expression[] }
  | { readonly type: 'comparison'; readonly operator: Operator; readonly operands: readonly [Expression, Expression] }
  | { readonly type: 'and' | 'or' | 'not'; readonly operands: readonly Expression[] };

export class JsonPathSyntaxError extends Error {
  /** The position of the first character that does not fit. */
  readonly offset: number;

  constructor(offset: number) {
    super(`invalid JSONPath at character ${offset + 1}`);
    this.offset = offset;
  }
}

/** Returns the segments of a path. Throws JsonPathSyntaxError, but does not check functions or the size of indexes. */
export const parseSegments = (text: string): readonly Segment[] => new Parser(text).path();

/** Returns whether an expression can have at most one value, which a comparison requires. */
export function isSingular(expression: Expression): boolean {
  if (expression.type !== 'query') return expression.type === 'literal' || expression.type === 'call';
  return expression.segments.every(
    ({ isDescendant, selectors }) =>
      !isDescendant && selectors.length === 1 && ['name', 'index'].includes(selectors[0]!.type),
  );
}

const blanks = /[ \t\n\r]*/y;
const memberName = /[A-Za-z_\x80-\ud7ff\ue000-\u{10ffff}][\w\x80-\ud7ff\ue000-\u{10ffff}]*/uy;
const integer = /0|-?[1-9]\d*/y;
const unquotedLiteral = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][-+]?\d+)?|true|false|null/y;
const quotedText =
  /'(?:[^'\\\0-\x1f]|\\['\\/bfnrt]|\\u[\dA-Fa-f]{4})*'|"(?:[^"\\\0-\x1f]|\\["\\/bfnrt]|\\u[\dA-Fa-f]{4})*"/y;

class Parser {
  readonly #text: string;
  #offset = 0;

  constructor(text: string) {
    this.#text = text;
  }

  path(): readonly Segment[] {
    this.#expect(/\$/y);
    const segments = this.#segments();
    this.#expect(/$/y);
    return segments;
  }

  #segments(): readonly Segment[] {
    const segments: Segment[] = [];
    for (;;) {
      const opening = this.#token(/(?:\.\.)?\[|\.\.?/y);
      if (opening === null) return segments;
      const selectors = opening.endsWith('[') ? this.#list(/,/y, () => this.#selector()) : [this.#afterDot()];
      if (opening.endsWith('[')) this.#expect(/\]/y);
      segments.push({ isDescendant: opening.startsWith('..'), selectors });
    }
  }

  #afterDot(): Selector {
    return this.#read(/\*/y) ? { type: 'wildcard' } : { type: 'name', name: this.#read(memberName) ?? this.#fail() };
  }

  #selector(): Selector {
    if (this.#token(/\*/y)) return { type: 'wildcard' };
    if (this.#token(/\?/y)) return { type: 'filter', condition: this.#asCondition(this.#or()) };
    const name = this.#string();
    if (name !== null) return { type: 'name', name };
    const start = this.#integer();
    if (!this.#token(/:/y)) return { type: 'index', index: start ?? this.#fail() };
    const end = this.#integer();
    return { type: 'slice', start, end, step: this.#token(/:/y) ? (this.#integer() ?? 1) : 1 };
  }

  #or(): Expression {
    return this.#joined('or', /\|\|/y, () => this.#joined('and', /&&/y, () => this.#term()));
  }

  #joined(type: 'and' | 'or', operator: RegExp, operand: () => Expression): Expression {
    const operands = this.#list(operator, operand);
    return operands.length === 1 ? operands[0]! : { type, operands: operands.map((each) => this.#asCondition(each)) };
  }

  #term(): Expression {
    if (this.#token(/!/y)) return { type: 'not', operands: [this.#group() ?? this.#asCondition(this.#operand())] };
    return this.#group() ?? this.#comparison();
  }

  #group(): Expression | null {
    if (!this.#token(/\(/y)) return null;
    const condition = this.#asCondition(this.#or());
    this.#expect(/\)/y);
    // In parentheses, a query is a condition and no longer a value.
    return { type: 'and', operands: [condition] };
  }

  #comparison(): Expression {
    const left = this.#operand();
    const operator = isSingular(left) ? (this.#token(/[=!]=|[<>]=?/y) as Operator | null) : null;
    if (operator === null) return left;
    const right = this.#operand();
    return isSingular(right) ? { type: 'comparison', operator, operands: [left, right] } : this.#fail();
  }

  #operand(): Expression {
    const root = this.#token(/[@$]/y);
    if (root !== null) return { type: 'query', isRelative: root === '@', segments: this.#segments() };
    const name = this.#token(/[a-z][a-z\d_]*\(/y)?.slice(0, -1);
    if (name === undefined) {
      const value = this.#string() ?? (JSON.parse(this.#expect(unquotedLiteral)) as number | boolean | null);
      return { type: 'literal', value };
    }
    if (this.#token(/\)/y)) return { type: 'call', name, operands: [] };
    const operands = this.#list(/,/y, () => this.#or());
    this.#expect(/\)/y);
    return { type: 'call', name, operands };
  }

  #asCondition(expression: Expression): Expression {
    return expression.type === 'literal' ? this.#fail() : expression;
  }

  #list<Item>(separator: RegExp, item: () => Item): readonly Item[] {
    const items = [item()];
    while (this.#token(separator)) items.push(item());
    return items;
  }

  #integer(): number | null {
    const digits = this.#token(integer);
    return digits === null ? null : Number(digits);
  }

  #string(): string | null {
    const quoted = this.#token(quotedText);
    if (quoted === null) return null;
    const text = quoted
      .slice(1, -1)
      .replace(/\\u.{4}|\\./g, (escape) => (escape === "\\'" ? "'" : (JSON.parse(`"${escape}"`) as string)));
    return text.isWellFormed() ? text : this.#fail();
  }

  #expect(pattern: RegExp): string {
    return this.#token(pattern) ?? this.#fail();
  }

  /** Skips blanks, and then consumes the pattern if it comes next. */
  #token(pattern: RegExp): string | null {
    this.#read(blanks);
    return this.#read(pattern);
  }

  #read(pattern: RegExp): string | null {
    pattern.lastIndex = this.#offset;
    const text = pattern.exec(this.#text)?.[0] ?? null;
    this.#offset += text?.length ?? 0;
    return text;
  }

  #fail(): never {
    throw new JsonPathSyntaxError(this.#offset);
  }
}
