import type { Disk, DiskFile } from '../disk/disk.ts';
import { diskFailed } from '../disk/disk-errors.ts';
import { batchFrame, finishFrame, frameBytes, frameStart, sealFrame, seedOf } from './frame.ts';
import { frameHeaderBytes, idBytes, sealReserveBytes, sectorBytes, zeroSliceBytes } from './layout.ts';
import type { FullDiskRetry } from '../disk/full-disk-retry.ts';
import { encodeSegmentHeader, segmentFileName, type SegmentHeader } from './segment-header.ts';

/** The segment that is being written. It allows one caller at a time, and is unusable after a failure. */
export class ActiveSegment {
  readonly header: SegmentHeader;
  readonly path: string;
  /** Repeats a write that finds no space. If null, such a write fails. */
  fullDiskRetry: FullDiskRetry | null = null;
  readonly #file: DiskFile;
  readonly #seed: number;
  #end: number;
  #nextSequence: number;

  constructor(file: DiskFile, path: string, header: SegmentHeader, end: number, nextSequence: number) {
    this.#file = file;
    this.path = path;
    this.header = header;
    this.#seed = seedOf(header.id);
    this.#end = end;
    this.#nextSequence = nextSequence;
  }

  get nextSequence(): number {
    return this.#nextSequence;
  }

  /** Returns how many payload bytes still fit, leaving space for the seal. */
  get roomBytes(): number {
    return payloadRoom(this.header.segmentBytes, this.#end);
  }

  /** Writes one frame and syncs it. `fill` writes exactly `payloadBytes` to its target. */
  async append(payloadBytes: number, fill: (target: Buffer) => void): Promise<void> {
    await this.#writeFrame(batchFrame, payloadBytes, fill);
  }

  /** Closes the segment for good. The seal names the next segment, which must already be durable under its name. */
  async seal(nextId: string): Promise<void> {
    await this.#writeFrame(sealFrame, idBytes, (target) => target.write(nextId, 'hex'));
    await this.close();
  }

  async close(): Promise<void> {
    try {
      await this.#file.close();
    } catch (error) {
      throw diskFailed(this.path, error);
    }
  }

  async #writeFrame(kind: number, payloadBytes: number, fill: (target: Buffer) => void): Promise<void> {
    const offset = frameStart(this.#end);
    const frame = Buffer.alloc(frameBytes(payloadBytes));
    fill(frame.subarray(frameHeaderBytes, frameHeaderBytes + payloadBytes));
    finishFrame(frame, { kind, sequence: this.#nextSequence, payloadBytes, offset, seed: this.#seed });
    try {
      const write = (): Promise<void> => this.#file.write(frame, offset);
      // Each attempt writes the same bytes to the same place, so neither a partial attempt nor a sync without space
      // does harm.
      await (this.fullDiskRetry === null ? write() : this.fullDiskRetry.run(this.path, write));
    } catch (error) {
      throw diskFailed(this.path, error);
    }
    this.#end = offset + frame.length;
    this.#nextSequence += 1;
  }
}

/** Returns how many payload bytes fit in a frame after `end`, leaving space for a seal. */
function payloadRoom(segmentBytes: number, end: number): number {
  return segmentBytes - sealReserveBytes - frameStart(end) - frameHeaderBytes;
}

/**
 * Returns the length of a segment that holds a frame of `payloadBytes`: the usual length, or longer if the frame needs
 * it.
 */
export function segmentBytesFor(payloadBytes: number, usualBytes: number): number {
  const missing = payloadBytes - payloadRoom(usualBytes, sectorBytes);
  return missing <= 0 ? usualBytes : usualBytes + Math.ceil((missing + 8) / sectorBytes) * sectorBytes;
}

/**
 * Overwrites [from, to) with zeros, in slices that are durable one by one, and stops early when `isNeeded` returns
 * false. The file must be open with `through`.
 */
export async function writeZeros(
  file: DiskFile,
  from: number,
  to: number,
  isNeeded = (): boolean => true,
): Promise<void> {
  const slice = Buffer.alloc(Math.min(zeroSliceBytes, to - from));
  for (let at = from; at < to && isNeeded(); at += slice.length) {
    await file.write(slice.subarray(0, Math.min(slice.length, to - at)), at);
  }
}

/** A zeroed file, open with `through`. */
export interface PreallocatedFile {
  readonly file: DiskFile;
  readonly path: string;
  readonly bytes: number;
}

/**
 * Writes the header to a zeroed file and renames the file, each durably, so that a segment's name never stands for half
 * a segment.
 */
export async function beginSegment(
  disk: Disk,
  directory: string,
  preallocated: PreallocatedFile,
  header: SegmentHeader,
  fullDiskRetry: FullDiskRetry,
): Promise<ActiveSegment> {
  const path = `${directory}/${segmentFileName(header)}`;
  try {
    await fullDiskRetry.run(path, () => preallocated.file.write(encodeSegmentHeader(header), 0));
    await fullDiskRetry.run(path, () => disk.rename(preallocated.path, path));
    await disk.syncDirectory(directory);
  } catch (error) {
    throw diskFailed(path, error);
  }
  return new ActiveSegment(preallocated.file, path, header, sectorBytes, header.firstSequence);
}
