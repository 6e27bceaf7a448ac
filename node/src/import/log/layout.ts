import { orNull } from '../../lib/or-null.ts';
import { isCurl, isDocument, isJson } from '../pasted/wrapping.ts';
import { refuse } from '../reader.ts';
import { cloudKeys, isCloudEntry, readCloudEntry } from './cloud-entry.ts';
import type { Reading } from './entry.ts';
import { fieldParser } from './json-fields.ts';
import type { LineFormats } from './line-format.ts';
import { isCollected } from './line-head.ts';
import type { NamedFile } from './named-file.ts';
import { describeOtherLog, errorLog, gcloudYaml, otherLogRemedy } from './other-logs.ts';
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

/** syslog writes equal lines once, and counts the others: in a copy of the line, or in a note after it. */
const foldedLine = /^([^"]*?: )message repeated (\d{1,6}) times: \[ ?(.*)\]$/;
const foldedNote = /( \S+ )last message repeated (\d{1,6}) times?$/;

const serverLines: Layout = {
  encoding: 'latin1',
  unit: 'line',
  hasIds: false,
  splitter(take, formats, filtersHost) {
    let previous = '';
    function repeatPrevious(times: number, number: number): void {
      for (let done = 0; done < times; done++) take(readServerLine(previous, formats, filtersHost), number);
    }
    return lineSplitter((text, number) => {
      const folded = text.endsWith(']') ? foldedLine.exec(text) : null;
      const line = folded === null ? text : folded[1]! + folded[3]!;
      const reading = readServerLine(line, formats, filtersHost);
      const note = reading === 'unreadable' && previous !== '' ? foldedNote.exec(line) : null;
      // The note must be from the machine of the line before.
      if (note !== null && previous.includes(note[1]!)) return repeatPrevious(Number(note[2]), number);
      take(reading, number);
      previous = reading === 'unreadable' ? '' : line;
      if (folded !== null && previous !== '') repeatPrevious(Number(folded[2]) - 1, number);
    });
  },
};

/** Reads a file that begins with other lines, such as those of a database. Refuses it if no request follows. */
const laterLines = (refusal: string): Layout => ({
  ...serverLines,
  splitter(take, formats, filtersHost) {
    let hasRequest = false;
    const splitter = serverLines.splitter(
      (reading, number) => {
        hasRequest ||= reading !== 'unreadable';
        take(reading, number);
      },
      formats,
      filtersHost,
    );
    return {
      push: (piece) => splitter.push(piece),
      end() {
        splitter.end();
        if (!hasRequest) throw refuse(refusal);
      },
    };
  },
});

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

/** An indented line or a comment belongs to a document. gcloud writes a tab after an empty column, and gunicorn may log no client. */
const isServerLine = (line: string): boolean => /^\t?(?:[^\s#]| - \S+ \[)/.test(line) && commonFields.test(line);

/**
 * Detects an access log by the start of its text. Returns null if it is none, and throws PLAN_INVALID for a well-known
 * log that the import cannot read. `hasMore` says that the text goes on.
 */
export function detectLayout(head: string, file: NamedFile, hasMore = false): Layout | null {
  const lines = head.trimStart().split(/[\r\n]+/);
  if (isCloudLine(lines[0]!)) return cloudLines;
  if (isJson(head) && beginsWithCloudEntry(head)) return cloudObjects;
  // A command or a document may quote a log, and a logged request or a container may quote either.
  const uncollected = lines.filter((line) => !isCollected(line));
  const otherText = (uncollected.length * 2 < lines.length ? uncollected : lines)
    .filter((line) => !isCloudLine(line))
    .map((line) => line.split(commonFields, 1)[0]!)
    .join('\n');
  if (isCurl(otherText) || documentKey.test(otherText)) return null;
  if (lines.some(isCloudLine)) return cloudLines;
  // YAML folds long lines, so only a few of the access lines in it could be read.
  if (lines.some(isServerLine) && !gcloudYaml.test(head)) return serverLines;
  const other = describeOtherLog(head, file);
  // A container writes its errors and its requests into one stream.
  if (hasMore && errorLog.test(head)) return laterLines(`it is ${other!}`);
  if (other !== undefined) throw refuse(`it is ${other}`);
  const isPlainLines = lines.length > leastLines && !isDocument(head) && !/\0|^info:/m.test(head);
  return hasMore && isPlainLines ? laterLines(`none of its lines is a request; ${otherLogRemedy}`) : null;
}

const leastLines = 10;

/** Every HAR file, OpenAPI document and Postman collection has one of these keys near its start. */
const documentKey = /(?:^|["'“‘])(?:openapi|swagger|components|definitions|paths|entries|item)["'”’]? *:/m;

function beginsWithCloudEntry(head: string): boolean {
  let isFound = false;
  // Damage is reported when the file is read.
  orNull(() => objectSplitter((value) => (isFound ||= isCloudEntry(value))).push(head));
  return isFound;
}
