/**
 * Returns the index of the scenario that an arrival runs, chosen by weight. It depends only on the seed and the number
 * of the arrival, so it is the same on every node and after every redistribution.
 */
export function chooseScenario(
  plan: { readonly scenarios: readonly { readonly weight: number }[] },
  seed: number,
  arrival: number,
): number {
  const { scenarios } = plan;
  if (scenarios.length === 1) return 0;
  let total = 0;
  for (const { weight } of scenarios) total += weight;
  let rest = (hash(seed, arrival) / 2 ** 32) * total;
  for (let position = 0; position < scenarios.length; position++) {
    rest -= scenarios[position]!.weight;
    if (rest < 0) return position;
  }
  // Rounding errors can leave a small remainder. It goes to the last scenario with a weight.
  return scenarios.findLastIndex(({ weight }) => weight > 0);
}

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
