import { decodeHuffman } from './huffman.ts';
import { DynamicTable, firstDynamicIndex, sizeOf, staticTable, tableBytes, type Field } from './tables.ts';

/** A block cannot be decoded. The decoder is useless afterwards, because its table may differ from the peer's. */
export class HpackError extends Error {}

const noBytes = Buffer.alloc(0);

/** Decompresses the headers of one connection (RFC 7541). */
export class HpackDecoder {
  readonly #table = new DynamicTable<Field>();
  readonly #maxListBytes: number;
  #bytes: Buffer = noBytes;
  #at = 0;
  #end = 0;

  constructor(maxListBytes: number) {
    this.#maxListBytes = maxListBytes;
  }

  /**
   * Returns the fields of the block in bytes[start..end), or null if they exceed `maxListBytes`. Later blocks can be
   * decoded in both cases. @throws HpackError
   */
  decode(bytes: Buffer, start: number, end: number): Field[] | null {
    this.#bytes = bytes;
    this.#at = start;
    this.#end = end;
    while (this.#at < end && bytes[this.#at]! >> 5 === 1) {
      const capacity = this.#readInteger(0x1f);
      if (capacity > tableBytes) throw new HpackError('the table is larger than allowed');
      this.#table.resize(capacity);
    }
    const fields: Field[] = [];
    let room = this.#maxListBytes;
    while (this.#at < end) {
      const field = this.#readField();
      room -= sizeOf(field);
      if (room >= 0) fields.push(field);
    }
    this.#bytes = noBytes;
    return room >= 0 ? fields : null;
  }

  #readField(): Field {
    const first = this.#bytes[this.#at]!;
    if (first >= 0x80) return this.#fieldAt(this.#readInteger(0x7f));
    if (first >> 5 === 1) throw new HpackError('the table is resized after a header');
    const isAdded = first >= 0x40;
    const nameIndex = this.#readInteger(isAdded ? 0x3f : 0x0f);
    const name = nameIndex === 0 ? this.#readString() : this.#fieldAt(nameIndex).name;
    const field = { name, value: this.#readString() };
    if (isAdded) this.#table.add(field);
    return field;
  }

  #fieldAt(index: number): Field {
    if (index === 0 || index >= firstDynamicIndex + this.#table.length)
      throw new HpackError('an index is not in the table');
    return index < firstDynamicIndex ? staticTable[index - 1]! : this.#table.at(index - firstDynamicIndex);
  }

  #readInteger(mask: number): number {
    let value = this.#bytes[this.#skip(1)]! & mask;
    if (value < mask) return value;
    for (let factor = 1; factor <= 2 ** 28; factor *= 128) {
      const byte = this.#bytes[this.#skip(1)]!;
      value += (byte & 0x7f) * factor;
      if (byte < 0x80) return value;
    }
    throw new HpackError('a number is too large');
  }

  #readString(): string {
    const bytes = this.#bytes;
    const first = this.#at;
    const start = this.#skip(this.#readInteger(0x7f));
    if (bytes[first]! < 0x80) return bytes.toString('latin1', start, this.#at);
    const text = decodeHuffman(bytes, start, this.#at);
    if (text === null) throw new HpackError('a Huffman code is invalid');
    return text;
  }

  /** Moves past some bytes, and returns where they start. */
  #skip(length: number): number {
    const start = this.#at;
    if (length > this.#end - start) throw new HpackError('the last header is incomplete');
    this.#at += length;
    return start;
  }
}
