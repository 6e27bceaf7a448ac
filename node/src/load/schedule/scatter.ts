import { sum } from '../../lib/sum.ts';
import { hash } from './hash.ts';

// All nodes must get the same numbers, so this file uses only arithmetic that every processor rounds alike. A change of
// its results needs a new log format, and takes away the bursts that baselines have met (ADR 160).

/** Consecutive items that fall at random into one stretch of a line. Each item is of one kind, such as a scenario. */
export interface Stretch {
  /** For each kind, how many items lie before the stretch, and how many within it. */
  readonly before: readonly number[];
  readonly counts: readonly number[];
  readonly from: number;
  readonly width: number;
}

/** A stretch or one of its halves, with the items from `first` up to, but not including, `end`. */
interface Part extends Stretch {
  readonly seed: number;
  readonly first: number;
  readonly end: number;
  halves: readonly [Part, Part] | null;
}

/** Sorting this many items costs about as much as halving them once more. */
const sortedAtOnce = 32;
/** The low bits of a draw hold the kind of its item. A plan has at most 100 scenarios. */
const kindBits = 0x7f;

/**
 * Gives each item an independent random place within its stretch, and numbers the items in the order of their places.
 * A coin for each item decides on a half of the stretch, then on a half of that half, and so on. So any node finds any
 * item without drawing those before it, and neighbouring items cost little.
 */
export class Scatter {
  readonly #seed: number;
  readonly #stretchOf: (item: number) => Stretch;
  /** The parts that contain the latest item, the smallest last, and the sorted draws of the smallest. */
  readonly #path: Part[] = [];
  readonly #draws = new Uint32Array(sortedAtOnce);

  constructor(seed: number, stretchOf: (item: number) => Stretch) {
    this.#seed = seed;
    this.#stretchOf = stretchOf;
  }

  placeOf(item: number): number {
    const { first, from, width } = this.#find(item);
    return from + (this.#draws[item - first]! / 2 ** 32) * width;
  }

  kindOf(item: number): number {
    return this.#draws[item - this.#find(item).first]! & kindBits;
  }

  /** Counts the items of a kind whose number is below `end`. */
  countBefore(kind: number, end: number): number {
    const { first, before } = this.#find(end);
    let count = before[kind]!;
    for (let at = 0; at < end - first; at++) if ((this.#draws[at]! & kindBits) === kind) count++;
    return count;
  }

  #find(item: number): Part {
    const path = this.#path;
    let part = path.at(-1);
    if (part !== undefined && contains(part, item)) return part;
    for (; part !== undefined && !contains(part, item); part = path.at(-1)) path.pop()!.halves = null;
    if (part === undefined) {
      const stretch = this.#stretchOf(item);
      path.push((part = partOf(stretch, hash(this.#seed, sum(stretch.before)))));
    }
    while (part.end - part.first > sortedAtOnce) {
      const halves: readonly [Part, Part] = (part.halves ??= halvesOf(part));
      path.push((part = halves[item < halves[0].end ? 0 : 1]));
    }
    this.#draw(part);
    return part;
  }

  /** An insertion sort, which needs no call and no memory. */
  #draw({ counts, seed }: Part): void {
    const draws = this.#draws;
    for (let kind = 0, drawn = 0; kind < counts.length; kind++) {
      for (let left = counts[kind]!; left > 0; left--, drawn++) {
        const draw = ((hash(seed, drawn) & ~kindBits) | kind) >>> 0;
        let at = drawn;
        for (; at > 0 && draws[at - 1]! > draw; at--) draws[at] = draws[at - 1]!;
        draws[at] = draw;
      }
    }
  }
}

const contains = ({ first, end }: Part, item: number): boolean => first <= item && item < end;

function partOf({ before, counts, from, width }: Stretch, seed: number): Part {
  const first = sum(before);
  return { before, counts, from, width, seed, first, end: first + sum(counts), halves: null };
}

function halvesOf({ before, counts, from, width: whole, seed }: Part): readonly [Part, Part] {
  const width = whole / 2;
  const early = counts.map((count, kind) => headsIn(count, hash(seed, 2 + kind)));
  const late = counts.map((count, kind) => count - early[kind]!);
  const middle = before.map((count, kind) => count + early[kind]!);
  return [
    partOf({ before, counts: early, from, width }, hash(seed, 0)),
    partOf({ before: middle, counts: late, from: from + width, width }, hash(seed, 1)),
  ];
}

/** Each bit of a hash is one toss of a coin. */
function headsIn(tosses: number, seed: number): number {
  let heads = 0;
  for (let done = 0; done < tosses; done += 32)
    for (let bits = hash(seed, done) << Math.max(0, done + 32 - tosses); bits !== 0; bits &= bits - 1) heads++;
  return heads;
}

/**
 * A block has exactly its planned items, which damps bursts that last a good part of it. With this many, a queue at 90 %
 * use notices no difference, and finding the first item of a block still takes well under a millisecond.
 */
const blockSize = 2 ** 16;

/** Returns the items that are scattered together with this one. A block ends at `total`, so that total stays exact. */
export function blockAround(item: number, total: number): readonly [first: number, end: number] {
  const first = item - ((item < total ? item : item - total) % blockSize);
  return [first, Math.min(first + blockSize, item < total ? total : Infinity)];
}
