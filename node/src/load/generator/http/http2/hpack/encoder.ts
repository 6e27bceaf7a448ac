import { encodeHuffman, huffmanLength } from './huffman.ts';
import { DynamicTable, firstDynamicIndex, sizeOf, staticTable, tableBytes, type Field } from './tables.ts';

/** The first index of each name. Entries with the same name follow each other. */
const staticIndexes = new Map(staticTable.map(({ name }, at) => [name, at + 1] as const).toReversed());

/** Returns a size that the block of these fields cannot exceed. */
export function maxBlockBytes(fields: readonly Field[]): number {
  let bytes = 6;
  for (const field of fields) bytes += sizeOf(field);
  return bytes;
}

/** Compresses the headers of one connection (RFC 7541). As in a browser, a repeated header takes one byte. */
export class HpackEncoder {
  readonly #table = new DynamicTable<Field>();
  /** The smallest capacity since the last block, which the next block must announce. Null if it has not changed. */
  #smallestCapacity: number | null = null;

  /** Applies the peer's SETTINGS_HEADER_TABLE_SIZE. */
  limitTable(bytes: number): void {
    const capacity = Math.min(bytes, tableBytes);
    if (capacity === this.#table.capacity) return;
    this.#smallestCapacity = Math.min(capacity, this.#smallestCapacity ?? capacity);
    this.#table.resize(capacity);
  }

  /** Writes a block at `start`, and returns where it ends. The target needs room for `maxBlockBytes`. */
  encode(fields: readonly Field[], target: Buffer, start: number): number {
    let at = start;
    if (this.#smallestCapacity !== null) {
      for (const capacity of new Set([this.#smallestCapacity, this.#table.capacity]))
        at = writeInteger(0x20, 0x1f, capacity, target, at);
      this.#smallestCapacity = null;
    }
    for (const field of fields) at = this.#writeField(field, target, at);
    return at;
  }

  #writeField(field: Field, target: Buffer, start: number): number {
    const { name, value } = field;
    const table = this.#table;
    let nameIndex = staticIndexes.get(name) ?? 0;
    for (let index = nameIndex; index > 0 && staticTable[index - 1]?.name === name; index++)
      if (staticTable[index - 1]!.value === value) return writeInteger(0x80, 0x7f, index, target, start);
    for (let age = 0; age < table.length; age++) {
      const entry = table.at(age);
      if (entry.name !== name) continue;
      if (entry.value === value) return writeInteger(0x80, 0x7f, firstDynamicIndex + age, target, start);
      if (nameIndex === 0) nameIndex = firstDynamicIndex + age;
    }
    // Paths and lengths rarely repeat, so they would only evict the fields that do.
    const isAdded = name !== ':path' && name !== 'content-length' && sizeOf(field) <= table.capacity;
    if (isAdded) table.add(field);
    const at = writeInteger(isAdded ? 0x40 : 0, isAdded ? 0x3f : 0x0f, nameIndex, target, start);
    return writeString(value, target, nameIndex === 0 ? writeString(name, target, at) : at);
  }
}

/** The first byte has the bits of `pattern`, and as much of the value as fits into `mask`. */
function writeInteger(pattern: number, mask: number, value: number, target: Buffer, start: number): number {
  let at = start;
  target[at++] = pattern | Math.min(value, mask);
  if (value < mask) return at;
  let rest = value - mask;
  for (; rest > 0x7f; rest >>= 7) target[at++] = 0x80 | rest;
  target[at++] = rest;
  return at;
}

function writeString(text: string, target: Buffer, start: number): number {
  const length = huffmanLength(text);
  if (length <= text.length) return encodeHuffman(text, target, writeInteger(0x80, 0x7f, length, target, start));
  const at = writeInteger(0, 0x7f, text.length, target, start);
  return at + target.write(text, at, 'latin1');
}
