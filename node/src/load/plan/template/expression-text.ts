/**
 * What can be said about an expression in CEL from its text alone. The library is not needed for this, so plans without
 * expressions, and the replicated state, never load it.
 */

/** Matches a string of CEL. */
export const celString =
  /\b[bB]?[rR](?:"""[^]*?"""|'''[^]*?'''|"[^"\n]*"|'[^'\n]*')|"""(?:[^\\]|\\[^])*?"""|'''(?:[^\\]|\\[^])*?'''|"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'/;
/** Matches the start of a loop such as `.map(item,`, and captures its variable. */
export const celLoop = /\.\s*(?:all|exists|exists_one|filter|map)\s*\(\s*([A-Za-z_]\w*)\s*,/;

/** The functions that came after version 0.3.0. They need format 23, and stay text in lenient fields (literal-text.ts). */
export const newerFunctionNames: readonly string[] = ['base64Url'];

/** The functions of tutti and of CEL that are called without a receiver. */
export const functionNames: readonly string[] = [
  ...'randomInt randomString randomElement fake now formatDate urlEncode urlDecode base64 hex sha256 hmacSha256 toJson'.split(
    ' ',
  ),
  ...'has size int uint double string bool bytes timestamp duration type dyn'.split(' '),
  ...newerFunctionNames,
];

const bracesAndStrings = new RegExp(`${celString.source}|[{}]`, 'g');

/** Returns the position of the brace that closes the `${` at `open`, or -1 if there is none within `maxLength` characters. */
export function closingBrace(text: string, open: number, maxLength: number): number {
  let depth = 0;
  for (const { 0: token, index } of text.slice(open, open + maxLength + 3).matchAll(bracesAndStrings)) {
    if (token === '{') depth++;
    if (token === '}' && --depth === 0) return open + index;
  }
  return -1;
}

const name = String.raw`[A-Za-z_]\w*`;
const quotedName = String.raw`["']([A-Za-z_][\w-]*)["']`;
const words = new RegExp(
  [
    String.raw`\b(vars|env|secret)\s*(?:\.\s*(${name})|\[\s*${quotedName}\s*\])`,
    `[bB]?(?:${celString.source})`,
    String.raw`\.\s*${name}|\d\w*`,
    String.raw`(${name})(\s*\()?`,
  ].join('|'),
  'g',
);

/** Lists the variables that an expression may read, such as `id` and `env.TOKEN`, and the functions that it calls. */
export function namesIn(expression: string): {
  readonly variables: readonly string[];
  readonly calls: readonly string[];
} {
  const ofLoops = [...expression.matchAll(new RegExp(celLoop, 'g'))].map(([, variable]) => variable);
  const notVariables = new Set([...ofLoops, 'true', 'false', 'null', 'in']);
  const variables: string[] = [];
  const calls: string[] = [];
  for (const [, source, field, key, word, call] of expression.matchAll(words)) {
    if (source !== undefined) variables.push(source === 'vars' ? (field ?? key)! : `${source}.${(field ?? key)!}`);
    else if (word !== undefined && !notVariables.has(word)) (call === undefined ? variables : calls).push(word);
  }
  return { variables, calls };
}

const responseFields = new RegExp(
  String.raw`${celString.source}|\.\s*${name}|\bresponse[\s)]*(?:\.\s*(${name})|\[[\s(]*(${celString.source}))`,
  'g',
);

/** Lists the fields of `response` that a condition reads, such as `status`. */
export const responseFieldsIn = (condition: string): readonly string[] =>
  [...condition.matchAll(responseFields)].flatMap(
    ([, field, key]) => field ?? key?.replace(/^\w*["']+|["']+$/g, '') ?? [],
  );

const mentionsCredential = /hmac|base64|auth|token|passw|secret|key|cookie|session|credential/i;
const quotedCookie = String.raw`["'][\w.-]+["']`;
/** A longer segment may be a token. */
const plainPath = String.raw`(?:/[\w.%~-]{0,19})+`;
/** Captures a string, unless it is a key in brackets, the name of a cookie, or the path that a response should have. */
const keysAndStrings = new RegExp(
  [
    String.raw`\[\s*${quotedName}\s*\]`,
    String.raw`${quotedCookie}\s+in\s+response\.cookies\b|\bresponse\.cookies\[${quotedCookie}\]`,
    String.raw`\bresponse\.path\s*(?:[=!]=|\.\w+\()\s*(?:"${plainPath}"|'${plainPath}')`,
    `(${celString.source})`,
  ].join('|'),
  'g',
);

/** Returns an expression as it can be shown. Its strings are hidden if one of them may be a credential. */
export function withoutCredentials(expression: string): string {
  if (!mentionsCredential.test(expression)) return expression;
  return expression.replace(keysAndStrings, (all, _key, text?: string) => (text === undefined ? all : '"***"'));
}
