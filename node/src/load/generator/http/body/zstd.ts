import { Decompress } from 'fzstd';

/** The part of the data that fits into the limit. */
export interface Decompressed {
  readonly bytes: Buffer;
  readonly isCut: boolean;
}

/**
 * Decompresses zstd in Node.js before 22.15, whose zlib does not know it. Returns at most `limit` bytes. Returns
 * nothing if a frame's window exceeds `limit`: such a frame is either longer than the limit, or no browser would read
 * it (RFC 9659). Throws if the data is broken.
 */
export function decompressZstd(data: Buffer, isIncomplete: boolean, limit: number): Decompressed {
  if (largestWindow(data) > limit) return { bytes: Buffer.alloc(0), isCut: true };
  const parts: Uint8Array[] = [];
  let length = 0;
  const decompressor = new Decompress((part) => {
    parts.push(part);
    length += part.length;
    if (length > limit) throw limitReached;
  });
  try {
    decompressor.push(data, !isIncomplete);
  } catch (error) {
    if (error !== limitReached) throw error;
  }
  return { bytes: Buffer.concat(parts, Math.min(length, limit)), isCut: isIncomplete || length > limit };
}

/** Returns a streaming decompressor, which throws if the data is broken or needs more than `limit` bytes. */
export function zstdInParts(limit: number, onData: (bytes: Buffer) => void): (data: Buffer) => void {
  const decompressor = new Decompress((part) => onData(Buffer.from(part.buffer, part.byteOffset, part.length)));
  let tail = Buffer.alloc(0);
  return (data) => {
    // The header of a frame may be split, and the library keeps the data, so it gets a copy.
    const joined = Buffer.concat([tail, data]);
    if (largestWindow(joined) > limit) throw limitReached;
    decompressor.push(joined.subarray(tail.length));
    tail = joined.subarray(-headerBytes);
  };
}

/** The longest header of a frame. */
const headerBytes = 18;
const limitReached = new Error('the limit is reached');
const magic = Buffer.from([0x28, 0xb5, 0x2f, 0xfd]);

/** The library allocates the window of each frame before it reads the frame, and a few bytes can ask for 2 GB. */
function largestWindow(data: Buffer): number {
  let largest = 0;
  for (let at = data.indexOf(magic); at !== -1 && at + headerBytes <= data.length; at = data.indexOf(magic, at + 4))
    largest = Math.max(largest, windowOf(data, at + 4));
  return largest;
}

/** Reads the size of the window from the header of a frame (RFC 8878, section 3.1.1.1). */
function windowOf(data: Buffer, at: number): number {
  const descriptor = data[at]!;
  const isSingleSegment = (descriptor & 0x20) !== 0;
  if (!isSingleSegment) return 2 ** (10 + (data[at + 1]! >> 3)) * (1 + (data[at + 1]! & 7) / 8);
  const size = at + 1 + [0, 1, 2, 4][descriptor & 3]!;
  const sizeBytes = [1, 2, 4, 8][descriptor >> 6]!;
  return sizeBytes === 8 ? Number(data.readBigUInt64LE(size)) : data.readUIntLE(size, sizeBytes);
}
