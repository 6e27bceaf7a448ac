import { orNull } from '../../lib/or-null.ts';
import { formatCount } from '../../lib/text/format-number.ts';
import { refuse } from '../reader.ts';
import { logLimits } from './entry.ts';

/** Divides a text that arrives in pieces. Both methods throw PLAN_INVALID. */
export interface Splitter {
  push(piece: string): void;
  end(): void;
}

/** Returns null if the text is not JSON. */
export const jsonIn = (text: string): unknown => orNull((): unknown => JSON.parse(text));

function checkLength(length: number, unit: string, number: number): void {
  if (length > logLimits.lineLength)
    throw refuse(`${unit} ${formatCount(number)} is longer than ${logLimits.lineLength / 1024 ** 2} MiB; remove it`);
}

/** Passes on each line that is not blank, with its number. Lines end with LF, CRLF or CR. */
export function lineSplitter(onLine: (line: string, number: number) => void): Splitter {
  let [rest, number] = ['', 0];
  function push(piece: string): void {
    const text = rest + piece;
    // A CR at the very end may be the first half of a CRLF.
    const lines = text.split(text.includes('\r') ? /\r{0,2}\n|\r(?!$)/ : '\n');
    rest = lines.pop()!;
    for (const line of lines) {
      checkLength(line.length, 'line', ++number);
      if (/\S/.test(line)) onLine(line, number);
    }
    checkLength(rest.length, 'line', number + 1);
  }
  return { push, end: () => push('\n') };
}

/** Passes on the objects of JSON arrays, or objects that simply follow each other. An invalid object is passed as null. */
export function objectSplitter(onObject: (value: unknown, number: number) => void, parse = jsonIn): Splitter {
  let [rest, number, isInArray] = ['', 0, false];
  /** The last line of an indented object. Searching for it is many times faster than counting braces. */
  let closing: string | undefined;

  /** Returns the end of the object, or -1 if it is not complete yet. */
  function takeObject(text: string, start: number): number {
    const guess = closing === undefined ? -1 : text.indexOf(closing, start);
    let end = guess + (closing?.length ?? 0);
    let value = guess === -1 ? null : parse(text.slice(start, end));
    if (value === null) {
      end = endOfObject(text, start);
      if (end === -1) return end;
      value = parse(text.slice(start, end));
      closing = /\n[ \t]*\}$/.exec(text.slice(Math.max(start, end - maxIndent), end))?.[0];
    }
    checkLength(end - start, 'entry', ++number);
    onObject(value, number);
    return end;
  }

  return {
    push(piece) {
      const text = rest + piece;
      const token = /[^\s,]/g;
      rest = '';
      while (rest === '' && token.test(text)) {
        const start = token.lastIndex - 1;
        if (text[start] === (isInArray ? ']' : '[')) isInArray = !isInArray;
        else if (text[start] !== '{') throw damaged('is not a list of entries', number);
        else if ((token.lastIndex = takeObject(text, start)) === -1) rest = text.slice(start);
      }
      checkLength(rest.length, 'entry', number + 1);
    },
    end() {
      if (isInArray || rest !== '') throw damaged('is cut off', number);
    },
  };
}

const maxIndent = 16;

const damaged = (how: string, number: number): Error =>
  refuse(`its JSON ${how} after entry ${formatCount(number)}; export the log again`);

/** Matches up to the next brace outside of strings. A line break ends a string, so a lost quote spoils only one object. */
const upToBrace = /[^"{}]*(?:"[^"\\\n]*(?:\\[^][^"\\\n]*)*["\n][^"{}]*)*[{}]/y;

function endOfObject(text: string, start: number): number {
  upToBrace.lastIndex = start;
  for (let depth = 0; upToBrace.test(text);) {
    depth += text[upToBrace.lastIndex - 1] === '{' ? 1 : -1;
    if (depth === 0) return upToBrace.lastIndex;
  }
  return -1;
}
