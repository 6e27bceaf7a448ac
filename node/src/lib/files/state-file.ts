import { readFileSync } from 'node:fs';
import type { z } from 'zod';
import { TuttiError } from '../errors.ts';
import { replaceFile } from './replace-file.ts';

/** Returns the text of a file in a data directory, or null if there is no such file. Throws DATA_DIR_UNUSABLE. */
export function readStateFile(path: string): string | null {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null;
    throw unusable(`cannot read ${path}`, error);
  }
}

/** Like `readStateFile`, for JSON. If the schema refuses the content, the message is the path and then `problem`. */
export function readStateJson<Value>(path: string, schema: z.ZodType<Value>, problem: string): Value | null {
  const text = readStateFile(path);
  try {
    return text === null ? null : schema.parse(JSON.parse(text));
  } catch (cause) {
    throw new TuttiError('DATA_DIR_UNUSABLE', `${path} ${problem}`, { cause });
  }
}

/** The file is durable when this returns. Throws DATA_DIR_UNUSABLE, also if `prepare` throws. */
export function writeStateFile(path: string, text: string, prepare?: () => unknown): void {
  try {
    prepare?.();
    replaceFile(path, text);
  } catch (error) {
    throw unusable(`cannot write ${path}`, error);
  }
}

function unusable(problem: string, cause: unknown): TuttiError {
  const { code = String(cause) } = cause as NodeJS.ErrnoException;
  return new TuttiError('DATA_DIR_UNUSABLE', `${problem} (${code})`, { cause });
}
