import { SparseHistogram } from './histogram/sparse-histogram.ts';

/**
 * Compares a request with the previous one of its step on its generator, if that had another value and was recent. So
 * both are of the same step, region and time. `timed` counts the pairs in which neither failed with an answer.
 */
export const pairCounts = ['pairs', 'failedAlone', 'succeededAlone', 'timed', 'slower', 'quicker'] as const;
/**
 * `hits` counts the requests that a cache has answered, which are in no pair. The other two count the `slower` and
 * `failedAlone` pairs that repeat the previous such pair's user, against another user.
 */
export const rowCounts = ['requests', 'failed', ...pairCounts, 'slowerAgain', 'failedAgain', 'hits'] as const;

/** A request is slower than another if it takes this many times as long, and this much longer. */
const slower = { factor: 1.5, ms: 5 };
export const isSlower = (ms: number, otherMs: number): boolean =>
  ms >= otherMs * slower.factor && ms >= otherMs + slower.ms;

/** The requests of one step with one value. */
export interface SplitRow extends Record<(typeof rowCounts)[number], number> {
  /** The value without its secrets. Empty in the row of `otherValues`. */
  label: string;
  /** Response times, and the waits of the requests that got no response. */
  readonly timesUs: SparseHistogram;
  /** The waits of the requests whose connection broke. */
  brokenUs: SparseHistogram | null;
}

/** The id of the row for all values that are not kept. Any other id is a hash of the value before it was masked. */
export const otherValues = 0;
export type SplitRows = Map<number, SplitRow>;

export const createRow = (label: string): SplitRow => ({
  label,
  requests: 0,
  failed: 0,
  pairs: 0,
  failedAlone: 0,
  succeededAlone: 0,
  timed: 0,
  slower: 0,
  quicker: 0,
  slowerAgain: 0,
  failedAgain: 0,
  hits: 0,
  timesUs: new SparseHistogram(),
  brokenUs: null,
});

/** Generators know different secrets, so the label that hides the most wins. */
export function saferLabel(one: string, other: string): string {
  if (one === other) return one;
  const shownIn = (label: string): number => label.replaceAll('*', '').length;
  return (shownIn(one) - shownIn(other) || (one < other ? -1 : 1)) < 0 ? one : other;
}

export function addRow(into: SplitRow, from: SplitRow): void {
  for (const name of rowCounts) into[name] += from[name];
  into.label = saferLabel(into.label, from.label);
  into.timesUs.add(from.timesUs);
  if (from.brokenUs !== null) (into.brokenUs ??= new SparseHistogram()).add(from.brokenUs);
}

export function addRows(into: SplitRows, from: ReadonlyMap<number, SplitRow>): SplitRows {
  for (const [id, row] of from) {
    let sum = into.get(id);
    if (sum === undefined) into.set(id, (sum = createRow(row.label)));
    addRow(sum, row);
  }
  return into;
}
