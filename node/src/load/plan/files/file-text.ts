import { messageOf } from '../../../lib/errors.ts';
import { decodeText, isEncoding, toUtf8 } from '../../../lib/text/decode-text.ts';
import { type ParseResult, refused } from '../../../lib/text/units.ts';

const dataRemedy = ', or name its encoding, such as "encoding: windows-1252"';

/** Decodes a data file. Code pages are not guessed, because the wrong one would change names without anybody noticing. */
export const textOfData = (bytes: Uint8Array, encoding: string | null): ParseResult<string> =>
  attempt(bytes, dataRemedy, () => decodeText(bytes, encoding));

/** Like `textOfData`, for a file that may be too long for a string. A file in UTF-8 is not copied. */
export const utf8OfData = (bytes: Buffer, encoding: string | null): ParseResult<Buffer> =>
  attempt(bytes, dataRemedy, () => toUtf8(bytes, encoding));

/** Decodes a file for which a plan has no key `encoding`. */
export const textOfFile = (bytes: Uint8Array, encoding: string | null = null): ParseResult<string> =>
  attempt(bytes, '', () => decodeText(bytes, encoding));

/** Returns a message if no encoding has this name, and otherwise null. */
export function encodingProblem(name: string): string | null {
  return isEncoding(name) ? null : 'is not the name of an encoding; write, for example, windows-1251 or shift_jis';
}

function attempt<Text>(bytes: Uint8Array, remedy: string, decode: () => Text): ParseResult<Text> {
  try {
    return { ok: true, value: decode() };
  } catch (error) {
    const isGzipped = bytes[0] === 0x1f && bytes[1] === 0x8b;
    return refused(isGzipped ? 'is compressed; unpack it with gunzip' : `cannot be read: ${messageOf(error)}${remedy}`);
  }
}
