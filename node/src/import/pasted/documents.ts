import { CST, Lexer, parse as parseYaml, YAMLParseError } from 'yaml';
import type { TuttiError } from '../../lib/errors.ts';
import { withoutLookAlikes } from '../../load/syntax/look-alikes.ts';
import { refuse } from '../reader.ts';

/** Matches plain and typographic strings, comments, unusual spaces, typographic minus signs and trailing commas. */
const jsonToken =
  /"[^"\\\n]*(?:\\.[^"\\\n]*)*"|[“”„″](.*?)(?:(?<!\\)[“”″"](?=\s*(?:[:}\]]|,\s*[-–\d“”„"{[tfn]|$))|$)|\/\/.*|[^\S \t\r\n]|\u200b|[–−](?=\d)|,(?=\s*[}\]])/gm;

/** Undoes what a word processor did to the syntax of JSON. Strings in plain quotes stay as they are. */
export const repairJson = (text: string): string =>
  text.replace(jsonToken, (token, quoted?: string) => {
    if (quoted !== undefined)
      return `"${quoted.replace(/\\[“”„″]|\\.|"/g, (each) => (/["“”„″]/.test(each) ? '\\"' : each))}"`.replaceAll(
        '\t',
        '\\t',
      );
    if (token.startsWith('"')) return token.replaceAll('\t', '\\t');
    return /^[–−]/.test(token) ? '-' : ' '.repeat(token.length);
  });

/** Parses JSON, and repairs it only if that fails. Throws PLAN_INVALID with the place and the likely cause. */
export function parseLenientJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    let repaired = text;
    try {
      repaired = repairJson(text);
      return JSON.parse(repaired);
    } catch (error) {
      const [, position] = / at position (\d+)/.exec((error as Error).message) ?? [];
      // If V8's message has no position, it names the unexpected character instead.
      const [, token] = /^Unexpected token '(.)'/u.exec((error as Error).message) ?? [];
      const at = position === undefined ? (token && suspectIn(token) ? repaired.indexOf(token) : -1) : Number(position);
      throw notValid('JSON', repaired, at);
    }
  }
}

/** Parses YAML, accepting typographic look-alikes. Throws PLAN_INVALID with the place and the likely cause. */
export function parseLenientYaml(text: string): unknown {
  const typed = withoutLookAlikes(text).replace(/(?<=^ *)[–—−](?=\s)|(?<=: +)[–−](?=\d)/gm, '-');
  const meant = typed === text ? text : withValuesOf(text, typed);
  try {
    return parseYaml(meant, { uniqueKeys: false, merge: true, logLevel: 'error', maxAliasCount: 10_000 });
  } catch (error) {
    if (/call stack/.test((error as Error).message)) throw nestedTooDeeply();
    throw notValid('YAML', meant, error instanceof YAMLParseError ? error.pos[0] : -1);
  }
}

export const nestedTooDeeply = (): TuttiError => refuse('it is nested too deeply; remove the deepest part');

/** Copies quoted and block values back from `original` into `typed`. Both texts have the same length. */
function withValuesOf(original: string, typed: string): string {
  let [text, at, isBlock] = ['', 0, false];
  for (const token of new Lexer().lex(original)) {
    const type = CST.tokenType(token);
    if (type === 'scalar' || type === 'doc-mode' || type === 'flow-error-end') continue;
    const isValue = /^(["']).*\1$/s.test(token) || (isBlock && /^ +\S/.test(token) && type !== 'comment');
    text += (isValue ? original : typed).slice(at, at + token.length);
    at += token.length;
    isBlock = type === 'block-scalar-header' || (isBlock && !isValue && /^(?:\s*|#.*)$/.test(token));
  }
  return text + typed.slice(at);
}

const suspects = [
  [/^ *\t/, 'is indented with a tab; indent with spaces'],
  [/[“”„″‘’]/, 'has a typographic quote; write " instead'],
  [/[\u2010-\u2015\u2212]/, 'has a typographic dash; write - instead'],
  [/[^\S \t\r\n]|\u200b/, 'has a no-break or invisible space; write a plain one'],
  [/^\s*(?:```|~~~)/, 'is a Markdown code fence; remove it'],
] as const;

const suspectIn = (text: string): string | undefined => suspects.find(([pattern]) => pattern.test(text))?.[1];

/** Avoids the parser's message, which quotes the file and could show a password. `at` is -1 if unknown. */
function notValid(format: 'JSON' | 'YAML', text: string, at: number): TuttiError {
  if (at === -1) return refuse(`it is not valid ${format}; is it complete?`);
  const lines = text.slice(0, at).split('\n');
  const [start] = lines.slice(-1) as [string];
  const near = start.slice(-40) + text.slice(at, at + 40).replace(/\n.*/s, '');
  // JSON allows tabs, so do not suspect its indentation.
  const suspect = suspectIn(format === 'JSON' ? near.trimStart() : near);
  const place = `it is not valid ${format} at line ${lines.length} column ${start.length + 1}`;
  return refuse(suspect === undefined ? `${place}; is it complete?` : `${place}: the line ${suspect}`);
}
