/**
 * Characters that a terminal interprets instead of showing: control characters, line and paragraph separators, and the
 * marks that change the direction of the text after them. Lone surrogates, U+FFFE and U+FFFF are included because some
 * parsers refuse a whole file that contains one.
 */
const unsafe = /[\p{Cc}\p{Zl}\p{Zp}\p{Bidi_Control}\p{Cs}\ufffe\uffff]/gu;

/**
 * Makes text from a plan, a peer or a file name safe to show as part of a line on a terminal or in a log: control
 * characters appear as escapes, such as \n or \u001b. Calling it twice changes nothing more.
 */
export function visibleText(text: string): string {
  return text.replace(unsafe, (character) => shortEscapes[character] ?? unicodeEscape(character));
}

/** Like `visibleText`, but keeps line breaks and tabs. */
export function visibleLines(text: string): string {
  return text.replace(unsafe, (character) =>
    character === '\n' || character === '\t' ? character : visibleText(character),
  );
}

const shortEscapes: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' };

/** Writes a UTF-16 code unit as in JSON: \u001b. */
export function unicodeEscape(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
}

/** Returns a copy of plain data in which `change` has replaced every text. Keys and numbers stay as they are. */
export function mapTexts<Data>(data: Data, change: (text: string) => string): Data {
  const mapped = (value: unknown): unknown => {
    if (typeof value === 'string') return change(value);
    if (typeof value !== 'object' || value === null) return value;
    if (!Array.isArray(value)) {
      return Object.fromEntries(Object.entries(value).map(([key, part]) => [key, mapped(part)]));
    }
    // Skip arrays of numbers: a series has one for each second of a run, and a run may take days.
    return typeof value[0] === 'number' ? value : value.map(mapped);
  };
  return mapped(data) as Data;
}
