import { crc32 } from 'node:zlib';
import { decodeMembership, encodeMembership } from '../../raft/state/membership.ts';
import type { SnapshotMetadata } from '../../raft/types.ts';
import { readUint64, writeUint64 } from '../wal/layout.ts';
import type { StoredSnapshot } from '../snapshot-store.ts';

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
const magic = Buffer.from('TUTTISNP', 'latin1');
const endMagic = 0x44_4e_45_54; // "TEND"
const currentFormat = 1;
const fixedHeaderBytes = 40;
const crcBytes = 4;
const trailerBytes = 20;
/** A membership takes a few dozen bytes per member. */
const maxMembershipBytes = 1024 * 1024;
/** The maximum length of the header. */
export const maxHeaderBytes = fixedHeaderBytes + maxMembershipBytes + crcBytes;
/** The length of the trailer with its checksum. */
export const endBytes = trailerBytes + crcBytes;

function encodeHeader({ index, term, membership, membershipIndex }: SnapshotMetadata): Buffer {
  const members = encodeMembership(membership);
  const header = Buffer.alloc(fixedHeaderBytes + members.length + crcBytes);
  magic.copy(header);
  header.writeUInt32LE(currentFormat, 8);
  header.writeUInt32LE(members.length, 12);
  writeUint64(header, index, 16);
  writeUint64(header, term, 24);
  writeUint64(header, membershipIndex, 32);
  header.set(members, fixedHeaderBytes);
  header.writeUInt32LE(crc32(header.subarray(0, -crcBytes)), header.length - crcBytes);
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
    const trailer = Buffer.alloc(endBytes);
    writeUint64(trailer, this.#dataBytes, 0);
    trailer.writeUInt32LE(this.#dataCrc, 8);
    trailer.writeUInt32LE(this.header.readUInt32LE(this.header.length - crcBytes), 12);
    trailer.writeUInt32LE(endMagic, 16);
    trailer.writeUInt32LE(crc32(trailer.subarray(0, -crcBytes)), trailerBytes);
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
 * Decodes both ends of a file. `start` holds its first `maxHeaderBytes` and `end` its last `endBytes`, or the whole
 * file if it is shorter.
 */
export function decodeEnds(start: Buffer, end: Buffer, fileBytes: number): FileEnds | FormatProblem {
  const header = decodeHeader(start);
  if ('what' in header) return header;
  const { metadata, headerBytes, headerCrc } = header;
  const trailerAt = fileBytes - endBytes;
  if (trailerAt < headerBytes) return { offset: fileBytes, what: 'the file is too short' };
  const checksum = end.readUInt32LE(trailerBytes);
  if (crc32(end.subarray(0, -crcBytes)) !== checksum) {
    return { offset: trailerAt, what: 'the end of the file fails its checksum' };
  }
  const dataBytes = trailerAt - headerBytes;
  const isWhole = readUint64(end, 0) === dataBytes && end.readUInt32LE(16) === endMagic;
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

interface SnapshotHeader {
  readonly metadata: SnapshotMetadata;
  readonly headerBytes: number;
  readonly headerCrc: number;
}

function decodeHeader(file: Buffer): SnapshotHeader | FormatProblem {
  if (file.length < fixedHeaderBytes) return { offset: file.length, what: 'the file ends inside its header' };
  if (!file.subarray(0, magic.length).equals(magic)) return { offset: 0, what: 'it does not begin like a snapshot' };
  const memberBytes = file.readUInt32LE(12);
  const headerBytes = fixedHeaderBytes + memberBytes + crcBytes;
  if (memberBytes > maxMembershipBytes || headerBytes > file.length) {
    return { offset: 12, what: 'the header reaches beyond the end of the file' };
  }
  const headerCrc = file.readUInt32LE(headerBytes - crcBytes);
  if (crc32(file.subarray(0, headerBytes - crcBytes)) !== headerCrc) {
    return { offset: 0, what: 'the header fails its checksum' };
  }
  const version = file.readUInt32LE(8);
  if (version !== currentFormat) {
    return {
      offset: 8,
      what: `the format version is ${version}, but this program supports ${currentFormat}`,
      isOtherFormat: true,
    };
  }
  const metadata = {
    index: readUint64(file, 16),
    term: readUint64(file, 24),
    membershipIndex: readUint64(file, 32),
    membership: decodeMembership(file.subarray(fixedHeaderBytes, fixedHeaderBytes + memberBytes)),
  };
  return { metadata, headerBytes, headerCrc };
}
