import { invariant, InvariantViolation } from '../../../lib/invariant.ts';
import { sumBy } from '../../../lib/sum.ts';
import type { Entry, LogPosition, NodeId, PersistBatch } from '../types.ts';

/**
 * How many bytes an entry counts towards every limit, in addition to its data. Without it, a window in bytes would not
 * bound the number of empty entries. Framing an entry takes about 64 bytes, both on the wire and on disk.
 */
export const entryOverheadBytes = 64;

export function entryBytes(entry: Entry): number {
  return entry.data.byteLength + entryOverheadBytes;
}

export function sumBytes(entries: readonly Entry[]): number {
  return sumBy(entries, (entry) => entryBytes(entry));
}

/**
 * How many of the latest write times count. In simulations with disks that took a second for 30 to 80 % of their
 * writes, no leader lasted when only two of them counted.
 */
const countedWrites = 16;

/**
 * The replicated log in memory, and how much of it is durable on this node. It is contiguous from just after its base:
 * the last entry that was removed because a snapshot covers it, or index 0 of term 0.
 */
export class RaftLog {
  #base: LogPosition;
  #entries: Entry[];
  #durableIndex: number;
  /** Batches being written, oldest first, each with the last entry that it makes durable. */
  readonly #pendingWrites: { readonly ticket: number; readonly bytes: number; sinceMs: number; upTo: number }[] = [];
  #pendingWriteBytes = 0;
  /** The latest write times, in no particular order. */
  readonly #writeTimesMs: number[] = [];
  #finishedWrites = 0;
  #slowWriteMs = 0;

  constructor(base: LogPosition, recovered: readonly Entry[]) {
    recovered.forEach((entry, at) => {
      const index = base.index + at + 1;
      invariant(entry.index === index, `recovered entry ${entry.index} is at position ${index} of the log`);
    });
    this.#base = base;
    this.#entries = [...recovered];
    this.#durableIndex = this.lastIndex;
  }

  get base(): LogPosition {
    return this.#base;
  }

  get lastIndex(): number {
    return this.#base.index + this.#entries.length;
  }

  get last(): LogPosition {
    return { index: this.lastIndex, term: this.#entries.at(-1)?.term ?? this.#base.term };
  }

  /**
   * The last index that this node holds durably: the entry is on disk and has not been replaced since (scenarios R9 and
   * R10).
   */
  get durableIndex(): number {
    return this.#durableIndex;
  }

  /**
   * When the wait for the disk's next answer began: at its previous answer, or when it was given something to write.
   * Null when everything is on disk.
   */
  get writePendingSinceMs(): number | null {
    return this.#pendingWrites[0]?.sinceMs ?? null;
  }

  /**
   * How long a write may take: the second slowest of the latest ones. A disk that was delayed once is not slow; one
   * that delays every third write, as throttled volumes do, is.
   */
  get slowWriteMs(): number {
    return this.#slowWriteMs;
  }

  /** The size of the entries being written. */
  get pendingWriteBytes(): number {
    return this.#pendingWriteBytes;
  }

  /**
   * Returns the term of an entry: 0 for the position before the first entry, null before the base or beyond the end.
   */
  termAt(index: number): number | null {
    if (index === this.#base.index) return this.#base.term;
    return this.#entries[index - this.#base.index - 1]?.term ?? null;
  }

  append(entries: readonly Entry[]): void {
    let { index, term } = this.last;
    for (const entry of entries) {
      // This runs for every entry, so the message is built only if the check fails.
      if (entry.index !== index + 1) invariant(false, `entry ${entry.index} does not follow ${index}`);
      if (entry.term < term) invariant(false, `entry ${entry.index} lowers the term of the log`);
      this.#entries.push(entry);
      ({ index, term } = entry);
    }
  }

  /**
   * Removes the entries from `index` on. Writes of them that are still in progress no longer count, even if the same
   * indexes are written again (scenario R9).
   */
  truncateFrom(index: number): void {
    invariant(index > this.#base.index, `entry ${index} is in a snapshot, and so committed`);
    this.#entries.length = index - this.#base.index - 1;
    this.#durableIndex = Math.min(this.#durableIndex, index - 1);
    for (const batch of this.#pendingWrites) batch.upTo = Math.min(batch.upTo, index - 1);
  }

  /** Removes the entries up to and including `index`, which a durable snapshot covers. */
  compact(index: number): void {
    const term = this.termAt(index);
    invariant(term !== null, `entry ${index} is not in this log`);
    this.#entries = this.#entries.slice(index - this.#base.index);
    this.#base = { index, term };
    this.#durableIndex = Math.max(this.#durableIndex, index);
  }

  /**
   * Replaces the log with an empty one that begins after `base`, whose snapshot is durable. Writes still in progress
   * belong to the old log (scenario R9).
   */
  reset(base: LogPosition): void {
    this.#base = base;
    this.#entries = [];
    this.#durableIndex = base.index;
    for (const batch of this.#pendingWrites) batch.upTo = base.index;
  }

  /**
   * Records that a batch was given to the disk at `sinceMs`. Once the batch is durable, so is the log as it stands now.
   */
  writeStarted({ ticket, entries }: PersistBatch, sinceMs: number): void {
    const bytes = sumBytes(entries);
    this.#pendingWrites.push({ ticket, bytes, sinceMs, upTo: this.lastIndex });
    this.#pendingWriteBytes += bytes;
  }

  #noteWriteTime(writeMs: number): void {
    this.#writeTimesMs[this.#finishedWrites % countedWrites] = writeMs;
    this.#finishedWrites += 1;
    let [slowestMs, secondMs] = [0, 0];
    for (const each of this.#writeTimesMs) {
      if (each > slowestMs) [slowestMs, secondMs] = [each, slowestMs];
      else if (each > secondMs) secondMs = each;
    }
    this.#slowWriteMs = secondMs;
  }

  /** Restarts the wait for the disk after a pause of this process, which could not have seen an answer in that time. */
  restartWriteTimer(nowMs: number): void {
    const [first] = this.#pendingWrites;
    if (first !== undefined) first.sinceMs = nowMs;
  }

  writeFinished(ticket: number, nowMs: number): void {
    const [first] = this.#pendingWrites;
    if (first === undefined || first.ticket > ticket) return;
    this.#noteWriteTime(nowMs - first.sinceMs);
    while (this.#pendingWrites.length > 0 && this.#pendingWrites[0]!.ticket <= ticket) {
      const { bytes, upTo } = this.#pendingWrites.shift()!;
      this.#durableIndex = Math.max(this.#durableIndex, upTo);
      this.#pendingWriteBytes -= bytes;
    }
    // The disk was busy with earlier writes, so the wait for the next one starts now.
    const next = this.#pendingWrites[0];
    if (next !== undefined) next.sinceMs = nowMs;
  }

  /**
   * Returns the entries from `from` on, up to `maxBytes`. If the first entry is larger, it is returned alone (scenario
   * H1).
   */
  slice(from: number, maxBytes: number): Entry[] {
    invariant(from > this.#base.index, `entry ${from} is gone from this log`);
    const picked: Entry[] = [];
    let bytes = 0;
    for (let at = from - this.#base.index - 1; at < this.#entries.length; at += 1) {
      const entry = this.#entries[at]!;
      bytes += entryBytes(entry);
      if (picked.length > 0 && bytes > maxBytes) break;
      picked.push(entry);
    }
    return picked;
  }

  /** Returns the entries in (after, upTo]. */
  between(after: number, upTo: number): Entry[] {
    invariant(after >= this.#base.index, `entry ${after + 1} is gone from this log`);
    return this.#entries.slice(after - this.#base.index, upTo - this.#base.index);
  }

  /** Returns the lowest index after which the entries up to `index` take at most `maxBytes`. */
  trailingFrom(index: number, maxBytes: number): number {
    let from = index;
    let bytes = 0;
    while (from > this.#base.index) {
      bytes += entryBytes(this.#entries[from - this.#base.index - 1]!);
      if (bytes > maxBytes) break;
      from -= 1;
    }
    return from;
  }

  /**
   * Returns the last position at or before `position` whose term is not above its term. The logs cannot agree beyond
   * that position, so each probe skips a whole term (etcd's findConflictByTerm; scenario R7). Before its base, this log
   * knows no terms and assumes the given one.
   */
  lastNotAbove(position: LogPosition): LogPosition {
    let index = Math.min(position.index, this.lastIndex);
    while (index > 0 && (this.termAt(index) ?? 0) > position.term) index -= 1;
    return { index, term: this.termAt(index) ?? position.term };
  }

  /**
   * Whether a log that ends at `other` is at least as up to date as this one: the term decides first, then the index
   * (scenario E2).
   */
  isCoveredBy(other: LogPosition): boolean {
    const { index, term } = this.last;
    return other.term > term || (other.term === term && other.index >= index);
  }
}

/**
 * Thrown when this log lacks entries that it has acknowledged: the disk lost them, or an older copy of it was restored
 * (scenario W10). The node must end, because the cluster relies on what it promised.
 */
export class EntriesLost extends InvariantViolation {
  readonly what: string;

  constructor(leader: NodeId, knownIndex: number, lastIndex: number) {
    const what = `"${leader}" knows that entry ${knownIndex} was durable here, but the log ends at ${lastIndex}`;
    super(what);
    this.name = 'EntriesLost';
    this.what = what;
  }
}
