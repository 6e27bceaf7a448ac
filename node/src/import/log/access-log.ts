import { getOrAdd } from '../../lib/collections.ts';
import { detach } from '../../lib/text/detach.ts';
import { formatCount } from '../../lib/text/format-number.ts';
import { hashOfText } from '../../lib/text/hash.ts';
import { type ImportOptions, refuse } from '../reader.ts';
import { type LogEntry, logLimits, splitTarget } from './entry.ts';
import { fateOf, isTaken } from './fates.ts';
import type { Layout } from './layout.ts';
import { LineFormats } from './line-format.ts';
import type { NamedFile } from './named-file.ts';
import { RequestSample } from './repeats.ts';
import { noHost, Sources } from './sources.ts';
import type { LoggedRequest, RequestSorter } from './sorter.ts';
import type { Splitter } from './splitters.ts';
import { secondOf } from '../../lib/text/times.ts';

/** A host as one layer has logged it. */
export type Site = Pick<LogEntry, 'host' | 'layer' | 'hostMayBeUser'>;

/** Unix seconds, without the second `to`. */
export interface Window {
  readonly from: number;
  readonly to: number;
}

/** Gets what the import is doing, and how many lines of that it has done. */
export type OnProgress = (task: string, lines: number) => void;

const linesPerProgress = 20_000;
/** The longest name in DNS. A client can send any text as its host. */
const maxHostLength = 253;

/** Collects the requests of all files of a log, in constant memory. */
export class AccessLog {
  /** The host of `--host`. */
  readonly wantedHost: string | undefined;
  readonly sites: Site[] = [];
  /** The offsets from UTC that occur, in minutes. */
  readonly zones = new Set<number>();
  readonly span = { from: Infinity, to: -Infinity };
  readonly counts = { lines: 0, unreadable: 0, unrelated: 0, wrapped: 0 };
  readonly formats = new LineFormats();
  readonly sources: Sources;
  readonly sample = new RequestSample();
  firstUnreadable = '';
  mayHaveEnds = false;
  readonly #sorter: RequestSorter;
  readonly #takesStatic: boolean;
  readonly #onProgress: OnProgress;
  readonly #limits: Record<keyof typeof logLimits, number>;
  /** By layer and host. */
  readonly #siteNumbers = new Map<string, Map<string, number>>();

  constructor(
    sorter: RequestSorter,
    options: ImportOptions,
    onProgress: OnProgress,
    limits: Record<keyof typeof logLimits, number> = logLimits,
  ) {
    const [host] = options.host ?? [];
    this.wantedHost = host && splitTarget(host.includes('://') ? host : `http://${host}`).host;
    this.sources = new Sources(options.source);
    this.#sorter = sorter;
    this.#takesStatic = options.static === true;
    this.#onProgress = onProgress;
    this.#limits = limits;
  }

  /** The offset in which times are shown: that of the first line. */
  get zoneMinutes(): number {
    return [...this.zones][0] ?? 0;
  }

  /** Whether most of the hosts could be users. Then none is shown. */
  get hidesHosts(): boolean {
    const named = this.sites.filter(({ host }) => host !== '');
    return named.filter(({ hostMayBeUser }) => hostMayBeUser).length * 2 > named.length;
  }

  /** Returns what takes the text of one file. */
  addFile(file: NamedFile, layout: Layout): Splitter {
    const { counts, formats } = this;
    const { name } = file;
    const linesBefore = formats.all.map(({ lines }) => lines);
    this.sources.beginFile(name);
    const splitter = layout.splitter(
      (reading, number) => {
        if (++counts.lines > this.#limits.lines)
          throw refuse(
            `the log has more than ${formatCount(this.#limits.lines)} lines; import only the day or the hour that you need, for example through grep`,
          );
        if (counts.lines % linesPerProgress === 0) this.#onProgress(`Reading ${name}`, number);
        if (reading === 'unreadable') this.firstUnreadable ||= `${layout.unit} ${number} of ${name}`;
        if (typeof reading === 'string') counts[reading]++;
        else this.#add(reading);
      },
      formats,
      this.wantedHost !== undefined,
    );
    return {
      push: (piece) => splitter.push(piece),
      end() {
        splitter.end();
        for (const [at, { lines, files }] of formats.all.entries()) if (lines !== linesBefore[at]) files.push(file);
      },
    };
  }

  /** Yields the requests of a window in order, without copies. Each is valid only until the next. */
  *requests(task: string, { from, to }: Window, onCopy?: () => void): Generator<LoggedRequest> {
    // Cloud Logging defines a copy as an entry with the same timestamp and insertId.
    const ids = new Set<number>();
    let [instantMs, firstId, done] = [NaN, 0, 0];
    for (const request of this.#sorter.inOrder()) {
      if (++done % linesPerProgress === 0) this.#onProgress(task, done);
      const { timeMs, id } = request;
      if (timeMs < from * 1_000) continue;
      if (timeMs >= to * 1_000) return;
      if (timeMs !== instantMs) {
        // Most instants have one entry, and need no set.
        if (ids.size > 0) ids.clear();
        instantMs = timeMs;
        firstId = id;
      } else if (id !== 0 && (id === firstId || ids.has(id))) {
        onCopy?.();
        continue;
      } else if (id !== 0 && ids.add(id).size >= this.#limits.idsPerInstant)
        throw refuse(
          `more than ${formatCount(this.#limits.idsPerInstant)} entries have the same timestamp; export the log with its original times`,
        );
      yield request;
    }
  }

  #add(entry: LogEntry): void {
    const { timeMs, status, bytes, path } = entry;
    // The name before the client may be a machine, so --source can add up several hosts.
    const asSource = { field: 'host', name: entry.host || noHost, kind: 'writer' } as const;
    const isSource = this.wantedHost === undefined && this.sources.isWanted(asSource);
    const from = this.sources.add(isSource ? [asSource, ...entry.sources] : entry.sources);
    const origin = from.number;
    const fate = from.isWanted ? fateOf(entry, this.#takesStatic) : 'source';
    const site = this.#siteOf(entry, isSource ? '' : entry.host.slice(0, maxHostLength));
    const id = entry.id === '' ? 0 : hashOfId(entry.id, site);
    this.#sorter.add({ timeMs, id, site, origin, status, bytes, fate, path: isTaken(fate) ? path : '' });
    if (isTaken(fate)) from.requests++;
    // Entries with ids are counted once anyway, and their layers are known.
    if (fate === 'GET' && id === 0) this.sample.add(path, status, timeMs, site, origin);
    this.mayHaveEnds ||= entry.mayBeEnd;
    this.zones.add(entry.zoneMinutes);
    this.span.from = Math.min(this.span.from, secondOf(timeMs));
    this.span.to = Math.max(this.span.to, secondOf(timeMs) + 1);
  }

  #siteOf(entry: LogEntry, host: string): number {
    const { layer, hostMayBeUser = false } = entry;
    const numbers = getOrAdd(this.#siteNumbers, layer, () => new Map<string, number>());
    const known = numbers.get(host);
    if (known !== undefined) return known;
    if (this.sites.length >= this.#limits.hosts && host !== '' && host !== this.wantedHost) {
      if (this.wantedHost !== undefined) return this.#siteOf(entry, '');
      throw refuse(`the log has more than ${formatCount(this.#limits.hosts)} hosts; choose one with --host`);
    }
    const site = { layer, host: detach(host), hostMayBeUser };
    numbers.set(site.host, this.sites.length);
    return this.sites.push(site) - 1;
  }
}

/** Returns a positive hash of 52 bits. With 32, two of 100,000 ids would probably look alike. */
function hashOfId(id: string, site: number): number {
  let low = site;
  for (let at = 0; at < id.length; at++) low = (low * 131 + id.charCodeAt(at)) & (2 ** 20 - 1);
  return hashOfText(id) * 2 ** 20 + low + 1;
}
