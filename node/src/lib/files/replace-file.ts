import { closeSync, fsyncSync, openSync, renameSync, type Stats, writeFileSync } from 'node:fs';
import { open, rename, rm } from 'node:fs/promises';
import { dirname } from 'node:path';

/**
 * Replaces the content of a file, or creates it. After a crash the file has either the old content or the new one; once
 * this returns, it has the new one. Throws the error of the file system. The content is first written to `draft`, so
 * writers that may overlap each need a draft of their own.
 */
export function replaceFile(path: string, content: string | Uint8Array, mode = 0o644, draft = `${path}.new`): void {
  writeFileSync(draft, content, { flush: true, mode });
  commitDraft(draft, path);
}

/** The last step of `replaceFile`, for a draft that the caller has written and synced. */
export function commitDraft(draft: string, path: string): void {
  renameSync(draft, path);
  let folder: number | undefined;
  try {
    folder = openSync(dirname(path), 'r');
    fsyncSync(folder);
  } catch (error) {
    throwUnlessUnsupported(error);
  } finally {
    if (folder !== undefined) closeSync(folder);
  }
}

export interface ReplaceOptions {
  readonly mode?: number;
  readonly draft?: string;
  /** The file whose owner and permissions the new file gets. */
  readonly like?: Pick<Stats, 'uid' | 'gid' | 'mode'> | null;
}

/** Like `replaceFile`, but a slow disk does not block the process. Removes the draft if it fails. */
export async function replaceFileAsync(
  path: string,
  content: string | Uint8Array,
  { mode = 0o666, draft = `${path}.new`, like = null }: ReplaceOptions = {},
): Promise<void> {
  const file = await open(draft, 'w', mode);
  try {
    try {
      if (like !== null) {
        await file.chown(like.uid, like.gid);
        await file.chmod(like.mode & 0o777);
      }
      await file.writeFile(content);
      await file.sync();
    } finally {
      await file.close();
    }
    await rename(draft, path);
  } catch (error) {
    await rm(draft, { force: true });
    throw error;
  }
  await syncFolder(dirname(path));
}

/** Makes the new names in a folder durable. Rejects with the error of the file system. */
export function syncFolder(path: string): Promise<void> {
  return open(path, 'r')
    .then((folder) => folder.sync().finally(() => folder.close()))
    .catch(throwUnlessUnsupported);
}

/**
 * Windows and some network file systems cannot sync a folder, and nobody can sync a folder without the right to read it.
 * The new name is then left to the journal of the file system.
 */
function throwUnlessUnsupported(error: unknown): void {
  const { code = '' } = error as NodeJS.ErrnoException;
  if (process.platform !== 'win32' && !['EINVAL', 'ENOTSUP', 'EACCES'].includes(code)) throw error;
}
