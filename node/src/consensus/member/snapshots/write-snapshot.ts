import { TuttiError } from '../../../lib/errors.ts';
import type { SnapshotMetadata } from '../../raft/types.ts';
import { SnapshotEncoder } from '../../storage/snapshot/format.ts';
import type { SnapshotStore, StoredSnapshot } from '../../storage/snapshot-store.ts';

/**
 * Pieces from the state machine are written in parts of at most this size, with a turn of the event loop after each.
 */
const writeBytes = 1024 * 1024;

export interface SnapshotWriting {
  readonly store: SnapshotStore;
  /** The largest size that the snapshot file may have. */
  readonly maxBytes: number;
  /** Resolves after a turn of the event loop. If it rejects, no snapshot is written. */
  readonly turn: () => Promise<void>;
  /** Runs each operation on the disk. */
  readonly onDisk: <T>(action: () => Promise<T>) => Promise<T>;
}

/**
 * Writes a snapshot, which counts only once it is complete and durable. Rejects with TOO_LARGE, SNAPSHOT_FAILED or
 * DISK_FAILED, and then leaves no file behind.
 */
export async function writeSnapshot(
  metadata: SnapshotMetadata,
  pieces: Iterable<Uint8Array>,
  { store, maxBytes, turn, onDisk }: SnapshotWriting,
): Promise<StoredSnapshot> {
  const draft = await onDisk(() => store.begin());
  const encoder = new SnapshotEncoder(metadata);
  const put = async (bytes: Uint8Array): Promise<void> => {
    if (draft.fileBytes + bytes.length > maxBytes)
      throw new TuttiError('TOO_LARGE', `the state takes more than the ${maxBytes} bytes allowed for a snapshot`);
    await onDisk(() => draft.write(bytes));
  };
  try {
    await put(encoder.header);
    for (const piece of pieces) {
      for (let at = 0; at < piece.length; at += writeBytes) {
        const part = piece.subarray(at, at + writeBytes);
        encoder.add(part);
        await put(part);
        await turn();
      }
      // An empty piece means that the next one is not ready yet.
      if (piece.length === 0) await turn();
    }
    await put(encoder.trailer());
    const checked = await onDisk(() => draft.check());
    if (typeof checked === 'string') {
      const what = `a file in ${store.place} does not read back as it was written (${checked})`;
      throw new TuttiError('SNAPSHOT_FAILED', `${what}: check that disk (kernel log, SMART)`);
    }
    return await onDisk(() => draft.commit());
  } catch (error) {
    await onDisk(() => draft.discard());
    throw error;
  }
}
