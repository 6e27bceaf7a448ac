import { crc32 } from 'node:zlib';
import { invariant } from '../../../lib/invariant.ts';
import { alignUp, frameHeaderBytes, readUint64, sectorBytes, writeUint64 } from './layout.ts';

/**
 * A frame is written in one piece: a header of 32 bytes within one sector, then the payload, padded to 8 bytes.
 *
 *   0 header CRC | 4 payload bytes | 8 sequence number (64 bit) | 16 payload CRC | 20 mask | 24 kind | 28 magic
 *
 * Both CRCs are seeded with the segment's id, so bytes of another segment never validate. The header has its own CRC,
 * so that its length can be trusted. A device writes a sector completely or not at all, so a header is either intact or
 * damaged, or its sector is still zero.
 */
export interface FrameHeader {
  readonly payloadBytes: number;
  readonly sequence: number;
  readonly payloadCrc: number;
  readonly mask: number;
  readonly kind: number;
}

export const batchFrame = 1;
/** Closes a segment and names the next one, so that a missing file is detected. */
export const sealFrame = 2;

const magic = 0x4d_52_46_54; // "TFRM"

/**
 * The minimum number of non-zero bytes that a frame has in each sector it touches, even if a user stores zeros. An
 * all-zero sector is therefore one that was never written; with a single non-zero byte, damage to that byte could look
 * the same.
 */
const minNonzeroBytes = 4;

/** Returns the CRC seed of a segment: the CRC of its id. */
export function seedOf(segmentId: string): number {
  return crc32(Buffer.from(segmentId, 'hex'));
}

/** Returns where the next frame begins: aligned, and with its whole header in one sector. */
export function frameStart(offset: number): number {
  const aligned = alignUp(offset);
  const left = sectorBytes - (aligned % sectorBytes);
  return left < frameHeaderBytes ? aligned + left : aligned;
}

export function frameBytes(payloadBytes: number): number {
  return frameHeaderBytes + alignUp(payloadBytes);
}

/** Completes a frame for writing at `offset`. `frame` has space for the header, followed by the payload. */
export function finishFrame(
  frame: Buffer,
  values: { kind: number; sequence: number; payloadBytes: number; offset: number; seed: number },
): void {
  invariant(frame.length === frameBytes(values.payloadBytes), 'frame buffer has the length of its frame');
  frame.writeUInt32LE(values.payloadBytes, 4);
  writeUint64(frame, values.sequence, 8);
  frame.writeUInt32LE(maskUntilDense(frame, values.offset, values.seed), 20);
  frame.writeUInt32LE(values.kind, 24);
  frame.writeUInt32LE(magic, 28);
  frame.writeUInt32LE(crc32(frame.subarray(frameHeaderBytes), values.seed), 16);
  frame.writeUInt32LE(crc32(frame.subarray(4, frameHeaderBytes), values.seed), 0);
}

/** Returns the header at `at`, `absent` if its sector was never written, or `invalid` if it holds anything else. */
export function readFrameHeader(bytes: Buffer, at: number, seed: number): FrameHeader | 'absent' | 'invalid' {
  if (isZero(bytes, at, Math.min(nextSector(at), bytes.length))) return 'absent';
  return validHeader(bytes, at, seed) ?? 'invalid';
}

/** Whether this segment has a header with a sequence number above `sequence` anywhere from `from` on. */
export function hasLaterHeader(bytes: Buffer, from: number, sequence: number, seed: number): boolean {
  for (let at = alignUp(from); at + frameHeaderBytes <= bytes.length; at += alignUp(1)) {
    if (bytes.readUInt32LE(at + 28) !== magic) continue;
    const header = validHeader(bytes, at, seed);
    if (header !== null && header.sequence > sequence) return true;
  }
  return false;
}

/** Whether `frame` contains exactly one frame, as it was written. */
export function isSoundFrame(frame: Buffer, seed: number): boolean {
  const header = validHeader(frame, 0, seed);
  if (header === null || frame.length !== frameBytes(header.payloadBytes)) return false;
  return crc32(frame.subarray(frameHeaderBytes), seed) === header.payloadCrc;
}

/** Checks a frame's payload and returns it, unmasked in place, or null if it is damaged. */
export function readPayload(bytes: Buffer, at: number, header: FrameHeader, seed: number): Buffer | null {
  const stored = bytes.subarray(at + frameHeaderBytes, at + frameBytes(header.payloadBytes));
  if (crc32(stored, seed) !== header.payloadCrc) return null;
  if (header.mask !== 0) applyMask(stored, header.mask);
  return stored.subarray(0, header.payloadBytes);
}

/** Whether one of the sectors after the header's was never written, which marks a torn write. */
export function hasUnwrittenSector(bytes: Buffer, at: number, header: FrameHeader): boolean {
  const end = at + frameBytes(header.payloadBytes);
  for (let start = nextSector(at); start < end; start += sectorBytes) {
    if (isZero(bytes, start, Math.min(start + sectorBytes, end))) return true;
  }
  return false;
}

/**
 * Whether all bytes in the range are zero. This compares the range with itself, shifted by one byte. Every start checks
 * the unused part of a segment, and 16 MiB take 3 ms this way instead of 55.
 */
export function isZero(bytes: Buffer, start: number, end: number): boolean {
  if (start >= end) return true;
  return bytes[start] === 0 && bytes.subarray(start, end - 1).equals(bytes.subarray(start + 1, end));
}

function validHeader(bytes: Buffer, at: number, seed: number): FrameHeader | null {
  if (at + frameHeaderBytes > bytes.length) return null;
  if (crc32(bytes.subarray(at + 4, at + frameHeaderBytes), seed) !== bytes.readUInt32LE(at)) return null;
  if (bytes.readUInt32LE(at + 28) !== magic) return null;
  return {
    payloadBytes: bytes.readUInt32LE(at + 4),
    sequence: readUint64(bytes, at + 8),
    payloadCrc: bytes.readUInt32LE(at + 16),
    mask: bytes.readUInt32LE(at + 20),
    kind: bytes.readUInt32LE(at + 24),
  };
}

function nextSector(offset: number): number {
  return (Math.floor(offset / sectorBytes) + 1) * sectorBytes;
}

/**
 * Ensures that every sector of the frame has enough non-zero bytes, if necessary by XORing the payload with a mask.
 * Returns the mask, or 0 if none was needed. A sector rules out few of the 2^32 masks, and a frame has at most 2^17
 * sectors, so one of the first candidates works. Candidates derive from the segment's random id, so nobody can craft
 * content that defeats them.
 */
function maskUntilDense(frame: Buffer, offset: number, seed: number): number {
  let mask = 0;
  let candidate = seed;
  const payload = frame.subarray(frameHeaderBytes);
  while (hasSparseSector(frame, offset)) {
    if (mask !== 0) applyMask(payload, mask);
    candidate = crc32(Buffer.of(1), candidate);
    mask = candidate;
    applyMask(payload, mask);
  }
  return mask;
}

function hasSparseSector(frame: Buffer, offset: number): boolean {
  for (let start = nextSector(offset) - offset; start < frame.length; start += sectorBytes) {
    const end = Math.min(start + sectorBytes, frame.length);
    let dense = 0;
    for (let at = start; at < end && dense < minNonzeroBytes; at += 1) if (frame[at] !== 0) dense += 1;
    if (dense < minNonzeroBytes) return true;
  }
  return false;
}

function applyMask(payload: Buffer, mask: number): void {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32LE(mask);
  for (let at = 0; at < payload.length; at += 4) {
    payload[at]! ^= bytes[0]!;
    payload[at + 1]! ^= bytes[1]!;
    payload[at + 2]! ^= bytes[2]!;
    payload[at + 3]! ^= bytes[3]!;
  }
}
