import { TuttiError } from '../../../lib/errors.ts';
import type { Incarnation, NodeId } from '../../raft/types.ts';
import type { Disk } from '../disk/disk.ts';
import { errnoOf, dataDirUnusable, lostDiskRemedy } from '../disk/disk-errors.ts';
import { isLocalStorageKind, type LocalStorageKind } from '../storage-kinds.ts';

/**
 * Says which node a data directory belongs to. It is created once; a directory without it has never belonged to a node.
 */
export interface Identity {
  readonly nodeId: NodeId;
  readonly incarnation: Incarnation;
  /** Once true, a missing log means that the log was lost, and with it the votes of this incarnation. */
  readonly logCreated: boolean;
  readonly storage: LocalStorageKind;
}

/** Builds that know only the write-ahead log read version 1, and refuse other directories by their version. */
const walVersion = 1;
const currentFormat = 2;
/** The name of the identity file in a data directory. */
export const identityFile = 'identity.json';
const maxFileBytes = 4096;

/** Long enough for any host name (253 bytes), short enough for the log's header. */
export const maxNodeIdBytes = 255;

/**
 * Reads the identity file. Returns null if there is none yet.
 *
 * @throws TuttiError DATA_DIR_UNUSABLE if the file cannot be read or understood
 */
export async function readIdentity(disk: Disk, directory: string): Promise<Identity | null> {
  const path = `${directory}/${identityFile}`;
  const text = await readText(disk, path);
  if (text === null) return null;
  const identity = parse(text);
  if (typeof identity !== 'string') return identity;
  throw new TuttiError(
    'DATA_DIR_UNUSABLE',
    `${path} ${identity}: restore it from a copy; it never changes after the first start. Otherwise, ${lostDiskRemedy}`,
  );
}

/** Replaces the identity file, durably: writes a temporary file, syncs it, renames it, and syncs the directory. */
export async function writeIdentity(disk: Disk, directory: string, identity: Identity): Promise<void> {
  const { storage, ...common } = identity;
  const content =
    storage === 'wal' ? { formatVersion: walVersion, ...common } : { formatVersion: currentFormat, ...identity };
  const path = `${directory}/${identityFile}`;
  const temporary = `${path}.new`;
  try {
    // An interrupted start may have left this file behind.
    if ((await disk.list(directory)).includes(`${identityFile}.new`)) await disk.unlink(temporary);
    const file = await disk.open(temporary, 'create');
    await file.write(Buffer.from(`${JSON.stringify(content, null, 2)}\n`), 0);
    await file.datasync();
    await file.close();
    await disk.rename(temporary, path);
    await disk.syncDirectory(directory);
  } catch (error) {
    throw dataDirUnusable(path, error);
  }
}

async function readText(disk: Disk, path: string): Promise<string | null> {
  try {
    const file = await disk.open(path, 'existing');
    const bytes = Buffer.alloc(maxFileBytes);
    const count = await file.read(bytes, 0);
    await file.close();
    return bytes.toString('utf8', 0, count);
  } catch (error) {
    if (errnoOf(error) === 'ENOENT') return null;
    throw dataDirUnusable(path, error);
  }
}

/** Returns the identity, or what is wrong with the file. */
function parse(text: string): Identity | string {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    return 'is not JSON';
  }
  const { formatVersion, nodeId, incarnation, logCreated, ...rest } = (value ?? {}) as Record<string, unknown>;
  if (formatVersion !== walVersion && formatVersion !== currentFormat) {
    return `has format version ${String(formatVersion)}, but this program supports ${currentFormat}`;
  }
  if (typeof nodeId !== 'string' || nodeId === '') return 'has no node id';
  if (typeof incarnation !== 'string' || !/^[0-9a-f]{32}$/.test(incarnation)) return 'has no valid incarnation';
  if (typeof logCreated !== 'boolean') return 'does not say whether its log was created';
  const storage = formatVersion === walVersion ? 'wal' : rest.storage;
  if (!isLocalStorageKind(storage)) return `names the unknown storage "${String(storage)}"`;
  return { nodeId, incarnation, logCreated, storage };
}
