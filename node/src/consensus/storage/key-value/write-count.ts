import { crc32 } from 'node:zlib';
import type { Incarnation } from '../../raft/types.ts';
import type { DiskFile } from '../disk/disk.ts';
import { errnoOf } from '../disk/disk-errors.ts';
import { nodeDisk } from '../disk/node-disk.ts';
import { readUint64, writeUint64 } from '../wal/layout.ts';

const countBytes = 8;
const fileBytes = countBytes + 4;

/**
 * A file beside a database that says how many writes of the log the database has acknowledged. LevelDB and LMDB mistake
 * damage for an interrupted write, and roll back to an earlier consistent state. Only a count outside the database
 * reveals that loss.
 *
 * The file is written after the database and never synced. A power cut can therefore leave its count too low, but never
 * too high. Methods reject with the error of the system.
 */
export class WriteCount {
  readonly #path: string;
  readonly #seed: number;
  #file: DiskFile | null = null;

  constructor(path: string, incarnation: Incarnation) {
    this.#path = path;
    this.#seed = crc32(incarnation);
  }

  /** Resolves with the count, or with 0 if the file is missing or torn. */
  async open(): Promise<number> {
    try {
      this.#file = await nodeDisk.open(this.#path, 'existing');
    } catch (error) {
      if (errnoOf(error) === 'ENOENT') return 0;
      throw error;
    }
    const bytes = Buffer.alloc(fileBytes);
    await this.#file.read(bytes, 0);
    return bytes.readUInt32LE(countBytes) === this.#checksum(bytes) ? readUint64(bytes, 0) : 0;
  }

  async record(count: number): Promise<void> {
    const bytes = Buffer.alloc(fileBytes);
    writeUint64(bytes, count, 0);
    bytes.writeUInt32LE(this.#checksum(bytes), countBytes);
    this.#file ??= await nodeDisk.open(this.#path, 'create');
    await this.#file.write(bytes, 0);
  }

  async close(): Promise<void> {
    const file = this.#file;
    this.#file = null;
    await file?.close();
  }

  #checksum(bytes: Buffer): number {
    return crc32(bytes.subarray(0, countBytes), this.#seed);
  }
}
