import { fstatSync, openSync, read } from 'node:fs';
import { promisify } from 'node:util';
import { sumBy } from '../../../../lib/sum.ts';
import type { LargeFile } from '../../../plan/plan.ts';
import type { StreamedBody } from '../../http/request.ts';

/** Each upload in flight holds one chunk. */
const chunkBytes = 128 * 1024;
const readAt = promisify(read);
const opened = new WeakMap<LargeFile, StreamedBody>();

/**
 * Returns a body that is read from disk each time it is sent. The file stays open until the process ends, so requests
 * need no descriptors of their own and do not notice if it is replaced. Throws if it cannot be opened or its size has changed.
 */
export function streamedFile(file: LargeFile): StreamedBody {
  const known = opened.get(file);
  if (known !== undefined) return known;
  const { path, location, bytes: length } = file;
  const descriptor = openSync(location!, 'r');
  if (fstatSync(descriptor).size !== length)
    throw new Error(`${path} has changed since the plan was checked; start the run again`);
  async function* chunks(): AsyncGenerator<Buffer> {
    for (let at = 0; at < length;) {
      const chunk = Buffer.allocUnsafe(Math.min(chunkBytes, length - at));
      const { bytesRead } = await readAt(descriptor, chunk, 0, chunk.length, at);
      if (bytesRead === 0) throw new Error(`${path} has become shorter during the run`);
      at += bytesRead;
      yield chunk.subarray(0, bytesRead);
    }
  }
  const body = { length, chunks };
  opened.set(file, body);
  return body;
}

/** Joins the pieces of a body, in memory unless one of them is streamed. */
export function joined(pieces: readonly (Buffer | StreamedBody)[]): Buffer | StreamedBody {
  if (pieces.every((piece) => Buffer.isBuffer(piece))) return Buffer.concat(pieces);
  return {
    length: sumBy(pieces, ({ length }) => length),
    inMemory: pieces.filter((piece) => Buffer.isBuffer(piece)),
    async *chunks() {
      for (const piece of pieces) yield* Buffer.isBuffer(piece) ? [piece] : piece.chunks();
    },
  };
}
