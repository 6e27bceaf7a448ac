import { crc32 } from 'node:zlib';
import type { LoadedSnapshot } from '../../../node/src/consensus/storage/snapshot-store.ts';
import {
  dataProblem,
  decodeEnds,
  endBytes,
  type FormatProblem,
} from '../../../node/src/consensus/storage/snapshot/format.ts';

/** Decodes a snapshot file in memory, or returns what is wrong with it and where. `data` is a view of `file`. */
export function decodeSnapshotFile(file: Buffer): LoadedSnapshot | FormatProblem {
  const ends = decodeEnds(file, file.subarray(-endBytes), file.length);
  if ('what' in ends) return ends;
  const data = file.subarray(ends.dataOffset, ends.dataOffset + ends.dataBytes);
  return dataProblem(ends, crc32(data)) ?? { ...ends.snapshot, data };
}
