import { randomBytes } from 'node:crypto';
import { constants, existsSync, type Stats } from 'node:fs';
import { access, appendFile, lstat, open, readFile, readlink, realpath, rm, stat, writeFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { formatOfName } from '../../../report/formats.ts';
import { maxResultBytes } from '../../../load/saved-results.ts';
import { isReport } from '../../../report/render.ts';
import { isNullOnWindows, type Target, TargetProblem } from './target.ts';
import { describeLimit } from '../../../lib/process/machine-limits.ts';
import { replaceFileAsync } from '../../../lib/files/replace-file.ts';

const standardStreams: ReadonlyMap<string, NodeJS.WriteStream> = new Map<string, NodeJS.WriteStream>([
  ['/dev/stdout', process.stdout],
  ['/dev/stderr', process.stderr],
]);

/** Returns the target for a file, a named pipe or a device. */
export function fileTarget(name: string): Target {
  const stream = standardStreams.get(name);
  // Opening /dev/stdout would truncate the file that a shell has redirected it to.
  if (stream !== undefined)
    return {
      format: 'json',
      check: () => Promise.resolve(),
      write: (text) => Promise.resolve(void stream.write(text)),
    };
  if (isNullOnWindows(name)) return { format: 'json', check: () => Promise.resolve(), write: () => Promise.resolve() };
  // A device, such as /dev/fd/3, may lead to a regular file, to which the result is appended.
  const isDevice = name.startsWith('/dev/') && !name.startsWith('/dev/shm/');
  const explained = (thrown: unknown): never => {
    const code = codeOf(thrown);
    throw code === undefined
      ? thrown
      : TargetProblem.cannotWrite(name, reasons[code] ?? describeLimit(thrown) ?? code, thrown);
  };
  return {
    format: isDevice ? 'json' : formatOfName(name),
    check: () => check(name, isDevice).catch(explained),
    write: (text) => (isDevice ? appendFile(name, text) : write(name, text)).catch(explained),
  };
}

const reasons: Readonly<Record<string, string>> = {
  ENOENT: 'there is no such directory',
  ENOTDIR: 'there is no such directory',
  EISDIR: 'that is a directory',
  EACCES: 'permission denied',
  EPERM: 'permission denied',
  EBUSY: 'another program is using the file',
  EROFS: 'the file system is read-only',
  ENOSPC: 'the disk is full',
  EDQUOT: 'the disk quota is used up',
  EFBIG: 'the file would be larger than this process may write',
};

const codeOf = (error: unknown): string | undefined => (error as NodeJS.ErrnoException).code;

function statOrNull(file: string, read: (file: string) => Promise<Stats> = stat): Promise<Stats | null> {
  return read(file).catch((error: unknown) => {
    if (codeOf(error) === 'ENOENT') return null;
    throw error;
  });
}

async function check(name: string, isDevice: boolean): Promise<void> {
  const found = await statOrNull(name);
  // Only check the permission of a named pipe, because opening and closing it would end its reader.
  if (found?.isFIFO() === true) return access(name, constants.W_OK);
  if (found?.isFile() === true && found.size > 0 && !isDevice) {
    if (found.size > maxResultBytes || !isReport(await readFile(name, 'utf8'))) throw TargetProblem.notAResult(name);
  }
  await (await open(name, 'a')).close();
  if (found === null) await rm(await realpath(name));
  if (!isDevice && found?.isFile() !== false) await checkSpace(await draftBeside(await withoutLinks(name)));
}

/** About the size of a small report. */
const probeBytes = 64 * 1024;

/** Writes a file, because the free space that a disk reports leaves out quotas, and may be 0 for a mounted bucket. */
async function checkSpace(probe: string): Promise<void> {
  try {
    await writeFile(probe, randomBytes(probeBytes), { flush: true });
    await rm(probe);
  } catch (error) {
    if (existsSync(probe)) await rm(probe);
    // Other errors say nothing about a file that can be overwritten in place.
    if (codeOf(error) === 'ENOSPC' || codeOf(error) === 'EDQUOT') throw error;
  }
}

const draftBeside = async (file: string): Promise<string> =>
  join(await realpath(dirname(file)), `.tutti-${randomBytes(6).toString('hex')}.tmp`);

/** Errors after which a file can be overwritten but not replaced, as in a read-only directory or a bind mount. */
const notReplaceable = new Set<string | undefined>(['EACCES', 'EPERM', 'EBUSY', 'EROFS', 'ENOTSUP', 'ENOSYS']);

async function write(name: string, text: string): Promise<void> {
  const found = await statOrNull(name);
  if (found !== null && !found.isFile()) return appendFile(name, text);
  const file = await withoutLinks(name);
  try {
    await replaceFileAsync(file, text, { draft: await draftBeside(file), like: found });
  } catch (error) {
    if (found === null || !notReplaceable.has(codeOf(error))) throw error;
    await overwrite(file, Buffer.from(text), found.size);
  }
}

/** Follows symbolic links, also to a file that does not exist yet, so that they stay links. */
async function withoutLinks(name: string): Promise<string> {
  // The error of readlink for an ordinary file differs between systems, so ask first.
  if ((await statOrNull(name, lstat))?.isSymbolicLink() !== true) return name;
  return withoutLinks(resolve(await realpath(dirname(name)), await readlink(name)));
}

/** Overwrites in place. Appends first, so that a full disk is noticed before any old content is lost. */
async function overwrite(file: string, bytes: Buffer, oldSize: number): Promise<void> {
  const handle = await open(file, 'r+');
  try {
    await appendFile(file, bytes.subarray(oldSize)).catch(async (error: unknown) => {
      await handle.truncate(oldSize);
      throw error;
    });
    await handle.writeFile(bytes);
    await handle.truncate(bytes.length);
  } finally {
    await handle.close();
  }
}
