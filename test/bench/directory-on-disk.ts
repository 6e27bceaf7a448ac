import { mkdtempSync, rmSync, statfsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** TMPFS_MAGIC of Linux (statfs(2)). */
const tmpfs = 0x01021994;

/**
 * Returns a new temporary directory on a real disk, because syncs do nothing on a tmpfs. It is deleted when this
 * process exits, after the processes that write into it have ended (end-with-us.ts).
 */
export function directoryOnDisk(prefix: string): string {
  const parent = tmpdir();
  if (statfsSync(parent).type === tmpfs) {
    throw new Error(
      `${parent} is a tmpfs, which syncs nothing: set TMPDIR to a directory on a disk, as TMPDIR=/var/tmp`,
    );
  }
  const directory = mkdtempSync(join(parent, prefix));
  process.once('exit', () => rmSync(directory, { recursive: true, force: true, maxRetries: 10 }));
  return directory;
}
