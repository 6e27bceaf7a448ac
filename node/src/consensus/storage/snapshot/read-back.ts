import { crc32 } from 'node:zlib';
import type { DiskFile } from '../disk/disk.ts';
import type { LoadedSnapshot, StoredSnapshot } from '../snapshot-store.ts';
import { dataProblem, decodeEnds, endBytes, maxHeaderBytes, type FileEnds, type FormatProblem } from './format.ts';

/**
 * How much of a file is read at once. A checksum of this many bytes takes 0.3 ms, and the event loop gets a turn
 * between reads, so a snapshot of any size delays no heartbeat.
 */
const pieceBytes = 1024 * 1024;

/**
 * Reads a whole snapshot file and returns its description or what is wrong with it. Holds only one piece of it in
 * memory at a time.
 */
export async function checkSnapshotFile(file: DiskFile): Promise<StoredSnapshot | FormatProblem> {
  const ends = await readEnds(file);
  if ('what' in ends) return ends;
  const piece = Buffer.alloc(Math.min(pieceBytes, ends.dataBytes));
  const crc = await readData(file, ends, (from, to) => piece.subarray(0, to - from));
  return dataProblem(ends, crc) ?? ends.snapshot;
}

/** Does the same as `checkSnapshotFile`, and also returns the data, in one buffer. */
export async function loadSnapshotFile(file: DiskFile): Promise<LoadedSnapshot | FormatProblem> {
  const ends = await readEnds(file);
  if ('what' in ends) return ends;
  const data = Buffer.alloc(ends.dataBytes);
  const crc = await readData(file, ends, (from, to) => data.subarray(from, to));
  return dataProblem(ends, crc) ?? { ...ends.snapshot, data };
}

async function readEnds(file: DiskFile): Promise<FileEnds | FormatProblem> {
  const fileBytes = await file.size();
  const start = Buffer.alloc(Math.min(maxHeaderBytes, fileBytes));
  const end = Buffer.alloc(Math.min(endBytes, fileBytes));
  await file.read(start, 0);
  await file.read(end, fileBytes - end.length);
  return decodeEnds(start, end, fileBytes);
}

/** Reads the data piece by piece into the buffers that `target` returns, and returns its checksum. */
async function readData(
  file: DiskFile,
  { dataOffset, dataBytes }: FileEnds,
  target: (from: number, to: number) => Buffer,
): Promise<number> {
  let crc = 0;
  for (let from = 0; from < dataBytes; from += pieceBytes) {
    const piece = target(from, Math.min(from + pieceBytes, dataBytes));
    crc = crc32(piece.subarray(0, await file.read(piece, dataOffset + from)), crc);
  }
  return crc;
}
