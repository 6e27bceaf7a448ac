/**
 * The constants of the log format. A segment is a file of fixed length: one sector of header, then frames, then zeros.
 * docs/adr/0020-log-frames.md explains the design of a frame.
 */

/** The unit that a device writes completely or not at all. All handling of torn writes relies on this. */
export const sectorBytes = 512;

export const currentFormat = 2;

/** Frames start at multiples of this, which limits where recovery has to look for headers. */
const alignmentBytes = 8;

export const frameHeaderBytes = 32;

/**
 * Long enough to make rotation (a handful of syncs) rare, short enough that preparing a file ahead takes little space.
 */
export const defaultSegmentBytes = 16 * 1024 * 1024;

/** Enough for the votes of many elections, and for what a new leader writes first. */
export const firstEmergencySegmentBytes = 16 * 1024;

/**
 * A new segment is zeroed and synced in slices: one sync of 16 MiB would delay the log's own syncs on the same device
 * until all of it is written.
 */
export const zeroSliceBytes = 1024 * 1024;

/** One write takes at most this much, unless a single batch is longer, so that no acknowledgement waits long. */
export const maxGroupBytes = 1024 * 1024;

/** Longer batches are refused. A plan is far smaller, and recovery holds a whole segment in memory. */
export const maxBatchBytes = 64 * 1024 * 1024;

/** If this much is waiting for the disk, the disk has stopped, and continuing would only run out of memory. */
export const queueLimitBytes = 256 * 1024 * 1024;

/**
 * Space reserved at the end of a segment for its seal: alignment, a skipped end of a sector, and the frame itself (up
 * to 94 bytes).
 */
export const sealReserveBytes = 128;

export const idBytes = 16;

export function alignUp(offset: number): number {
  return Math.ceil(offset / alignmentBytes) * alignmentBytes;
}

/** Writes a safe integer as an unsigned 64-bit number, little endian. */
export function writeUint64(target: Buffer, value: number, offset: number): void {
  target.writeUInt32LE(value % 0x1_0000_0000, offset);
  target.writeUInt32LE(Math.floor(value / 0x1_0000_0000), offset + 4);
}

export function readUint64(source: Buffer, offset: number): number {
  return source.readUInt32LE(offset) + source.readUInt32LE(offset + 4) * 0x1_0000_0000;
}
