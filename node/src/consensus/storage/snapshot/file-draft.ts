import { invariant } from '../../../lib/invariant.ts';
import type { Disk, DiskFile } from '../disk/disk.ts';
import { diskFailed, errnoOf, isDiskFull } from '../disk/disk-errors.ts';
import type { LoadedSnapshot, SnapshotDraft, StoredSnapshot } from '../snapshot-store.ts';
import type { FormatProblem } from './format.ts';
import { checkSnapshotFile, loadSnapshotFile } from './read-back.ts';

/**
 * A draft is synced in parts of this size. All members may write a snapshot at the same entry, and one sync of hundreds
 * of MiB would delay the log's syncs on the same device until the leader is deposed.
 */
const partBytes = 1024 * 1024;

export interface FileDraftOptions {
  readonly disk: Disk;
  readonly path: string;
  /** The file to write to, open and empty. */
  readonly file: DiskFile;
  /** Deletes snapshots that are not needed, and resolves with false if there are none. */
  readonly makeRoom: () => Promise<boolean>;
  /** Gives a checked draft its final name. */
  readonly publish: (checked: StoredSnapshot) => Promise<StoredSnapshot>;
}

/** A snapshot file that does not count until it is committed. */
export class FileDraft implements SnapshotDraft {
  readonly #options: FileDraftOptions;
  #fileBytes = 0;
  #syncedBytes = 0;
  #isOpen = true;
  #checked: StoredSnapshot | null = null;

  constructor(options: FileDraftOptions) {
    this.#options = options;
  }

  get fileBytes(): number {
    return this.#fileBytes;
  }

  async write(bytes: Uint8Array): Promise<void> {
    const at = this.#fileBytes;
    this.#fileBytes += bytes.length;
    const { file, makeRoom } = this.#options;
    await this.#attempt(() => retryWithRoom(makeRoom, () => file.write(bytes, at)));
    if (this.#fileBytes - this.#syncedBytes >= partBytes) await this.#sync();
  }

  check(): Promise<StoredSnapshot | string> {
    return this.#readBack(checkSnapshotFile);
  }

  load(): Promise<LoadedSnapshot | string> {
    return this.#readBack(loadSnapshotFile);
  }

  async commit(): Promise<StoredSnapshot> {
    invariant(this.#checked !== null, 'a snapshot is checked before it counts');
    await this.#attempt(() => this.#close());
    return this.#options.publish(this.#checked);
  }

  async discard(): Promise<void> {
    await this.#attempt(async () => {
      await this.#close();
      await this.#options.disk.unlink(this.#options.path).catch((error: unknown) => {
        // A failed commit may already have renamed the file, because a full disk may report the error only when the
        // directory is synced. If the disk is too full to delete a draft, the draft stays until the next start deletes
        // it; it does not count.
        if (errnoOf(error) !== 'ENOENT' && !isDiskFull(error)) throw error;
      });
    });
  }

  async #readBack<T extends StoredSnapshot>(read: (file: DiskFile) => Promise<T | FormatProblem>): Promise<T | string> {
    await this.#sync();
    const found = await this.#attempt(() => read(this.#options.file));
    if ('what' in found) return `offset ${found.offset}: ${found.what}`;
    this.#checked = withoutData(found);
    return found;
  }

  /**
   * Syncs the file. A failed sync is never repeated (scenario W5): the space freed after one is for the next snapshot.
   */
  async #sync(): Promise<void> {
    const { file, makeRoom } = this.#options;
    await this.#attempt(() => file.datasync()).catch(async (error: unknown) => {
      if (isDiskFull(error)) await makeRoom();
      throw error;
    });
    this.#syncedBytes = this.#fileBytes;
  }

  async #close(): Promise<void> {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    await this.#options.file.close();
  }

  async #attempt<T>(action: () => Promise<T>): Promise<T> {
    try {
      return await action();
    } catch (error) {
      throw diskFailed(this.#options.path, error);
    }
  }
}

/** Runs `write` again if it found no space and some could be freed. */
export async function retryWithRoom<T>(makeRoom: () => Promise<boolean>, write: () => Promise<T>): Promise<T> {
  try {
    return await write();
  } catch (error) {
    if (!isDiskFull(error) || !(await makeRoom())) throw error;
    return write();
  }
}

function withoutData({ metadata, fileBytes, checksum }: StoredSnapshot): StoredSnapshot {
  return { metadata, fileBytes, checksum };
}
