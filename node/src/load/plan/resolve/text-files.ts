import { isEncoding } from '../../../lib/text/decode-text.ts';
import { type ParseResult, refused } from '../../../lib/text/units.ts';
import { textOfFile } from '../files/file-text.ts';
import { fileAt, missingFileAt, normalized, type PlanFiles } from '../plan-files.ts';
import { planLimits } from '../limits.ts';
import type { Violation } from '../problems.ts';
import { type DocumentResult, type PlanDocument, readDocument } from '../yaml/document.ts';
import { LineIndex } from '../yaml/line-index.ts';
import { withoutLookAlikes } from '../../syntax/look-alikes.ts';
import { type Origin, placedAt, type Source } from './origins.ts';

/** Returns the path, from the folder of the plan, of a file that `source` names. */
export function pathFrom({ file }: Source, path: string): string {
  const isAbsolute = /^\s*(?:[/\\]|[A-Za-z]:)/.test(path);
  return normalized(file === undefined || isAbsolute ? path : `${file.name}/../${path.trim()}`) || '.';
}

type Format = 'steps' | 'template';

/** Reads the files whose text becomes part of a plan, each once. */
export class TextFiles {
  /** The paths of all files that were asked for, including the missing ones. */
  readonly named = new Set<string>();
  readonly violations: Violation[] = [];
  /** Whether an included file may have been pasted from a web page or a word processor. */
  hasLookAlikes = false;
  readonly #files: PlanFiles;
  readonly #isPasted: boolean;
  readonly #read = new Map<string, ParseResult<DocumentResult>>();

  /** If the plan `isPasted`, the look-alikes in included files are repaired. */
  constructor(files: PlanFiles, isPasted: boolean) {
    this.#isPasted = isPasted;
    this.#files = files;
  }

  /** Reads the file that the key `by` names. Returns null, and adds to `violations`, if it cannot be used. */
  open(name: string, format: Format, by: Origin): Source | null {
    this.named.add(name);
    const content = fileAt(this.#files, name);
    if (content === null) return this.#refuse(by, [missingFileAt([])]);
    const key = `${format} ${name}`;
    const read = this.#read.get(key) ?? this.#parse(content, format);
    this.#read.set(key, read);
    if (!read.ok) return this.#refuse(by, [{ path: [], message: `the file ${read.message}` }]);
    const { lines, document, violations } = read.value;
    const source = { document: document ?? textDocument(''), file: { name, lines, by } };
    return violations.length === 0 ? source : this.#refuse({ source, path: [] }, violations);
  }

  #parse(content: PlanFiles[string], format: Format): ParseResult<DocumentResult> {
    const bytes = typeof content === 'string' ? Buffer.from(content, 'base64') : null;
    if (bytes === null || bytes.length > planLimits.textBytes) {
      const [each, all] = [planLimits.textBytes / 1024 ** 2, planLimits.filesBytes / 1024 ** 2];
      return refused(`is too large; included files and templates can have ${each} MiB each, and ${all} MiB together`);
    }
    const decoded = decode(bytes);
    if (!decoded.ok) return decoded;
    const text = decoded.value;
    if (format === 'template')
      return { ok: true, value: { lines: new LineIndex(text), document: textDocument(text), violations: [] } };
    const typed = withoutLookAlikes(text);
    this.hasLookAlikes ||= typed !== text;
    return {
      ok: true,
      value: readDocument(this.#isPasted ? typed : text, 'the file is empty; it needs a list of steps'),
    };
  }

  #refuse({ source, path }: Origin, violations: readonly Violation[]): null {
    for (const violation of violations.slice(0, planLimits.problems))
      this.violations.push(placedAt({ source, path: [...path, ...violation.path] }, violation));
    return null;
  }
}

const xmlEncoding = /(?<=^<\?xml\s[^>]{0,100}encoding ?= ?["'])(?!utf-8)[\w-]+/i;

/** An XML file may name its encoding. That name becomes UTF-8, because every body is sent in UTF-8. */
function decode(bytes: Buffer): ParseResult<string> {
  const [declared] = xmlEncoding.exec(bytes.toString('latin1', 0, 200)) ?? [];
  // A declaration that is legible as ASCII is not in UTF-16, although .NET often says so.
  const isUsable = declared !== undefined && !/^(?:utf|ucs|unicode)/i.test(declared) && isEncoding(declared);
  const decoded = textOfFile(bytes, isUsable ? declared : null);
  if (!decoded.ok) return decoded;
  const text = decoded.value;
  return { ok: true, value: text.slice(0, 200).replace(xmlEncoding, 'UTF-8') + text.slice(200) };
}

const textDocument = (text: string): PlanDocument => ({
  value: text,
  offsetOf: ({ fragment = '' }) => Math.max(0, text.indexOf(fragment)),
  sourceOf: () => text,
  isPlain: () => false,
});
