import { emptyHardState, type HardState, type LogPosition, type PersistBatch } from '../../raft/types.ts';

type RunEnd = { -readonly [name in keyof LogPosition]: LogPosition[name] };

/** Returns Infinity if none of the batches truncates. */
function lowestTruncation(batches: readonly PersistBatch[]): number {
  return batches.reduce((lowest, { truncateFrom }) => Math.min(lowest, truncateFrom ?? Infinity), Infinity);
}

/** Tracks just enough about the log on disk to write a record of where the log begins. */
export class StoredLog {
  #hardState: HardState = emptyHardState;
  #base: LogPosition = { index: 0, term: 0 };
  /** The last entry of each term, oldest first, from which the term of any entry follows. */
  readonly #ends: RunEnd[] = [];

  get lastIndex(): number {
    return (this.#ends.at(-1) ?? this.#base).index;
  }

  /** Records that `batch` is on disk. */
  written({ hardState, truncateFrom, base, entries }: PersistBatch): void {
    this.#hardState = hardState ?? this.#hardState;
    if (truncateFrom !== null) this.#truncate(truncateFrom - 1);
    if (base !== null) this.#begin(base);
    for (const { index, term } of entries) {
      const last = this.#ends.at(-1);
      if (last?.term === term) last.index = index;
      else this.#ends.push({ index, term });
    }
  }

  /**
   * Returns a batch that can be written before all waiting ones and lets older segments be deleted, or null if there is
   * none or if it comes first anyway. On a full disk, more batches may be waiting than fit, and a record behind them
   * would never be written.
   *
   * The log may begin after the entry that a waiting batch names as its base, provided that the entry is on disk and no
   * waiting batch removes it; otherwise, it begins earlier. Entries that waiting batches replace may be removed at
   * once: an elected leader has others in their place, so no earlier leader can have committed them, and later leaders
   * ask again.
   */
  earlyRelease(waiting: readonly PersistBatch[]): PersistBatch | null {
    if (waiting[0] === undefined || waiting[0].base !== null) return null;
    const { lastIndex } = this;
    const wanted = waiting.findLast(({ base }) => base !== null)?.base ?? this.#base;
    // In a batch with a base, a snapshot may replace committed entries, so truncations from there on are not moved
    // ahead.
    const withBase = waiting.findIndex(({ base }) => base !== null);
    const replacedFrom = lowestTruncation(withBase === -1 ? waiting : waiting.slice(0, withBase));
    const truncateFrom = replacedFrom <= lastIndex ? replacedFrom : null;
    const index = Math.min(wanted.index, lastIndex, lowestTruncation(waiting) - 1);
    if (index <= this.#base.index && truncateFrom !== this.#base.index + 1) return null;
    // This is the hard state on disk. A waiting batch may have a later one, which must not become durable before the
    // entries ahead of it.
    const hardState = this.#hardState;
    return { ticket: 0, hardState, truncateFrom, base: this.#positionOf(index), entries: [] };
  }

  #positionOf(index: number): LogPosition {
    const end = this.#ends.find((each) => each.index >= index);
    return index <= this.#base.index || end === undefined ? this.#base : { index, term: end.term };
  }

  #truncate(lastIndex: number): void {
    const last = this.#positionOf(Math.min(lastIndex, this.lastIndex));
    while (this.lastIndex > last.index) this.#ends.pop();
    if (this.lastIndex < last.index) this.#ends.push({ ...last });
  }

  #begin(base: LogPosition): void {
    while (this.#ends[0] !== undefined && this.#ends[0].index <= base.index) this.#ends.shift();
    this.#base = base;
  }
}
