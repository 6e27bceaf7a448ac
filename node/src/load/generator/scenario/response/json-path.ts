import { unicodeEscape } from '../../../../lib/escape/terminal.ts';
import { spendWork, withWorkLimit } from '../../../../lib/work-limit.ts';
import { parseTemplate, type Template, sampleText } from '../../../syntax/template.ts';
import { JsonPathSyntaxError, parseSegments, type Segment } from '../../../syntax/values/json-path-parser.ts';
import { jsonSpelling, spellsBoolean, spellsQuantity } from '../../../syntax/values/spelling.ts';
import { queryJson } from './json-query.ts';
import { isStatic, type Variables } from '../values/variables.ts';

/** A value in a JSON document, and the names and indexes that lead to it. */
export interface JsonNode {
  readonly value: unknown;
  readonly path: readonly (string | number)[];
}

/** A JSONPath whose variables have been filled in. */
interface JsonPath {
  /** Null unless the path consists only of names and indexes. */
  readonly segments: JsonNode['path'] | null;
  /** Returns the nodes of a document that match. Throws LimitExceeded if that takes too much work. */
  find(document: unknown): readonly JsonNode[];
}

/**
 * Compiles a JSONPath (RFC 9535), which may contain variables. Most paths consist only of names and indexes and are
 * evaluated directly. The function returns null if a variable has no usable value; `Variables.problem` then says why.
 */
export function compileJsonPath(text: string): (variables: Variables) => JsonPath | null {
  const template = parseTemplate(text);
  if (isStatic(template)) {
    const path = compileFixed(sampleText(template));
    return () => path;
  }
  let last: { readonly text: string; readonly path: JsonPath } | null = null;
  return (variables) => {
    const rendered = render(template, variables);
    if (rendered === null) return null;
    try {
      if (last?.text !== rendered) last = { text: rendered, path: compileFixed(rendered) };
    } catch (error) {
      if (!(error instanceof JsonPathSyntaxError)) throw error;
      // A variable has made the path invalid, for example with an index of 1.5.
      return variables.refuse(template, 'does not fit its place in the JSONPath');
    }
    return last.path;
  };
}

function compileFixed(text: string): JsonPath {
  const parsed = parseSegments(text);
  const segments = keysOf(parsed);
  if (segments !== null) {
    return {
      segments,
      find(document) {
        const node = nodeAt(document, segments);
        return node === null ? [] : [node];
      },
    };
  }
  return { segments, find: (document) => withWorkLimit(() => queryJson(parsed, document)) };
}

/** Describes a JSONPath result with no match or several matches, and gives the remedy for several. */
export const describeMatches = (count: number): string =>
  count === 0
    ? 'no such value'
    : `${count} values instead of one (narrow the JSONPath with an index or a filter, or give its extraction a "pick")`;

/**
 * Puts values into a path: in quotes as text, whatever characters they contain, and elsewhere as numbers, true, false
 * or null. Returns null if a value is missing or not allowed where the path has it.
 */
function render(template: Template, variables: Variables): string | null {
  let text = '';
  for (const part of template) {
    const value = typeof part === 'string' ? part : variables.get(part.variable);
    if (value === undefined) return null;
    spendWork(value.length * parsingUnits, 'a JSONPath');
    if (typeof part === 'string') text += value;
    else if (endsInQuotes(text)) text += value.toWellFormed().replace(/['"\\\u0000-\u001f]/g, unicodeEscape);
    else if (spellsBoolean(value) || spellsQuantity(value)) text += jsonSpelling(value);
    else if (/^(?:-?\d+(?:\.\d+)?|null)$/.test(value)) text += value;
    else return variables.refuse([part], 'is not a number, so the JSONPath needs it in quotes');
  }
  return text;
}

/** The work units that parsing one character costs. */
const parsingUnits = 20;

const endsInQuotes = (path: string): boolean => /['"]/.test(path.replace(/'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*"/g, ''));

/** Follows names and indexes from the root of a document. A negative index counts from the end of a list. */
export function nodeAt(document: unknown, path: JsonNode['path']): JsonNode | null {
  let value = document;
  for (const segment of path) {
    if (typeof value !== 'object' || value === null) return null;
    if (typeof segment === 'number') {
      if (!Array.isArray(value)) return null;
      const index = segment < 0 ? value.length + segment : segment;
      if (index < 0 || index >= value.length) return null;
      value = value[index] as unknown;
    } else {
      if (Array.isArray(value) || !Object.hasOwn(value, segment)) return null;
      value = (value as Record<string, unknown>)[segment];
    }
  }
  return { value, path };
}

/** Returns the names and indexes of a path that has nothing else, or null. */
function keysOf(segments: readonly Segment[]): JsonNode['path'] | null {
  const keys = segments.map(({ isDescendant, selectors }) => {
    const only = !isDescendant && selectors.length === 1 ? selectors[0] : undefined;
    if (only?.type === 'name') return only.name;
    return only?.type === 'index' ? only.index : null;
  });
  return keys.every((key) => key !== null) ? keys : null;
}
