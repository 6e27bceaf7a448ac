/**
 * The one reader of CEL expressions that does without the CEL library. So plans without expressions, and the replicated
 * state, never load that library. It reads any text, and agrees with the library on every expression that a plan may have.
 */

/** The functions of tutti and of CEL that are called without a receiver. */
export const functionNames: readonly string[] = [
  ...'randomInt randomNormal randomString randomElement fake now formatDate urlEncode urlDecode resolveUrl'.split(' '),
  ...'xmlEscape base64 base64Url hex sha256 hmacSha256 toJson parseJson'.split(' '),
  ...'has size int uint double string bool bytes timestamp duration type dyn'.split(' '),
];

export const isRandom = (name: string): boolean => name.startsWith('random') || name === 'fake';

/** The functions that turn a value into text, without the spelling that it has in the plan. */
export const encoders: readonly string[] = ['urlEncode', 'xmlEscape', 'base64', 'base64Url', 'hex', 'sha256', 'string'];

/** The methods that take a variable, as in `ids.map(id, id + 1)`. */
export const loopNames: readonly string[] = ['all', 'exists', 'exists_one', 'filter', 'map'];

/** Types are values in CEL, as in `type(x) == string`. */
export const typeNames = 'bool bytes double int list map null_type string type uint cel google optional'.split(' ');

const keywords = ['true', 'false', 'null', 'in'];
const reservedWords = new Set([
  ...typeNames,
  ...keywords,
  ...'as break const continue else for function if import let loop package namespace'.split(' '),
  ...'return var void while __proto__ prototype vars env secret'.split(' '),
]);

/** Returns whether an expression can use a name as it is. */
export const isIdentifier = (text: string): boolean => /^[A-Za-z_]\w*$/.test(text) && !reservedWords.has(text);

const quoted = /"""(?:[^\\]|\\[^])*?"""|'''(?:[^\\]|\\[^])*?'''|"(?:[^"\\\n]|\\[^])*"|'(?:[^'\\\n]|\\[^])*'/.source;
// A backslash escapes nothing in a raw string, so any quote ends it. That is CEL's rule, although the library differs.
const raw = /\b[bB]?[rR](?:"""[^]*?"""|'''[^]*?'''|"[^"\n]*"|'[^'\n]*')/.source;
const bracesAndStrings = new RegExp(`${raw}|${quoted}|[{}]`, 'g');

/** Returns the position of the brace that closes the `${` at `open`, or -1 if none does within `maxLength`. */
export function closingBrace(text: string, open: number, maxLength: number): number {
  let depth = 0;
  for (const { 0: token, index } of text.slice(open, open + maxLength + 3).matchAll(bracesAndStrings)) {
    if (token === '{') depth++;
    if (token === '}' && --depth === 0) return open + index;
  }
  return -1;
}

export interface Token {
  /** A field is a name after a dot. Plans have no comments, so `//` is a sign, as is any unknown character. */
  readonly kind: 'string' | 'number' | 'name' | 'field' | 'sign';
  readonly text: string;
  readonly at: number;
}

const number = /0[xX][\da-fA-F]*[uU]?|\d+(?:\.\d+)?(?:[eE][+-]?\d+)?[uU]?/.source;
const token = new RegExp(String.raw`([bB]?[rR]?(?:${quoted}))|(${number})|(\w+)|[=!]==?|[<>]=|&&|\|\||//|\$\{|\S`, 'g');

export function tokensOf(source: string): readonly Token[] {
  return [...source.matchAll(token)].map(({ 0: text, 1: string, 2: digits, 3: word, index: at }, index, all) => {
    if (word !== undefined) return { kind: all[index - 1]?.[0] === '.' ? 'field' : 'name', text, at };
    return { kind: string ? 'string' : digits ? 'number' : 'sign', text, at };
  });
}

/** Returns an expression with other texts for the tokens for which `replace` returns one. */
export function replaceTokens(
  source: string,
  replace: (token: Token, index: number, tokens: readonly Token[]) => string | false,
): string {
  let index = 0;
  const tokens = tokensOf(source);
  return source.replace(token, (text) => replace(tokens[index]!, index++, tokens) || text);
}

/** Spells a string with another content. Bytes stay bytes. */
export const withContent = ({ text }: Token, content: string): string => `${/^b?/i.exec(text)![0]}"${content}"`;

/** Returns whether a token ends a value, so that a bracket after it begins arguments or a key. */
export const endsValue = (token: Token | undefined): boolean =>
  token !== undefined && (token.kind === 'sign' ? ')]}'.includes(token.text) : token.text !== 'in');

/** Returns the content of a string, if that could be the name of a variable, a column or a field. */
function nameIn(token: Token | undefined): string | undefined {
  const [, isRaw, , written = ''] = /^(r?)("{3}|'{3}|"|')(.*)\2$/i.exec(token?.text ?? '') ?? [];
  const text = written.replace(/\\(?:[xX]|u00|U0{6})([\da-fA-F]{2})|\\[0-7]{3}/g, (all, hex?: string) =>
    isRaw ? all : String.fromCharCode(hex ? parseInt(hex, 16) : parseInt(all.slice(1), 8)),
  );
  return /^[A-Za-z_][\w-]*$/.test(text) ? text : undefined;
}

/** A name that stands for a value. */
export interface Reference extends Token {
  /** The literal key, as in `account.name`, `account['name']` or `'name' in vars`. */
  readonly key?: { readonly name: string; readonly at: number };
  /** The name belongs to a loop around it, and so not to the plan. */
  readonly isOfLoop: boolean;
}

export function referencesIn(source: string): readonly Reference[] {
  const tokens: Token[] = [];
  for (const each of tokensOf(source)) {
    // Parentheses around a single token change nothing.
    if (each.text === ')' && tokens.at(-2)?.text === '(' && !endsValue(tokens.at(-3))) tokens.splice(-2, 1);
    else tokens.push(each);
  }
  // For each open parenthesis, the variable that it declares.
  const scopes: (string | undefined)[] = [];
  return tokens.flatMap((each, index) => {
    const [before, next, second, third] = [-1, 1, 2, 3].map((offset) => tokens[index + offset]);
    const isLoop = before?.kind === 'field' && loopNames.includes(before.text) && second?.text === ',';
    if (each.text === '(') scopes.push(isLoop ? next!.text : undefined);
    if (each.text === ')') scopes.pop();
    if (each.kind !== 'name' || next?.text === '(' || keywords.includes(each.text)) return [];
    const isField = second?.kind === 'field' && third?.text !== '(';
    const isTest = each.text === 'vars' && before?.text === 'in';
    const key =
      isField || (next?.text === '[' && third?.text === ']') ? second : isTest ? tokens[index - 2] : undefined;
    const name = isField ? second.text : nameIn(key);
    return { ...each, isOfLoop: scopes.includes(each.text), ...(name && { key: { name, at: key!.at } }) };
  });
}

/** Tells the columns of data sets, such as `account.name`, from the fields of variables. */
export type Columns = Pick<ReadonlySet<string>, 'has'>;

/**
 * Lists the variables that an expression may read, such as `id` and `env.TOKEN`, and the functions that it calls. For
 * `account.name`, it lists `account`, unless the whole is one of `columns`.
 */
export function namesIn(
  expression: string,
  columns?: Columns,
): {
  readonly variables: readonly string[];
  readonly calls: readonly string[];
} {
  const references = referencesIn(expression).filter(({ isOfLoop }) => !isOfLoop);
  return { variables: references.map((each) => variableOf(each, columns)), calls: callsIn(expression) };
}

export function variableOf({ text, key }: Reference, columns?: Columns): string {
  if (key === undefined) return text;
  if (text === 'vars') return key.name;
  const whole = `${text}.${key.name}`;
  return text === 'env' || text === 'secret' || columns?.has(whole) === true ? whole : text;
}

const callsIn = (source: string): readonly string[] =>
  tokensOf(source).flatMap(({ kind, text }, index, tokens) =>
    kind === 'name' && tokens[index + 1]?.text === '(' && !keywords.includes(text) ? text : [],
  );

/** A token, together with what belongs to it: the keys of a name, the arguments of a call, the content of a bracket. */
export interface Term {
  /** `local` is the variable of a loop. */
  readonly kind: Token['kind'] | 'local' | 'call' | 'method';
  /** A name has its fields and literal positions, as in `order.times[0]`, but no `vars.`. A bracket is its opening. */
  readonly text: string;
  readonly at: number;
  readonly end: number;
  readonly inside: readonly Term[];
}

/** Reads a valid expression for code that looks for a pattern. `(a).b + f(1)` has the terms `a`, `b`, `+` and `f`. */
export function termsOf(source: string): readonly Term[] {
  const ofLoops = new Set(referencesIn(source).flatMap(({ at, isOfLoop }) => (isOfLoop ? at : [])));
  const tokens = tokensOf(source);
  let next = 0;
  const readKeys = (): string => {
    const [sign, key, after] = tokens.slice(next, next + 3);
    const isField = key?.kind === 'field' && after?.text !== '(';
    if (!isField && !(sign?.text === '[' && key?.kind === 'number' && after?.text === ']')) return '';
    next += isField ? 2 : 3;
    return (isField ? `.${key.text}` : `[${key.text}]`) + readKeys();
  };
  const readTerms = (): readonly Term[] => {
    const terms: Term[] = [];
    for (let each = tokens[next++]; each && !')]}'.includes(each.text); each = tokens[next++]) {
      const isName = each.kind === 'name' && each.text !== 'in';
      const isCall = (isName || each.kind === 'field') && tokens[next]?.text === '(';
      if (isCall) next++;
      const text = isName && !isCall ? (each.text + readKeys()).replace(/^vars\./, '') : each.text;
      const inside = isCall || '([{'.includes(text) ? readTerms() : [];
      const kind = isCall ? (isName ? 'call' : 'method') : ofLoops.has(each.at) ? 'local' : each.kind;
      const last = tokens[next - 1] ?? each;
      if (text === '(' && inside.length === 1) terms.push(inside[0]!);
      else if (text !== '.') terms.push({ kind, text, at: each.at, end: last.at + last.text.length, inside });
    }
    return terms;
  };
  return readTerms();
}

/** Lists the parts of an expression at any depth. Commas, `?:`, `&&`, `||` and the `further` signs separate them. */
export function clausesIn(source: string, ...further: readonly string[]): readonly (readonly Term[])[] {
  const separators = [',', '?', ':', '&&', '||', ...further];
  const split = (terms: readonly Term[]): readonly (readonly Term[])[] => {
    const clauses: Term[][] = [[]];
    for (const each of terms) {
      if (separators.includes(each.text)) clauses.push([]);
      else clauses.at(-1)!.push(each);
    }
    return terms.length === 0 ? [] : [...clauses, ...terms.flatMap(({ inside }) => split(inside))];
  };
  return split(termsOf(source));
}

/** Lists the calls of these functions in an expression. */
export const callsOf = (names: readonly string[], source: string): readonly Term[] =>
  clausesIn(source).flatMap((terms) => terms.filter(({ kind, text }) => kind === 'call' && names.includes(text)));

/** The fields of a response, an event or a message that have its content. */
export const bodyFields: readonly string[] = ['body', 'data', 'text', 'json', 'bytes'];

/** Lists the fields of `response` that a condition reads, such as `status`. */
export const responseFieldsIn = (condition: string): readonly string[] =>
  referencesIn(condition).flatMap(({ text, key, isOfLoop }) =>
    text === 'response' && key && !isOfLoop ? key.name : [],
  );
