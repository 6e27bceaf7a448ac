import { getOrAdd } from '../../lib/collections.ts';
import { splitLimits, valueLimitOf } from '../plan/splits.ts';
import { count, list, record, unreadable } from './encoding/unchecked.ts';
import { type FieldType, sparseHistogram } from './field-types.ts';
import { SparseHistogram } from './histogram/sparse-histogram.ts';

// The target chooses the values, so a run keeps only those with the smallest ids. A value that is among the smallest of
// the whole run is also among those of each generator and each second, so a row that remains has all its requests.

/**
 * Compares a request with the previous one of its step on its generator, if that had another value and was recent. So
 * both are of the same step, region and time. `timed` counts the pairs in which neither failed with an answer.
 */
export const pairCounts = ['pairs', 'failedAlone', 'succeededAlone', 'timed', 'slower', 'quicker'] as const;
const rowCounts = ['requests', 'failed', ...pairCounts] as const;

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
/** By the name of the split. The requests without a value are in no row. */
export type StepSplits = Map<string, SplitRows>;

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
  timesUs: new SparseHistogram(),
  brokenUs: null,
});

/** Generators know different secrets, so the label that hides the most wins. */
export function saferLabel(one: string, other: string): string {
  const shownIn = (label: string): number => label.replaceAll('*', '').length;
  return one === other || (shownIn(one) - shownIn(other) || (one < other ? -1 : 1)) < 0 ? one : other;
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

/** Moves the values beyond the limit of each split to `otherValues`, so that all steps of a plan keep the same ones. */
export function limitSplits(scenarios: readonly { readonly steps: readonly { splits: StepSplits | null }[] }[]): void {
  const all = new Map<string, SplitRows[]>();
  let stepCount = 0;
  for (const { steps } of scenarios) {
    stepCount += steps.length;
    for (const { splits } of steps) splits?.forEach((rows, name) => getOrAdd(all, name, () => []).push(rows));
  }
  for (const [name, ofSteps] of all) {
    const ids = new Set<number>();
    for (const rows of ofSteps) for (const id of rows.keys()) ids.add(id);
    ids.delete(otherValues);
    const limit = valueLimitOf(name, stepCount);
    if (ids.size <= limit) continue;
    const firstLeftOut = Float64Array.from(ids).sort()[limit]!;
    for (const rows of ofSteps) {
      for (const [id, row] of rows) {
        if (id < firstLeftOut) continue;
        addRow(
          getOrAdd(rows, otherValues, () => createRow('')),
          row,
        );
        rows.delete(id);
      }
    }
  }
}

const encodeTimes = (us: SparseHistogram | null): readonly number[] | 0 => (us?.count ? us.encode() : 0);
const decodeTimes = (encoded: unknown, at: string): SparseHistogram | null =>
  encoded === 0 ? null : sparseHistogram.decode(encoded, at);

/** A row is stored as its id, its label, its two histograms and then its counts, without the zeros at their end. */
function encodeRow([id, row]: readonly [number, SplitRow]): readonly unknown[] {
  const counts = rowCounts.map((name) => row[name]);
  while (counts.at(-1) === 0) counts.pop();
  return [id, row.label, encodeTimes(row.timesUs), encodeTimes(row.brokenUs), ...counts];
}

function decodeRow(encoded: unknown, at: string): [number, SplitRow] {
  const fields = list(encoded, at);
  const [id, label, timesUs, brokenUs] = fields;
  if (typeof label !== 'string' || label.length > splitLimits.valueLength)
    throw unreadable(at, 'the value of a split is invalid');
  const row = createRow(label);
  rowCounts.forEach((name, position) => (row[name] = count(fields[4 + position] ?? 0, at)));
  const times = decodeTimes(timesUs, at);
  return [count(id, at), { ...row, ...(times && { timesUs: times }), brokenUs: decodeTimes(brokenUs, at) }];
}

export const stepSplits: FieldType<StepSplits> = {
  create: () => new Map(),
  add(into, from) {
    for (const [name, rows] of from)
      addRows(
        getOrAdd(into, name, (): SplitRows => new Map()),
        rows,
      );
    return into;
  },
  encode: (splits) =>
    Object.fromEntries(
      [...splits.keys()]
        .sort()
        .map((name) => [name, [...splits.get(name)!].sort(([one], [other]) => one - other).map(encodeRow)]),
    ),
  decode: (encoded, at) =>
    new Map(
      Object.entries(record(encoded, at)).map(([name, rows]) => [
        name,
        new Map(list(rows, at).map((row) => decodeRow(row, at))),
      ]),
    ),
};
