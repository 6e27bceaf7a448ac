import { Histogram, wholeOf } from './histogram.ts';
import { coarseBucketOf, coarseMiddleOf, emptyLogHistogram, type LogHistogram } from './log-histogram.ts';

/** How many numbers precede the buckets in the encoded form. */
const headLength = 5;
const lastBucket = coarseBucketOf(wholeOf(Infinity));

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
    if (!Array.isArray(encoded) || encoded.length < headLength || encoded.length % 2 === 0) return null;
    if (!encoded.every((each) => Number.isSafeInteger(each) && each >= 0)) return null;
    const numbers = encoded as readonly number[];
    const histogram = new SparseHistogram();
    let zeros = (histogram.count = numbers[0]!);
    histogram.unanswered = numbers[1]!;
    histogram.sum = numbers[2]!;
    const min = (histogram.min = wholeOf(numbers[3]!));
    const max = (histogram.max = wholeOf(numbers[4]!));
    let bucket = -1;
    for (let at = headLength; at < numbers.length; at += 2) {
      bucket += numbers[at]!;
      if (numbers[at] === 0 || numbers[at + 1] === 0 || bucket > lastBucket) return null;
      zeros -= numbers[at + 1]!;
    }
    histogram.#encoded = numbers;
    const first = zeros > 0 ? 0 : numbers[headLength]! - 1;
    const agrees = zeros >= 0 && first === coarseBucketOf(min) && Math.max(0, bucket) === coarseBucketOf(max);
    return agrees && min <= max && max <= histogram.sum && histogram.unanswered <= histogram.count ? histogram : null;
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
