import { Readable } from 'node:stream';
import { StringDecoder } from 'node:string_decoder';
import { createGunzip } from 'node:zlib';
import type { AccessLog } from '../../../import/log/access-log.ts';
import { detectLayout, type Layout } from '../../../import/log/layout.ts';
import type { NamedFile } from '../../../import/log/named-file.ts';
import { otherLogRemedy } from '../../../import/log/other-logs.ts';
import { refuse } from '../../../import/reader.ts';
import { messageOf, TuttiError } from '../../../lib/errors.ts';
import { asArgument } from '../../../lib/text/shell-argument.ts';
import { decodeLoosely, decoderFor, utf8MarkBytes } from '../../../lib/text/decode-text.ts';
import { isTar, refusePacked } from './packed.ts';
import { headBytes, type Input, peek } from '../input.ts';
import type { Source } from '../source.ts';

/** Each chunk is a trip to another thread, and zlib's default is a quarter of this. */
const unzippedChunkBytes = 64 * 1024;

const isGzip = ({ head }: Input): boolean => head[0] === 0x1f && head[1] === 0x8b;

/** An open file of a log. */
export interface LogFile extends NamedFile {
  readonly input: Input;
  /** Null if it is empty, as a log is after its rotation, or the export of a quiet hour. */
  readonly layout: Layout | null;
}

/**
 * Opens a source as an access log. Returns null if it may have another format, and can still be read as such. Rejects
 * with PLAN_INVALID if it can be neither.
 */
export async function openLogFile(source: Source, isOneOfSeveral: boolean): Promise<LogFile | null> {
  const { name } = source;
  const raw = await source.open?.();
  if (raw === undefined) {
    if (isOneOfSeveral) throw refuse('only the files of an access log can be imported together');
    return null;
  }
  const input = isGzip(raw) ? await peek(unzipped(raw)) : raw;
  const file = { name, argument: name === 'standard input' ? 'FILE' : asArgument(name), isGzip: input !== raw };
  if (!isTar(input.head)) refusePacked(input.head, file);
  const head = decodeLoosely(input.head);
  const mustBeLog = isOneOfSeveral || file.isGzip;
  if (mustBeLog && input.head.length < headBytes && ['', '[]'].includes(head.trim()))
    return { ...file, input, layout: null };
  const layout = detectLayout(head, file, input.head.length >= headBytes);
  if (layout === null) refusePacked(input.head, file);
  if (layout === null && mustBeLog)
    throw refuse(`it is not a known access log, and only logs can be gzipped or imported together; ${otherLogRemedy}`);
  return layout && { ...file, input, layout };
}

/** Throws PLAN_INVALID if a file repeats an earlier one, and has no ids by which each request would count once. */
export function checkIsNoCopy({ input: { head }, layout }: LogFile, earlier: readonly LogFile[]): void {
  if (layout === null || layout.hasIds) return;
  const original = earlier
    .filter((each) => each.layout !== null)
    .find(({ input }) => input.head.subarray(0, head.length).equals(head.subarray(0, input.head.length)));
  if (original !== undefined)
    throw refuse(
      `it begins with the same lines as ${original.name}, which would double their load; give only the longer file, or join them if they come from two servers`,
    );
}

/** Adds a file to the log. Rejects with PLAN_INVALID if it is damaged. */
export async function readLogFile({ input, layout, ...file }: LogFile, log: AccessLog): Promise<void> {
  if (layout === null) return;
  const splitter = log.addFile(file, layout);
  const decoder = new StringDecoder(layout.encoding);
  for await (const chunk of inUtf8(input)) splitter.push(decoder.write(chunk));
  splitter.push(decoder.end());
  splitter.end();
}

async function* unzipped({ chunks }: Input): AsyncGenerator<Buffer> {
  const gunzip = createGunzip({ chunkSize: unzippedChunkBytes });
  try {
    yield* Readable.from(chunks)
      .on('error', (error) => gunzip.destroy(error))
      .pipe(gunzip);
  } catch (error) {
    if (error instanceof TuttiError) throw error;
    throw refuse(`its gzip data is cut off or damaged (${messageOf(error)}); copy the file again`);
  }
}

/** Converts UTF-16 to UTF-8, and drops a byte-order mark. Other bytes stay as they are, because a path may have any. */
async function* inUtf8({ head, chunks }: Input): AsyncGenerator<Buffer> {
  const decoder = decoderFor(head);
  const isUtf8 = decoder.encoding === 'utf-8';
  let markBytes = utf8MarkBytes(head);
  for await (const chunk of chunks) {
    yield isUtf8 ? chunk.subarray(markBytes) : Buffer.from(decoder.decode(chunk, { stream: true }));
    markBytes = Math.max(0, markBytes - chunk.length);
  }
}
