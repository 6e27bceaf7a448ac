import { spendWork } from '../../../../../lib/work-limit.ts';
import { parseFragment } from './libraries.ts';

/** The page has markup that only the tree handles, such as a tag that never ends. */
export class IrregularMarkup extends Error {}

const space = 0x20;
const doubleQuote = 0x22;
const singleQuote = 0x27;
const hyphen = 0x2d;
const slash = 0x2f;
const equals = 0x3d;
const greaterThan = 0x3e;

/** Many searches end within the beginning of a page, and a copy of all the rest would only burden the garbage collector. */
export const beginningBytes = 16 * 1024;

const isSpace = (code: number): boolean =>
  code <= 0x20 && (code === 0x20 || code === 0x0a || code === 0x09 || code === 0x0d || code === 0x0c);
const endsName = (code: number): boolean =>
  code <= greaterThan && (code === greaterThan || code === slash || isSpace(code));

/** Finds the parts of tags by their positions in a page. Throws IrregularMarkup if the page ends within a part. */
export class TagReader {
  /** Whether the tag that `skipAttributes` has just read ends in `/>`. */
  isSelfClosing = false;
  /**
   * The page or its beginning, with one character for each byte. Markup is ASCII, and decoding all the rest would take
   * ten times longer.
   */
  #html: string;
  readonly #utf8: Buffer;
  /** The parts of the attribute that was read last. The value includes its quotes. */
  #nameStart = 0;
  #nameEnd = 0;
  #valueStart = 0;
  #end = 0;

  constructor(utf8: Buffer) {
    this.#utf8 = utf8;
    this.#html = utf8.toString('latin1', 0, beginningBytes);
  }

  /** Returns whether there was more of the page to add to `#html`. */
  #extend(): boolean {
    if (this.#html.length === this.#utf8.length) return false;
    this.#html = this.#utf8.toString('latin1');
    return true;
  }

  /** Returns the position of the next occurrence of a text, or -1. */
  indexOf(text: string, from: number): number {
    const at = this.#html.indexOf(text, from);
    return at === -1 && this.#extend() ? this.indexOf(text, from) : at;
  }

  /** Returns the next match of a global pattern, or null. One match of the pattern must never contain another. */
  match(pattern: RegExp, from: number): RegExpExecArray | null {
    pattern.lastIndex = from;
    return pattern.exec(this.#html) ?? (this.#extend() ? this.match(pattern, from) : null);
  }

  startsWith(text: string, at: number): boolean {
    if (at + text.length > this.#html.length) this.#extend();
    return this.#html.startsWith(text, at);
  }

  /** Returns the characters of a range of bytes. */
  slice(start: number, end: number): string {
    const utf8 = this.#utf8;
    // A call of the decoder costs more than checking that a short text is ASCII.
    let at = start;
    if (end - start < 100) while (at < end && utf8[at]! < 0x80) at++;
    if (at !== end) return utf8.toString('utf8', start, end);
    if (end > this.#html.length) this.#extend();
    return this.#html.slice(start, end);
  }

  /** Returns the position after the next occurrence of a text. */
  after(text: string, from: number): number {
    const at = this.indexOf(text, from);
    if (at === -1) throw new IrregularMarkup();
    return at + text.length;
  }

  /** Returns the position after the name of a tag. */
  skipName(start: number): number {
    let at = start + 1;
    while (!endsName(this.#codeAt(at))) at++;
    return at;
  }

  /** Returns the position after a start tag. */
  skipAttributes(start: number): number {
    const utf8 = this.#utf8;
    const { length } = utf8;
    let end = start;
    // Most attributes are spelled ` name="value"`, and this loop reads them faster than `#readAttribute`.
    while (utf8[end] === space) {
      let at = end + 1;
      while (at < length && (utf8[at]! > greaterThan || utf8[at] === hyphen)) at++;
      if (at === end + 1 || utf8[at] !== equals || utf8[at + 1] !== doubleQuote) break;
      at += 2;
      while (at < length && utf8[at] !== doubleQuote) at++;
      end = at + 1;
    }
    this.isSelfClosing = false;
    if (utf8[end] === greaterThan) return end + 1;
    this.#end = end;
    while (this.#readAttribute());
    return this.#end;
  }

  /** Reads up to the first attribute whose name, in lower case, is `name`. Returns false if the tag has none. */
  findAttribute(start: number, name: string): boolean {
    // The tree keeps attributes in a plain object, which cannot have this key.
    if (name === '__proto__') return false;
    this.#end = start;
    let isFound = false;
    while (!isFound && this.#readAttribute()) isFound = this.#hasName(name);
    spendWork((this.#end - start) >> 1, 'parsing HTML');
    return isFound;
  }

  #hasName(name: string): boolean {
    const start = this.#nameStart;
    const length = this.#nameEnd - start;
    for (let at = 0; at < length; at++) {
      const code = this.#codeAt(start + at);
      if (code >= 0x80) return this.slice(start, this.#nameEnd).toLowerCase() === name;
      if (at === name.length || (code >= 0x41 && code <= 0x5a ? code | 0x20 : code) !== name.charCodeAt(at))
        return false;
    }
    return length === name.length;
  }

  /** Returns the decoded value of the attribute that `findAttribute` has just found. */
  value(): string {
    const start = this.#valueStart;
    if (start === this.#end) return '';
    const first = this.#codeAt(start);
    const quotes = first === doubleQuote || first === singleQuote ? 1 : 0;
    const value = this.slice(start + quotes, this.#end - quotes);
    if (!value.includes('&')) return value;
    // Many links have this entity, and no other.
    if (!/&(?!amp;)/.test(value)) return value.replaceAll('&amp;', '&');
    return parseFragment(`<a b=${this.slice(start, this.#end)}>`).lastAttributeValue;
  }

  /** Reads the next attribute. Returns false if it reads the end of the tag instead. */
  #readAttribute(): boolean {
    let at = this.#end;
    let code = this.#codeAt(at);
    let hasSlash = false;
    for (; code === slash || isSpace(code); code = this.#codeAt(++at)) hasSlash ||= code === slash;
    if (code === greaterThan) {
      this.isSelfClosing = hasSlash;
      this.#end = at + 1;
      return false;
    }
    this.#nameStart = at;
    do code = this.#codeAt(++at);
    while (code !== equals && !endsName(code));
    this.#nameEnd = at;
    while (isSpace(code)) code = this.#codeAt(++at);
    if (code === equals) this.#readValue(at + 1);
    else this.#valueStart = this.#end = at;
    return true;
  }

  #readValue(start: number): void {
    let at = start;
    let code = this.#codeAt(at);
    while (isSpace(code)) code = this.#codeAt(++at);
    this.#valueStart = at;
    if (code === doubleQuote || code === singleQuote) at = this.after(code === doubleQuote ? '"' : "'", at + 1);
    else while (code !== greaterThan && !isSpace(code)) code = this.#codeAt(++at);
    this.#end = at;
  }

  #codeAt(at: number): number {
    const code = this.#utf8[at];
    if (code === undefined) throw new IrregularMarkup();
    return code;
  }
}
