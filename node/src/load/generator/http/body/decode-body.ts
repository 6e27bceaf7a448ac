import { decodeCharset } from './charset.ts';
import { decompress } from './content-coding.ts';

/** The body of a response as text. */
export interface DecodedBody {
  readonly text: string;
  /** Whether the text ends before the body does. */
  readonly isCut: boolean;
  /** Why the text may not be what the target meant, such as "broken gzip". */
  readonly problem: string | null;
}

export interface EncodedBody {
  readonly bytes: Buffer;
  /** Whether the end of the body is missing. */
  readonly isCut: boolean;
  /** The values of Content-Encoding and Content-Type. */
  readonly encodings: readonly string[];
  readonly contentType: string;
}

/** Each one may expand to the limit of a body, and a header has room for thousands. */
export const maxCodings = 16;
export const tooManyCodings = `more than ${maxCodings} codings in Content-Encoding`;

/** Decompresses a body and decodes its text. Returns at most `limit` bytes of text. */
export function decodeBody({ bytes, isCut, encodings, contentType }: EncodedBody, limit: number): DecodedBody {
  let body = { bytes, isCut };
  // The codings are listed in the order in which the server applied them.
  const codings = codingsOf(encodings).reverse();
  if (codings.length > maxCodings) return { text: '', isCut, problem: tooManyCodings };
  for (const name of codings) {
    if (body.bytes.length === 0) break;
    try {
      const decompressed = decompress(name, body.bytes, body.isCut, limit);
      // Some servers name a charset here, or "none". Like browsers, take the body as it is.
      if (decompressed === null) return { ...textOf(body, contentType), problem: 'unknown Content-Encoding' };
      body = decompressed;
    } catch {
      return { text: '', isCut: body.isCut, problem: `broken ${name}` };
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

function textOf({ bytes, isCut }: { bytes: Buffer; isCut: boolean }, contentType: string): DecodedBody {
  const { text, isCharsetUnknown } = decodeCharset(bytes, contentType);
  return { text, isCut, problem: isCharsetUnknown ? 'unknown charset' : null };
}
