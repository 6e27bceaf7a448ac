import { isLosslessNumber, parse, stringify } from 'lossless-json';
import { orNull } from '../../../../lib/or-null.ts';
import { isNestedDeeper } from '../../../../lib/text/json-depth.ts';
import { spendWork } from '../../../../lib/work-limit.ts';
import { hasLongNumber, parseExactly } from '../../../syntax/expression/values.ts';
import { nodeAt, type JsonNode } from './json-path.ts';
import { ScannedJson } from './json-scanner.ts';

/** A parsed JSON text that also keeps the spelling of each number, which JSON.parse loses. */
export class JsonDocument {
  readonly value: unknown;
  readonly #text: string;
  /** The same document with exact numbers. Null if all numbers are exact anyway. Undefined until it is needed. */
  #exact: { readonly value: unknown } | null | undefined = undefined;
  #exactValue: unknown = undefined;
  #isLargeAndDeep: boolean | undefined = undefined;
  #hasPlainIntegers: boolean | undefined = undefined;
  #scanned: ReturnType<typeof ScannedJson.of> | undefined = undefined;

  constructor(text: string, value: unknown) {
    this.#text = text;
    this.value = value;
  }

  /** Returns null if the text is not JSON. Throws if the work limit is reached. */
  static parse(text: string): JsonDocument | null {
    spendWork(text.length, 'reading JSON');
    // A response need not be JSON. An extraction or assertion that needs JSON fails and is counted.
    return orNull(() => new JsonDocument(text, JSON.parse(text)));
  }

  /** The document for expressions, in which long numbers are BigInt. Throws if it is nested too deeply for that. */
  get exactValue(): unknown {
    return (this.#exactValue ??= hasLongNumber(this.#text) ? parseExactly(this.#text) : this.value);
  }

  /**
   * Converts a node of the document to text: strings unchanged, numbers as they are in the document, everything else as
   * JSON. Throws if the node is nested too deeply, or if the work limit is reached.
   */
  textOf(node: JsonNode): string {
    const text = this.#write(node);
    spendWork(typeof node.value === 'string' ? 1 : text.length, 'a JSONPath');
    return text;
  }

  /** Finds the text of an inner node, which is far quicker than parsing all numbers exactly. Null if it cannot. */
  #sourceOf(node: JsonNode): string | null {
    if (node.value === this.value) return null;
    this.#scanned ??= this.#text.isWellFormed() ? ScannedJson.of(Buffer.from(this.#text)) : 'invalid';
    const source = typeof this.#scanned === 'string' ? null : this.#scanned.textAt(node.path);
    spendWork(source?.length ?? 0, 'a JSONPath');
    return source;
  }

  #write(node: JsonNode): string {
    const { value } = node;
    if (typeof value === 'string') return value;
    if (typeof value === 'boolean' || value === null) return String(value);
    const source = this.#sourceOf(node);
    if (source !== null)
      return typeof value === 'number' ? source : new JsonDocument(source, value).#write({ value, path: [] });
    // Most extracted numbers are integer ids, which need no exact parse, even if the text also has a price such as
    // 10.50.
    if (Number.isSafeInteger(value) && (this.#hasPlainIntegers ??= !mayHideInteger.test(this.#text)))
      return JSON.stringify(value);
    if (this.#exact === undefined) this.#exact = exactly(this.#text);
    const exact = this.#exact === null ? null : nodeAt(this.#exact.value, node.path);
    if (exact === null) {
      // JSON.stringify compares each list with all enclosing lists to find cycles, which takes quadratic time.
      this.#isLargeAndDeep ??= this.#text.length > 1_000_000 && isNestedDeeper(this.#text, 500);
      return this.#isLargeAndDeep ? stringify(value)! : JSON.stringify(value);
    }
    return isLosslessNumber(exact.value) ? exact.value.value : (stringify(exact.value) ?? '');
  }
}

/**
 * Finds numbers that JavaScript may write differently: with an exponent, more than 15 digits, zeros at the end of a
 * fraction, or many at its start, and -0. False positives only cost time.
 */
const mayChange = /\d[eE]|[\d.]{16}|\.\d*0(?!\d)|0\.0{6}|-0(?![.\d])/;
/** Finds numbers that JavaScript may write as an integer although the text does not, such as 7.0. */
const mayHideInteger = /\d[eE]|[\d.]{16}|\.0+(?!\d)|-0(?![.\d])/;
/** A quick first test: finds all that `mayChange` finds, and all other fractions, in a third of the time. */
const isUnusual = /\d(?:[.eE]|\d{15})|-0/;

/**
 * Parses the text with exact numbers. Returns null if JavaScript keeps them all, or if the text is nested too deeply
 * for a parser that recurses.
 */
function exactly(text: string): { readonly value: unknown } | null {
  if (!isUnusual.test(text) || !mayChange.test(text)) return null;
  // Like JSON.parse, keep the last of several values with the same key.
  return orNull(() => ({ value: parse(text, null, { onDuplicateKey: ({ newValue }) => newValue }) }));
}
