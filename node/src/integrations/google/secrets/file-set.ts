import { randomBytes } from 'node:crypto';
import { mkdir, open, readdir, readFile, readlink, rename, rm, symlink } from 'node:fs/promises';
import { dirname, join } from 'node:path';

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
  const read = async (name: string): Promise<readonly [string, string | null]> => {
    try {
      return [name, await readFile(join(folder, currentLink, name), 'utf8')];
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [name, null];
      throw error;
    }
  };
  return Object.fromEntries(await Promise.all(names.map(read)));
}

/**
 * Writes a new set of files, readable only by this user, and makes it the current one by renaming a link. A reader of
 * `FOLDER/current/...` therefore gets either the old set or the new one, even after a crash. Keeps the previous set for
 * processes that are still reading it, and deletes older sets.
 */
export async function writeSet(folder: string, files: FileSet): Promise<void> {
  await mkdir(folder, { recursive: true, mode: 0o700 });
  const before = await readlink(join(folder, currentLink)).catch(noSuchLink);
  const name = `set-${randomBytes(8).toString('hex')}`;
  const folders = new Set(['.', ...Object.keys(files).map(dirname)].map((inner) => join(folder, name, inner)));
  for (const path of folders) await mkdir(path, { mode: 0o700 });
  for (const [file, text] of Object.entries(files)) await writeDurably(join(folder, name, file), text);
  for (const path of folders) await syncFolder(path);
  const link = join(folder, `.current-${name}`);
  await symlink(name, link);
  await rename(link, join(folder, currentLink));
  await syncFolder(folder);
  const isOld = (entry: string): boolean =>
    (setPrefix.test(entry) && entry !== name && entry !== before) || leftoverLink.test(entry);
  for (const entry of (await readdir(folder)).filter(isOld)) await rm(join(folder, entry), { recursive: true });
}

async function writeDurably(path: string, text: string): Promise<void> {
  const file = await open(path, 'wx', 0o600);
  try {
    await file.writeFile(text);
    await file.sync();
  } finally {
    await file.close();
  }
}

/** New names in a folder are durable only after the folder is synced. */
async function syncFolder(path: string): Promise<void> {
  const folder = await open(path, 'r');
  try {
    await folder.sync();
  } finally {
    await folder.close();
  }
}

function noSuchLink(error: NodeJS.ErrnoException): null {
  if (error.code === 'ENOENT') return null;
  throw error;
}
