import { LimitExceeded, spendWork } from '../../../../lib/work-limit.ts';
import { createDecompressor, type Decompressor } from '../../http/body/content-coding.ts';
import { codingsOf, maxCodings, tooManyCodings } from '../../http/body/decode-body.ts';
import { keptBodyBytes } from '../../response.ts';

/** Decompresses a body and decodes it as UTF-8 while it arrives. A character may be split between two writes. */
export class TextStream {
  /** In the order in which they are undone. */
  readonly #codings: readonly string[];
  readonly #decompressors: (Decompressor | null)[] = [];
  readonly #decoder = new TextDecoder();
  readonly #onText: (text: string) => void;

  /** `encodings` are the values of Content-Encoding. `onText` never gets an empty text. */
  constructor(encodings: readonly string[], onText: (text: string) => void) {
    this.#codings = codingsOf(encodings).reverse();
    this.#onText = onText;
  }

  /** Returns why the body cannot be read, or null. Throws LimitExceeded if the bytes expand to too much. */
  write(bytes: Buffer): string | null {
    if (this.#codings.length > maxCodings) return `the stream has ${tooManyCodings}`;
    try {
      this.#write(bytes, 0);
      return null;
    } catch (error) {
      if (this.#codings.length === 0 || error instanceof LimitExceeded) throw error;
      return `the stream is not valid ${this.#codings.join(' or ')}`;
    }
  }

  close(): void {
    for (const decompressor of this.#decompressors) decompressor?.close();
  }

  #write(bytes: Buffer, stage: number): void {
    if (bytes.length === 0) return;
    spendWork(bytes.length, 'reading the stream');
    if (stage === this.#codings.length) return this.#decode(bytes);
    const next = (expanded: Buffer): void => this.#write(expanded, stage + 1);
    const decompressor = (this.#decompressors[stage] ??= createDecompressor(
      this.#codings[stage]!,
      bytes,
      keptBodyBytes,
      next,
    ));
    // Some servers name a charset as the coding, or "none". Like browsers, take the body as it is.
    if (decompressor === null) next(bytes);
    else decompressor.write(bytes);
  }

  #decode(bytes: Buffer): void {
    const text = this.#decoder.decode(bytes, { stream: true });
    if (text !== '') this.#onText(text);
  }
}
