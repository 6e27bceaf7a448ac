import { sumBy } from '../../lib/sum.ts';

/** Divides consecutive numbers between two groups. The lighter group gets one number in each stretch of `gap`. */
interface Split {
  readonly gap: number;
  /** How many places that number moves from one stretch to the next. */
  readonly drift: number;
  readonly light: Split | number;
  readonly heavy: Split | number;
}

/**
 * Deals the numbers 0, 1, 2 and so on to several hands by weight, so that every stretch of numbers has nearly the
 * planned mix. Any node can compute any part of it at once, without counting from 0.
 */
export class Deck {
  readonly #root: Split | number;
  /** For each hand, the splits that lead to it. */
  readonly #paths: { readonly split: Split; readonly isLight: boolean }[][];

  /**
   * In a fixed pattern such as ABAB, one of two nodes would get only A. If the deck `drifts`, the pattern slowly moves
   * back and forth, so that every n-th number has the planned mix too.
   */
  constructor(weights: readonly number[], drifts: boolean) {
    this.#paths = weights.map(() => []);
    const heaviestFirst = [...weights.keys()].sort((one, other) => weights[other]! - weights[one]!);
    const weightOf = (hands: readonly number[]): number => sumBy(hands, (hand) => weights[hand]!);
    const divide = (hands: readonly number[], depth: number): Split | number => {
      if (hands.length === 1) return hands[0]!;
      let cut = 1;
      while (weightOf(hands.slice(0, cut)) < weightOf(hands.slice(cut))) cut++;
      const [heavy, light] = [hands.slice(0, cut), hands.slice(cut)];
      const split = {
        gap: Math.min(2 ** 53, weightOf(hands) / weightOf(light)),
        drift: drifts ? driftByDepth[depth % driftByDepth.length]! : 0,
        light: divide(light, depth + 1),
        heavy: divide(heavy, depth + 1),
      };
      for (const hand of hands) this.#paths[hand]!.unshift({ split, isLight: light.includes(hand) });
      return split;
    };
    this.#root = divide(heaviestFirst, 0);
  }

  /** Returns the position of the weight whose hand gets this number. */
  handOf(number: number): number {
    let [node, rank] = [this.#root, number];
    while (typeof node !== 'number') {
      const before = lightBefore(node, rank);
      const isLight = lightAt(node, before) === rank;
      rank = isLight ? before : rank - before;
      node = isLight ? node.light : node.heavy;
    }
    return node;
  }

  /** Counts the numbers below `end` that a hand gets. */
  countBefore(hand: number, end: number): number {
    if (end === Infinity) return end;
    let count = end;
    for (const { split, isLight } of this.#paths[hand]!)
      count = isLight ? lightBefore(split, count) : count - lightBefore(split, count);
    return count;
  }

  /** Returns the number that a hand gets after `rank` others. */
  numberOf(hand: number, rank: number): number {
    return this.#paths[hand]!.reduceRight((at, { split, isLight }) => (isLight ? lightAt : heavyAt)(split, at), rank);
  }
}

/**
 * A search chose these figures below 1 so that each of up to twelve nodes soon reaches the usual mixes of
 * weights. All nodes of a run must use the same figures, so changing them needs a new version of the rules.
 */
const driftByDepth = [0.700_766_9, 0.711_479_1, 0.549_502_4, 0.380_873_1, 0.605_551_3, 0.829_156_2, 0.871_779_8];

/** Returns the number that the lighter group gets in a stretch. */
function lightAt({ gap, drift }: Split, stretch: number): number {
  const place = Math.abs(((0.5 + (stretch * drift) / gap) % 2) - 1);
  return Math.floor((stretch + place) * gap);
}

function lightBefore(split: Split, end: number): number {
  let count = Math.max(0, Math.floor(end / split.gap) - 1);
  while (lightAt(split, count) < end) count++;
  return count;
}

function heavyAt(split: Split, rank: number): number {
  // A tiny weight can put a number beyond the range in which adding 1 has an effect.
  if (rank > 2 ** 51) return rank;
  let number = Math.max(0, Math.floor(rank / (1 - 1 / split.gap)) - 3);
  while (number - lightBefore(split, number + 1) < rank) number++;
  return number;
}
