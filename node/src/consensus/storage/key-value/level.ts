import type { ClassicLevel } from 'classic-level';
import { diskFullError } from '../disk/disk-errors.ts';
import { nodeDisk } from '../disk/node-disk.ts';
import type { Database, KeyValueChange, KeyValuePair } from './key-value-store.ts';
import { loadClient } from './load-client.ts';

/** Creates a store in LevelDB, an LSM tree, in an existing directory that belongs to this process alone. */
export function createLevelStore(directory: string): Database {
  return new LevelStore(directory);
}

class LevelStore implements Database {
  readonly location: string;
  #database!: ClassicLevel<string, Uint8Array>;

  constructor(directory: string) {
    this.location = directory;
  }

  async open(): Promise<void> {
    const { ClassicLevel: Database } = await loadClient('classic-level', () => import('classic-level'));
    this.#database = new Database<string, Uint8Array>(this.location, { valueEncoding: 'view' });
    await this.#database.open().catch(this.#rejectWithCause);
  }

  async get(key: string): Promise<Uint8Array | null> {
    return (await this.#database.get(key)) ?? null;
  }

  set(key: string, value: Uint8Array): Promise<void> {
    return this.batch([[key, value]]);
  }

  delete(key: string): Promise<void> {
    return this.batch([[key, null]]);
  }

  batch(changes: readonly KeyValueChange[]): Promise<void> {
    const operations = changes.map(([key, value]) =>
      value === null ? { type: 'del' as const, key } : { type: 'put' as const, key, value },
    );
    return this.#database.batch(operations, { sync: true }).catch(this.#rejectWithCause);
  }

  range(from: string, to: string): AsyncIterable<KeyValuePair> {
    return this.#database.iterator({ gte: from, lt: to });
  }

  freeBytes(): Promise<number> {
    return nodeDisk.freeBytes(this.location);
  }

  close(): Promise<void> {
    return this.#database.close();
  }

  /** LevelDB says only in a message what the system reported. */
  readonly #rejectWithCause = (thrown: Error): never => {
    const cause = thrown.cause instanceof Error ? thrown.cause : thrown;
    throw /No space left|quota exceeded/.test(cause.message) ? diskFullError(this.location) : cause;
  };
}
