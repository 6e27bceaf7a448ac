import { textOf } from './http1/framing.ts';

/** The headers of a response that a caller wants to read. The parser skips all others without copying them. */
export class HeaderSelection {
  static readonly none = new HeaderSelection([]);
  static readonly all = new HeaderSelection(null);

  readonly #names: readonly string[] | null;
  /** Rules out most other headers by their length and first letter. */
  readonly #candidates: Uint8Array = new Uint8Array(64 * 32);

  private constructor(names: readonly string[] | null) {
    this.#names = names;
    if (names === null) this.#candidates.fill(1);
    for (const name of names ?? []) this.#candidates[candidateOf(name.length, name.charCodeAt(0))] = 1;
  }

  /** Selects headers by name. Letter case does not matter. */
  static of(names: readonly string[]): HeaderSelection {
    if (names.length === 0) return HeaderSelection.none;
    // As keys, the names become the very strings that the code has, which compare faster.
    return new HeaderSelection(Object.keys(Object.fromEntries(names.map((name) => [name.toLowerCase(), true]))));
  }

  /** `name` must be in lower case. */
  has(name: string): boolean {
    return (
      this.#candidates[candidateOf(name.length, name.charCodeAt(0))] === 1 && (this.#names?.includes(name) ?? true)
    );
  }

  /** Returns the name in lower case if the header in `line` is selected, and otherwise null. */
  selected(line: Uint8Array, start: number, colon: number): string | null {
    if (this.#candidates[candidateOf(colon - start, line[start]!)] === 0) return null;
    if (this.#names === null) return textOf(line, start, colon).toLowerCase();
    for (const name of this.#names) if (name.length === colon - start && isNamed(line, start, name)) return name;
    return null;
  }
}

/** The last five bits of a letter are the same in upper and lower case. */
const candidateOf = (length: number, first: number): number => ((length & 63) << 5) | (first & 31);

function isNamed(line: Uint8Array, start: number, name: string): boolean {
  for (let at = 0; at < name.length; at++) {
    const byte = line[start + at]!;
    if ((byte >= 0x41 && byte <= 0x5a ? byte + 0x20 : byte) !== name.charCodeAt(at)) return false;
  }
  return true;
}
