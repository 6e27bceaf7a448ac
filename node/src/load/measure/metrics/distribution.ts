import { encodeHistogram } from '../encoding/encode-histogram.ts';
import { histogram, list, unreadable } from '../encoding/unchecked.ts';
import { bucketOf, Histogram, lowestOf } from '../histogram/histogram.ts';

/** Numbers that are closer to 0 count as 0. */
const minMagnitude = 1e-9;
const octavesPerBand = 8;
/** Band 1 has `minMagnitude`, and this band begins at 1. */
const bandOfOne = 5;
const maxBand = 12;

/** Returns what 1 stands for in the histogram of a band. The numbers of a band begin at 256 of these units. */
const unitOf = (band: number): number => Math.sign(band) * 2 ** ((Math.abs(band) - bandOfOne - 1) * octavesPerBand);

/**
 * Gives numbers of any sign and size the accuracy of a `Histogram`, which takes only whole numbers of a limited range.
 * Each band of magnitudes has its own histogram, and negative numbers have negative bands. Numbers are rounded to the
 * nearest edge of a bucket, so whole numbers up to 512 stay exact.
 */
export class Distribution {
  readonly #bands = new Map<number, Histogram>();

  record(value: number): void {
    if (Math.abs(value) < minMagnitude) return this.#band(0).record(0);
    const octave = Math.floor(Math.log2(Math.abs(value))) + bandOfOne * octavesPerBand;
    const band = Math.sign(value) * Math.floor(octave / octavesPerBand);
    const width = 1 << (octave % octavesPerBand);
    this.#band(band).record(Math.round(value / unitOf(band) / width) * width);
  }

  add(other: Distribution): void {
    for (const [band, units] of other.#bands) this.#band(band).add(units);
  }

  /** Returns the numbers at these ascending ranks, which count from 1. */
  at(ranks: readonly number[]): readonly number[] {
    let below = 0;
    return this.#inOrder().flatMap(([band, units]) => {
      const inside = ranks.map((rank) => (rank - below - 0.5) / units.count).filter((q) => q > 0 && q < 1);
      below += units.count;
      if (inside.length === 0) return [];
      const middles = band < 0 ? inside.map((q) => units.quantile(1 - q)) : units.quantiles(inside);
      return middles.map((middle) => lowestOf(bucketOf(Math.floor(middle))) * unitOf(band));
    });
  }

  /** Visits the rounded numbers in no particular order. */
  forEach(visit: (value: number, count: number) => void): void {
    for (const [band, units] of this.#bands) {
      const unit = unitOf(band);
      units.forEachBucket((bucket, count) => visit(lowestOf(bucket) * unit, count));
    }
  }

  encode(): readonly (readonly [band: number, units: string])[] {
    return this.#inOrder().map(([band, units]) => [band, encodeHistogram(units)]);
  }

  /** Decodes what `encode` returned for `total` numbers, and throws INTERNAL for anything else. */
  static decode(encoded: unknown, total: number, at: string): Distribution {
    const decoded = new Distribution();
    let rest = total;
    for (const [band, text] of list(encoded, at).map((each) => list(each, at))) {
      if (!Number.isInteger(band) || Math.abs(Number(band)) > maxBand) throw unreadable(at, 'a band is invalid');
      const units = histogram(text, at);
      if (decoded.#bands.has(Number(band))) throw unreadable(at, 'a band is repeated');
      decoded.#bands.set(Number(band), units);
      rest -= units.count;
    }
    if (rest !== 0) throw unreadable(at, 'the count of a metric and its histograms disagree');
    return decoded;
  }

  #inOrder(): readonly (readonly [number, Histogram])[] {
    return [...this.#bands].sort(([one], [other]) => one - other);
  }

  #band(band: number): Histogram {
    let units = this.#bands.get(band);
    if (units === undefined) this.#bands.set(band, (units = new Histogram()));
    return units;
  }
}
