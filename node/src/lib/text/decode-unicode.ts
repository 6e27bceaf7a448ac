import { isUtf8 } from 'node:buffer';
import { TextDecoder } from 'node:util';

const remedy = 'save the file as UTF-8';
/** The byte-order marks of UTF-32. The little-endian mark begins with the mark of UTF-16, so check these first. */
const utf32Marks = [
  [0xff, 0xfe, 0, 0],
  [0, 0, 0xfe, 0xff],
];

/**
 * Decodes a text file in UTF-8 or UTF-16, with or without a byte-order mark, which stays in the text. Throws an error
 * that names the first line in another encoding: a legacy code page could only be guessed.
 */
export function decodeUnicode(bytes: Uint8Array): string {
  if (isUtf32(bytes)) throw new Error(`this is UTF-32 text; ${remedy}`);
  const utf16 = utf16Of(bytes);
  if (utf16 !== null) {
    try {
      return new TextDecoder(utf16, { fatal: true, ignoreBOM: true }).decode(bytes);
    } catch (error) {
      throw new Error(`it looks like UTF-16, but is damaged or incomplete; ${remedy}`, { cause: error });
    }
  }
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  if (!isUtf8(buffer)) {
    throw new Error(
      `${placeOfInvalidByte(buffer)}: this is not UTF-8 text, but perhaps a code page such as Windows-1252; ${remedy}`,
    );
  }
  return buffer.toString('utf8');
}

const pieceBytes = 1024 * 1024;

/**
 * Converts a text file that may be too long for a string to UTF-8 without a byte-order mark. A file in UTF-8 is not
 * copied. Without an encoding, it accepts what `decodeUnicode` does. Returns null if the file is not valid text.
 */
export function asUtf8(bytes: Buffer, encoding: string | null): Buffer | null {
  const decoder = new TextDecoder(encoding ?? utf16Of(bytes) ?? 'utf-8', { fatal: true });
  if (encoding === null && isUtf32(bytes)) return null;
  if (decoder.encoding === 'utf-8')
    return isUtf8(bytes) ? bytes.subarray(bytes.toString('utf8', 0, 3) === '\ufeff' ? 3 : 0) : null;
  const pieces: Buffer[] = [];
  try {
    for (let at = 0; at < bytes.length; at += pieceBytes)
      pieces.push(Buffer.from(decoder.decode(bytes.subarray(at, at + pieceBytes), { stream: true })));
    return Buffer.concat([...pieces, Buffer.from(decoder.decode())]);
  } catch {
    return null;
  }
}

const isUtf32 = (bytes: Uint8Array): boolean =>
  utf32Marks.some((mark) => mark.every((byte, index) => bytes[index] === byte));

/**
 * Detects UTF-16 by its byte-order mark, or by the zero byte in the first character, which is ASCII in every plan (YAML
 * 1.2, section 5.2).
 */
export function utf16Of([first, second]: Uint8Array): string | null {
  if (first === undefined || second === undefined) return null;
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0)) return 'utf-16le';
  return (first === 0xfe && second === 0xff) || (first === 0 && second !== 0) ? 'utf-16be' : null;
}

function placeOfInvalidByte(bytes: Buffer): string {
  let start = 0;
  for (let line = 1; ; line++) {
    const lineFeed = bytes.indexOf(0x0a, start);
    const text = bytes.subarray(start, lineFeed === -1 ? bytes.length : lineFeed);
    if (!isUtf8(text)) {
      // An invalid byte is decoded as U+FFFD, so the bytes differ from there on.
      const again = Buffer.from(text.toString('utf8'));
      const at = text.findIndex((byte, index) => byte !== again[index]);
      return `line ${line}, column ${text.toString('utf8', 0, at).length + 1}`;
    }
    start = lineFeed + 1;
  }
}
