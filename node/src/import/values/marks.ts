import { mapValues, type Request, valuesOf } from '../http/request.ts';
import type { Response } from '../http/response.ts';
import { Names, wordsOf } from '../text/names.ts';
import {
  escapeRegex,
  joined,
  literal,
  mapLiterals,
  placeholder,
  randomText,
  replaceParts,
  substitute,
} from '../text/templates.ts';
import type { TypedText } from './typed-texts.ts';

/** A typed text, and the variable that makes it differ in each iteration. */
export interface Mark extends TypedText {
  readonly variable: string;
  /** Whether the plan sends the text with its mark. */
  isOn: boolean;
  /** Whether a replay has taken the mark back. Otherwise a row may turn on the mark of a code or an address. */
  readonly isRefused?: boolean;
  /** Whether the text first appears in an address, where it may name a new item or an existing one. */
  readonly isTentative?: boolean;
}

export interface Occurrence {
  readonly mark: Mark;
  readonly index: number;
  readonly value: string;
}

/** Ten small letters rarely repeat in a million iterations, and no encoding changes them. */
export const markLength = 10;
const [lowercase, uppercase, digits] = ['abcdefghijklmnopqrstuvwxyz', 'ABCDEFGHIJKLMNOPQRSTUVWXYZ', '0123456789'];
const space = String.raw`(?:[\s_+-]|%(?:25)?20|%2B|&nbsp;)`;
const escaped = String.raw`%[\dA-F]{2}|&#?\w{2,6};|\\{1,3}u[\dA-F]{4}`;

/** A code such as `ABC-1234` probably has to keep its shape, so its variable replaces it. */
const isCode = (text: string): boolean => /^(?=.*\d|\S+$)[A-Z\d+][A-Z\d _./-]*$/.test(text);
/** A mark goes before the domain of an email address, or the extension of a file. */
const ending = /(?:(?:@|%40)[^@\s]+|\.[a-z]{2,5})?$/;

/** Returns a pattern that finds a text in a URL, in HTML, in JSON and as a slug. */
export function patternOf(text: string): RegExp {
  const letter = (one: string): string =>
    `(?:${one}|${one.normalize('NFD').replace(/\p{M}/gu, '')}|${encodeURIComponent(one)}|&#?\\w{2,6};|\\\\+u${one.charCodeAt(0).toString(16).padStart(4, '0')})`.replace(
      `${one}|${one}|`,
      `${one}|`,
    );
  const source = text.replace(/([^\p{L}\p{N}]+)|[^\0-\x7f]/gu, (found: string, gap: string | undefined, at: number) => {
    if (gap === undefined) return letter(found);
    if (at + gap.length === text.length)
      return `(?:${escapeRegex(gap)}|${escapeRegex(encodeURIComponent(gap.toWellFormed()))})?`;
    return /^[ _-]$/.test(gap) ? space : `(?:${escaped}|[^\\p{L}\\p{N}]){0,${3 * gap.length}}`;
  });
  // A pattern that begins with letters is found many times faster, so it looks back only after its first word.
  const [first] = /^[a-z\d]*/i.exec(text)!;
  const start = String.raw`${first}(?<=(?:(?<![\p{L}\p{N}])|${escaped}|\\n)${first})`;
  return new RegExp(String.raw`${start}${source.slice(first.length)}(?![\p{L}\p{N}])`, 'giu');
}

/** Returns a part of a text that no encoding changes. Looking for it is much faster than matching the pattern. */
export const longestWordOf = (text: string): string => text.split(/[^a-z\d]+/i).sort((a, b) => b.length - a.length)[0]!;

/** Returns what stands for a typed text in a response: the mark of its iteration, or else the text itself. */
export const shownAs = ({ marks }: Response, { text }: Mark): string => marks?.get(text) ?? text;

export const showsOwn = (response: Response, mark: Mark): boolean =>
  response.marks?.has(mark.text) === true && response.text().includes(shownAs(response, mark));

/** Returns a text of a replay as the recording would have it. */
export function withoutMarks(text: string, marks: Response['marks']): string {
  let plain = text;
  for (const [typed, value] of marks ?? [])
    plain = isCode(typed) ? plain.replaceAll(value, typed) : plain.replace(new RegExp(`${space}?${value}`, 'gi'), '');
  return plain;
}

/** Gives typed texts a mark of their iteration, by which the iteration recognizes its own work. */
export class Marks {
  /** Words in addresses that may name an item. They get a mark only if users turn out to share that item. */
  readonly possibleNames: TypedText[] = [];
  readonly #names = new Names();
  readonly #patterns = new Map<Mark, { readonly word: string; readonly pattern: RegExp }>();

  get all(): readonly Mark[] {
    return [...this.#patterns.keys()];
  }

  /** The variables that each iteration sets. */
  get variables(): readonly (readonly [string, { readonly value: string; readonly comment: string }])[] {
    const comment = "a random part, which tells this iteration's text from others";
    return this.all.map(({ text, variable }) => [variable, { value: valueFor(text), comment }]);
  }

  /** Registers a text. If it is known already, its mark can only be turned on. */
  add(typed: Omit<Mark, 'variable'>): Mark {
    const known = this.all.find(({ text }) => text === typed.text);
    if (known !== undefined) return Object.assign(known, { isOn: known.isOn || typed.isOn });
    const word = wordsOf(typed.field).findLast((each) => /^[a-z]/.test(each)) ?? 'text';
    const mark = { ...typed, variable: this.#names.variable(`${word} mark`) };
    this.#patterns.set(mark, { word: longestWordOf(typed.text).toLowerCase(), pattern: patternOf(typed.text) });
    return mark;
  }

  /** Finds the typed texts in a text. Where two overlap, as an old and a new title may, the longer one counts. */
  find(text: string): readonly Occurrence[] {
    const lower = text.toLowerCase();
    const found = [...this.#patterns]
      .filter(([, { word }]) => lower.includes(word))
      .flatMap(([mark, { pattern }]) =>
        Array.from(text.matchAll(pattern), ({ 0: value, index }) => ({ mark, index, value })),
      );
    let end = 0;
    return found
      .sort((a, b) => a.index - b.index || b.value.length - a.value.length)
      .filter(({ index, value }) => index >= end && (end = index + value.length) > 0);
  }

  /** Lists the typed texts that a text shows. A single word in another letter case is there by chance. */
  shownIn(text: string): readonly Mark[] {
    const found = this.find(text).filter(({ mark, value }) => /\W/.test(mark.text) || value === mark.text);
    return [...new Set(found.map(({ mark }) => mark))];
  }

  /** Lists the typed texts in the address and the body of a request. */
  sentBy(request: Request): readonly Mark[] {
    const found = valuesOf({ ...request, headers: [] }).flatMap(([value]) => this.#sentIn(value));
    return [...new Set(found.map(({ mark }) => mark))];
  }

  /** Adds the marks wherever a request sends a typed text. The values of the request are templates. */
  applyTo(request: Request): Request {
    if (this.#patterns.size === 0) return request;
    const withMarks = (text: string): string =>
      replaceParts(text, this.#sentIn(text), ({ mark, value }) => (mark.isOn ? markedForm(mark, value) : null));
    return mapValues(request, (template, place) =>
      place.in === 'number' ||
      request.body?.kind === 'binary' ||
      (place.in === 'header' && /^(?:accept|content-type|user-agent|origin)/i.test(place.name))
        ? template
        : mapLiterals(template, withMarks),
    );
  }

  /** A single word counts only if it stands alone, because it may be in a sentence by chance. */
  #sentIn(text: string): readonly Occurrence[] {
    return this.find(text).filter(
      ({ mark, index, value }) =>
        /[\s@_-]/.test(mark.text) ||
        (/^["/=>\n]?$/.test(text[index - 1] ?? '') && /^["/&<\\\r\n.!?]?$/.test(text[index + value.length] ?? '')),
    );
  }
}

function valueFor(text: string): string {
  if (!isCode(text)) return randomText(markLength, lowercase);
  return substitute(text, /[A-Z]+|(?<!\+\d*)\d+|(?<=\+\d{3})\d+/g, ([run]) =>
    randomText(run.length, /\d/.test(run) ? digits : uppercase),
  );
}

/** Returns the template of a text with its mark. In a phrase, the mark is one more word: `my-post-${mark}`. */
export function markedForm(mark: Mark, value = mark.text): string {
  if (isCode(mark.text)) return placeholder(mark.variable);
  const separators = mark.text.includes(' ') ? [' ', '%2520', '%20', '+', '%2B', '_', '-'] : [];
  const separator = separators.find((each) => value.includes(each)) ?? '';
  const { index } = ending.exec(value)!;
  return joined([literal(value.slice(0, index)), separator, placeholder(mark.variable), literal(value.slice(index))]);
}
