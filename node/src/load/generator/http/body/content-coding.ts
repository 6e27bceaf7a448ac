import { BrotliDecompress, Gunzip, Inflate, InflateRaw, ZstdDecompress, type ZlibOptions } from 'minizlib';
import * as zlib from 'node:zlib';
import { decompressZstd, zstdInParts, type Decompressed } from './zstd.ts';

/** The value of Accept-Encoding: everything that `decompress` reads. */
export const acceptedCodings = 'gzip, deflate, br, zstd';

/** One of Node.js's streams, with the method that `gunzipSync` calls. minizlib, and thereby npm, relies on it too. */
interface Engine {
  /** Throws ERR_BUFFER_TOO_LARGE if the output exceeds `maxOutputLength`. */
  _processChunk(data: Buffer, flush: number): Buffer;
}
type CreateEngine = (options: { readonly maxOutputLength: number; readonly chunkSize: number }) => object;
type Stream = Gunzip | BrotliDecompress | ZstdDecompress;
interface Coding {
  /** Undefined for zstd in Node.js before 22.15. */
  readonly create: CreateEngine | undefined;
  /** Tells the engine that no more data follows, so that it fails if the end is missing. */
  readonly finish: number;
  readonly InParts: new (options: ZlibOptions & { readonly maxOutputLength: number }) => Stream;
}

const { Z_FINISH, BROTLI_OPERATION_FINISH, ZSTD_e_end, Z_MIN_CHUNK } = zlib.constants;
const codings: ReadonlyMap<string, Coding> = new Map<string, Coding>([
  ['gzip', { create: zlib.createGunzip, finish: Z_FINISH, InParts: Gunzip }],
  ['deflate', { create: zlib.createInflate, finish: Z_FINISH, InParts: Inflate }],
  ['raw deflate', { create: zlib.createInflateRaw, finish: Z_FINISH, InParts: InflateRaw }],
  ['br', { create: zlib.createBrotliDecompress, finish: BROTLI_OPERATION_FINISH, InParts: BrotliDecompress }],
  ['zstd', { create: zlib.createZstdDecompress, finish: ZSTD_e_end, InParts: ZstdDecompress }],
]);

/**
 * Decompresses data of one coding of Content-Encoding. Returns at most `limit` bytes, and takes no more memory or time
 * for data that would expand to more. `isIncomplete` says that the end of the data is missing. Returns null if the
 * coding is unknown, and throws if the data is broken.
 */
export function decompress(name: string, data: Buffer, isIncomplete: boolean, limit: number): Decompressed | null {
  const coding = codingOf(name, data);
  if (coding === undefined) return null;
  const { create, finish, InParts } = coding;
  if (create === undefined) return decompressZstd(data, isIncomplete, limit);
  if (!isIncomplete) {
    try {
      const engine = create({ maxOutputLength: limit, chunkSize: Z_MIN_CHUNK }) as Engine;
      return { bytes: allAtOnce(engine, finish, data, outputBytes(name, data, limit)), isCut: false };
    } catch (error) {
      if (!isTooLarge(error)) throw error;
    }
  }
  return {
    bytes: firstPart(new InParts({ maxOutputLength: limit + 2 * pieceBytes * gzipExpansion }), data, limit),
    isCut: true,
  };
}

/**
 * The memory of the thread's latest output. New memory for each page takes page faults, most of all while responses
 * queue up, so a generator that was slightly behind would fall behind further.
 */
let output = Buffer.allocUnsafeSlow(0);
let isOutputFree = true;

/** Lets `decompress` overwrite bytes that it has returned. Call it at most once for them. Other bytes are ignored. */
export function releaseOutput(bytes: Buffer): void {
  if (bytes.buffer === output.buffer) isOutputFree = true;
}

function allAtOnce(engine: Engine, finish: number, data: Buffer, expectedBytes: number): Buffer {
  if (!isOutputFree || output.length < expectedBytes) output = Buffer.allocUnsafeSlow(expectedBytes);
  isOutputFree = false;
  // Node.js has no option for the output's memory. Without these fields, the engine is slower but still right.
  if ('_outBuffer' in engine && '_chunkSize' in engine)
    [engine._outBuffer, engine._chunkSize] = [output, output.length];
  const bytes = engine._processChunk(data, finish);
  // Only a full garbage collection frees the finished engine, which must not keep an output that has been replaced.
  Object.assign(engine, { _outBuffer: null });
  return bytes;
}

/** Estimates the size of the output, because Node.js allocates and copies it twice unless it fits into one chunk. */
function outputBytes(name: string, data: Buffer, limit: number): number {
  // gzip ends with the size. A wrong size only costs time.
  const expected = name === 'gzip' && data.length >= 4 ? data.readUInt32LE(data.length - 4) : 12 * data.length;
  return Math.max(zlib.constants.Z_DEFAULT_CHUNK, Math.min(expected, data.length * gzipExpansion, limit) + 1);
}

/** Takes data as it arrives, and passes on what it expands to before it returns. */
export interface Decompressor {
  /** Throws if the data is broken, or if a kilobyte of it expands to more than the limit. */
  write(data: Buffer): void;
  close(): void;
}

/** Returns null if the coding is unknown. `start` is the beginning of the data, which must still be written. */
export function createDecompressor(
  name: string,
  start: Buffer,
  limit: number,
  onData: (bytes: Buffer) => void,
): Decompressor | null {
  const coding = codingOf(name, start);
  if (coding === undefined) return null;
  if (coding.create === undefined) return { write: zstdInParts(limit, onData), close: () => undefined };
  const stream = new coding.InParts({ maxOutputLength: limit });
  const failures: unknown[] = [];
  stream.on('data', onData).on('error', (error) => failures.push(error));
  return {
    write(data) {
      for (let at = 0; at < data.length && failures.length === 0; at += pieceBytes)
        stream.write(data.subarray(at, at + pieceBytes));
      if (failures.length > 0) throw new Error('the data is broken', { cause: failures[0] });
    },
    close: () => stream.close(),
  };
}

const codingOf = (name: string, start: Buffer): Coding | undefined =>
  codings.get(name === 'deflate' && !hasZlibHeader(start) ? 'raw deflate' : name);

/** Node.js cannot return the beginning of data that exceeds the limit, so this decompresses it piece by piece. */
function firstPart(stream: Stream, data: Buffer, limit: number): Buffer {
  const parts: Buffer[] = [];
  let length = 0;
  const failures: unknown[] = [];
  stream.on('data', (part) => {
    parts.push(part);
    length += part.length;
  });
  stream.on('error', (error) => failures.push(error));
  for (let at = 0; at < data.length && length < limit && failures.length === 0; at += pieceBytes)
    stream.write(data.subarray(at, at + pieceBytes));
  stream.close();
  const broken = failures.find((failure) => !isTooLarge(failure));
  if (broken !== undefined) throw new Error('the data is broken', { cause: broken });
  return Buffer.concat(parts, Math.min(length, limit));
}

const pieceBytes = 1024;
/** The highest expansion ratio of gzip. Other codings can exceed it; the output of such a piece is then left out. */
const gzipExpansion = 1032;

const isTooLarge = (error: unknown): boolean =>
  error instanceof Error && 'code' in error && error.code === 'ERR_BUFFER_TOO_LARGE';

/** Some servers send `deflate` without the header that the standard requires (RFC 9110, section 8.4.1.2). */
const hasZlibHeader = (data: Buffer): boolean =>
  (data[0]! & 0x0f) === 8 && (data.length < 2 || data.readUInt16BE(0) % 31 === 0);
