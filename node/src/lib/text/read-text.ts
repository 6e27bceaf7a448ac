import { constants, createReadStream, open, readFileSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { Socket } from 'node:net';
import { addAbortSignal, type Readable } from 'node:stream';
import { promisify } from 'node:util';
import { decodePlan } from './decode-text.ts';
import { readUpTo } from '../read-up-to.ts';
import { TuttiError } from '../errors.ts';

/**
 * Reads a file, or what a program writes to a pipe, as `readText` does. Rejects with a readable reason if the path is
 * neither a file nor a pipe, or cannot be read.
 *
 * When the signal aborts, reading a pipe stops at once. A read from a hung file system cannot be cancelled, so the
 * promise may then stay pending.
 */
export async function readTextFile(path: string, maxBytes: number, signal: AbortSignal | null = null): Promise<string> {
  return readText(await openFile(path), maxBytes, signal);
}

/** Reads a file as `readTextFile` does, whatever it contains. */
export async function readBinaryFile(
  path: string,
  maxBytes: number,
  signal: AbortSignal | null = null,
): Promise<Buffer> {
  return readBytes(await openFile(path), maxBytes, signal);
}

/** Opens a file or a pipe. Rejects with a readable reason for anything else. */
export async function openFile(path: string): Promise<Readable> {
  // Opening a device may have an effect, so this is checked first.
  const found = await stat(path).catch((error: unknown) => {
    const isMissing = (error as NodeJS.ErrnoException).code === 'ENOENT';
    throw isMissing ? new Error('there is no such file', { cause: error }) : error;
  });
  const isPipe = found.isFIFO();
  if (!found.isFile() && !isPipe) {
    const kind = found.isDirectory() ? 'directory' : found.isSocket() ? 'socket' : 'device';
    throw new Error(`that is a ${kind}`);
  }
  // Without this flag, a pipe would block a thread of libuv's small pool until a program opens its other end.
  const fd = await promisify(open)(path, constants.O_RDONLY | constants.O_NONBLOCK);
  return isPipe ? new Socket({ fd, readable: true, writable: false }) : createReadStream(path, { fd });
}

/**
 * Reads the text of a plan up to the end, or a little more than `maxBytes`, so that the caller can tell that there is
 * more. Rejects as `decodePlan` does.
 */
export async function readText(stream: Readable, maxBytes: number, signal: AbortSignal | null = null): Promise<string> {
  const content = await readBytes(stream, maxBytes, signal);
  // The caller only checks the length of a truncated text, and the cut may have split a character.
  return content.length > maxBytes ? content.toString('latin1') : decodePlan(content);
}

/** Reads a stream as `readUpTo` does, until the signal aborts. */
export function readBytes(stream: Readable, maxBytes: number, signal: AbortSignal | null): Promise<Buffer> {
  return readUpTo(signal === null ? stream : addAbortSignal(signal, stream), maxBytes);
}

/** Reads the file that a setting names. Throws SETTINGS_INVALID. */
export function readSettingFile(setting: string, path: string): Buffer {
  try {
    return readFileSync(path);
  } catch (error) {
    const code = (error as NodeJS.ErrnoException).code ?? String(error);
    throw new TuttiError('SETTINGS_INVALID', `${setting}: cannot read ${path} (${code})`, { cause: error });
  }
}
