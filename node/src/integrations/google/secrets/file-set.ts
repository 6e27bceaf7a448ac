import { randomBytes } from 'node:crypto';
import { mkdir, readdir, readFile, readlink, rename, rm, symlink, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { syncFolder } from '../../../lib/files/replace-file.ts';

/** The link to the current set. */
export const currentLink = 'current';
const setPrefix = /^set-/;
const leftoverLink = /^\.current-/;

/** The files of one set, by their paths in it. */
export type FileSet = Readonly<Record<string, string>>;

/** Reads these files from `FOLDER/current`; a missing one is null. */
export async function readSet(
  folder: string,
  names: readonly string[],
): Promise<Readonly<Record<string, string | null>>> {
  const read = async (name: string): Promise<readonly [string, string | null]> => [
    name,
    await readFile(join(folder, currentLink, name), 'utf8').catch(nullIfMissing),
  ];
  return Object.fromEntries(await Promise.all(names.map(read)));
}

/**
 * Writes a new set of files, readable only by this user, and makes it the current one by renaming a link. A reader of
 * `FOLDER/current/...` therefore gets either the old set or the new one, even after a crash. Keeps the previous set for
 * processes that are still reading it, and deletes older sets.
 */
export async function writeSet(folder: string, files: FileSet): Promise<void> {
  await mkdir(folder, { recursive: true, mode: 0o700 });
  const before = await readlink(join(folder, currentLink)).catch(nullIfMissing);
  const name = `set-${randomBytes(8).toString('hex')}`;
  const folders = new Set(['.', ...Object.keys(files).map(dirname)].map((inner) => join(folder, name, inner)));
  for (const path of folders) await mkdir(path, { mode: 0o700 });
  for (const [file, text] of Object.entries(files))
    await writeFile(join(folder, name, file), text, { flag: 'wx', mode: 0o600, flush: true });
  for (const path of folders) await syncFolder(path);
  const link = join(folder, `.current-${name}`);
  await symlink(name, link);
  await rename(link, join(folder, currentLink));
  await syncFolder(folder);
  const isOld = (entry: string): boolean =>
    (setPrefix.test(entry) && entry !== name && entry !== before) || leftoverLink.test(entry);
  for (const entry of (await readdir(folder)).filter(isOld)) await rm(join(folder, entry), { recursive: true });
}

function nullIfMissing(error: NodeJS.ErrnoException): null {
  if (error.code === 'ENOENT') return null;
  throw error;
}
