import { refuse } from '../../import/reader.ts';
import { messageOf } from '../../lib/errors.ts';
import { openFile } from '../../lib/text/read-text.ts';

/** Holds the largest entry of Cloud Logging. */
export const headBytes = 256 * 1024;

/** A stream whose start is known. */
export interface Input {
  /** At least `headBytes`, unless the stream is shorter. */
  readonly head: Buffer;
  /** All bytes, including those of the head. They can be read once. */
  readonly chunks: AsyncIterable<Buffer>;
}

/** Opens a file, or standard input for `-`. Every failure to read it is PLAN_INVALID. */
export const openInput = (path: string): Promise<Input> => peek(chunksOf(path));

async function* chunksOf(path: string): AsyncGenerator<Buffer> {
  try {
    yield* path === '-' ? process.stdin : await openFile(path);
  } catch (error) {
    throw refuse(messageOf(error));
  }
}

export async function peek(stream: AsyncGenerator<Buffer>): Promise<Input> {
  const first: Buffer[] = [];
  for (let bytes = 0; bytes < headBytes;) {
    const next = await stream.next();
    if (next.done) break;
    first.push(next.value);
    bytes += next.value.length;
  }
  async function* chunks(): AsyncGenerator<Buffer> {
    yield* first.splice(0);
    yield* stream;
  }
  return { head: Buffer.concat(first), chunks: chunks() };
}
