import { crc32 } from 'node:zlib';
import { decodeMembership, encodeMembership } from '../../raft/state/membership.ts';
import type { SnapshotMetadata } from '../../raft/types.ts';
import { readUint64, writeUint64 } from '../wal/layout.ts';
import type { LoadedSnapshot, StoredSnapshot } from '../snapshot-store.ts';

/**
 * The format of a snapshot file, on disk and on the wire:
 *
 *   header:  magic (64 bit) | version (32) | membership bytes (32) | index (64) | term (64) | membership index (64)
 *            | membership | CRC of everything before (32)
 *   data:    what the state machine provided
 *   trailer: data bytes (64) | data CRC (32) | header CRC (32) | magic (32) | CRC of the trailer before it (32)
 *
 * Every byte is covered by a checksum or part of one, and the length is recorded, so any flipped bit, truncation or
 * mixture of two files is detected. The length of the data comes after the data, so a writer need not hold all of it in
 * memory.
 */
const MAGIC = Buffer.from('TUTTISNP', 'latin1');
const END_MAGIC = 0x44_4e_45_54; // "TEND"
const VERSION = 1;
const FIXED_HEADER_BYTES = 40;
const CRC_BYTES = 4;
const TRAILER_BYTES = 20;
/** A membership takes a few dozen bytes per member. */
const MAX_MEMBERSHIP_BYTES = 1024 * 1024;
/** The maximum length of the header. */
export const MAX_HEADER_BYTES = FIXED_HEADER_BYTES + MAX_MEMBERSHIP_BYTES + CRC_BYTES;
/** The length of the trailer with its checksum. */
export const END_BYTES = TRAILER_BYTES + CRC_BYTES;

function encodeHeader({ index, term, membership, membershipIndex }: SnapshotMetadata): Buffer {
  const members = encodeMembership(membership);
  const header = Buffer.alloc(FIXED_HEADER_BYTES + members.length + CRC_BYTES);
  MAGIC.copy(header);
  header.writeUInt32LE(VERSION, 8);
  header.writeUInt32LE(members.length, 12);
  writeUint64(header, index, 16);
  writeUint64(header, term, 24);
  writeUint64(header, membershipIndex, 32);
  header.set(members, FIXED_HEADER_BYTES);
  header.writeUInt32LE(crc32(header.subarray(0, -CRC_BYTES)), header.length - CRC_BYTES);
  return header;
}

/** Encodes a snapshot piece by piece: the header, then the data, then the trailer. */
export class SnapshotEncoder {
  readonly header: Buffer;
  #dataBytes = 0;
  #dataCrc = 0;

  constructor(metadata: SnapshotMetadata) {
    this.header = encodeHeader(metadata);
  }

  add(data: Uint8Array): void {
    this.#dataBytes += data.length;
    this.#dataCrc = crc32(data, this.#dataCrc);
  }

  trailer(): Buffer {
    const trailer = Buffer.alloc(END_BYTES);
    writeUint64(trailer, this.#dataBytes, 0);
    trailer.writeUInt32LE(this.#dataCrc, 8);
    trailer.writeUInt32LE(this.header.readUInt32LE(this.header.length - CRC_BYTES), 12);
    trailer.writeUInt32LE(END_MAGIC, 16);
    trailer.writeUInt32LE(crc32(trailer.subarray(0, -CRC_BYTES)), TRAILER_BYTES);
    return trailer;
  }
}

export interface FormatProblem {
  readonly offset: number;
  readonly what: string;
  /** Whether the file is intact, but has another format. */
  readonly isOtherFormat?: boolean;
}

/** What the header and the trailer say about a file. They do not verify the data between them. */
export interface FileEnds {
  readonly snapshot: StoredSnapshot;
  readonly dataOffset: number;
  readonly dataBytes: number;
  readonly dataCrc: number;
}

/**
 * Decodes both ends of a file. `start` holds its first MAX_HEADER_BYTES and `end` its last END_BYTES, or the whole file
 * if it is shorter.
 */
export function decodeEnds(start: Buffer, end: Buffer, fileBytes: number): FileEnds | FormatProblem {
  const header = decodeHeader(start);
  if ('what' in header) return header;
  const { metadata, headerBytes, headerCrc } = header;
  const trailerAt = fileBytes - END_BYTES;
  if (trailerAt < headerBytes) return { offset: fileBytes, what: 'the file is too short' };
  const checksum = end.readUInt32LE(TRAILER_BYTES);
  if (crc32(end.subarray(0, -CRC_BYTES)) !== checksum) {
    return { offset: trailerAt, what: 'the end of the file fails its checksum' };
  }
  const dataBytes = trailerAt - headerBytes;
  const isWhole = readUint64(end, 0) === dataBytes && end.readUInt32LE(16) === END_MAGIC;
  if (!isWhole || end.readUInt32LE(12) !== headerCrc) {
    return { offset: trailerAt, what: 'the end of the file belongs to another file' };
  }
  const snapshot = { metadata, fileBytes, checksum };
  return { snapshot, dataOffset: headerBytes, dataBytes, dataCrc: end.readUInt32LE(8) };
}

/** Returns what is wrong with the data, or null. `crcFound` is the checksum of the data as read. */
export function dataProblem({ dataOffset, dataCrc }: FileEnds, crcFound: number): FormatProblem | null {
  return crcFound === dataCrc ? null : { offset: dataOffset, what: 'the content fails its checksum' };
}

/** Decodes a snapshot file in memory, or returns what is wrong with it and where. `data` is a view of `file`. */
export function decodeSnapshotFile(file: Buffer): LoadedSnapshot | FormatProblem {
  const ends = decodeEnds(file, file.subarray(-END_BYTES), file.length);
  if ('what' in ends) return ends;
  const data = file.subarray(ends.dataOffset, ends.dataOffset + ends.dataBytes);
  return dataProblem(ends, crc32(data)) ?? { ...ends.snapshot, data };
}

interface SnapshotHeader {
  readonly metadata: SnapshotMetadata;
  readonly headerBytes: number;
  readonly headerCrc: number;
}

function decodeHeader(file: Buffer): SnapshotHeader | FormatProblem {
  if (file.length < FIXED_HEADER_BYTES) return { offset: file.length, what: 'the file ends inside its header' };
  if (!file.subarray(0, MAGIC.length).equals(MAGIC)) return { offset: 0, what: 'it does not begin like a snapshot' };
  const memberBytes = file.readUInt32LE(12);
  const headerBytes = FIXED_HEADER_BYTES + memberBytes + CRC_BYTES;
  if (memberBytes > MAX_MEMBERSHIP_BYTES || headerBytes > file.length) {
    return { offset: 12, what: 'the header reaches beyond the end of the file' };
  }
  const headerCrc = file.readUInt32LE(headerBytes - CRC_BYTES);
  if (crc32(file.subarray(0, headerBytes - CRC_BYTES)) !== headerCrc) {
    return { offset: 0, what: 'the header fails its checksum' };
  }
  const version = file.readUInt32LE(8);
  if (version !== VERSION) {
    return {
      offset: 8,
      what: `the format version is ${version}, but this program supports ${VERSION}`,
      isOtherFormat: true,
    };
  }
  const metadata = {
    index: readUint64(file, 16),
    term: readUint64(file, 24),
    membershipIndex: readUint64(file, 32),
    membership: decodeMembership(file.subarray(FIXED_HEADER_BYTES, FIXED_HEADER_BYTES + memberBytes)),
  };
  return { metadata, headerBytes, headerCrc };
}
