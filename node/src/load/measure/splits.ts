import { getOrAdd } from '../../lib/collections.ts';
import { valueLimitOf } from '../plan/splits.ts';
import { record } from './encoding/unchecked.ts';
import type { FieldType } from './field-types.ts';
import { checkedRows, mergeRows, type PackedRows, packRows, unpackRows } from './packed-rows.ts';
import { addRow, createRow, otherValues, type SplitRows } from './split-rows.ts';

// The target chooses the values, so a run keeps only those with the smallest ids. A value that is among the smallest of
// the whole run is also among those of each generator and each second, so a row that remains has all its requests.

const unpacked = new WeakMap<PackedRows, SplitRows>();

/** The rows of one step, by the name of their split. The requests without a value are in no row. */
export class StepSplits {
  /** A generator counts in these, and everything else merges the `packed` ones. A step never has both. */
  readonly recorded = new Map<string, SplitRows>();
  readonly packed = new Map<string, PackedRows>();

  has(name: string): boolean {
    return this.packed.has(name) || this.recorded.has(name);
  }

  /** The caller must not change the rows. */
  get(name: string): SplitRows | undefined {
    const packed = this.packed.get(name);
    return packed ? getOrAdd(unpacked, packed, () => unpackRows(packed)) : this.recorded.get(name);
  }

  entries(): readonly (readonly [string, PackedRows])[] {
    return [...this.packed, ...[...this.recorded].map(([name, rows]) => [name, packRows(rows)] as const)];
  }
}

/** Moves the values beyond the limit of each split to `otherValues`, so that all steps of a plan keep the same ones. */
export function limitSplits(scenarios: readonly { readonly steps: readonly { splits: StepSplits | null }[] }[]): void {
  const steps = scenarios.flatMap((each) => each.steps);
  const all = new Map<string, Set<number>>();
  for (const { splits } of steps) {
    for (const [name, [ids]] of splits?.packed ?? []) {
      const known = getOrAdd(all, name, () => new Set());
      for (const id of ids) if (id !== otherValues) known.add(id);
    }
  }
  for (const [name, ids] of all) {
    const firstLeftOut = Float64Array.from(ids).sort()[valueLimitOf(name, steps.length)] ?? Infinity;
    for (const { splits } of steps) {
      const packed = splits?.packed.get(name);
      if (packed && packed[0].at(-1)! >= firstLeftOut) splits!.packed.set(name, below(firstLeftOut, packed));
    }
  }
}

function below(firstLeftOut: number, packed: PackedRows): PackedRows {
  const rows = unpackRows(packed);
  const others = getOrAdd(rows, otherValues, () => createRow(''));
  for (const [id, row] of rows) if (id >= firstLeftOut && rows.delete(id)) addRow(others, row);
  return packRows(rows);
}

export const stepSplits: FieldType<StepSplits> = {
  create: () => new StepSplits(),
  add(into, from) {
    for (const [name, rows] of from.entries()) {
      const known = into.packed.get(name);
      into.packed.set(name, known ? mergeRows(known, rows) : rows);
    }
    return into;
  },
  encode: (splits) => Object.fromEntries(splits.entries().toSorted(([one], [other]) => (one < other ? -1 : 1))),
  decode(encoded, at) {
    const splits = new StepSplits();
    for (const [name, rows] of Object.entries(record(encoded, at))) splits.packed.set(name, checkedRows(rows, at));
    return splits;
  },
};
