import { clip } from '../../../lib/text/clip.ts';
import { type ParseResult, refused } from '../../../lib/text/units.ts';
import { planLimits } from '../../plan/limits.ts';
import { scanTemplate, sampleText } from '../template.ts';
import { type Expression, isSingular, JsonPathSyntaxError, parseSegments, type Selector } from './json-path-parser.ts';
import { compileRegex } from './regex.ts';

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

/** The parser recurses at each parenthesis, and a thousand of them would overflow the stack. */
const maxParentheses = 100;

function problemOf(path: string): string | null {
  // Quote only the start of the path, because a filter may compare with a secret.
  const quoted = `"${clip(path.replace(/[?'"=\s].*$/s, '...'))}"`;
  if (path.split('(').length - 1 > maxParentheses)
    return `${quoted} has more than ${maxParentheses} opening parentheses; write a simpler filter`;
  try {
    const [problem] = partsOfPath(path).flatMap((part) => regexCallProblem(part) ?? []);
    return problem === undefined ? null : `${quoted} ${problem}`;
  } catch (error) {
    if (!(error instanceof JsonPathSyntaxError)) throw error;
    const place = error.offset < sampleOf(path).length ? ` at character ${error.offset + 1}` : ': it ends too early';
    return `${quoted} is not a valid JSONPath (RFC 9535)${place}; ${remedyFor(path)}`;
  }
}

function remedyFor(path: string): string {
  if (!path.startsWith('$')) return 'a JSONPath starts with $, as in $.items[0].id';
  return "write an index as [0], a name with special characters as ['a b'], and a comparison with ==";
}

function regexCallProblem(part: PathPart): string | null {
  if (part.type !== 'call' && part.type !== 'comparison') return null;
  if (part.operands.some(isRegexCall))
    return 'uses match() or search() as a value; write the call alone, or with ! before it';
  if (part.type !== 'call' || !isRegexCall(part)) return null;
  if (part.operands.length !== 2 || !part.operands.every(isSingular))
    return `has the wrong arguments for ${part.name}(); give it one value and a pattern, as in ${part.name}(@.name, 'a.*')`;
  const pattern = part.operands[1]!;
  const regex = pattern.type === 'literal' && typeof pattern.value === 'string' ? compileRegex(pattern.value) : null;
  return regex === null || regex.ok ? null : `has a pattern that ${regex.message}`;
}

export const isRegexCall = (part: PathPart): boolean =>
  part.type === 'call' && (part.name === 'match' || part.name === 'search');

export type PathPart = Selector | Expression;

/** Lists the selectors and expressions of a path, at every depth. Throws JsonPathSyntaxError. */
export function partsOfPath(path: string): readonly PathPart[] {
  const parts: PathPart[] = [{ type: 'query', isRelative: false, segments: parseSegments(sampleOf(path)) }];
  // The list grows while it is read.
  for (const part of parts) {
    if (part.type === 'query') parts.push(...part.segments.flatMap(({ selectors }) => selectors));
    else if (part.type === 'filter') parts.push(part.condition);
    else if ('operands' in part) parts.push(...part.operands);
  }
  return parts;
}

const sampleOf = (path: string): string => sampleText(scanTemplate(path).parts);
