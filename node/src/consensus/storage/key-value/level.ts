import { join } from 'node:path';
import type { ClassicLevel } from 'classic-level';
import { diskFullError, logDamaged } from '../disk/disk-errors.ts';
import { nodeDisk } from '../disk/node-disk.ts';
import { type Database, type KeyValueChange, type KeyValuePair, BatchWrites } from './key-value-store.ts';
import { checkLevelFiles } from './level-files.ts';
import { loadClient } from './load-client.ts';

/** A store in LevelDB, an LSM tree, in an existing directory that belongs to this process alone. */
export class LevelStore extends BatchWrites implements Database {
  readonly location: string;
  readonly writeCountFile: string;
  #database!: ClassicLevel<string, Uint8Array>;
  #failure: Error | null = null;

  constructor(directory: string) {
    super();
    this.location = directory;
    this.writeCountFile = join(directory, 'write-count');
  }

  async open(): Promise<void> {
    const { ClassicLevel: Database } = await loadClient('classic-level', () => import('classic-level'));
    await checkLevelFiles(this.location);
    this.#failure = null;
    this.#database = new Database<string, Uint8Array>(this.location, { valueEncoding: 'view' });
    await this.#database.open().catch(this.#rejectWithCause);
  }

  async get(key: string): Promise<Uint8Array | null> {
    return (await this.#database.get(key).catch(this.#rejectWithCause)) ?? null;
  }

  async batch(changes: readonly KeyValueChange[]): Promise<void> {
    // After a partial write, LevelDB would keep appending, but its next start would drop everything after that write.
    if (this.#failure !== null) throw this.#failure;
    const operations = changes.map(([key, value]) =>
      value === null ? { type: 'del' as const, key } : { type: 'put' as const, key, value },
    );
    await this.#database.batch(operations, { sync: true }).catch((thrown: unknown) => {
      this.#failure = this.#causeOf(thrown);
      throw this.#failure;
    });
  }

  async *range(from: string, to: string): AsyncIterable<KeyValuePair> {
    try {
      yield* this.#database.iterator({ gte: from, lt: to });
    } catch (thrown) {
      throw this.#causeOf(thrown);
    }
  }

  freeBytes(): Promise<number> {
    return nodeDisk.freeBytes(this.location);
  }

  close(): Promise<void> {
    return this.#database.close();
  }

  readonly #rejectWithCause = (thrown: unknown): never => {
    throw this.#causeOf(thrown);
  };

  /** LevelDB has no error codes for these causes, so this reads its message. */
  #causeOf(thrown: unknown): Error {
    const error = thrown as Error;
    const cause = error.cause instanceof Error ? error.cause : error;
    if (cause.message.startsWith('Corruption')) return logDamaged(this.location, 0, cause.message);
    return /No space left|quota exceeded/.test(cause.message) ? diskFullError(this.location) : cause;
  }
}
