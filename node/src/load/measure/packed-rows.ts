import { splitLimits } from '../plan/splits.ts';
import { list, unreadable } from './encoding/unchecked.ts';
import { appendSum, isEncoded, SparseHistogram } from './histogram/sparse-histogram.ts';
import { createRow, rowCounts, saferLabel, type SplitRow, type SplitRows } from './split-rows.ts';

/**
 * The rows of one step and split as plain JSON that never changes, by ascending id. A leader merges thousands of rows for
 * each node and second, which as objects would cost more than all other measurements. `numbers` has each row's counts, and
 * then its two histograms, each after its length.
 */
export type PackedRows = readonly [ids: readonly number[], labels: readonly string[], numbers: readonly number[]];

export function packRows(rows: SplitRows): PackedRows {
  const ids = [...rows.keys()].sort((one, other) => one - other);
  const numbers: number[] = [];
  for (const row of ids.map((id) => rows.get(id)!)) {
    for (const name of rowCounts) numbers.push(row[name]);
    for (const us of [row.timesUs, row.brokenUs]) {
      const encoded = us?.count ? us.encode() : [];
      numbers.push(encoded.length, ...encoded);
    }
  }
  return [ids, ids.map((id) => rows.get(id)!.label), numbers];
}

export function unpackRows([ids, labels, numbers]: PackedRows): SplitRows {
  let at = 0;
  const takeTimes = (): SparseHistogram | null =>
    SparseHistogram.decode(numbers.slice(at + 1, (at += 1 + numbers[at]!)));
  return new Map(
    ids.map((id, position): [number, SplitRow] => {
      const row = createRow(labels[position]!);
      for (const name of rowCounts) row[name] = numbers[at++]!;
      return [id, { ...row, timesUs: takeTimes() ?? row.timesUs, brokenUs: takeTimes() }];
    }),
  );
}

/** Checks rows that come from the network. Throws INTERNAL, with the position `place`. */
export function checkedRows(encoded: unknown, place: string): PackedRows {
  const [ids = [], labels = [], numbers = []] = list(encoded, place).map((each) => list(each, place));
  const packed = [ids, labels, numbers] as PackedRows;
  let isValid =
    labels.length === ids.length &&
    labels.every((label) => typeof label === 'string' && label.length <= splitLimits.valueLength) &&
    [ids, numbers].every((all) => all.every(isWhole));
  let at = 0;
  for (let row = 0; isValid && row < ids.length; row++) {
    isValid = row === 0 || packed[0][row - 1]! < packed[0][row]!;
    at += rowCounts.length;
    for (let times = 0; isValid && times < 2; times++) {
      const length = packed[2][at++]!;
      isValid = length === 0 || isEncoded(packed[2], at, (at += length));
    }
  }
  if (!isValid || at !== numbers.length) throw unreadable(place, 'the rows of a split are invalid');
  return packed;
}

const isWhole = (value: unknown): boolean => Number.isSafeInteger(value) && (value as number) >= 0;

/** Reads the numbers of packed rows in order. */
class Cursor {
  readonly numbers: readonly number[];
  at = 0;

  constructor(numbers: readonly number[]) {
    this.numbers = numbers;
  }

  /** Passes a histogram, and returns where it was. */
  takeTimes(): readonly [number, number] {
    return [this.at + 1, (this.at += 1 + this.numbers[this.at]!)];
  }

  copyTimes(into: number[]): void {
    for (const to = this.at + 1 + this.numbers[this.at]!; this.at < to; this.at++) into.push(this.numbers[this.at]!);
  }

  copyRow(into: number[]): void {
    for (const to = this.at + rowCounts.length; this.at < to; this.at++) into.push(this.numbers[this.at]!);
    this.copyTimes(into);
    this.copyTimes(into);
  }
}

export function mergeRows(
  [oneIds, oneLabels, ofOne]: PackedRows,
  [otherIds, otherLabels, ofOther]: PackedRows,
): PackedRows {
  const [ids, labels, numbers]: [number[], string[], number[]] = [[], [], []];
  const [one, other] = [new Cursor(ofOne), new Cursor(ofOther)];
  for (let oneRow = 0, otherRow = 0; oneRow < oneIds.length || otherRow < otherIds.length;) {
    const oneId = oneIds[oneRow] ?? Infinity;
    const otherId = otherIds[otherRow] ?? Infinity;
    ids.push(Math.min(oneId, otherId));
    if (oneId !== otherId) {
      labels.push(oneId < otherId ? oneLabels[oneRow++]! : otherLabels[otherRow++]!);
      (oneId < otherId ? one : other).copyRow(numbers);
      continue;
    }
    labels.push(saferLabel(oneLabels[oneRow++]!, otherLabels[otherRow++]!));
    for (const to = one.at + rowCounts.length; one.at < to;) numbers.push(ofOne[one.at++]! + ofOther[other.at++]!);
    addTimes(numbers, one, other);
    addTimes(numbers, one, other);
  }
  return [ids, labels, numbers];
}

function addTimes(into: number[], one: Cursor, other: Cursor): void {
  const empty = one.numbers[one.at] === 0 ? one : other.numbers[other.at] === 0 ? other : null;
  if (empty !== null) {
    empty.at++;
    return (empty === one ? other : one).copyTimes(into);
  }
  const lengthAt = into.push(0) - 1;
  appendSum(into, one.numbers, one.takeTimes(), other.numbers, other.takeTimes());
  into[lengthAt] = into.length - lengthAt - 1;
}
