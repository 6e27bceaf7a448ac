import { isUtf8 } from 'node:buffer';
import { decompress, releaseOutput } from './content-coding.ts';
import { orNull } from '../../../../lib/or-null.ts';
import { decodeLoosely, isPlainUtf8 } from '../../../../lib/text/decode-text.ts';

/** The body of a response as text. */
export class DecodedBody {
  /** The bytes of the text if the body is valid UTF-8. They are decoded only if a step needs the text. */
  readonly utf8: Buffer | null;
  /** Whether the text ends before the body does. */
  readonly isCut: boolean;
  /** Why the text may not be what the target meant, such as "broken gzip". */
  readonly problem: string | null;
  #text: string | null;

  constructor(content: Buffer | string, isCut: boolean, problem: string | null = null) {
    this.utf8 = typeof content === 'string' ? null : content;
    this.#text = typeof content === 'string' ? content : null;
    this.isCut = isCut;
    this.problem = problem;
  }

  get text(): string {
    return (this.#text ??= this.utf8!.toString());
  }

  /** Leaves the memory of `utf8` to the next body. Call it at most once. */
  release(): void {
    if (this.utf8 !== null) releaseOutput(this.utf8);
  }
}

export interface EncodedBody {
  readonly bytes: Buffer;
  /** Whether the end of the body is missing. */
  readonly isCut: boolean;
  /** The values of Content-Encoding and Content-Type. */
  readonly encodings: readonly string[];
  readonly contentType: string;
}

/** Limits the work for one body: each coding may expand to the full body limit, and a header can list thousands. */
export const maxCodings = 16;
export const tooManyCodings = `more than ${maxCodings} codings in Content-Encoding`;

/** Decompresses a body and decodes its text. Returns at most `limit` bytes of text. */
export function decodeBody({ bytes, isCut, encodings, contentType }: EncodedBody, limit: number): DecodedBody {
  let body = { bytes, isCut };
  if (encodings.length === 0) return textOf(body, contentType);
  // The codings are listed in the order in which the server applied them.
  const codings = codingsOf(encodings).reverse();
  if (codings.length > maxCodings) return new DecodedBody('', isCut, tooManyCodings);
  for (const name of codings) {
    if (body.bytes.length === 0) break;
    try {
      const decompressed = decompress(name, body.bytes, body.isCut, limit);
      // Some servers name a charset here, or "none". Like browsers, take the body as it is.
      if (decompressed === null)
        return new DecodedBody(textOf(body, contentType).text, body.isCut, 'unknown Content-Encoding');
      body = decompressed;
    } catch {
      return new DecodedBody('', body.isCut, `broken ${name}`);
    }
  }
  return textOf(body, contentType);
}

/** Lists the codings in the values of Content-Encoding. */
export const codingsOf = (encodings: readonly string[]): string[] =>
  encodings
    .flatMap((value) => value.toLowerCase().split(','))
    .map((name) => name.trim().replace(/^x-/, ''))
    .filter((name) => name !== '' && name !== 'identity');

/**
 * Decodes the text of a body as browsers do: a byte-order mark decides, then `charset` in Content-Type, then a
 * declaration at the beginning of an XML or HTML document, then UTF-8. JSON is UTF-8 by definition (RFC 8259), so a
 * `charset` counts there only if the bytes are not UTF-8.
 */
function textOf({ bytes, isCut }: { bytes: Buffer; isCut: boolean }, contentType: string): DecodedBody {
  const named = /;\s*charset\s*=\s*"?([^\s";]+)/i.exec(contentType)?.[1] ?? null;
  const prefersUtf8 =
    named === null || /^utf-8$/i.test(named) || (isJson.test(contentType) && !/^utf-?16/i.test(named));
  if (prefersUtf8 && isPlainUtf8(bytes)) return new DecodedBody(bytes, isCut);
  const text = orNull(() => decodeLoosely(bytes, named ?? declaredCharset(bytes)));
  const isUnknown = text === null && !isUtf8(bytes);
  return new DecodedBody(text ?? bytes.toString('utf8'), isCut, isUnknown ? 'unknown charset' : null);
}

const isJson = /^\s*[^;]*[/+]json\s*(;|$)/i;

/** Browsers also look for the declaration in the first 1024 bytes only. */
function declaredCharset(bytes: Buffer): string | null {
  const start = bytes.toString('latin1', 0, 1024);
  const found = /^\s*<\?xml[^>]*\sencoding\s*=\s*["']([\w.:-]+)|<meta\s[^>]*charset\s*=\s*["']?([\w.:-]+)/i.exec(start);
  return found?.[1] ?? found?.[2] ?? null;
}
