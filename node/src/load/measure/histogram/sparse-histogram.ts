import { Histogram, wholeOf } from './histogram.ts';
import { coarseBucketOf, coarseMiddleOf, emptyLogHistogram, type LogHistogram } from './log-histogram.ts';

/** How many numbers precede the buckets in the encoded form. */
const headLength = 5;
const lastBucket = coarseBucketOf(wholeOf(Infinity));
const farAway = 1_000_000;

/**
 * A histogram of microseconds with the wide buckets of `LogHistogram`. Every step has one for each phase, so it must be
 * cheap: it stores only the buckets in use. Zeros, the most common value of most phases, take no bucket.
 */
export class SparseHistogram {
  count = 0;
  /** How many of the values are lower bounds, because the request was abandoned. */
  unanswered = 0;
  sum = 0;
  min = Infinity;
  max = 0;
  /** The counts by bucket. Values of 0 are not stored here. */
  #buckets: Map<number, number> | null = null;
  /** A decoded histogram leaves its buckets in their encoded form, because most are only added to another one. */
  #encoded: readonly number[] | null = null;

  record(us: number): void {
    const whole = wholeOf(us);
    this.count++;
    if (whole < this.min) this.min = whole;
    if (whole === 0) return;
    if (whole > this.max) this.max = whole;
    this.sum += whole;
    this.#increase(coarseBucketOf(whole), 1);
  }

  add(other: SparseHistogram): void {
    this.count += other.count;
    this.unanswered += other.unanswered;
    this.sum += other.sum;
    this.min = Math.min(this.min, other.min);
    this.max = Math.max(this.max, other.max);
    other.#buckets?.forEach((count, bucket) => this.#increase(bucket, count));
    if (other.#encoded !== null) this.#addEncoded(other.#encoded);
  }

  toLogHistogram(): LogHistogram {
    if (this.count === 0) return emptyLogHistogram;
    this.#expand();
    const { sum, min, max } = this;
    const first = coarseBucketOf(min);
    const counts = new Array<number>(coarseBucketOf(max) - first + 1).fill(0);
    counts[0] = this.count;
    this.#buckets?.forEach((count, bucket) => {
      counts[0]! -= count;
      counts[bucket - first]! += count;
    });
    return { first, counts, sum, min, max };
  }

  /** Returns a histogram with the middles of the buckets, and with the exact sum, minimum and maximum. */
  toHistogram(): Histogram {
    const histogram = new Histogram();
    const { first, counts, sum, min, max } = this.toLogHistogram();
    if (this.count > 0) histogram.record(min);
    if (this.count > 1) histogram.record(max);
    counts.forEach((count, at) => {
      const rest = count - Number(at === 0) - Number(at === counts.length - 1);
      const middle = first + at === 0 ? 0 : coarseMiddleOf(first + at);
      if (rest > 0) histogram.record(Math.min(max, Math.max(min, middle)), rest);
    });
    histogram.sum = sum;
    return histogram;
  }

  /**
   * Returns count, unanswered, sum, min and max, followed by two numbers per bucket: its distance from the previous
   * bucket, and its count.
   */
  encode(): readonly number[] {
    this.#expand();
    const encoded = [this.count, this.unanswered, this.sum, this.min, this.max];
    let previous = -1;
    for (const bucket of Uint16Array.from(this.#buckets?.keys() ?? []).sort()) {
      encoded.push(bucket - previous, this.#buckets!.get(bucket)!);
      previous = bucket;
    }
    return encoded;
  }

  /** Returns the values of a `LogHistogram`, whose extremes must lie in its first and its last bucket. */
  static of({ first, counts, sum, min, max }: LogHistogram): SparseHistogram {
    const histogram = new SparseHistogram();
    if (counts.length === 0) return histogram;
    counts.forEach((count, at) => count > 0 && histogram.#increase(first + at, count));
    const within = (us: number, bucket: number): number =>
      coarseBucketOf(wholeOf(us)) === bucket ? wholeOf(us) : wholeOf(coarseMiddleOf(bucket));
    const extremes = { min: within(min, first), max: within(max, first + counts.length - 1) };
    return Object.assign(histogram, { count: counts.reduce((all, count) => all + count), sum, ...extremes });
  }

  /** Decodes a non-empty histogram from the result of `encode`. Returns null for any other input. */
  static decode(encoded: unknown): SparseHistogram | null {
    if (!Array.isArray(encoded) || !encoded.every((each) => Number.isSafeInteger(each) && each >= 0)) return null;
    const numbers = encoded as readonly number[];
    if (!isEncoded(numbers, 0, numbers.length)) return null;
    const histogram = new SparseHistogram();
    histogram.count = numbers[0]!;
    histogram.unanswered = numbers[1]!;
    histogram.sum = numbers[2]!;
    histogram.min = wholeOf(numbers[3]!);
    histogram.max = wholeOf(numbers[4]!);
    histogram.#encoded = numbers;
    return histogram;
  }

  #expand(): void {
    if (this.#encoded !== null) this.#addEncoded(this.#encoded);
    this.#encoded = null;
  }

  #addEncoded(numbers: readonly number[]): void {
    for (let at = headLength, bucket = -1; at < numbers.length; at += 2)
      this.#increase((bucket += numbers[at]!), numbers[at + 1]!);
  }

  #increase(bucket: number, count: number): void {
    const buckets = (this.#buckets ??= new Map<number, number>());
    buckets.set(bucket, (buckets.get(bucket) ?? 0) + count);
  }
}

/** Returns whether the whole numbers from `from` up to `to` are a result of `encode`. */
export function isEncoded(numbers: readonly number[], from: number, to: number): boolean {
  if (to - from < headLength || (to - from) % 2 === 0 || to > numbers.length) return false;
  const [min, max] = [wholeOf(numbers[from + 3]!), wholeOf(numbers[from + 4]!)];
  let zeros = numbers[from]!;
  let bucket = -1;
  for (let at = from + headLength; at < to; at += 2) {
    bucket += numbers[at]!;
    if (numbers[at] === 0 || numbers[at + 1] === 0 || bucket > lastBucket) return false;
    zeros -= numbers[at + 1]!;
  }
  const first = zeros > 0 || to - from === headLength ? 0 : numbers[from + headLength]! - 1;
  const agrees = zeros >= 0 && first === coarseBucketOf(min) && Math.max(0, bucket) === coarseBucketOf(max);
  return (
    agrees && numbers[from]! > 0 && min <= max && max <= numbers[from + 2]! && numbers[from + 1]! <= numbers[from]!
  );
}

/** Appends the sum of two encoded histograms, which each lie in a longer list, without creating an object. */
export function appendSum(
  into: number[],
  one: readonly number[],
  [oneFrom, oneTo]: readonly [number, number],
  other: readonly number[],
  [otherFrom, otherTo]: readonly [number, number],
): void {
  for (let at = 0; at < 3; at++) into.push(one[oneFrom + at]! + other[otherFrom + at]!);
  into.push(Math.min(one[oneFrom + 3]!, other[otherFrom + 3]!), Math.max(one[oneFrom + 4]!, other[otherFrom + 4]!));
  let oneAt = oneFrom + headLength;
  let otherAt = otherFrom + headLength;
  // The distances of the next buckets from the last one that was appended.
  let oneGap = oneAt < oneTo ? one[oneAt]! : farAway;
  let otherGap = otherAt < otherTo ? other[otherAt]! : farAway;
  while (oneAt < oneTo || otherAt < otherTo) {
    const gap = Math.min(oneGap, otherGap);
    into.push(gap, (oneGap === gap ? one[oneAt + 1]! : 0) + (otherGap === gap ? other[otherAt + 1]! : 0));
    if ((oneGap -= gap) === 0) oneGap = (oneAt += 2) < oneTo ? one[oneAt]! : farAway;
    if ((otherGap -= gap) === 0) otherGap = (otherAt += 2) < otherTo ? other[otherAt]! : farAway;
  }
}
