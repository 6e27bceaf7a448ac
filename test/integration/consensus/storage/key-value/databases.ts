import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Database } from '../../../../../node/src/consensus/storage/key-value/key-value-store.ts';
import { databases, type DatabaseKind } from '../../../../../node/src/consensus/storage/storage-kinds.ts';

export const databaseKinds = Object.keys(databases) as DatabaseKind[];

/** Returns the database of this kind in a directory; the same again after a restart. */
export function databaseIn(kind: DatabaseKind, parent: string): Database {
  const directory = join(parent, kind);
  mkdirSync(directory, { recursive: true });
  return databases[kind](directory);
}
