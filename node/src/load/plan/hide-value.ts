const hidden = '***';
/** The start of a value is searched for as a whole, which is faster. */
const startLength = 8;

/**
 * Replaces values in a text that is shown to people, also where a URL, a form, JSON or HTML spells their characters in
 * another way. With `hidesCut`, a text that was cut in the middle of a value does not show its beginning, either, if
 * that has at least 8 characters.
 */
export function hideValues(text: string, values: Iterable<string>, hidesCut = false): string {
  // All are looked for in the whole text, because values may overlap: every JSON Web Token has the same beginning.
  const places = [...values].flatMap((value) => placesOf(value, text, hidesCut)).sort((a, b) => a.from - b.from);
  let shown = '';
  let shownUntil = 0;
  for (const { from, to } of places) {
    if (from >= shownUntil) shown += text.slice(shownUntil, from) + hidden;
    shownUntil = Math.max(shownUntil, to);
  }
  return shown + text.slice(shownUntil);
}

interface Place {
  readonly from: number;
  readonly to: number;
}

function placesOf(value: string, text: string, mayBeCut: boolean): readonly Place[] {
  const characters = Array.from(value);
  const start = new RegExp(characters.slice(0, startLength).map(spellings).join(''), 'g');
  const rest = characters.slice(startLength);
  const places: Place[] = [];
  for (let match = start.exec(text); match !== null; match = start.exec(text)) {
    const to = endOf(rest, text, start.lastIndex, mayBeCut);
    if (to !== null) places.push({ from: match.index, to });
    start.lastIndex = to ?? match.index + 1;
  }
  return places;
}

/** Returns where the rest of a value ends in a text, or null if the text goes on differently. */
function endOf(rest: readonly string[], text: string, from: number, mayDiffer: boolean): number | null {
  let end = from;
  for (const character of rest) {
    const next = new RegExp(spellings(character), 'y');
    next.lastIndex = end;
    if (!next.test(text)) return mayDiffer ? end : null;
    end = next.lastIndex;
  }
  return end;
}

/** Returns a regular expression for a character in all its usual spellings. */
function spellings(character: string): string {
  const code = character.codePointAt(0)!;
  const percent = [...new TextEncoder().encode(character)].map((byte) => `%(?:25)*${hex(byte, 2)}`).join('');
  const utf16 = character.split('').map((unit) => String.raw`\\+u${hex(unit.charCodeAt(0), 4)}`);
  const others = [percent, utf16.join(''), `&#0*${code};`, `&#[xX]0*${hex(code, 1)};`, ...(named[character] ?? [])];
  // Last, because the other spellings of & and \\ begin with it.
  const literal = character.replace(/[\^$\\.*+?()[\]{}|]/, String.raw`\$&`);
  return `(?:${[...others, literal].join('|')})`;
}

/** Spellings that only some characters have. JSON in JSON has several backslashes. */
const named: Readonly<Record<string, readonly string[]>> = {
  ' ': [String.raw`\+`],
  '"': [String.raw`\\+"`, '&quot;'],
  "'": ['&apos;'],
  '&': ['&amp;'],
  '<': ['&lt;'],
  '>': ['&gt;'],
  '/': [String.raw`\\+/`],
  '\\': [String.raw`\\+`],
  '\n': [String.raw`\\+n`],
  '\r': [String.raw`\\+r`],
  '\t': [String.raw`\\+t`],
};

/** Returns a regular expression for a number in hexadecimal digits of either case. */
const hex = (value: number, length: number): string =>
  value
    .toString(16)
    .padStart(length, '0')
    .replaceAll(/[a-f]/g, (digit) => `[${digit}${digit.toUpperCase()}]`);
