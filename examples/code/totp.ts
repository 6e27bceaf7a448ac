import { createHmac } from 'node:crypto';

/** Returns the six digits that an authenticator app shows now (RFC 6238). `seed` is in base32, as in its QR code. */
export function oneTimeCode({ seed }: { seed: string }): string {
  const counter = Buffer.alloc(8);
  counter.writeBigUInt64BE(BigInt(Date.now()) / 30_000n);
  const digest = createHmac('sha1', fromBase32(seed)).update(counter).digest();
  const number = digest.readUInt32BE(digest.readUInt8(19) & 0xf) & 0x7fff_ffff;
  return String(number % 1_000_000).padStart(6, '0');
}

function fromBase32(text: string): Buffer {
  const digits = text.toUpperCase().replace(/[\s=]/g, '');
  if (!/^[A-Z2-7]+$/.test(digits)) throw new Error('the seed is not in base32');
  const bits = digits.replace(/./g, (digit) =>
    'ABCDEFGHIJKLMNOPQRSTUVWXYZ234567'.indexOf(digit).toString(2).padStart(5, '0'),
  );
  return Buffer.from((bits.match(/.{8}/g) ?? []).map((byte) => Number.parseInt(byte, 2)));
}
