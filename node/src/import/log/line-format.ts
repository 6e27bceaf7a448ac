import { detach } from '../../lib/text/detach.ts';
import { escapeRegex } from '../text/templates.ts';
import type { SourceName } from './entry.ts';
import type { Head } from './line-head.ts';
import type { NamedFile } from './named-file.ts';
import { address, hostName, ingressService, kindOfKey, looksLikeSite } from './names.ts';
import { StatusCheck } from './status-check.ts';

const quoted = String.raw`"[^"\\]*(?:\\.[^"\\]*)*"[,;]?`;
/** nginx lists the values of each backend that it has tried. */
const furtherValues = String.raw`(?:(?:(?<=,)| :) [\d-][^\s"]*)*`;
/** After a stray quote, nobody knows where a header ends, so the rest of the line is one field. */
const tailField = new RegExp(String.raw`(?:${quoted}|[^\s"]+(?:(?<==)${quoted}|${furtherValues}))(?!\S)|\S.*`, 'gs');
const keyed = /^[A-Za-z_][\w.-]{0,39}=(?=[^\s=])/;

/** Returns `"`, `[`, a key with its `=`, or nothing for a bare value. */
function formOf(field: string): string {
  if (field[0] === '"') return '"';
  if (field[0] === '[' && field.endsWith(']')) return '[';
  return field[0]! > '9' && field.includes('=') ? (keyed.exec(field)?.[0] ?? '') : '';
}

/** Matches only fields that `tailField` and `formOf` read in the same way. It skips a quoted text that nobody reads. */
function patternOf(form: string, isRead: boolean): string {
  if (form === '"') return isRead ? `(${quoted})` : `()${quoted}`;
  if (form === '[') return String.raw`(\[[^\s"]*\])`;
  if (form === '') return String.raw`([^\s"=[:][^\s"=]*)(?<!,)`;
  return String.raw`(${escapeRegex(form)}(?:${quoted}|[^\s"=][^\s"]*(?<!,)))`;
}

/** The fields after the status in well-known formats, as far as their forms tell them apart. */
const knownTails = [
  'bytes "referer" "user_agent" request_length request_time [service] [canary] upstream_addr upstream_bytes upstream_time upstream_status request_id',
  'bytes "referer" "user_agent" request_length request_time [service] upstream_addr upstream_bytes upstream_time upstream_status',
  'bytes "referer" "user_agent"',
  'bytes',
].map((names) => names.split(' '));

/** Words such as HIT, TLSv1.3 and https say how a request was served, and not by whom. */
const bareName = /^(?!(?:https?|h2c?|o(?:n|ff)|gzip|br|true|false|null|[pr])$|[\da-f-]{16,}$)(?:[a-z]|\d+[a-z-]+\.)/;

/** A field after the status. */
interface Column {
  readonly at: number;
  readonly form: string;
  /** Empty until a line has a value that tells what it is. */
  name: string;
}

/** The lines that have the same fields in the same order. */
export class LineFormat {
  lines = 0;
  readonly statuses = new StatusCheck();
  readonly files: NamedFile[] = [];
  readonly head: string;
  readonly #columns: readonly Column[];
  readonly #byName: ReadonlyMap<string, Column>;
  /** The columns that may name a source. Without a kind, that depends on the value. */
  readonly #candidates: { column: Column; field: string; kind?: SourceName['kind'] }[] = [];
  /** The quoted columns that may name a site. One that could also be the user agent takes no plain word. */
  readonly #quoted: { column: Column; field: string; takesWords: boolean }[] = [];

  constructor(head: string, tail: readonly string[]) {
    const forms = tail.map(formOf);
    const fits = (names: readonly string[]): boolean => names.every((name, at) => formOf(name) === forms[at]);
    const known = (/^(?:\d+|-)$/.test(tail[0] ?? '') && knownTails.find(fits)) || [];
    this.head = head;
    this.#columns = forms.map((form, at) => ({ at, form, name: known[at] ?? (form.length > 1 ? detach(form) : '') }));
    this.#byName = new Map(this.#columns.map((column) => [column.name, column] as const).reverse());
    // Of three quoted fields, the first is no referer if the second is one.
    const isShifted = known.length === 3 && forms[3] === '"' && /^"(?:-"|https?:)/.test(tail[2]!);
    for (const column of this.#columns) {
      const { at, form, name } = column;
      if (name === '[service]') this.#candidates.push({ column, field: 'service', kind: 'service' });
      else if (form === '"' && (name === '' || (isShifted && at === 1))) {
        const takesWords = known.length > 1 && at > (isShifted ? 3 : 2);
        this.#quoted.push({ column, field: `quoted field ${at + 1} after the status`, takesWords });
      } else if (name === '') this.#candidates.push({ column, field: `field ${at + 1} after the status` });
      else if (form.length > 1 && name !== 'host=') {
        const kind = kindOfKey(name);
        if (kind !== null) this.#candidates.push({ column, field: name.slice(0, -1), kind });
      }
    }
  }

  /** The names of all fields. It has no value of any line. */
  get text(): string {
    const tail = this.#columns.map(({ form, name }) => name || (form === '"' ? '"text"' : form === '[' ? '[]' : '-'));
    return [this.head, '[time] "request" status', ...tail].join(' ').trim();
  }

  /** Returns a pattern for what follows the status in most of these lines, with a group for each field. */
  compile(): RegExp {
    const read = this.#quoted.map(({ column }) => column);
    return new RegExp(`${this.#columns.map((each) => ` ${patternOf(each.form, read.includes(each))}`).join('')}$`, 'y');
  }

  /** Returns the value of the field with this name, without its key, quotes or brackets. */
  valueOf(tail: readonly string[], name: string): string | undefined {
    const column = this.#byName.get(name);
    return column && valueIn(tail, column);
  }

  /** Returns the sources that a line names. */
  sourcesOf(tail: readonly string[], head: Head): readonly SourceName[] {
    if (this.#candidates.length + this.#quoted.length === 0) return head.sources;
    const sources = head.sources.slice();
    for (const { column, field, kind } of this.#candidates) {
      const name = valueIn(tail, column);
      if (name === '-' || name === '') continue;
      if (head.personal.includes(name)) column.name ||= 'user';
      else if (kind !== undefined) sources.push({ field, name, kind });
      else if (bareName.test(name)) sources.push({ field, name, kind: kindOfName(name, column.form) });
      column.name ||= column.form === '[' ? `[${kindOf(name)}]` : kindOf(name);
    }
    for (const { column, field, takesWords } of this.#quoted) {
      const text = valueIn(tail, column);
      const mayBeSite = bareName.test(text) && (takesWords || looksLikeSite(text)) && !head.personal.includes(text);
      // The other lines count too, so that a few odd headers divide nothing.
      sources.push({ field, name: mayBeSite ? text : '', kind: 'quoted' });
    }
    return sources;
  }
}

/** Without a key, shop.example.com cannot be told from the name of a client, or shop-web from that of a user. */
function kindOfName(name: string, form: string): SourceName['kind'] {
  if (form === '[' && ingressService.test(name)) return 'service';
  return (form === '[' && name.includes('-')) || hostName.test(name) ? 'name' : 'word';
}

function valueIn(tail: readonly string[], { at, form }: Column): string {
  const field = tail[at]!;
  if (form === '') return field;
  if (form.length === 1) return field.slice(1, form === '[' ? -1 : field.lastIndexOf('"'));
  const isQuoted = field[form.length] === '"';
  return isQuoted
    ? field.slice(form.length + 1, field.lastIndexOf('"'))
    : field.slice(form.length, ',;'.includes(field.at(-1)!) ? -1 : undefined);
}

function kindOf(value: string): string {
  if (address.test(value)) return 'address';
  return /^[\d.,: -]+$/.test(value) ? 'number' : hostName.test(value) ? 'name' : 'word';
}

interface Branch {
  readonly below: Map<string, Branch>;
  format?: LineFormat;
}

/** A client that writes into an unquoted field can make any number of formats. */
const maxBranches = 20_000;
const maxFields = 100;
/** A format gets a pattern at this many lines, which is several times as quick. Each slows down the other formats. */
const linesPerPattern = 200;
const maxPatterns = 8;

/** The formats of the lines of a log. */
export class LineFormats {
  readonly all: LineFormat[] = [];
  readonly #root: Branch = { below: new Map() };
  readonly #frequent: { readonly format: LineFormat; readonly pattern: RegExp }[] = [];
  #branches = 0;

  /** Counts a line, and splits it from the end of its status on. Quoted headers may be left empty. */
  add(head: Head, line: string, start: number): { readonly format: LineFormat; readonly tail: readonly string[] } {
    for (const { format, pattern } of this.#frequent) {
      pattern.lastIndex = start;
      const match = format.head === head.fields ? pattern.exec(line) : null;
      if (match === null) continue;
      format.lines++;
      return { format, tail: match.slice(1) };
    }
    const tail = line.slice(start).match(tailField) ?? [];
    const format = this.#formatOf(head, tail);
    if (++format.lines === linesPerPattern && this.#frequent.length < maxPatterns)
      this.#frequent.push({ format, pattern: format.compile() });
    return { format, tail };
  }

  /** Beyond the limit, a format is not kept. */
  #formatOf({ fields }: Head, tail: readonly string[]): LineFormat {
    let branch = this.#below(this.#root, fields);
    for (let at = 0; at < tail.length && at < maxFields; at++) branch = this.#below(branch, formOf(tail[at]!));
    if (branch?.format) return branch.format;
    const format = new LineFormat(fields, tail.slice(0, maxFields));
    if (branch) this.all.push((branch.format = format));
    return format;
  }

  #below(branch: Branch | undefined, label: string): Branch | undefined {
    let next = branch?.below.get(label);
    if (branch && !next && this.#branches++ < maxBranches)
      branch.below.set(detach(label), (next = { below: new Map() }));
    return next;
  }
}
