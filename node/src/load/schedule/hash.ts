/** Hashes two numbers to 32 bits with the finalizer of MurmurHash3. Neighbouring numbers get unrelated hashes. */
export function hash(seed: number, index: number): number {
  let mixed = mix32(seed >>> 0);
  mixed = mix32(mixed ^ (index >>> 0));
  return mix32(mixed ^ Math.floor(index / 2 ** 32)) >>> 0;
}

function mix32(bits: number): number {
  let mixed = bits + 0x9e3779b9;
  mixed = Math.imul(mixed ^ (mixed >>> 16), 0x85ebca6b);
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35);
  return mixed ^ (mixed >>> 16);
}
