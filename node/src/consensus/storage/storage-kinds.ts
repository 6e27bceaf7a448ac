import { LevelStore } from './key-value/level.ts';
import type { Database } from './key-value/key-value-store.ts';
import { LmdbStore } from './key-value/lmdb.ts';

/**
 * Where a member keeps its log and its snapshots: in files of its own, in a database in the data directory, or on a
 * server.
 */
export type StorageKind = LocalStorageKind | 'postgres';
export type LocalStorageKind = 'wal' | DatabaseKind;
/** Storage outside the data directory. `own` is a key-value store that the program passes. */
export type ExternalStorageKind = 'postgres' | 'own';
export type DatabaseKind = 'lmdb' | 'level';

/** Creates the store of each database in an existing directory. */
export const databases: Readonly<Record<DatabaseKind, (directory: string) => Database>> = {
  lmdb: (directory) => new LmdbStore(directory),
  level: (directory) => new LevelStore(directory),
};

export function isLocalStorageKind(value: unknown): value is LocalStorageKind {
  return value === 'wal' || (typeof value === 'string' && Object.hasOwn(databases, value));
}
