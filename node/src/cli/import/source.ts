import { existsSync, statSync } from 'node:fs';
import { isCurl } from '../../import/pasted/wrapping.ts';
import { refuse } from '../../import/reader.ts';
import { messageOf, TuttiError } from '../../lib/errors.ts';
import { visibleText } from '../../lib/escape/terminal.ts';
import { decodeLoosely, decodeText } from '../../lib/text/decode-text.ts';
import { readUpTo } from '../../lib/read-up-to.ts';
import { download, shownUrl } from './download.ts';
import { type Input, openInput } from './input.ts';

/** The input of an import. */
export interface Source {
  /** Its name in messages, which never has the credentials of a command or a URL. */
  readonly name: string;
  /** For a file or standard input, shows its start without using it up. Rejects with PLAN_INVALID. */
  open?(): Promise<Input>;
  /** Rejects with PLAN_INVALID if the input cannot be read, is too large, or is not text. */
  read(maxBytes: number): Promise<{ readonly text: string; readonly documentUrl?: string }>;
}

/** Returns the source that an argument stands for: a URL, a curl command, a file, or `-` for standard input. */
export function sourceOf(argument: string): Source {
  if (/^https?:\/\//i.test(argument)) return urlSource(argument);
  if (!isCurl(argument) || existsSync(argument)) return fileSource(argument);
  return { name: 'the curl command', read: () => Promise.resolve({ text: argument }) };
}

/** Returns a file, or standard input for `-`. */
export function fileSource(path: string): Source {
  let input: Promise<Input> | undefined;
  const open = (): Promise<Input> => (input ??= openInput(path));
  return {
    name: path === '-' ? 'standard input' : visibleText(path),
    open,
    async read(maxBytes) {
      if (path !== '-' && existsSync(path)) checkSize(statSync(path).size, maxBytes);
      return { text: textOf(await readUpTo((await open()).chunks, maxBytes), maxBytes) };
    },
  };
}

/** Adds the name of the source to a problem with it. */
export async function naming<Result>(
  { name }: Pick<Source, 'name'>,
  read: () => Result | Promise<Result>,
): Promise<Result> {
  try {
    return await read();
  } catch (error) {
    if (!(error instanceof TuttiError) || error.code !== 'PLAN_INVALID') throw error;
    throw refuse(`${name}: ${error.message}`);
  }
}

function urlSource(address: string): Source {
  const url = URL.parse(address);
  return {
    name: url === null ? 'the URL' : shownUrl(url),
    async read(maxBytes) {
      if (url === null) throw refuse('it is not valid; check its host and its port');
      const { bytes, documentUrl } = await download(url, maxBytes);
      return { text: textOf(bytes, maxBytes), documentUrl };
    },
  };
}

function checkSize(bytes: number, maxBytes: number): void {
  if (bytes > maxBytes)
    throw refuse(`it has more than ${maxBytes / 1024 ** 2} MiB; record less, or export it without content`);
}

function textOf(bytes: Buffer, maxBytes: number): string {
  checkSize(bytes.length, maxBytes);
  try {
    return decodeText(bytes);
  } catch (error) {
    // Some recorders copy binary bodies into a HAR file unencoded. That damages only those entries.
    if (/^\s*\{\s*"log"/.test(decodeLoosely(bytes.subarray(0, 100)))) return decodeLoosely(bytes);
    throw refuse(messageOf(error));
  }
}
