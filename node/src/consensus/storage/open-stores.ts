import { invariant } from '../../lib/invariant.ts';
import type { Log } from '../../lib/log.ts';
import { type DataDirectory, type NodeIdOptions, openDataDirectory } from './data-dir/data-dir.ts';
import { openExternalStorage } from './data-dir/external-storage.ts';
import { createKeyValueSnapshotStore } from './key-value/key-value-disk.ts';
import { createKeyValueLog } from './key-value/key-value-log.ts';
import { asDatabase, type KeyValueStore } from './key-value/key-value-store.ts';
import { createPostgresStore, howToDeleteRows } from './key-value/postgres.ts';
import type { LogStore } from './log-store.ts';
import type { StorageKind } from './storage-kinds.ts';
import type { SnapshotStore } from './snapshot-store.ts';
import { createFileSnapshotStore } from './snapshot/file-snapshot-store.ts';
import { createWalStore } from './wal/wal-store.ts';

/**
 * Opens a node's data directory, or its state in PostgreSQL or in a custom store. For those two, `path` may be null.
 * Rejects as `openDataDirectory` does.
 */
export function openStorage(
  path: string | null,
  ids: NodeIdOptions,
  storage: StorageKind | KeyValueStore,
  postgresUrl: string,
): Promise<DataDirectory> {
  if (typeof storage === 'object') {
    const database = asDatabase(storage);
    const howToEmpty = (): string => `delete all keys in ${database.location}`;
    return openExternalStorage(path, ids, { kind: 'own', databaseOf: () => database, howToEmpty });
  }
  if (storage === 'postgres') {
    return openExternalStorage(path, ids, {
      kind: storage,
      databaseOf: (nodeId) => createPostgresStore({ url: postgresUrl, nodeId }),
      howToEmpty: howToDeleteRows,
    });
  }
  invariant(path !== null, 'local storage has a data directory');
  return openDataDirectory(path, ids, { storage });
}

/** Creates the stores of a member in its data directory. Snapshots can be used while the log is open. */
export function createStores(
  directory: DataDirectory,
  log: Log,
): { readonly store: LogStore; readonly snapshots: SnapshotStore } {
  const { nodeId, incarnation, walDirectory, snapshotDirectory, database } = directory;
  if (database === null) {
    const store = createWalStore({ directory: walDirectory, nodeId, incarnation, log });
    return { store: directory.holdFor(store), snapshots: createFileSnapshotStore({ directory: snapshotDirectory }) };
  }
  const store = createKeyValueLog({ store: database, nodeId, incarnation, mustExist: true });
  return { store: directory.holdFor(store), snapshots: createKeyValueSnapshotStore(database) };
}
