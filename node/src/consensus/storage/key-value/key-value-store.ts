/**
 * An ordered key-value store, in which a member can keep its log and its snapshots. Keys are ASCII text and sort by
 * their characters. A program can pass one of its own to `openMember`; the methods may be synchronous.
 *
 * Every write is durable once it resolves, and a write that was interrupted has either happened or not. Methods reject
 * with the error of the database; if it is out of space, that error has the `code` ENOSPC. After a failed write, the
 * store is only closed.
 */
export interface KeyValueStore {
  /** Where an operator finds the data. Messages name this location. */
  readonly location?: string;
  /** Called before any other method, and again after `close`. Creates the store if there is none. */
  open?(): Promise<void> | void;
  /** Returns null if there is no such key. */
  get(key: string): Promise<Uint8Array | null> | Uint8Array | null;
  set(key: string, value: Uint8Array): Promise<void> | void;
  /** Does nothing if there is no such key. */
  delete(key: string): Promise<void> | void;
  /** Makes all changes, or none if it is interrupted. No two changes have the same key. */
  batch(changes: readonly KeyValueChange[]): Promise<void> | void;
  /** Returns the keys from `from` on and before `to`, in order, with their values. */
  range(from: string, to: string): AsyncIterable<KeyValuePair> | Iterable<KeyValuePair>;
  /** Reports that the store was lost while nobody was waiting for it, for example with its connection. */
  watch?(onFailed: (error: Error) => void): void;
  /** How many more bytes fit. Omit it if the store does not know. */
  freeBytes?(): Promise<number>;
  /** Resolves once everything is released, so that the store can be opened again. */
  close?(): Promise<void> | void;
}

/** A store as the library uses it: asynchronous, with a location, and opened and closed by the member. */
export interface Database extends KeyValueStore {
  readonly location: string;
  /** The file in which the log counts its writes. Set it if the database can silently roll back to an earlier state. */
  readonly writeCountFile?: string | undefined;
  open(): Promise<void>;
  get(key: string): Promise<Uint8Array | null>;
  set(key: string, value: Uint8Array): Promise<void>;
  delete(key: string): Promise<void>;
  batch(changes: readonly KeyValueChange[]): Promise<void>;
  close(): Promise<void>;
}

/** Provides `set` and `delete` for a database that makes every write through `batch`. */
export abstract class BatchWrites {
  abstract batch(changes: readonly KeyValueChange[]): Promise<void>;

  set(key: string, value: Uint8Array): Promise<void> {
    return this.batch([[key, value]]);
  }

  delete(key: string): Promise<void> {
    return this.batch([[key, null]]);
  }
}

export type KeyValuePair = readonly [key: string, value: Uint8Array];

/** The value that a key gets, or null to delete the key. */
export type KeyValueChange = readonly [key: string, value: Uint8Array | null];

/** Returns the methods that a store must have and this one lacks. */
export function missingMethods(store: Partial<KeyValueStore>): readonly string[] {
  return (['get', 'set', 'delete', 'batch', 'range'] as const).filter((name) => typeof store[name] !== 'function');
}

/** Fills in the optional methods and the location of a store. */
export function asDatabase(store: KeyValueStore & Pick<Database, 'writeCountFile'>): Database {
  return {
    location: store.location ?? 'the key-value store',
    writeCountFile: store.writeCountFile,
    open: async () => store.open?.(),
    // Many clients return undefined for a missing key.
    get: async (key) => (await store.get(key)) ?? null,
    set: async (key, value) => store.set(key, value),
    delete: async (key) => store.delete(key),
    batch: async (changes) => store.batch(changes),
    range: (from, to) => store.range(from, to),
    watch: (onFailed) => store.watch?.(onFailed),
    freeBytes: async () => store.freeBytes?.() ?? Infinity,
    close: async () => store.close?.(),
  };
}
