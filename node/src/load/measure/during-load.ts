import type { ErrorCategory } from '../plan/statuses.ts';
import { count, record, unreadable } from './encoding/unchecked.ts';

/** `begun` and `ended` count requests or iterations. `failed` also counts the steps that could not be built. */
export type Progress = 'begun' | 'ended' | 'succeeded' | 'failed';

/**
 * A numeric key is a status code. A scenario counts the passes through a group with the group's position as a suffix,
 * as in `begun0`. `cutShort` counts the streams and feeds that were still alive at the end of the run.
 */
export type TallyKey = Progress | `${Progress}${number}` | 'events' | 'cutShort' | ErrorCategory | number;

export type Tally = Map<TallyKey, number>;

/** The counts of one segment. Nearly every request and iteration adds to the three fields, which cost less than a map. */
class SegmentCounts {
  begun = 0;
  ended = 0;
  succeeded = 0;
  readonly others: Tally = new Map();

  add(key: TallyKey, amount: number): void {
    if (key === 'begun') this.begun += amount;
    else if (key === 'ended') this.ended += amount;
    else if (key === 'succeeded') this.succeeded += amount;
    else this.others.set(key, (this.others.get(key) ?? 0) + amount);
  }

  *[Symbol.iterator](): Generator<readonly [TallyKey, number]> {
    for (const key of ['begun', 'ended', 'succeeded'] as const) if (this[key] > 0) yield [key, this[key]];
    yield* this.others;
  }
}

/** A step or a scenario, with the counts from which rates are computed. */
export interface HasTallies {
  /**
   * Counts the requests or iterations that began while the load was on, no matter when they ended. The `from` and `to`
   * of rate thresholds divide a run into segments, and the key is the first second of the segment in which they began.
   * Undefined if the run does not measure them (`CountingRules.hasLoadRates`).
   */
  duringLoad?: Map<number, SegmentCounts> | undefined;
}

export interface EncodedTallies {
  readonly duringLoad?: Readonly<Record<string, Readonly<Record<string, number>>>>;
}

/** The first second of a segment, or null for the time after the load. */
export type Segment = number | null;

/** Counts a request or an iteration that began in this segment. Does nothing if it began after the load. */
export function tally(into: HasTallies, segment: Segment, key: TallyKey, amount = 1): void {
  if (segment === null) return;
  const segments = (into.duringLoad ??= new Map<number, SegmentCounts>());
  let counts = segments.get(segment);
  if (counts === undefined) segments.set(segment, (counts = new SegmentCounts()));
  counts.add(key, amount);
}

export function addTallies(into: HasTallies, { duringLoad }: HasTallies): void {
  if (duringLoad === undefined) return;
  into.duringLoad ??= new Map();
  for (const [segment, counts] of duringLoad) for (const [key, amount] of counts) tally(into, segment, key, amount);
}

/** Adds up the tallies of a time window, by default of the whole load. */
export function talliedIn(
  { duringLoad }: HasTallies,
  { fromMs = 0, toMs = Infinity }: { readonly fromMs?: number; readonly toMs?: number } = {},
): Tally {
  const sum: Tally = new Map();
  for (const [segment, counts] of duringLoad ?? []) {
    if (segment * 1_000 < fromMs || segment * 1_000 >= toMs) continue;
    for (const [key, amount] of counts) sum.set(key, (sum.get(key) ?? 0) + amount);
  }
  return sum;
}

/** Equal tallies have equal JSON text. */
export function encodeTallies({ duringLoad }: HasTallies): EncodedTallies {
  if (duringLoad === undefined) return {};
  const inOrder = (counts: SegmentCounts): Record<string, number> =>
    Object.fromEntries([...counts].sort(([one], [other]) => (String(one) < String(other) ? -1 : 1)));
  return { duringLoad: Object.fromEntries([...duringLoad].map(([segment, counts]) => [segment, inOrder(counts)])) };
}

/** Decodes the field that `encodeTallies` returned, and throws INTERNAL for anything else. */
export function decodeTallies(encoded: unknown, at: string): HasTallies['duringLoad'] {
  if (encoded === undefined) return undefined;
  const decoded: HasTallies = { duringLoad: new Map() };
  for (const [segment, counts] of Object.entries(record(encoded, at))) {
    for (const [name, amount] of Object.entries(record(counts, at))) {
      if (!/^\w{1,32}$/.test(name)) throw unreadable(at, 'the name of a count is invalid');
      const key = /^\d+$/.test(name) ? Number(name) : (name as TallyKey);
      tally(decoded, count(Number(segment), at), key, count(amount, at));
    }
  }
  return decoded.duringLoad;
}
