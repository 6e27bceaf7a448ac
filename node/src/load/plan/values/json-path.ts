import parse from 'jsonpath-rfc9535/parser';
import { clip } from '../../../lib/text/clip.ts';
import { type ParseResult, refused } from '../../../lib/text/units.ts';
import { planLimits } from '../limits.ts';
import { scanTemplate, sampleText } from '../template/template.ts';

/**
 * Parses a JSONPath (RFC 9535), which may contain variables. Like other tools, it accepts a hyphen in a name, as in
 * `$.headers.User-Agent`, and returns the path as the standard writes it.
 */
export function parseJsonPath(text: string): ParseResult<string> {
  if (text.length > planLimits.expressionLength)
    return refused(`is longer than ${planLimits.expressionLength} characters; write a shorter expression`);
  const path = text
    .trim()
    .replace(quotedOrHyphenated, (all: string, dots?: string, name?: string) =>
      name === undefined ? all : `${dots === '..' ? '..' : ''}['${name}']`,
    );
  const problem = problemOf(path);
  return problem === null ? { ok: true, value: path } : refused(problem);
}

const quotedOrHyphenated =
  /'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*"|(\.\.?)([A-Za-z_\u0080-\uffff][\w\u0080-\uffff]*-[\w\u0080-\uffff-]*)/g;

function problemOf(path: string): string | null {
  // Quote only the start of the path, because a filter may compare with a secret.
  const quoted = `"${clip(path.replace(/[?'"=\s].*$/s, '...'))}"`;
  if (path.split('(').length - 1 > maxOpenParentheses) {
    return `${quoted} has more than ${maxOpenParentheses} opening parentheses; write a simpler filter`;
  }
  try {
    const call = matchingCall(parse(sampleText(scanTemplate(path).parts)));
    return call === null
      ? null
      : `${quoted} calls ${call}(), which is not supported yet; use a bodyMatches assertion instead`;
  } catch (error) {
    return `${quoted} is not a valid JSONPath (RFC 9535)${placeOf(error)}; ${remedyFor(path)}`;
  }
}

function remedyFor(path: string): string {
  if (!path.startsWith('$')) return 'a JSONPath starts with $, as in $.items[0].id';
  return "write an index as [0], a name with special characters as ['a b'], and a comparison with ==";
}

function placeOf(error: unknown): string {
  const { found, location } = error as {
    readonly found?: string | null;
    readonly location?: { readonly start: { readonly offset: number } };
  };
  if (location === undefined) return '';
  return found === null || found === undefined ? ': it ends too early' : ` at character ${location.start.offset + 1}`;
}

/**
 * Returns the name of a filter function that takes a regular expression, if the path calls one. The library would run
 * the expression with RegExp (see `compileRegex`).
 */
function matchingCall(node: unknown): string | null {
  if (typeof node !== 'object' || node === null) return null;
  const { type, name } = node as { readonly type?: unknown; readonly name?: unknown };
  if (type === 'FunctionExpr' && (name === 'match' || name === 'search')) return name;
  for (const child of Object.values(node)) {
    const call = matchingCall(child);
    if (call !== null) return call;
  }
  return null;
}

/**
 * The parser backtracks at each unclosed function call: 8 in a row take 1 ms, 20 take 25 s. The limit applies to all
 * opening parentheses, not to the nesting depth, because a parenthesis inside a string would distort the depth.
 */
const maxOpenParentheses = 8;
