import { messageOf, TuttiError } from '../../../lib/errors.ts';
import type { DamagedSnapshot } from '../snapshot-store.ts';

/** What each errno means, and what to do about it. */
const meanings: Record<string, string> = {
  EACCES: 'permission denied: give this user read and write access',
  EPERM: 'not permitted: give this user read and write access',
  EROFS: 'the file system is read-only: mount it writable or choose another directory',
  ENOENT: 'no such file or directory: create the directory or choose another path',
  ENOTDIR: 'a part of the path is a file, not a directory: choose another path',
  EISDIR: 'found a directory instead of a file: move it away',
  ENOSPC: 'no space left on the device: free space there',
  EDQUOT: 'the disk quota is used up: free space or raise the quota',
  EIO: 'input/output error: check the disk (kernel log, SMART)',
  EMFILE: 'too many open files in this process: raise its limit (ulimit -n)',
  ENFILE: 'too many open files on this machine',
  ENAMETOOLONG: 'the path is too long: choose a shorter one',
  ELOOP: 'symbolic links in the path form a loop: choose another path',
};

/**
 * What to do about a node whose disk is lost. The other nodes hold the same data, so this must never tell anyone to
 * empty theirs.
 */
export const lostDiskRemedy =
  'as long as the other nodes form a majority, empty this data directory, and no other, and start this node. If its ' +
  'state is in PostgreSQL or a store of your own, delete that too (docs/reference/storage.md, "Empty a node"). With ' +
  'DISCOVERY_MODE=consul, gcs, gce or api-server, they admit it as a new member within seconds. In a program of your own, ' +
  'call removeNode and addNode, open the node with `join`, even if it founded the cluster, and call promote. With a ' +
  'static list, use `tutti cluster remove` and `tutti cluster add` (docs/reference/operation.md, "A lost disk"). If the disks ' +
  'of a majority are lost, none of that works: run `tutti recover` on one that is left';

/** Returns the name of the errno, or null if the thrown value has none. */
export function errnoOf(thrown: unknown): string | null {
  if (!(thrown instanceof Error) || !('code' in thrown)) return null;
  return typeof thrown.code === 'string' ? thrown.code : null;
}

/** Returns the errno with its meaning and remedy, or the original message if the errno is not a known one. */
function explain(thrown: unknown): string {
  const errno = errnoOf(thrown);
  const meaning = errno === null ? undefined : meanings[errno];
  if (errno !== null && meaning !== undefined) return `${errno}, ${meaning}`;
  return messageOf(thrown);
}

/** Whether a write failed for lack of space, even if that was reported as a disk failure. */
export function isDiskFull(thrown: unknown): boolean {
  const errno = errnoOf(thrown instanceof TuttiError ? thrown.cause : thrown);
  return errno === 'ENOSPC' || errno === 'EDQUOT';
}

/**
 * The numbers are EBADMSG and EUCLEAN on Linux, for which Node.js has no names. btrfs, XFS and ext4 use them to report
 * a failed checksum or broken metadata.
 */
const dataLossErrnos = ['EIO', 'ENODATA', 'Unknown system error -74', 'Unknown system error -117'];

/**
 * Whether a read failed because the disk has lost the data. Other causes, such as a missing permission or too many open
 * files, can be fixed.
 */
export function isDataLoss(thrown: unknown): boolean {
  return dataLossErrnos.includes(errnoOf(thrown) ?? '');
}

/** Returns the error that a write would have thrown, for a write that was not even started. */
export function diskFullError(path: string): Error {
  return Object.assign(new Error(`no space for ${path}`), { code: 'ENOSPC' });
}

/** Reports that the data directory cannot be used as it is. Nothing is lost. */
export function dataDirUnusable(path: string, thrown: unknown): TuttiError {
  if (thrown instanceof TuttiError) return thrown;
  return new TuttiError('DATA_DIR_UNUSABLE', `cannot use ${path}: ${explain(thrown)}`, { cause: thrown });
}

/**
 * Reports a failed write or sync, after which the process must end. When a sync fails, the kernel may drop the pages
 * and report the next sync as a success, so a retry would acknowledge data that is not there (Rebello et al., ATC 2020;
 * scenario W5).
 */
export function diskFailed(path: string, thrown: unknown): TuttiError {
  if (thrown instanceof TuttiError) return thrown;
  const errno = errnoOf(thrown);
  const message =
    errno === 'ENOSPC' || errno === 'EDQUOT'
      ? `the disk is full (${errno}) at ${path}: nothing acknowledged is lost; free space and start this node again`
      : `disk failure at ${path}: ${explain(thrown)}; this node stops rather than acknowledge data that may not be ` +
        `stored. Start it again once the disk works. Otherwise, ${lostDiskRemedy}`;
  return new TuttiError('DISK_FAILED', message, { cause: thrown });
}

/**
 * Reports a file that may be intact, but that this program cannot read. Nothing is lost, and the file is left alone.
 */
export function otherFormat(path: string, what: string): TuttiError {
  return new TuttiError(
    'DATA_DIR_UNUSABLE',
    `${path} was written by another build of this program: ${what}. Start this node with that build. Otherwise, ${lostDiskRemedy}`,
  );
}

/** Reports damage to acknowledged entries. Starting would break promises made to other nodes. */
export function logDamaged(path: string, offset: number, what: string): TuttiError {
  return new TuttiError(
    'LOG_DAMAGED',
    `the log is damaged: ${path}, offset ${offset}: ${what}. This node does not start, because it may ` +
      `have acknowledged the damaged data. Repair the disk so that it returns the latest data; an older copy lacks acknowledged data. Otherwise, ${lostDiskRemedy}`,
  );
}

/** Reports an intact log that lacks entries it has acknowledged; `what` says how much is missing. */
export function logLostEntries(location: string, what: string): TuttiError {
  return new TuttiError(
    'LOG_DAMAGED',
    `the log in ${location} has lost entries that this node acknowledged, as if an older copy of its disk had been restored: ` +
      `${what}. Restore the latest state of this disk. Otherwise, ${lostDiskRemedy}`,
  );
}

/** Reports a damaged snapshot that the log depends on. Nothing else on this disk can replace it. */
export function snapshotDamaged({ path, offset, what }: DamagedSnapshot): TuttiError {
  return new TuttiError(
    'SNAPSHOT_DAMAGED',
    `the snapshot is damaged: ${path}, offset ${offset}: ${what}. This node does not start, because its log continues from ` +
      `that snapshot and lacks everything before it. Repair the disk so that it returns what was written. Otherwise, ${lostDiskRemedy}`,
  );
}
