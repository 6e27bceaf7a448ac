import { orNull } from '../../lib/or-null.ts';
import { isCurl, isJson } from '../pasted/wrapping.ts';
import { refuse } from '../reader.ts';
import { cloudKeys, isCloudEntry, readCloudEntry } from './cloud-entry.ts';
import type { Reading } from './entry.ts';
import { fieldParser } from './json-fields.ts';
import type { LineFormats } from './line-format.ts';
import { describeOtherLog, gcloudYaml } from './other-logs.ts';
import { commonFields, readServerLine } from './server-line.ts';
import { jsonIn, lineSplitter, objectSplitter, type Splitter } from './splitters.ts';

/** How a file of a log is read. */
export interface Layout {
  /** Latin-1 keeps the bytes of a path, whatever their encoding. */
  readonly encoding: 'latin1' | 'utf8';
  /** What the numbers of its readings count. */
  readonly unit: 'line' | 'entry';
  /** Whether copies of a request can be recognized. */
  readonly hasIds: boolean;
  splitter(take: (reading: Reading, number: number) => void, formats: LineFormats, filtersHost: boolean): Splitter;
}

const serverLines: Layout = {
  encoding: 'latin1',
  unit: 'line',
  hasIds: false,
  splitter: (take, formats, filtersHost) =>
    lineSplitter((line, number) => take(readServerLine(line, formats, filtersHost), number)),
};

const cloudLines: Layout = {
  encoding: 'utf8',
  unit: 'line',
  hasIds: true,
  splitter(take) {
    const parse = fieldParser(cloudKeys);
    return lineSplitter((line, number) => take(readCloudEntry(objectIn(line.trim(), parse)), number));
  },
};

const cloudObjects: Layout = {
  encoding: 'utf8',
  unit: 'entry',
  hasIds: true,
  splitter: (take) => objectSplitter((value, number) => take(readCloudEntry(value), number), fieldParser(cloudKeys)),
};

const objectIn = (line: string, parse = jsonIn): unknown => (line.startsWith('{') ? parse(line) : null);

const isCloudLine = (line: string): boolean => isCloudEntry(objectIn(line));

/** An indented line or a comment belongs to a document. gcloud writes a tab after an empty column. */
const isServerLine = (line: string): boolean => /^\t?[^\s#]/.test(line) && commonFields.test(line);

/**
 * Detects an access log by the start of its text. Returns null if it is none, and throws PLAN_INVALID for a well-known
 * log that the import cannot read.
 */
export function detectLayout(head: string): Layout | null {
  const lines = head.trimStart().split(/[\r\n]+/);
  if (isCloudLine(lines[0]!)) return cloudLines;
  if (isJson(head) && beginsWithCloudEntry(head)) return cloudObjects;
  // A command or a document may quote a log, and a logged request may quote a command.
  const otherText = lines
    .filter((line) => !isCloudLine(line))
    .map((line) => line.split(commonFields, 1)[0]!)
    .join('\n');
  if (isCurl(otherText) || documentKey.test(otherText)) return null;
  if (lines.some(isCloudLine)) return cloudLines;
  // YAML folds long lines, so only a few of the access lines in it could be read.
  if (lines.some(isServerLine) && !gcloudYaml.test(head)) return serverLines;
  const other = describeOtherLog(head);
  if (other !== undefined) throw refuse(`it is ${other}`);
  return null;
}

/** Every HAR file, OpenAPI document and Postman collection has one of these keys near its start. */
const documentKey = /(?:^|["'“‘])(?:openapi|swagger|components|definitions|paths|entries|item)["'”’]? *:/m;

function beginsWithCloudEntry(head: string): boolean {
  let isFound = false;
  // Damage is reported when the file is read.
  orNull(() => objectSplitter((value) => (isFound ||= isCloudEntry(value))).push(head));
  return isFound;
}
