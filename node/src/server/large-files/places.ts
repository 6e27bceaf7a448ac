import { randomUUID } from 'node:crypto';
import { mkdir, open, realpath, rm, stat, statfs } from 'node:fs/promises';
import { join, sep } from 'node:path';
import { downloadObject, statObject } from '../../integrations/google/storage/download.ts';
import type { ObjectAddress } from '../../integrations/google/storage/read-object.ts';
import { TuttiError } from '../../lib/errors.ts';
import { normalized } from '../../load/plan/plan-files.ts';
import type { RetryTiming } from '../../lib/clock.ts';

/** A folder or a bucket in which a node looks for large files. */
export interface FilePlace {
  /** For messages. */
  readonly name: string;
  /** `path` is normalized and does not begin with `..` or `/`. Resolves with null if there is no such file. */
  find(path: string, signal: AbortSignal): Promise<FoundFile | null>;
}

export interface FoundFile {
  /** For messages. */
  readonly name: string;
  readonly bytes: number;
  /** Changes whenever the content does. */
  readonly version: string;
  /** Makes the file available on this machine. */
  fetch(signal: AbortSignal, onProgress?: () => void): Promise<LocalFile>;
}

export interface LocalFile {
  readonly location: string;
  readonly isCopy: boolean;
  /** Deletes the file if it is a copy. */
  release(): Promise<void>;
}

/** Finds regular files in a folder or below it. Rejects with PLAN_INVALID for a link that leads out of it. */
export function folderPlace(folder: string): FilePlace {
  return {
    name: folder,
    async find(path) {
      const name = join(folder, path);
      const location = await realpath(name).catch((error: unknown) => {
        if (['ENOENT', 'ENOTDIR'].includes((error as NodeJS.ErrnoException).code ?? '')) return null;
        throw unreadable(name, error);
      });
      if (location === null) return null;
      if (!location.startsWith(join(await realpath(folder), sep)))
        throw new TuttiError(
          'PLAN_INVALID',
          `${name} is a link that leads out of ${folder}; put the file itself there`,
        );
      const found = await stat(location);
      if (!found.isFile()) return null;
      const version = [found.ino, found.size, found.mtimeMs, found.ctimeMs].join();
      const local = { location, isCopy: false, release: () => Promise.resolve() };
      return { name, bytes: found.size, version, fetch: () => Promise.resolve(local) };
    },
  };
}

export const unreadable = (name: string, cause: unknown): TuttiError =>
  new TuttiError('SOURCE_FAILED', `cannot read ${name}: ${(cause as Error).message}`, { cause });

/** Free space to leave for the Raft log, which is on the same disk. */
const reserveBytes = 256 * 1024 * 1024;
/** A download is synced this often. More unsynced data would slow down the syncs of the Raft log. */
const syncEveryBytes = 16 * 1024 * 1024;

/** Finds objects beside the object with the plan, and downloads them into the folder `downloads`. */
export function bucketPlace(plan: ObjectAddress, downloads: string, timing: RetryTiming): FilePlace {
  return {
    name: `gs://${normalized(`${plan.bucket}/${plan.object}/..`)}/`,
    async find(path, signal) {
      const address = { ...plan, object: normalized(`${plan.object}/../${path}`) };
      const stored = await statObject(address, { ...timing, signal });
      if (stored === null) return null;
      const { bytes, generation } = stored;
      const name = `gs://${address.bucket}/${address.object}`;
      const fetch = (until: AbortSignal, onProgress?: () => void): Promise<LocalFile> =>
        saveCopy({ name, bytes }, downloads, (write) =>
          downloadObject(address, generation, (piece) => write(piece).then(onProgress), until),
        );
      return { name, bytes, version: generation, fetch };
    },
  };
}

async function saveCopy(
  { name, bytes }: Pick<FoundFile, 'name' | 'bytes'>,
  folder: string,
  download: (write: (piece: Buffer) => Promise<void>) => Promise<void>,
): Promise<LocalFile> {
  await mkdir(folder, { recursive: true, mode: 0o700 });
  const { bavail, bsize } = await statfs(folder);
  if (bavail * bsize < bytes + reserveBytes)
    throw new TuttiError('SOURCE_FAILED', `${folder} has no room for a copy of ${name}; enlarge that disk`);
  const location = join(folder, randomUUID());
  const release = (): Promise<void> => rm(location, { force: true });
  const file = await open(location, 'ax', 0o600);
  let written = 0;
  let synced = 0;
  try {
    await download(async (piece) => {
      written += piece.length;
      if (written > bytes) throw new Error('it is stored compressed; upload it without a Content-Encoding');
      await file.appendFile(piece);
      if (written - synced < syncEveryBytes) return;
      synced = written;
      await file.datasync();
    });
    return { location, isCopy: true, release };
  } catch (error) {
    await release();
    throw error;
  } finally {
    await file.close();
  }
}
