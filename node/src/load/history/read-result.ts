import { promisify } from 'node:util';
import { gunzip } from 'node:zlib';
import { clip } from '../../lib/text/clip.ts';
import { decodeText } from '../../lib/text/decode-text.ts';
import { TuttiError } from '../../lib/errors.ts';
import { visibleText } from '../../lib/escape/terminal.ts';
import { maxResultBytes } from './result-json.ts';
import type { RunReport } from '../result/schema/report.ts';
import { resultShape } from '../result/schema/result-shape.ts';

const schema = 'tutti.report/1';
const remedy = 'save one with --out result.json';

/** Returns the error for an unusable result. Its message is "name: problem". */
export const unreadableResult = (name: string, problem: string, cause?: unknown): TuttiError =>
  new TuttiError('RESULT_UNREADABLE', visibleText(`${name}: ${problem}`), { cause });

/**
 * Reads a JSON result of this or an earlier release, in UTF-8 or UTF-16, with or without gzip. Rejects with
 * RESULT_UNREADABLE if the data is damaged or is not a result. The message begins with `name`.
 */
export async function readResult(bytes: Uint8Array, name: string): Promise<RunReport> {
  const content = parse(decode(await decompress(bytes, name), name), name) as { readonly schema?: unknown } | null;
  if (typeof content?.schema !== 'string' || !content.schema.startsWith('tutti.report/'))
    throw unreadableResult(name, `this is JSON, but not a result of tutti; ${remedy}`);
  if (content.schema !== schema)
    throw unreadableResult(
      name,
      `a newer version of tutti wrote this result (${clip(content.schema)}); use that version`,
    );
  const checked = resultShape.safeParse(content);
  if (checked.success) return checked.data;
  const path = checked.error.issues[0]!.path.map((part) =>
    typeof part === 'number' ? `[${part}]` : `.${String(part)}`,
  );
  throw unreadableResult(name, `the result is damaged: ${clip(path.join('').slice(1), 120)} is missing or invalid`);
}

/** Unpacks gzip, and returns other bytes as they are. Rejects with RESULT_UNREADABLE. */
export async function decompress(bytes: Uint8Array, name: string): Promise<Uint8Array> {
  const tooLarge = `this is larger than ${maxResultBytes / 1024 / 1024} MiB, so it is not a result of tutti`;
  if (bytes.length > maxResultBytes) throw unreadableResult(name, tooLarge);
  if (bytes[0] !== 0x1f || bytes[1] !== 0x8b) return bytes;
  return promisify(gunzip)(bytes, { maxOutputLength: maxResultBytes }).catch((error: unknown) => {
    const isTooLarge = (error as NodeJS.ErrnoException).code === 'ERR_BUFFER_TOO_LARGE';
    throw unreadableResult(name, isTooLarge ? tooLarge : 'the gzip data is damaged or incomplete', error);
  });
}

function decode(bytes: Uint8Array, name: string): string {
  if (bytes[0] === 0x50 && bytes[1] === 0x4b && bytes[2] === 3)
    throw unreadableResult(name, 'this is a ZIP archive; unpack it, and name the JSON result in it');
  try {
    return decodeText(bytes).trim();
  } catch (error) {
    throw unreadableResult(name, (error as Error).message, error);
  }
}

function parse(text: string, name: string): unknown {
  if (text === '') throw unreadableResult(name, 'this is empty, so the command that wrote it may have failed');
  try {
    return JSON.parse(text);
  } catch (error) {
    const isOurs = /^\{\s*"schema":\s*"tutti\.report\//.test(text);
    const problem = isOurs
      ? 'the result is damaged or incomplete: its JSON is invalid'
      : `this is not a JSON result of tutti; ${remedy}`;
    throw unreadableResult(name, problem, error);
  }
}
