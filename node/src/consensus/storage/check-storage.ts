import { TuttiError } from '../../lib/errors.ts';
import { isPostgresUrl } from '../../lib/net/postgres-url.ts';
import { missingMethods } from './key-value/key-value-store.ts';
import { isLocalStorageKind } from './storage-kinds.ts';

/** The options of `openMember` that say where the state is. Programs without types may pass anything. */
interface StorageOptions {
  readonly dataDirectory?: unknown;
  readonly storage?: unknown;
  readonly postgresUrl?: unknown;
}

/** Throws SETTINGS_INVALID unless these options name one place for the state. */
export function checkStorage(options: StorageOptions): void {
  const problem = kindProblem(options) ?? urlProblem(options) ?? directoryProblem(options);
  if (problem !== null) throw new TuttiError('SETTINGS_INVALID', problem);
}

function kindProblem({ storage = 'wal' }: StorageOptions): string | null {
  if (storage === 'postgres' || isLocalStorageKind(storage)) return null;
  if (typeof storage !== 'object' || storage === null) {
    return `storage is "${String(storage)}", but must be wal, lmdb, level, postgres or a key-value store`;
  }
  const missing = missingMethods(storage);
  if (missing.length === 0) return null;
  return `storage lacks ${missing.join(', ')}: a store needs the methods get, set, delete, batch and range`;
}

function urlProblem({ storage, postgresUrl }: StorageOptions): string | null {
  if (storage !== 'postgres') {
    return postgresUrl === undefined ? null : "postgresUrl needs storage: 'postgres'; set that, or leave it out";
  }
  const isValid = typeof postgresUrl === 'string' && isPostgresUrl(postgresUrl);
  return isValid ? null : 'postgresUrl must be postgres://user:password@host:port/database';
}

function directoryProblem({ dataDirectory, storage = 'wal' }: StorageOptions): string | null {
  const remedy = 'set it to a directory that only this member uses';
  if (dataDirectory === undefined) return isLocalStorageKind(storage) ? `dataDirectory is missing: ${remedy}` : null;
  if (typeof dataDirectory !== 'string') return `dataDirectory is not a string: ${remedy}`;
  return dataDirectory === '' ? `dataDirectory is empty: ${remedy}` : null;
}
