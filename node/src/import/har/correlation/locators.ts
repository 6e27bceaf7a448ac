import { getOrAdd } from '../../../lib/collections.ts';
import { bodyOf, cookiesSetBy, type Response } from '../../http/response.ts';
import { jsonPathOf, listOf, recordOf, textOf, Unquoted } from '../../text/json.ts';
import { celText, escapeRegex, literal, percentDecoded, placeholder } from '../../text/templates.ts';
import type { Part } from '../../values/id-names.ts';
import { type Mark, type Occurrence, patternOf, shownAs } from '../../values/marks.ts';

/** How a plan takes a value from a response. */
export interface Locator {
  /** An extraction without its name. */
  readonly extraction: Readonly<Record<string, string>>;
  /** Returns the expression that cuts the value out of the extracted text. Absent if the text is the value. */
  readonly narrow?: (variable: string) => string;
  /** Returns all matches; the plan takes the first. Null stands for a match that lacks the wanted part. */
  readonly read: (response: Response) => readonly (string | null)[];
  /** Present if the locator finds its row by a mark. */
  readonly mark?: Mark;
}

export type JsonPath = readonly (string | number)[];

const childOf = (node: unknown, key: string | number): unknown =>
  typeof key === 'number' ? listOf(node).at(key) : recordOf(node)[key];

/** In `path`, the position -1 means the last element of a list. */
export const nodeAt = (root: unknown, path: JsonPath): unknown => path.reduce(childOf, root);

export function byJsonPath(path: JsonPath): Locator {
  return {
    extraction: { type: 'jsonPath', jsonPath: jsonPathOf(path) },
    read(response) {
      const node = nodeAt(bodyOf(response).json, path);
      const text = node instanceof Unquoted ? node.text : textOf(node);
      return text === '' ? [] : [text];
    },
  };
}

export const byCss = (css: string, attribute: string, pick?: 'last'): Locator => ({
  extraction: { type: 'css', css: literal(css), attribute, ...(pick && { pick }) },
  read(response) {
    const { html, selected } = bodyOf(response);
    return getOrAdd(selected, `${attribute} ${css}`, () => html?.find(css, attribute, 'all') ?? []).slice(
      pick ? -1 : 0,
    );
  },
});

const onlyWord = /^"?([\w-]+)"?\s*$/;
export const wholeBody: Locator = {
  extraction: { type: 'regex', regex: onlyWord.source },
  read: (response) => onlyWord.exec(response.text())?.slice(1) ?? [],
};

export const byHeader = (header: string): Locator => ({
  extraction: { type: 'header', header },
  read: ({ headers }) =>
    headers.flatMap(({ name, value }) => (name.toLowerCase() === header.toLowerCase() && value !== '' ? [value] : [])),
});

export const byCookie = (cookie: string): Locator => ({
  extraction: { type: 'cookie', cookie },
  read: (response) =>
    cookiesSetBy(response)
      .flatMap(({ name, value }) => (name === cookie ? [value] : []))
      .slice(-1),
});

export const decoded = ({ narrow, read, ...rest }: Locator): Locator => ({
  ...rest,
  narrow: (variable) => `urlDecode(${narrow?.(variable) ?? variable})`,
  read: (response) => read(response).map((text) => text && percentDecoded(text)),
});

/** Narrows the locator of a text to one part of the text, using the characters before and after that part. */
export function narrowed(
  whole: Locator,
  text: string,
  { index, value, name }: Pick<Part, 'index' | 'value' | 'name'>,
): Locator {
  const before = text.slice(0, index);
  const from = /^[A-Za-z_][A-Za-z_.[\]-]*$/.test(percentDecoded(name)) ? before.lastIndexOf(name) : -1;
  // Include the separator before the name, so that the search for `id=` does not match `uid=`.
  const start = before.slice(from === -1 ? -1 : Math.max(0, from - (/[/?&#]/.test(before[from - 1] ?? '') ? 1 : 0)));
  const isParameter = /^[?&#].*=$/.test(start);
  // Leave out the separator if the name is unique without it, because parameters may come in another order.
  const mark = isParameter && text.split(start.slice(1)).length === 2 ? start.slice(1) : start;
  const ends = new Set([text[index + value.length] ?? '', isParameter ? '&' : '']);
  const cuts = [[mark, before.split(mark).length - 1] as const, ...[...ends].map((end) => [end, 0] as const)].filter(
    ([separator]) => separator !== '',
  );
  const cut = (found: string | null): string | null =>
    cuts.reduce((rest, [separator, at]) => rest?.split(separator)[at] ?? null, found);
  const part: Locator = {
    ...whole,
    narrow: (variable) => variable + cuts.map(([separator, at]) => `.split(${celText(separator)})[${at}]`).join(''),
    read: (response) => whole.read(response).map(cut),
  };
  return isParameter || value.includes('%') ? decoded(part) : part;
}

/** Limits the time spent on a page with thousands of matches. */
const maxMatches = 200;

/** Returns regular expressions for the value at `index` of a text. Each includes more of the preceding text. */
export function byRegex(text: string, index: number, value: string): readonly Locator[] {
  const after = text[index + value.length] ?? '"';
  if (/["'<>&\s\\]/.test(value)) return [];
  const stop = `"'<>&\\s\\\\${/[/?#;,)}.]/.test(after) && !value.includes(after) ? after : ''}`;
  const group = /^\d+$/.test(value) ? '(\\d+)' : `([^${stop}]+)`;
  // The preceding text stops at a digit, because numbers may change too.
  const [before = ''] = /[^\d\n\r]*$/.exec(text.slice(Math.max(0, index - 60), index)) ?? [];
  const starts = [...before.matchAll(/\b[A-Za-z]/g)].map((match) => before.slice(match.index)).reverse();
  return starts
    .filter((start) => start.length >= 5)
    .map((start): Locator => {
      const regex = escapeRegex(start) + group;
      const read = (response: Response): readonly string[] => {
        const values: string[] = [];
        for (const [, found] of bodyOf(response).text.matchAll(new RegExp(regex, 'g')))
          if (values.push(found!) === maxMatches) break;
        return values;
      };
      return { extraction: { type: 'regex', regex }, read };
    });
}

/** A value with more quotes, tags and lines between it and a mark is not in the mark's row. */
const maxDelimiters = 60;

/**
 * Returns a regular expression that finds the value at `index` of a text by its distance from a typed text. The
 * distance counts quotes, tags and lines, which are the same in every row, whatever the format.
 */
export function besideMark(text: string, index: number, value: string, typed: Occurrence): readonly Locator[] {
  const [end, typedEnd, { mark }] = [index + value.length, typed.index + typed.value.length, typed];
  const isBefore = end < typed.index;
  const [start = ''] = /[^\d\n\r]*$/.exec(text.slice(Math.max(isBefore ? 0 : typedEnd, index - 8), index)) ?? [];
  // Letters next to a digit may belong to another id.
  const prefix = start.length < 8 ? start.replace(/^[\w-]+/, '') : start.replace(/^[\w-]+(?=\W.*\W)/, '');
  const count =
    (isBefore ? text.slice(end + 1, typed.index) : text.slice(typedEnd, index - prefix.length)).split(/["<\n]/).length -
    1;
  if (prefix === '' || count > maxDelimiters || (!isBefore && index < typedEnd) || !/^[\w-]+$/.test(value)) return [];
  const own = escapeRegex(prefix) + (/^\d+$/.test(value) ? '(\\d+)' : '([\\w-]+)') + escapeRegex(text[end] ?? '');
  const gap = String.raw`(?:[^"<\n]*["<\n]){${count}}[^"<\n]*?`;
  const around = (shown: string): string => (isBefore ? own + gap + shown : shown + gap + own);
  const read = (response: Response): readonly string[] => {
    const shown = response.marks === undefined ? patternOf(mark.text).source : escapeRegex(shownAs(response, mark));
    return new RegExp(around(shown), 'u').exec(bodyOf(response).text)?.slice(1, 2) ?? [];
  };
  return [{ extraction: { type: 'regex', regex: around(placeholder(mark.variable)) }, read, mark }];
}
