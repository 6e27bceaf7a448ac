import stringWidth from 'fast-string-width';
import { groupBy } from '../../lib/collections.ts';

/** Measures and shortens text in terminal columns. */

const asciiOnly = /^[ -~]*$/;

/**
 * Returns the number of columns that the text takes. Terminals disagree about joined emoji, so a joined emoji counts as
 * the sum of its parts, which is the most that any terminal uses.
 */
export function widthOf(text: string): number {
  // The library would count invisible format characters, and each letter of a decomposed Korean syllable.
  return asciiOnly.test(text) ? text.length : stringWidth(text.normalize().replace(/(?!\u00ad)\p{Cf}/gu, ''));
}

/** A character with its combining marks. */
const withMarks = /.\p{M}*/gsu;

/** Returns how many code units of the characters, taken in this order, fit into `width` columns. */
function fittingLength(characters: Iterable<RegExpMatchArray>, width: number): number {
  let [length, used] = [0, 0];
  for (const [character] of characters) {
    used += widthOf(character);
    if (used > width) break;
    length += character.length;
  }
  return length;
}

/** Returns the longest prefix of the text that fits into `width` columns. */
export const startOf = (text: string, width: number): string =>
  text.slice(0, fittingLength(text.matchAll(withMarks), width));

const endOf = (text: string, width: number): string =>
  text.slice(text.length - fittingLength([...text.matchAll(withMarks)].reverse(), width));

/** Shortens text to `width` columns, with an ellipsis if anything is cut off. */
export function clip(text: string, width: number): string {
  if (widthOf(text) <= width) return text;
  return width < 1 ? '' : `${startOf(text, width - 1)}…`;
}

/** Returns the spaces that fill the text up to `width` columns. */
export function paddingOf(text: string, width: number): string {
  return ' '.repeat(Math.max(0, width - widthOf(text)));
}

/** Shortens a name to `width` columns by cutting out its middle, because paths often differ only at their end. */
export function shorten(name: string, width: number): string {
  if (widthOf(name) <= width || width < 3) return clip(name, width);
  const start = startOf(name, Math.floor(width / 2));
  return `${start}…${endOf(name, width - widthOf(start) - 1)}`;
}

/**
 * Shortens names to `width` columns, so that different names stay different. Names that would look alike show the parts
 * in which they differ, and get a number if even that is not enough.
 */
export function shortenAll(names: readonly string[], width: number): readonly string[] {
  const alike = groupBy([...new Set(names)], (name) => shorten(name, width));
  const taken = new Set(names.filter((name) => widthOf(name) <= width));
  const shown = new Map<string, string>();
  for (const [short, group] of alike) {
    const from = group.length > 1 ? startOfDifference(group) : 0;
    const withEnd = (name: string, end: string): string => {
      const start = `${startOf(name, Math.floor(width / 3))}…`;
      return from < start.length ? short : start + clip(end, width - widthOf(start));
    };
    // Names that differ in several places have no room for what lies between these.
    const differsOnce = new Set(group.map((name) => withEnd(name, name.slice(from)))).size === group.length;
    const shared = differsOnce ? null : sharedWords(group);
    for (const name of group.filter((each) => widthOf(each) > width)) {
      const own = shared && wordsOf(name).flatMap((word) => (shared.has(word) ? [] : [`${word}…`]));
      const wanted = withEnd(name, own?.join('') ?? name.slice(from));
      let unique = wanted;
      for (let number = 2; taken.has(unique); number++)
        unique = `${clip(wanted, width - `#${number}`.length)}#${number}`;
      taken.add(unique);
      shown.set(name, unique);
    }
  }
  return names.map((name) => shown.get(name) ?? name);
}

const wordsOf = (name: string): readonly string[] => name.match(/[\p{L}\p{M}\d]+/gu) ?? [];

const sharedWords = (names: readonly string[]): ReadonlySet<string> =>
  names
    .map(wordsOf)
    .reduce((shared, words) => new Set(words.filter((word) => shared.has(word))), new Set(wordsOf(names[0]!)));

/** Returns where the names begin to differ, or where that word begins if it is only a few characters earlier. */
function startOfDifference([first = '', ...others]: readonly string[]): number {
  let length = 0;
  for (const character of first) {
    if (!others.every((other) => other.startsWith(character, length))) break;
    length += character.length;
  }
  return length - (/(?<![\p{L}\d])[\p{L}\d]{1,5}$/u.exec(first.slice(0, length))?.[0].length ?? 0);
}
