import { TuttiError } from '../../../lib/errors.ts';
import { readStateFile, writeStateFile } from '../../../lib/files/state-file.ts';

/**
 * Numbers the machines, and keeps the last number in a file. A number is never used again, because the cluster would
 * take a new machine for the old one, whose disk is gone.
 */
export class Numbers {
  readonly #path: string;
  #last: number;

  /** Throws DATA_DIR_UNUSABLE if the file contains something else or cannot be read. */
  constructor(path: string) {
    this.#path = path;
    this.#last = readLast(path);
  }

  /** Returns a number above all earlier ones and above `used`. Throws DATA_DIR_UNUSABLE if it cannot be stored. */
  next(used: readonly number[]): number {
    const number = Math.max(this.#last, ...used) + 1;
    writeStateFile(this.#path, `${number}\n`);
    this.#last = number;
    return number;
  }
}

function readLast(path: string): number {
  const text = readStateFile(path)?.trim() ?? '0';
  if (/^\d{1,9}$/.test(text)) return Number(text);
  throw new TuttiError('DATA_DIR_UNUSABLE', `${path} must contain the number of the last host; write it there again`);
}
