import type { CST, Document } from 'yaml';
import { clip } from '../../../lib/text/clip.ts';
import type { Violation } from '../problems.ts';
import type { LineIndex } from './line-index.ts';

/**
 * Finds syntax errors, one per line, because further errors on a line usually follow from the first. An unclosed quote
 * or bracket is reported where it opens, although the YAML parser notices it only at the end of the text or where
 * something else begins.
 */
export function syntaxViolations(
  documents: readonly Document.Parsed[],
  tokens: readonly CST.Token[],
  text: string,
  lines: LineIndex,
): Violation[] {
  const opened = unclosedIn(tokens);
  return documents.flatMap((document) => violationsOf(document, opened, text, lines));
}

function violationsOf(document: Document.Parsed, opened: Unclosed, text: string, lines: LineIndex): Violation[] {
  const byLine = new Map<number, Violation>();
  for (const error of [...document.errors, ...document.warnings].sort((left, right) => left.pos[0] - right.pos[0])) {
    const { line } = lines.positionOf(error.pos[0]);
    if (byLine.has(line)) continue;
    const unclosed = unclosedAt(opened, error.pos[0], error.message);
    if (unclosed !== null) {
      byLine.set(line, unclosed);
      continue;
    }
    const written = text.slice(lines.starts[line - 1], lines.starts[line]);
    const message = `not valid YAML: ${causeOf(error)}; ${remedyFor(written, error.code)}`;
    byLine.set(line, { path: [], offset: error.pos[0], message });
  }
  return [...byLine.values()];
}

function remedyFor(line: string, code: string): string {
  if (/[{[].*\$\{/.test(line)) return 'put text with ${...} in quotes inside { } and [ ]';
  if (code !== 'BAD_INDENT' && /^[^'"]*\{\{ ?[\w$.-]+ ?\}\}/.test(line))
    return 'write a variable as ${name} instead of {{name}}, and put the text in quotes';
  const isOfSigns = ['TAG_RESOLVE_FAILED', 'BLOCK_AS_IMPLICIT_KEY', 'UNEXPECTED_TOKEN'].includes(code);
  if (isOfSigns && /\b(?:if|until|in|expect): |\$\{/.test(line))
    return 'put the whole expression in quotes, because YAML gives a meaning to ": ", and to !, quotes and brackets at its start';
  return remedies[code] ?? 'correct it and try again';
}

/**
 * Returns the parser's message without the text that it quotes. Unquoted secrets often cause these errors, because they
 * contain signs such as ! and *.
 */
function causeOf({ code, message }: Document.Parsed['errors' | 'warnings'][number]): string {
  return causes[code] ?? clip(message.replace(/(?<=\S): .*$/s, ''), 200);
}

/** Replacements for parser messages that quote the plan in the middle of a sentence. */
const causes: Readonly<Record<string, string>> = {
  BAD_DIRECTIVE: 'this is not a directive',
  BAD_DQ_ESCAPE: 'there is no such escape sequence',
  TAG_RESOLVE_FAILED: 'this tag has no meaning in a plan',
};

const remedies: Readonly<Record<string, string>> = {
  BAD_INDENT: 'align it with the lines around it',
  TAB_AS_INDENT: 'indent with spaces',
  MISSING_CHAR: 'check the quotes, brackets and colons before it',
  BAD_DIRECTIVE: 'put text that starts with % in quotes',
  BAD_DQ_ESCAPE: 'write \\\\ for a backslash, or use single quotes',
  BAD_SCALAR_START: 'put the text in quotes',
  BAD_ALIAS: 'put text that starts with * in quotes',
  TAG_RESOLVE_FAILED: 'put text that starts with ! in quotes, or remove the tag',
  NON_STRING_KEY: 'use text as the key',
  BLOCK_IN_FLOW: 'put the text in quotes',
  MULTILINE_IMPLICIT_KEY: 'put the text in quotes, or check the indentation',
  UNEXPECTED_TOKEN: 'check the indentation and quotes before it',
};

const closing: Readonly<Record<string, string>> = { '"': '"', "'": "'", '{': '}', '[': ']' };

interface Opened {
  readonly offset: number;
  readonly sign: string;
}

interface Unclosed {
  readonly quotes: readonly Opened[];
  readonly brackets: readonly Opened[];
}

/**
 * Finds unclosed quotes and brackets, in the order of the text. It does not recurse, since they may be nested deeply.
 */
function unclosedIn(tokens: readonly CST.Token[]): Unclosed {
  const [quotes, brackets]: [Opened[], Opened[]] = [[], []];
  const pending = [...tokens];
  for (let token = pending.pop(); token !== undefined; token = pending.pop()) {
    if (token.type === 'document' && token.value) pending.push(token.value);
    if ('items' in token) {
      for (const { key, value } of token.items) pending.push(...[key, value].filter((each) => each != null));
    }
    const [quote, bracket] = [openQuote(token), openBracket(token)];
    if (quote !== null) quotes.push({ offset: token.offset, sign: quote });
    if (bracket !== null) brackets.push({ offset: token.offset, sign: bracket });
  }
  const inOrder = (left: Opened, right: Opened): number => left.offset - right.offset;
  return { quotes: quotes.sort(inOrder), brackets: brackets.sort(inOrder) };
}

/** Returns the innermost unclosed quote or bracket around the error, or null if the error has another cause. */
function unclosedAt({ quotes, brackets }: Unclosed, offset: number, error: string): Violation | null {
  const opened = /^Missing closing/.test(error) ? quotes : /^Flow (map|sequence) /.test(error) ? brackets : [];
  let [from, to] = [0, opened.length];
  while (from < to) {
    const middle = (from + to) >> 1;
    if (opened[middle]!.offset <= offset) from = middle + 1;
    else to = middle;
  }
  const last = opened[from - 1];
  if (last === undefined) return null;
  const end = closing[last.sign]!;
  // YAML ignores a closing bracket that is not indented more than the line where it opens.
  const what = end === last.sign ? 'never closed' : `not closed, or its ${end} is not indented enough`;
  const message = `not valid YAML: this ${last.sign} is ${what}; add the closing ${end}`;
  return { path: [], offset: last.offset, message };
}

function openQuote(token: CST.Token): string | null {
  if (token.type !== 'double-quoted-scalar' && token.type !== 'single-quoted-scalar') return null;
  const sign = token.source[0]!;
  const inside = token.source.slice(1);
  const isClosed = sign === '"' ? /^(?:[^\\"]|\\.)*"$/s.test(inside) : /^(?:[^']|'')*'$/s.test(inside);
  return isClosed ? null : sign;
}

function openBracket(token: CST.Token): string | null {
  if (token.type !== 'flow-collection') return null;
  const sign = token.start.source;
  return token.end.some(({ source }) => source === closing[sign]) ? null : sign;
}
