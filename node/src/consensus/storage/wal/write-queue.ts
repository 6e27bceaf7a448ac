import type { TuttiError } from '../../../lib/errors.ts';
import { invariant } from '../../../lib/invariant.ts';
import { sumBy } from '../../../lib/sum.ts';
import type { PersistBatch } from '../../raft/types.ts';
import type { RecoveredLog } from '../log-store.ts';
import { maxGroupBytes, sectorBytes, firstEmergencySegmentBytes } from './layout.ts';
import { batchBytes } from './records.ts';
import { segmentBytesFor } from './segment.ts';
import { StoredLog } from './stored-log.ts';

export interface Waiting {
  readonly batch: PersistBatch;
  readonly bytes: number;
  readonly resolve: () => void;
  readonly reject: (error: TuttiError) => void;
}

/** Holds the batches that wait for the disk, in order, and decides which of them are written together. */
export class WriteQueue {
  #waiting: Waiting[] = [];
  #heldBytes = 0;
  /** The last index of the log once everything waiting is on disk. */
  #lastIndex = 0;
  readonly #stored = new StoredLog();

  get isEmpty(): boolean {
    return this.#waiting.length === 0;
  }

  /** The size of the batches that are waiting or being written. */
  get heldBytes(): number {
    return this.#heldBytes;
  }

  /** The last index on disk. */
  get durableIndex(): number {
    return this.#stored.lastIndex;
  }

  /** Sets the recovered log, which the first batch continues. */
  recovered({ hardState, base, entries }: RecoveredLog): void {
    this.#lastIndex = base.index + entries.length;
    this.#stored.written({ ticket: 0, hardState, truncateFrom: null, base, entries });
  }

  /** Resolves once the batch is durable. */
  add(batch: PersistBatch, bytes: number): Promise<void> {
    this.#lastIndex = lastIndexOf(batch, this.#lastIndex);
    this.#heldBytes += bytes;
    return new Promise((resolve, reject) => {
      this.#waiting.push({ batch, bytes, resolve, reject });
    });
  }

  /** Takes the batches that go into the next frame, or none if not even the first fits. */
  takeGroup(roomBytes: number): Waiting[] {
    let bytes = 0;
    let count = 0;
    for (const waiting of this.#waiting) {
      const after = bytes + waiting.bytes;
      if (after > roomBytes || (count > 0 && after > maxGroupBytes)) break;
      bytes = after;
      count += 1;
    }
    return this.#waiting.splice(0, count);
  }

  /** Records that this group is on disk. */
  written(group: readonly Waiting[]): void {
    this.#heldBytes -= bytesOf(group);
    for (const { batch } of group) this.#stored.written(batch);
  }

  /** Returns the size of the batch that needs a new segment. */
  firstBytes(): number {
    const [first] = this.#waiting;
    invariant(first !== undefined, 'a batch is waiting for the new segment');
    return first.bytes;
  }

  /**
   * Returns the length of a segment that fits all waiting batches up to the first batch that lets older segments be
   * deleted. If there is no such batch, returns null, except that one short segment is allowed per start: the only
   * member of a cluster must save a vote before it knows that anything is committed and can take a snapshot.
   */
  emergencySegmentBytes(hasRotated: boolean): number | null {
    this.#moveReleaseFirst();
    const at = this.#waiting.findIndex(({ batch }) => batch.base !== null);
    if (at !== -1) return segmentBytesFor(bytesOf(this.#waiting.slice(0, at + 1)), sectorBytes);
    const [first] = this.#waiting;
    if (first === undefined || hasRotated) return null;
    return segmentBytesFor(first.bytes, firstEmergencySegmentBytes) === firstEmergencySegmentBytes
      ? firstEmergencySegmentBytes
      : null;
  }

  /**
   * Moves the record that lets older segments be deleted ahead of everything that is waiting, as far as that is
   * possible yet.
   */
  #moveReleaseFirst(): void {
    this.#waiting = withoutReplaced(this.#waiting);
    this.#heldBytes = bytesOf(this.#waiting);
    const release = this.#stored.earlyRelease(this.#waiting.map(({ batch }) => batch));
    if (release === null) return;
    const rest = this.#waiting.map((waiting) => {
      if (waiting.batch.base === null || waiting.batch.base.index > release.base!.index) return waiting;
      const batch = { ...waiting.batch, base: null };
      return { ...waiting, batch, bytes: batchBytes(batch) };
    });
    this.#waiting = [{ batch: release, bytes: batchBytes(release), ...noCallers }, ...rest];
    this.#heldBytes = bytesOf(this.#waiting);
  }

  /** Rejects everything that is waiting. */
  fail(error: TuttiError): void {
    for (const waiting of this.#waiting.splice(0)) waiting.reject(error);
  }
}

const noCallers = { resolve: (): void => undefined, reject: (): void => undefined };

/**
 * Drops waiting entries that a later batch removes again. Callers that wait for such an entry, or for anything after
 * it, get their answer once that later batch is on disk, as if all these batches shared one frame. They have to wait
 * for that batch because it also carries their term.
 */
function withoutReplaced(all: readonly Waiting[]): Waiting[] {
  const rest = [...all];
  for (const [at, { batch }] of all.entries()) {
    const from = batch.truncateFrom;
    if (from === null) continue;
    const first = rest.findIndex(({ batch: { entries } }) => (entries.at(-1)?.index ?? 0) >= from);
    if (first === -1 || first >= at) continue;
    const held = rest.slice(first, at + 1);
    for (const [offset, each] of held.slice(0, -1).entries()) {
      const kept = { ...each.batch, entries: each.batch.entries.filter(({ index }) => index < from) };
      rest[first + offset] = { batch: kept, bytes: batchBytes(kept), ...noCallers };
    }
    const resolve = (): void => held.forEach((each) => each.resolve());
    const reject = (error: TuttiError): void => held.forEach((each) => each.reject(error));
    rest[at] = { ...held.at(-1)!, resolve, reject };
  }
  return rest.filter(({ bytes, resolve }) => bytes > 0 || resolve !== noCallers.resolve);
}

export const bytesOf = (group: readonly Waiting[]): number => sumBy(group, ({ bytes }) => bytes);

/** Returns the last index once `batch` is stored. A batch that does not continue the log is a bug in the caller. */
function lastIndexOf(batch: PersistBatch, lastIndex: number): number {
  let last = lastIndex;
  if (batch.truncateFrom !== null) {
    invariant(batch.truncateFrom >= 1, 'a truncation begins at index 1 or later');
    last = Math.min(last, batch.truncateFrom - 1);
  }
  if (batch.base !== null) {
    invariant(batch.hardState !== null, 'a batch with a base has the hard state too: what is older may be removed');
    last = Math.max(last, batch.base.index);
  }
  for (const entry of batch.entries) {
    if (entry.index !== last + 1) invariant(false, `entry ${entry.index} does not follow entry ${last}`);
    last = entry.index;
  }
  return last;
}
