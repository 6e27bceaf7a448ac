/**
 * Analyzes CEL expressions from their text alone, without the CEL library. So plans without expressions, and the
 * replicated state, never load that library.
 */

/** Matches a CEL string literal. */
export const celString =
  /\b[bB]?[rR](?:"""[^]*?"""|'''[^]*?'''|"[^"\n]*"|'[^'\n]*')|"""(?:[^\\]|\\[^])*?"""|'''(?:[^\\]|\\[^])*?'''|"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'/;
/** Matches the start of a loop such as `.map(item,`, and captures its variable. */
const celLoop = /\.\s*(?:all|exists|exists_one|filter|map)\s*\(\s*([A-Za-z_]\w*)\s*,/;

/**
 * The functions that version 0.3.0 lacks. In lenient fields (literal-text.ts), a call to one of them stays literal
 * text, as it was in that version.
 */
export const strictOnlyFunctions: readonly string[] = [
  'base64Url',
  'parseJson',
  'randomNormal',
  'resolveUrl',
  'xmlEscape',
];

/** The functions of tutti and of CEL that are called without a receiver. */
export const functionNames: readonly string[] = [
  ...'randomInt randomString randomElement fake now formatDate urlEncode urlDecode base64 hex sha256 hmacSha256 toJson'.split(
    ' ',
  ),
  ...'has size int uint double string bool bytes timestamp duration type dyn'.split(' '),
  ...strictOnlyFunctions,
];

/** Types are values in CEL, as in `type(x) == string`. */
export const typeNames = 'bool bytes double int list map null_type string type uint cel google optional'.split(' ');

const reservedWords = new Set([
  ...typeNames,
  ...'true false null in as break const continue else for function if import let loop package namespace'.split(' '),
  ...'return var void while __proto__ prototype vars env secret'.split(' '),
]);

/** Returns whether an expression can use a name as it is. */
export const isIdentifier = (text: string): boolean => /^[A-Za-z_]\w*$/.test(text) && !reservedWords.has(text);

const bracesAndStrings = new RegExp(`${celString.source}|[{}]`, 'g');

/** Returns the position of the brace that closes the `${` at `open`, or -1 if none does within `maxLength`. */
export function closingBrace(text: string, open: number, maxLength: number): number {
  let depth = 0;
  for (const { 0: token, index } of text.slice(open, open + maxLength + 3).matchAll(bracesAndStrings)) {
    if (token === '{') depth++;
    if (token === '}' && --depth === 0) return open + index;
  }
  return -1;
}

const name = String.raw`[A-Za-z_]\w*`;
export const quotedName = String.raw`["']([A-Za-z_][\w-]*)["']`;
const words = new RegExp(
  [
    String.raw`\b(vars|env|secret)\s*(?:\.\s*(${name})|\[\s*${quotedName}\s*\])`,
    `[bB]?(?:${celString.source})`,
    String.raw`\.\s*${name}|\d\w*`,
    String.raw`(${name})(?:(\s*\()|\s*\.\s*(${name})|\s*\[\s*${quotedName}\s*\])?`,
  ].join('|'),
  'g',
);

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
  const ofLoops = [...expression.matchAll(new RegExp(celLoop, 'g'))].map(([, variable]) => variable);
  const notVariables = new Set([...ofLoops, 'true', 'false', 'null', 'in']);
  const variables: string[] = [];
  const calls: string[] = [];
  for (const [, source, field, key, word, call, ownField, ownKey] of expression.matchAll(words)) {
    if (source !== undefined) variables.push(source === 'vars' ? (field ?? key)! : `${source}.${(field ?? key)!}`);
    else if (word !== undefined && !notVariables.has(word)) {
      const column = `${word}.${ownField ?? ownKey ?? ''}`;
      (call === undefined ? variables : calls).push(columns?.has(column) === true ? column : word);
    }
  }
  return { variables, calls };
}

const fieldsOf = (subject: string): ((condition: string) => readonly string[]) => {
  const fields = new RegExp(
    String.raw`${celString.source}|\.\s*${name}|\b${subject}[\s)]*(?:\.\s*(${name})|\[[\s(]*(${celString.source}))`,
    'g',
  );
  return (condition) =>
    [...condition.matchAll(fields)].flatMap(([, field, key]) => field ?? key?.replace(/^\w*["']+|["']+$/g, '') ?? []);
};

/** The fields of a response, an event or a message that have its content. */
export const bodyFields: readonly string[] = ['body', 'data', 'text', 'json', 'bytes'];

/** Lists the fields of `response` that a condition reads, such as `status`. */
export const responseFieldsIn = fieldsOf('response');
/** Lists the fields of `message` that a condition reads, such as `json`. */
export const messageFieldsIn = fieldsOf('message');
