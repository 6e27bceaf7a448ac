import { crc32 } from 'node:zlib';
import type { Entry, EntryKind, HardState, Incarnation, LogPosition, NodeId } from '../../raft/types.ts';
import { readUint64, writeUint64 } from '../wal/layout.ts';

/**
 * The log in a key-value store: one record for each entry, and one for everything else. Each value ends with a checksum
 * of its key and its content, because not every database has checksums of its own.
 */
export const stateKey = 'log-state';
export const entriesEnd = 'log0';
const currentFormat = 1;
const crcBytes = 4;
const entryHeaderBytes = 9;
/** The position in this list is what is stored. */
const entryKinds: readonly EntryKind[] = ['noop', 'membership', 'command'];

/** The metadata of a log: everything except its entries. Each write batch includes this record. */
export interface LogState {
  readonly nodeId: NodeId;
  readonly incarnation: Incarnation;
  readonly hardState: HardState;
  readonly base: LogPosition;
  /** Shows whether entries are missing at the end. */
  readonly lastIndex: number;
  /** How often this record was written. Shows whether the database has returned to an earlier state. */
  readonly writes: number;
}

/** The records of earlier releases lack the count of writes. */
type StoredState = Omit<LogState, 'writes'> & Partial<LogState> & { readonly formatVersion: number };

/** The keys sort in the order of the entries, and before `entriesEnd`. */
export function entryKey(index: number): string {
  return `log/${String(index).padStart(16, '0')}`;
}

export function encodeEntry({ index, term, kind, data }: Entry): Uint8Array {
  const value = Buffer.allocUnsafe(entryHeaderBytes + data.length + crcBytes);
  value.writeUInt8(entryKinds.indexOf(kind), 0);
  writeUint64(value, term, 1);
  value.set(data, entryHeaderBytes);
  return withChecksum(entryKey(index), value);
}

/** Returns the entry with this index, or a message if the value is damaged. */
export function decodeEntry(index: number, value: Uint8Array): Entry | string {
  const content = checkedContent(entryKey(index), value);
  if (content === null) return 'it fails its checksum';
  const kind = entryKinds[content[0] ?? entryKinds.length];
  if (kind === undefined) return 'it is of unknown kind';
  // The data is copied, because the memory of the value may belong to the database.
  return { index, term: readUint64(content, 1), kind, data: Buffer.from(content.subarray(entryHeaderBytes)) };
}

export function encodeState(state: LogState): Uint8Array {
  const text = Buffer.from(JSON.stringify({ formatVersion: currentFormat, ...state }));
  return withChecksum(stateKey, Buffer.concat([text, Buffer.alloc(crcBytes)]));
}

/** Returns the state, a message if the value is damaged, or the storage format's version if it is unsupported. */
export function decodeState(value: Uint8Array): LogState | string | number {
  const content = checkedContent(stateKey, value);
  if (content === null) return 'it fails its checksum';
  const { formatVersion, ...state } = JSON.parse(content.toString()) as StoredState;
  return formatVersion === currentFormat ? { writes: 0, ...state } : formatVersion;
}

/** Writes the checksum into the last bytes of the value. */
function withChecksum(key: string, value: Buffer): Uint8Array {
  const end = value.length - crcBytes;
  value.writeUInt32LE(crc32(value.subarray(0, end), crc32(key)), end);
  return value;
}

/** Returns the value without its checksum, or null if the checksum is wrong. */
function checkedContent(key: string, value: Uint8Array): Buffer | null {
  const bytes = Buffer.from(value.buffer, value.byteOffset, value.length);
  const end = bytes.length - crcBytes;
  if (end < 0 || crc32(bytes.subarray(0, end), crc32(key)) !== bytes.readUInt32LE(end)) return null;
  return bytes.subarray(0, end);
}
