import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { TuttiError } from '../../lib/errors.ts';
import { readStateFile, writeStateFile } from '../../lib/files/state-file.ts';
import { decodeFounding, encodeFounding, type Founding } from './founding.ts';

const fileName = 'founding.json';

/**
 * Returns the founders of the cluster that this data directory belongs to, or null if it belongs to none yet. A node
 * sticks to one list of founders, even while its registry is unavailable or has lost its data. Throws
 * DATA_DIR_UNUSABLE.
 */
export function readFounding(dataDirectory: string): Founding | null {
  const path = join(dataDirectory, fileName);
  const text = readStateFile(path);
  if (text === null) return null;
  const founding = decodeFounding(text);
  if (founding !== null) return founding;
  throw new TuttiError('DATA_DIR_UNUSABLE', `${path} does not hold a list of founders; restore it from a backup`);
}

/** The file is durable when this returns. Throws DATA_DIR_UNUSABLE. */
export function writeFounding(dataDirectory: string, founding: Founding): void {
  // Nothing else needs the directory if the node keeps its state on a server.
  const createDirectory = (): unknown => mkdirSync(dataDirectory, { recursive: true });
  writeStateFile(join(dataDirectory, fileName), encodeFounding(founding), createDirectory);
}

export function deleteFoundingFile(dataDirectory: string): void {
  rmSync(join(dataDirectory, fileName), { force: true });
}
