/** The bits in the code of each byte (RFC 7541, appendix B). The code is canonical, so these lengths define it. */
const codeBits = Uint8Array.from([
  13, 23, 28, 28, 28, 28, 28, 28, 28, 24, 30, 28, 28, 30, 28, 28, 28, 28, 28, 28, 28, 28, 30, 28, 28, 28, 28, 28, 28,
  28, 28, 28, 6, 10, 10, 12, 13, 6, 8, 11, 10, 10, 8, 11, 8, 6, 6, 6, 5, 5, 5, 6, 6, 6, 6, 6, 6, 6, 7, 8, 15, 6, 12, 10,
  13, 6, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 8, 7, 8, 13, 19, 13, 14, 6, 15, 5, 6, 5, 6,
  5, 6, 6, 6, 5, 7, 7, 6, 6, 6, 5, 6, 7, 6, 5, 5, 6, 7, 7, 7, 7, 7, 15, 11, 14, 13, 28, 20, 22, 20, 20, 22, 22, 22, 23,
  22, 23, 23, 23, 23, 23, 24, 23, 24, 24, 22, 23, 24, 23, 23, 23, 23, 21, 22, 23, 22, 23, 23, 24, 22, 21, 20, 22, 22,
  23, 23, 21, 23, 22, 22, 24, 21, 22, 23, 23, 21, 21, 22, 21, 23, 22, 23, 23, 20, 22, 22, 22, 23, 22, 22, 23, 26, 26,
  20, 19, 22, 23, 22, 25, 26, 26, 26, 27, 27, 26, 24, 25, 19, 21, 26, 27, 27, 26, 27, 24, 21, 21, 26, 26, 28, 27, 27,
  27, 20, 24, 20, 21, 22, 21, 21, 23, 22, 22, 25, 25, 24, 24, 26, 23, 26, 27, 26, 26, 27, 27, 27, 27, 27, 28, 27, 27,
  27, 27, 27, 26,
]);
const maxCodeBits = 30;

const codes = new Int32Array(256);
/** Maps the next eight bits to a byte whose code is at most that long, and otherwise to 0. */
const shortCodes = new Uint8Array(256);
/** Maps the longer codes to their bytes. They all begin with a 1, so codes of different lengths cannot be equal. */
const longCodes = new Map<number, number>();

for (let bits = 1, code = 0; bits <= maxCodeBits; bits++, code *= 2) {
  for (let byte = codeBits.indexOf(bits); byte !== -1; byte = codeBits.indexOf(bits, byte + 1), code++) {
    codes[byte] = code;
    if (bits > 8) longCodes.set(code, byte);
    else shortCodes.fill(byte, code << (8 - bits), (code + 1) << (8 - bits));
  }
}

/** Returns how many bytes `encodeHuffman` writes. Each character of the text is one byte. */
export function huffmanLength(text: string): number {
  let bits = 0;
  for (let at = 0; at < text.length; at++) bits += codeBits[text.charCodeAt(at) & 255]!;
  return Math.ceil(bits / 8);
}

/** Writes the text at `start`, and returns where it ends. */
export function encodeHuffman(text: string, target: Buffer, start: number): number {
  let end = start;
  let partial = 0;
  let freeBits = 8;
  for (let at = 0; at < text.length; at++) {
    const byte = text.charCodeAt(at) & 255;
    const code = codes[byte]!;
    let bits = codeBits[byte]!;
    for (; bits >= freeBits; partial = 0, freeBits = 8) {
      bits -= freeBits;
      target[end++] = partial | (code >> bits);
    }
    freeBits -= bits;
    partial |= code << freeBits;
  }
  if (freeBits < 8) target[end++] = partial | ((1 << freeBits) - 1);
  return end;
}

const scratch = Buffer.allocUnsafe(4096);

/** Decodes bytes[start..end). Returns null if they have an invalid code or invalid padding. */
export function decodeHuffman(bytes: Buffer, start: number, end: number): string | null {
  // The shortest code has five bits, so the text is less than twice as long.
  const text = 2 * (end - start) <= scratch.length ? scratch : Buffer.allocUnsafe(2 * (end - start));
  const endBit = 8 * end;
  let length = 0;
  for (let bit = 8 * start; bit < endBit;) {
    const at = bit >> 3;
    let code = (((bytes[at]! << 8) | (at + 1 < end ? bytes[at + 1]! : 255)) >> (8 - (bit & 7))) & 255;
    let byte = shortCodes[code]!;
    if (byte === 0) {
      if (code === 255 && endBit - bit < 8) break;
      for (let next = bit + 8; !longCodes.has(code); next++) {
        if (next >= endBit || next - bit === maxCodeBits) return null;
        code = (code << 1) | ((bytes[next >> 3]! >> (7 - (next & 7))) & 1);
      }
      byte = longCodes.get(code)!;
    }
    bit += codeBits[byte]!;
    if (bit > endBit) return null;
    text[length++] = byte;
  }
  return text.toString('latin1', 0, length);
}
