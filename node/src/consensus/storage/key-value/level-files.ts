/**
 * Verifies the checksums in LevelDB's files, because its client has no option for that. By default, LevelDB drops
 * damaged records of its log and deletes the file, and reads its tables unchecked, which can bring back replaced values
 * or abort the process.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { logDamaged } from '../disk/disk-errors.ts';
import { nodeDisk } from '../disk/node-disk.ts';

/** Rejects with LOG_DAMAGED if a file is damaged. A write that a crash or a power cut interrupted is not damage. */
export async function checkLevelFiles(directory: string): Promise<void> {
  const names = await nodeDisk.list(directory);
  const recordsIn = async (name: string): Promise<readonly Buffer[]> => {
    const path = join(directory, name);
    return readRecords(path, await readFile(path));
  };
  for (const name of names) if (name.endsWith('.log')) await recordsIn(name);
  const manifest = names.includes('CURRENT') ? (await readFile(join(directory, 'CURRENT'), 'utf8')).trim() : '';
  // LevelDB reports a missing manifest or table by itself.
  const live = liveTables(names.includes(manifest) ? await recordsIn(manifest) : []);
  for (const name of names) {
    if (!name.endsWith('.ldb') || !live.has(Number.parseInt(name, 10))) continue;
    const path = join(directory, name);
    checkTable(path, await readFile(path));
  }
}

// A log or a manifest consists of blocks of fragments. Each has a checksum (4 bytes), a length (2) and a type (1).
const blockBytes = 32 * 1024;
const headerBytes = 7;
const types = { full: 1, first: 2, last: 4 };
const restOfBlock = (offset: number): number => blockBytes - (offset % blockBytes);

/** Each record is synced before the next begins, so a power cut can only have torn the last one. */
function readRecords(path: string, file: Buffer): readonly Buffer[] {
  const records: Buffer[] = [];
  const fragments: Buffer[] = [];
  let offset = 0;
  while (isFragment(file, offset)) {
    const end = offset + headerBytes + file.readUInt16LE(offset + 4);
    const type = file[offset + 6];
    fragments.push(file.subarray(offset + headerBytes, end));
    if (type === types.full || type === types.last) records.push(Buffer.concat(fragments.splice(0)));
    offset = restOfBlock(end) < headerBytes ? end + restOfBlock(end) : end;
  }
  for (let later = offset + 1; later < file.length; later += 1) {
    const type = file[later + 6];
    if ((type === types.full || type === types.first) && isFragment(file, later)) {
      throw logDamaged(path, offset, 'a record fails its checksum, and later writes follow it');
    }
  }
  return records;
}

function isFragment(file: Buffer, offset: number): boolean {
  if (offset + headerBytes > file.length) return false;
  const bytes = headerBytes + file.readUInt16LE(offset + 4);
  if (bytes > Math.min(restOfBlock(offset), file.length - offset)) return false;
  return file.readUInt32LE(offset) === checksum(file.subarray(offset + 6, offset + bytes));
}

/** The fields that follow each tag in a manifest: n is a number, and s a string. */
const fieldsOf: Readonly<Record<number, string>> = {
  1: 's',
  2: 'n',
  3: 'n',
  4: 'n',
  5: 'ns',
  6: 'nn',
  7: 'nnnss',
  9: 'n',
};
const tags = { deletedTable: 6, newTable: 7 };

/** Returns the numbers of the tables in use. Other tables may be unfinished, and LevelDB deletes them. */
function liveTables(manifest: readonly Buffer[]): ReadonlySet<number> {
  const live = new Set<number>();
  for (const edit of manifest.map((record) => new Reader(record))) {
    while (!edit.isAtEnd) {
      const tag = edit.number();
      const [, table = 0] = Array.from(fieldsOf[tag] ?? '', (field) =>
        field === 'n' ? edit.number() : edit.bytes(edit.number()).length,
      );
      if (tag === tags.deletedTable) live.delete(table);
      if (tag === tags.newTable) live.add(table);
    }
  }
  return live;
}

const footerBytes = 48;

/**
 * A table's footer points to two index blocks, whose values point to all other blocks. Each block is followed by a type
 * and a checksum.
 */
function checkTable(path: string, file: Buffer): void {
  const blockAt = (pointer: Reader): { readonly content: Buffer; readonly isCompressed: boolean } => {
    const start = pointer.number();
    const end = start + pointer.number();
    if (!(end + 5 <= file.length) || file.readUInt32LE(end + 1) !== checksum(file.subarray(start, end + 1))) {
      throw logDamaged(path, start, 'a block fails its checksum');
    }
    return { content: file.subarray(start, end), isCompressed: file[end] === 1 };
  };
  const footer = new Reader(file.subarray(-footerBytes));
  for (const { content, isCompressed } of [blockAt(footer), blockAt(footer)]) {
    const block = isCompressed ? unsnappy(content) : content;
    // The pairs are followed by a list of offsets and its length.
    const pairs = new Reader(block.subarray(0, -4 * (block.readUInt32LE(block.length - 4) + 1)));
    while (!pairs.isAtEnd) {
      const [, keyBytes, valueBytes] = [pairs.number(), pairs.number(), pairs.number()];
      pairs.bytes(keyBytes);
      blockAt(new Reader(pairs.bytes(valueBytes)));
    }
  }
}

/** Decompresses Snappy, whose elements are literal bytes or copies of earlier output. The input must be valid. */
function unsnappy(compressed: Buffer): Buffer {
  const input = new Reader(compressed);
  const output = Buffer.alloc(input.number());
  const fixed = (bytes: number): number => input.bytes(bytes).readUIntLE(0, bytes);
  let at = 0;
  while (!input.isAtEnd) {
    const tag = fixed(1);
    const [kind, size] = [tag & 3, tag >>> 2];
    if (kind === 0) {
      at += input.bytes(1 + (size < 60 ? size : fixed(size - 59))).copy(output, at);
      continue;
    }
    const back = kind === 1 ? (tag >>> 5) * 256 + fixed(1) : fixed(kind === 2 ? 2 : 4);
    const end = at + (kind === 1 ? (size & 7) + 4 : size + 1);
    for (; at < end; at += 1) output[at] = output[at - back]!;
  }
  return output;
}

class Reader {
  readonly #buffer: Buffer;
  #at = 0;

  constructor(buffer: Buffer) {
    this.#buffer = buffer;
  }

  get isAtEnd(): boolean {
    return this.#at >= this.#buffer.length;
  }

  bytes(count: number): Buffer {
    this.#at += count;
    return this.#buffer.subarray(this.#at - count, this.#at);
  }

  /** Reads a varint. */
  number(): number {
    let value = 0;
    for (let weight = 1; ; weight *= 128) {
      const byte = this.#buffer[this.#at] ?? 0;
      this.#at += 1;
      value += (byte & 127) * weight;
      if (byte < 128) return value;
    }
  }
}

const crcTable = Int32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte;
  for (let bit = 0; bit < 8; bit += 1) crc = (crc >>> 1) ^ (crc & 1 ? 0x82f63b78 : 0);
  return crc;
});

/** CRC-32C, which Node.js lacks, rotated and offset as LevelDB stores it. */
function checksum(bytes: Buffer): number {
  let crc = -1;
  for (let at = 0; at < bytes.length; at += 1) crc = crcTable[(crc ^ bytes[at]!) & 0xff]! ^ (crc >>> 8);
  crc = ~crc;
  return (((crc >>> 15) | (crc << 17)) + 0xa282ead8) >>> 0;
}
