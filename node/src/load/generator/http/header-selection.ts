import { textOf } from './http1/framing.ts';

/** The headers of a response that a caller wants to read. The parser skips all others without copying them. */
export class HeaderSelection {
  static readonly none = new HeaderSelection([]);
  static readonly all = new HeaderSelection(null);

  readonly #names: ReadonlySet<string> | null;
  /** Rules out most other headers by their length and first letter, so that no string is created for them. */
  readonly #candidates: Uint8Array = new Uint8Array(64 * 32);

  private constructor(names: readonly string[] | null) {
    this.#names = names === null ? null : new Set(names);
    if (names === null) this.#candidates.fill(1);
    for (const name of names ?? []) this.#candidates[candidateOf(name.length, name.charCodeAt(0))] = 1;
  }

  /** Selects headers by name. Letter case does not matter. */
  static of(names: readonly string[]): HeaderSelection {
    return names.length === 0 ? HeaderSelection.none : new HeaderSelection(names.map((name) => name.toLowerCase()));
  }

  /** `name` must be in lower case. */
  has(name: string): boolean {
    return this.#names === null || this.#names.has(name);
  }

  /** Returns the name in lower case if the header in `line` is selected, and otherwise null. */
  selected(line: Uint8Array, start: number, colon: number): string | null {
    if (this.#candidates[candidateOf(colon - start, line[start]!)] === 0) return null;
    const name = textOf(line, start, colon).toLowerCase();
    return this.has(name) ? name : null;
  }
}

/** The last five bits of a letter are the same in upper and lower case. */
const candidateOf = (length: number, first: number): number => ((length & 63) << 5) | (first & 31);
