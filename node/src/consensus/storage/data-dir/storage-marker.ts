import { existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { TuttiError } from '../../../lib/errors.ts';
import { replaceFile } from '../../../lib/files/replace-file.ts';
import type { NodeId } from '../../raft/types.ts';
import { dataDirUnusable, errnoOf } from '../disk/disk-errors.ts';
import type { ExternalStorageKind } from '../storage-kinds.ts';

const markerFile = 'storage.json';

/**
 * Says that a node keeps its state outside this data directory. Without it, a start with other storage would take the
 * node for a new one.
 */
export interface StorageMarker {
  /** The file that this was read from. */
  readonly path: string;
  readonly nodeId: NodeId;
  readonly storage: ExternalStorageKind;
  /** Where the state is stored, without any password. */
  readonly location: string;
}

/** Returns null if the directory has no marker. Throws DATA_DIR_UNUSABLE if it cannot be read or understood. */
export function readMarker(directory: string): StorageMarker | null {
  const path = join(directory, markerFile);
  if (!existsSync(path)) return null;
  let found: Partial<StorageMarker> | null = null;
  try {
    found = JSON.parse(readFileSync(path, 'utf8')) as Partial<StorageMarker> | null;
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw dataDirUnusable(path, error);
  }
  const { nodeId, storage, location } = found ?? {};
  if (typeof nodeId === 'string' && typeof location === 'string' && (storage === 'postgres' || storage === 'own')) {
    return { path, nodeId, storage, location };
  }
  const remedy = 'remove it, and start this node with the storage that it had';
  throw new TuttiError('DATA_DIR_UNUSABLE', `${path} does not say where the state of this node is: ${remedy}`);
}

/** Does nothing if the directory cannot be written, because such a node has to run on a read-only machine too. */
export function writeMarkerIfPossible(directory: string, marker: Omit<StorageMarker, 'path'>): void {
  try {
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    replaceFile(join(directory, markerFile), `${JSON.stringify(marker, null, 2)}\n`);
  } catch (error) {
    if (errnoOf(error) === null) throw error;
  }
}

/** Removes the marker if it belongs to this node. Throws DATA_DIR_UNUSABLE. */
export function removeMarker(directory: string, nodeId: NodeId): void {
  const marker = readMarker(directory);
  if (marker?.nodeId !== nodeId) return;
  try {
    rmSync(marker.path);
  } catch (error) {
    throw dataDirUnusable(marker.path, error);
  }
}
