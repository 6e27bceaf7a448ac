import { TuttiError } from '../../../node/src/lib/errors.ts';
import { invariant } from '../../../node/src/lib/invariant.ts';
import { decodeSnapshotFile } from './decode-snapshot-file.ts';
import type {
  DamagedSnapshot,
  LoadedSnapshot,
  SnapshotDraft,
  SnapshotStore,
  StoredSnapshot,
} from '../../../node/src/consensus/storage/snapshot-store.ts';

/** The files that outlive a store, newest first. Giving the same files to the next store simulates a restart. */
export type MemorySnapshotFiles = { stored: StoredSnapshot; file: Buffer }[];

/** An in-memory snapshot store. It awaits `sync` where the file store syncs. */
export class MemorySnapshotStore implements SnapshotStore {
  readonly place = 'memory';
  readonly #files: MemorySnapshotFiles;
  readonly #sync: () => Promise<void>;
  #kept: readonly StoredSnapshot[] = [];

  constructor(files: MemorySnapshotFiles = [], sync: () => Promise<void> = () => Promise.resolve()) {
    this.#files = files;
    this.#sync = sync;
  }

  open(): ReturnType<SnapshotStore['open']> {
    return Promise.resolve({ sound: this.#files.map(({ stored }) => stored), damaged: [] });
  }

  newest(): StoredSnapshot | null {
    return this.#files[0]?.stored ?? null;
  }

  begin(): Promise<SnapshotDraft> {
    return Promise.resolve(new MemoryDraft(this.#files, this.#sync, (stored) => this.#kept.includes(stored)));
  }

  keep(snapshots: readonly StoredSnapshot[]): void {
    this.#kept = snapshots;
  }

  load(snapshot: StoredSnapshot): Promise<LoadedSnapshot> {
    const file = this.#files.find(({ stored }) => stored === snapshot)?.file;
    const found = file === undefined ? { what: 'it is gone' } : decodeSnapshotFile(file);
    if ('what' in found) return Promise.reject(new TuttiError('SNAPSHOT_DAMAGED', found.what));
    return Promise.resolve(found);
  }

  async examine(snapshot: StoredSnapshot): Promise<DamagedSnapshot | null> {
    const flaw = await this.load(snapshot).then(
      () => null,
      (error: unknown) => String(error),
    );
    return flaw === null ? null : { path: this.place, offset: 0, what: flaw };
  }

  read(snapshot: StoredSnapshot, offset: number, maxBytes: number): Promise<Uint8Array | null> {
    const file = this.#files.find(({ stored }) => stored === snapshot)?.file;
    return Promise.resolve(file?.subarray(offset, offset + maxBytes) ?? null);
  }
}

class MemoryDraft implements SnapshotDraft {
  readonly #files: MemorySnapshotFiles;
  readonly #sync: () => Promise<void>;
  readonly #isKept: (stored: StoredSnapshot) => boolean;
  #file = Buffer.alloc(0);

  constructor(files: MemorySnapshotFiles, sync: () => Promise<void>, isKept: (stored: StoredSnapshot) => boolean) {
    this.#files = files;
    this.#sync = sync;
    this.#isKept = isKept;
  }

  get fileBytes(): number {
    return this.#file.length;
  }

  write(bytes: Uint8Array): Promise<void> {
    this.#file = Buffer.concat([this.#file, bytes]);
    return Promise.resolve();
  }

  check(): Promise<StoredSnapshot | string> {
    return this.load();
  }

  async load(): Promise<LoadedSnapshot | string> {
    await this.#sync();
    const found = decodeSnapshotFile(this.#file);
    return 'what' in found ? found.what : found;
  }

  async commit(): Promise<StoredSnapshot> {
    const found = decodeSnapshotFile(this.#file);
    invariant(!('what' in found), 'a snapshot is checked before it counts');
    await this.#sync();
    const { metadata, fileBytes, checksum } = found;
    const stored = { metadata, fileBytes, checksum };
    const others = this.#files.filter((other) => other.stored.metadata.index !== metadata.index);
    const files = [{ stored, file: this.#file }, ...others];
    files.sort((a, b) => b.stored.metadata.index - a.stored.metadata.index);
    this.#files.splice(0, Infinity, ...files.filter((one, at) => at < 2 || this.#isKept(one.stored)));
    return stored;
  }

  discard(): Promise<void> {
    return Promise.resolve();
  }
}
