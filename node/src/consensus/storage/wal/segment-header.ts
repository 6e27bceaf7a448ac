import { crc32 } from 'node:zlib';
import { invariant } from '../../../lib/invariant.ts';
import type { Incarnation, NodeId } from '../../raft/types.ts';
import { currentFormat, idBytes, readUint64, sectorBytes, writeUint64 } from './layout.ts';

/** Describes a segment, in its first sector. The header is written and synced before the file gets its name. */
export interface SegmentHeader {
  /** 32 random hex digits. They tell segments apart even if these begin at the same index (scenario W6). */
  readonly id: string;
  /** The id of the previous segment; all zeros for the first. */
  readonly previousId: string;
  /** 1, 2, 3, ... without gaps. */
  readonly ordinal: number;
  /** One more than the index of the last entry on disk when the segment began. */
  readonly baseIndex: number;
  readonly firstSequence: number;
  readonly segmentBytes: number;
  readonly nodeId: NodeId;
  readonly incarnation: Incarnation;
}

export const noSegment = '0'.repeat(2 * idBytes);

const magic = Buffer.from('TUTTIWAL', 'latin1');
const textStart = 96;
const crcStart = sectorBytes - 4;
/** The node id and the incarnation share the rest of the sector. */
const maxIdentityBytes = crcStart - textStart - 4;

export function segmentFileName(header: Pick<SegmentHeader, 'baseIndex' | 'id'>): string {
  return `${String(header.baseIndex).padStart(16, '0')}-${header.id}.wal`;
}

export function encodeSegmentHeader(header: SegmentHeader): Buffer {
  const nodeId = Buffer.from(header.nodeId, 'utf8');
  const incarnation = Buffer.from(header.incarnation, 'utf8');
  invariant(nodeId.length + incarnation.length <= maxIdentityBytes, 'node id and incarnation fit the log header');
  const sector = Buffer.alloc(sectorBytes);
  magic.copy(sector, 0);
  sector.writeUInt32LE(currentFormat, 8);
  sector.write(header.id, 16, idBytes, 'hex');
  sector.write(header.previousId, 32, idBytes, 'hex');
  writeUint64(sector, header.ordinal, 48);
  writeUint64(sector, header.baseIndex, 56);
  writeUint64(sector, header.firstSequence, 64);
  writeUint64(sector, header.segmentBytes, 72);
  sector.writeUInt16LE(nodeId.length, textStart);
  sector.writeUInt16LE(incarnation.length, textStart + 2);
  nodeId.copy(sector, textStart + 4);
  incarnation.copy(sector, textStart + 4 + nodeId.length);
  sector.writeUInt32LE(crc32(sector.subarray(0, crcStart)), crcStart);
  return sector;
}

/** Why a header cannot be used. */
export interface HeaderProblem {
  readonly what: string;
  /** Whether the header is intact, but has another format. */
  readonly isOtherFormat: boolean;
}

export function decodeSegmentHeader(sector: Buffer): SegmentHeader | HeaderProblem {
  const damaged = (what: string): HeaderProblem => ({ what, isOtherFormat: false });
  if (sector.length < sectorBytes) return damaged(`the file ends inside its header (${sector.length} bytes)`);
  if (!sector.subarray(0, magic.length).equals(magic)) return damaged('the header does not begin like a log segment');
  if (crc32(sector.subarray(0, crcStart)) !== sector.readUInt32LE(crcStart)) {
    return damaged('the header fails its checksum');
  }
  const version = sector.readUInt32LE(8);
  if (version !== currentFormat) {
    return {
      what: `the format version is ${version}, but this program supports ${currentFormat}`,
      isOtherFormat: true,
    };
  }
  const nodeIdEnd = textStart + 4 + sector.readUInt16LE(textStart);
  return {
    id: sector.toString('hex', 16, 16 + idBytes),
    previousId: sector.toString('hex', 32, 32 + idBytes),
    ordinal: readUint64(sector, 48),
    baseIndex: readUint64(sector, 56),
    firstSequence: readUint64(sector, 64),
    segmentBytes: readUint64(sector, 72),
    nodeId: sector.toString('utf8', textStart + 4, nodeIdEnd),
    incarnation: sector.toString('utf8', nodeIdEnd, nodeIdEnd + sector.readUInt16LE(textStart + 2)),
  };
}
