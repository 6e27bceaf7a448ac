import { TextDecoder } from 'node:util';

/**
 * The characters of the bytes 0x80 to 0x9f in Windows-1252. TextDecoder gets them wrong in Node.js 20, where it reads
 * Latin-1.
 */
const windows1252 = '€\u0081‚ƒ„…†‡ˆ‰Š‹Œ\u008dŽ\u008f\u0090‘’“”•–—˜™š›œ\u009džŸ';

/** Decoders by label. The cache is bounded: there are about 200 valid labels, and unknown labels are not stored. */
const decoders = new Map<string, TextDecoder>();

/**
 * Decodes text by the label of its encoding, such as "utf-8" or "iso-8859-1" (https://encoding.spec.whatwg.org). Omits
 * a byte-order mark, and replaces invalid bytes by U+FFFD. Returns null if the encoding is unknown.
 */
export function decodeText(bytes: Uint8Array, label: string): string | null {
  const key = label.trim().toLowerCase();
  let decoder = decoders.get(key);
  if (decoder === undefined) {
    try {
      decoder = new TextDecoder(key);
    } catch {
      return null;
    }
    decoders.set(key, decoder);
  }
  if (decoder.encoding !== 'windows-1252') return decoder.decode(bytes);
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
    .toString('latin1')
    .replace(/[\u0080-\u009f]/g, (character) => windows1252[character.charCodeAt(0) - 0x80]!);
}
