import type { MetricType } from '../../plan/metrics.ts';
import type { Segment } from '../during-load.ts';
import { count, list, record, unreadable, type Unchecked } from '../encoding/unchecked.ts';
import { Distribution } from './distribution.ts';

/** A sum with nine decimals. Unlike a sum of floating-point numbers, it does not depend on the order of merging. */
export type Sum = readonly [whole: number, billionths: number];

const zero: Sum = [0, 0];

export function addSums(one: Sum, other: Sum): Sum {
  const billionths = one[1] + other[1];
  return billionths < 1e9 ? [one[0] + other[0], billionths] : [one[0] + other[0] + 1, billionths - 1e9];
}

export const totalOf = ([whole, billionths]: Sum): number => Number((whole + billionths / 1e9).toFixed(9));

/** The mean of equal values must be that value, although the sum is rounded. */
export const meanOf = (of: Pick<MetricValues, 'count' | 'sum' | 'min' | 'max'>): number =>
  Math.min(of.max, Math.max(of.min, totalOf(of.sum) / of.count));

type Latest = readonly [atMs: number, value: number];
type Failures = readonly [count: number, firstAtMs: number, firstReason: string];

/** Each field is omitted if it is empty. */
export interface EncodedMetric {
  readonly figures?: readonly [count: number, sum: Sum, min: number, max: number];
  readonly distribution?: ReturnType<Distribution['encode']>;
  readonly duringLoad?: Readonly<Record<string, Sum>>;
  readonly latest?: Latest;
  readonly failures?: Failures;
  readonly isOptional?: true;
}

/** What has been recorded for one metric. Merging is exact, and its order does not matter. */
export class MetricValues {
  count = 0;
  sum = zero;
  min = Infinity;
  max = -Infinity;
  /** Only for a time or a value. */
  distribution: Distribution | null = null;
  /** Only for a gauge. */
  latest: Latest | null = null;
  /** The attempts that gave no usable value. */
  failures: Failures | null = null;
  /** Whether this is a server timing that no threshold names, so that it may be left out. */
  isOptional = false;
  /** Only for a count: the sum of each segment of the load (see `HasTallies`). */
  #duringLoad: Map<number, Sum> | null = null;

  /** `value` must be within `planLimits.metricValue`. `atMs` is the run time. */
  record(type: MetricType, value: number, atMs = 0, segment: Segment = null): void {
    const whole = Math.floor(value);
    const amount: Sum = [whole, Math.round((value - whole) * 1e9)];
    this.#addFigures(1, amount, value, value);
    if (type === 'time' || type === 'value') (this.distribution ??= new Distribution()).record(value);
    else if (type === 'gauge') this.latest = [atMs, value];
    else if (type === 'count' && segment !== null) this.#addDuringLoad(segment, amount);
  }

  /** Counts an attempt without a value. Only the first one asks for its reason, because masking a text is slow. */
  fail(atMs: number, reason: () => string): void {
    const [before, ...first] = this.failures ?? [0, atMs, reason()];
    this.failures = [before + 1, ...first];
  }

  add(other: MetricValues): void {
    const { distribution, latest, failures } = other;
    this.#addFigures(other.count, other.sum, other.min, other.max);
    this.isOptional ||= other.isOptional;
    other.#duringLoad?.forEach((sum, segment) => this.#addDuringLoad(segment, sum));
    if (distribution !== null) (this.distribution ??= new Distribution()).add(distribution);
    if (latest !== null && (this.latest === null || isBefore(this.latest, latest))) this.latest = latest;
    if (failures === null) return;
    const [theirCount, ...theirs] = failures;
    const [ourCount, ...ours] = this.failures ?? [0, ...theirs];
    this.failures = [ourCount + theirCount, ...(isBefore(ours, theirs) ? ours : theirs)];
  }

  /** Returns the value at the nearest rank, within 1/512. Without a distribution, `q` must be 0 or 1. */
  quantile(q: number): number {
    return this.quantiles([q])[0]!;
  }

  quantiles(ascending: readonly number[]): readonly number[] {
    const ranks = ascending.map((q) => Math.max(1, Math.ceil(q * this.count)));
    const rounded = this.distribution?.at(ranks) ?? [];
    return ranks.map((rank, at) => {
      if (rank === 1) return this.min;
      return rank === this.count ? this.max : Math.min(this.max, Math.max(this.min, rounded[at]!));
    });
  }

  /** Returns the part of a count from the steps that began in a time window, by default during the whole load. */
  sumDuringLoad({ fromMs = 0, toMs = Infinity }: { readonly fromMs?: number; readonly toMs?: number } = {}): number {
    const inside = [...(this.#duringLoad ?? [])].filter(([second]) => second * 1e3 >= fromMs && second * 1e3 < toMs);
    return totalOf(inside.map(([, sum]) => sum).reduce(addSums, zero));
  }

  /** Equal values have equal JSON text. */
  encode(): EncodedMetric {
    const { distribution, latest, failures, isOptional } = this;
    return {
      ...(this.count > 0 && { figures: [this.count, this.sum, this.min, this.max] }),
      ...(distribution && { distribution: distribution.encode() }),
      ...(this.#duringLoad && { duringLoad: Object.fromEntries(this.#duringLoad) }),
      ...(latest && { latest }),
      ...(failures && { failures }),
      ...(isOptional && { isOptional }),
    };
  }

  /** Decodes what `encode` returned, and throws INTERNAL for anything else. */
  static decode(encoded: unknown, at: string): MetricValues {
    const fields: Unchecked<EncodedMetric> = record(encoded, at);
    const values = new MetricValues();
    if (fields.figures !== undefined) {
      const [times, sum, ...range] = list(fields.figures, at);
      values.#addFigures(count(times, at), pair(sum, at), ...pair(range, at));
    }
    if (fields.distribution !== undefined)
      values.distribution = Distribution.decode(fields.distribution, values.count, at);
    for (const [segment, sum] of Object.entries(record(fields.duringLoad ?? {}, at)))
      values.#addDuringLoad(count(Number(segment), at), pair(sum, at));
    if (fields.latest !== undefined) values.latest = pair(fields.latest, at);
    if (fields.failures !== undefined) {
      const [times, atMs, reason] = list(fields.failures, at);
      if (typeof reason !== 'string') throw unreadable(at, 'the reason for a missing value is not text');
      values.failures = [count(times, at), finite(atMs, at), reason];
    }
    values.isOptional = fields.isOptional === true;
    return values;
  }

  #addFigures(times: number, sum: Sum, min: number, max: number): void {
    this.count += times;
    this.sum = addSums(this.sum, sum);
    if (min < this.min) this.min = min;
    if (max > this.max) this.max = max;
  }

  #addDuringLoad(segment: number, sum: Sum): void {
    const sums = (this.#duringLoad ??= new Map<number, Sum>());
    sums.set(segment, addSums(sums.get(segment) ?? zero, sum));
  }
}

/** Equal times are ordered by their content, so that the order of merging does not matter. */
const isBefore = <Content>(one: readonly [number, Content], other: readonly [number, Content]): boolean =>
  one[0] === other[0] ? one[1] < other[1] : one[0] < other[0];

function finite(value: unknown, at: string): number {
  if (typeof value === 'number' && Number.isFinite(value)) return value;
  throw unreadable(at, `a number is ${String(value)}`);
}

function pair(value: unknown, at: string): readonly [number, number] {
  const [first, second] = list(value, at);
  return [finite(first, at), finite(second, at)];
}
