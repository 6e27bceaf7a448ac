/**
 * Finds values in the bytes of a JSON text without building the document. One pass checks the whole grammar of RFC 8259
 * and notes where each key and value lies, so any number of paths cost one pass.
 */

/** The scanner leaves larger and deeper texts to the parser, which keeps its own memory small and fixed. */
const maxEntries = 1 << 18;
const maxDepth = 256;

/**
 * Each key and value of the last text has an entry, in the order of the text: its first byte, the byte after its last,
 * and the place of the entry that follows it and its contents. The system provides only the pages that get used.
 */
const entries = new Int32Array(3 * maxEntries);
/** The entries of the lists and objects that are still open. */
const parents = new Int32Array(maxDepth);
let scans = 0;

const quote = 0x22;
const comma = 0x2c;
const minus = 0x2d;
const colon = 0x3a;
const backslash = 0x5c;
const openList = 0x5b;
const openObject = 0x7b;
/** In ASCII, both closing brackets are this far from their opening ones. */
const toClosing = 2;
const invalid = -1;

export class ScannedJson {
  readonly #bytes: Buffer;
  #scan = scans;

  private constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  /** `bytes` must be valid UTF-8, and must not change while the result is in use. */
  static of(bytes: Buffer): ScannedJson | 'invalid' | 'tooLarge' {
    const outcome = scan(bytes);
    return outcome === 'valid' ? new ScannedJson(bytes) : outcome;
  }

  get length(): number {
    return this.#bytes.length;
  }

  /** Returns the JSON text of the value at a path, or null. A negative index counts from the end of a list. */
  textAt(path: readonly (string | number)[]): string | null {
    const bytes = this.#bytes;
    // All texts share the entries.
    if (this.#scan !== scans) scan(bytes);
    this.#scan = scans;
    let entry: number | null = 0;
    for (const segment of path) {
      if (bytes[entries[entry]!] !== (typeof segment === 'number' ? openList : openObject)) return null;
      entry = typeof segment === 'number' ? itemOf(entry, segment) : memberOf(bytes, entry, segment);
      if (entry === null) return null;
    }
    return bytes.toString('utf8', entries[entry], entries[entry + 1]);
  }
}

const following = (entry: number): number => entries[entry + 2]!;

function itemOf(list: number, index: number): number | null {
  const end = following(list);
  let left = index;
  if (index < 0) for (let item = list + 3; item < end; item = following(item)) left++;
  for (let item = list + 3; item < end; item = following(item)) if (left-- === 0) return item;
  return null;
}

/** Like JSON.parse, takes the last of several values with the same key. */
function memberOf(bytes: Buffer, object: number, name: string): number | null {
  let found = null;
  for (let key = object + 3; key < following(object); key = following(key + 3))
    if (isKey(bytes, entries[key]!, entries[key + 1]!, name)) found = key + 3;
  return found;
}

function isKey(bytes: Buffer, start: number, end: number, name: string): boolean {
  const length = end - start - 2;
  for (let at = 0; at < length; at++) {
    const byte = bytes[start + 1 + at]!;
    if (byte === backslash || byte > 0x7f) return JSON.parse(bytes.toString('utf8', start, end)) === name;
    if (at === name.length || byte !== name.charCodeAt(at)) return false;
  }
  return length === name.length;
}

function scan(bytes: Buffer): 'valid' | 'invalid' | 'tooLarge' {
  scans++;
  let at = 0;
  let next = 0;
  let depth = 0;
  /** The opening bracket of the innermost parent. */
  let inside = 0;
  let expectsKey = false;
  for (;;) {
    if (next === entries.length || depth === maxDepth) return 'tooLarge';
    let byte = byteAt(bytes, at);
    while (isSpace(byte)) byte = byteAt(bytes, ++at);
    if (expectsKey && byte !== quote) return 'invalid';
    const entry = next;
    next += 3;
    entries[entry] = at;
    const opens = byte === openList || byte === openObject;
    if (opens) {
      parents[depth++] = entry;
      inside = byte;
      at++;
    } else {
      at = byte === quote ? afterString(bytes, at) : byte > colon ? afterWord(bytes, at) : afterNumber(bytes, at);
      if (at === invalid) return 'invalid';
      entries[entry + 1] = at;
      entries[entry + 2] = next;
    }
    byte = byteAt(bytes, at);
    while (isSpace(byte)) byte = byteAt(bytes, ++at);
    if (expectsKey) {
      if (byte !== colon) return 'invalid';
      at++;
      expectsKey = false;
      continue;
    }
    if (!opens || byte === inside + toClosing) {
      while (depth > 0 && byte === inside + toClosing) {
        const closed = parents[--depth]!;
        entries[closed + 1] = ++at;
        entries[closed + 2] = next;
        if (depth > 0) inside = bytes[entries[parents[depth - 1]!]!]!;
        byte = byteAt(bytes, at);
        while (isSpace(byte)) byte = byteAt(bytes, ++at);
      }
      if (depth === 0) return at === bytes.length ? 'valid' : 'invalid';
      if (byte !== comma) return 'invalid';
      at++;
    }
    expectsKey = inside === openObject;
  }
}

/** Returns 0, which JSON allows nowhere, after the end. A read beyond the end would make V8 compile slower code. */
const byteAt = (bytes: Buffer, at: number): number => (at < bytes.length ? bytes[at]! : 0);
const isSpace = (byte: number): boolean =>
  byte <= 0x20 && (byte === 0x20 || byte === 0x0a || byte === 0x0d || byte === 0x09);
const isDigit = (byte: number): boolean => byte >= 0x30 && byte <= 0x39;
const toLowerCase = (byte: number): number => byte | 0x20;

/** Returns a table with a 1 for each byte that the pattern matches. */
const byteSet = (pattern: RegExp): Uint8Array =>
  new Uint8Array(256).map((_, byte) => Number(pattern.test(String.fromCharCode(byte))));
const unescaped = byteSet(/[^"\\\u0000-\u001f]/);
const shortEscapes = byteSet(/["\\/bfnrt]/);
const hexDigits = byteSet(/[\da-f]/i);

/** This function and the following ones return the position after a token, or `invalid`. */
function afterString(bytes: Buffer, start: number): number {
  const { length } = bytes;
  const isPlain = unescaped;
  let at = start + 1;
  while (at < length) {
    const byte = bytes[at++]!;
    if (isPlain[byte] === 1) continue;
    if (byte === quote) return at;
    if (byte !== backslash || (at = afterEscape(bytes, at)) === invalid) break;
  }
  return invalid;
}

function afterEscape(bytes: Buffer, start: number): number {
  const letter = byteAt(bytes, start);
  if (letter !== 0x75 /* u */) return shortEscapes[letter] === 1 ? start + 1 : invalid;
  for (let at = start + 1; at < start + 5; at++) if (hexDigits[byteAt(bytes, at)] === 0) return invalid;
  return start + 5;
}

function afterWord(bytes: Buffer, start: number): number {
  const word = bytes[start] === 0x74 /* t */ ? 'true' : bytes[start] === 0x66 /* f */ ? 'false' : 'null';
  for (let at = 0; at < word.length; at++) if (byteAt(bytes, start + at) !== word.charCodeAt(at)) return invalid;
  return start + word.length;
}

function afterNumber(bytes: Buffer, start: number): number {
  let at = byteAt(bytes, start) === minus ? start + 1 : start;
  at = byteAt(bytes, at) === 0x30 /* 0 */ ? at + 1 : afterDigits(bytes, at);
  if (at !== invalid && byteAt(bytes, at) === 0x2e /* . */) at = afterDigits(bytes, at + 1);
  if (at === invalid || toLowerCase(byteAt(bytes, at)) !== 0x65 /* e */) return at;
  const sign = byteAt(bytes, at + 1);
  return afterDigits(bytes, sign === minus || sign === 0x2b /* + */ ? at + 2 : at + 1);
}

function afterDigits(bytes: Buffer, start: number): number {
  let at = start;
  while (isDigit(byteAt(bytes, at))) at++;
  return at > start ? at : invalid;
}
