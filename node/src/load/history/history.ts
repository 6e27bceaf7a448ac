import { randomUUID } from 'node:crypto';
import { mkdir, readdir, readFile, rename, rm, stat, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { constants, gzip } from 'node:zlib';
import * as z from 'zod';
import { TuttiError } from '../../lib/errors.ts';
import { replaceFileAsync } from '../../lib/files/replace-file.ts';
import { type LivenessSocket, openLivenessSocket } from '../../lib/process/liveness-socket.ts';
import { type Owner, systemProcesses } from '../../lib/process/owner.ts';
import { readBinaryFile } from '../../lib/text/read-text.ts';
import { jsonInSlices, maxResultBytes } from './result-json.ts';
import { type KeptRun, newestFirst, type RunList, summarize } from './kept-run.ts';
import type { RunReport } from '../result/schema/report.ts';
import { decompress, readResult, unreadableResult } from './read-result.ts';
import { fromOlderSummary } from '../result/compat/older-summary.ts';
import { keptRunShape } from '../result/schema/kept-run-shape.ts';
import { isRunGoing, removeMarker } from './run-marker.ts';

export interface HistoryLimits {
  /** With 0, nothing is added and nothing is deleted. */
  readonly historyMaxRuns: number;
  readonly historyMaxMib: number;
}

const mib = 1024 * 1024;
/** The history leaves this much disk space free, because a node's log is on the same disk and is more important. */
const reservedMib = 256;
const [resultEnd, summaryEnd, markerEnd] = ['.json.gz', '.summary', '.running'];
/** Ends the key of a partial result. */
const partialEnd = '.partial';
/** Only files with such names are ever listed or deleted. */
const ownName =
  /^(\d{4}-\d\d-\d\dT\d{6}\.\d{3}Z-[\w-]*(?:\.partial)?)(\.json\.gz|\.summary|\.running|\.[\da-f-]{36}\.tmp)$/;
/** A temporary or orphaned file of this age is safe to delete, because no process is still writing it. */
const abandonedMs = 3_600_000;
/** Reading several summaries at once saves wake-ups, and so few leave threads free for the syncs of a node's log. */
const summariesAtOnce = 12;

/** `bytes` is the size of the result file. It lets a list notice that the file was truncated. */
const summaryShape = z.object({ bytes: z.number(), run: keptRunShape.transform(fromOlderSummary) });

type BuildReport = () => RunReport | Promise<RunReport>;

/**
 * Stores the latest results in a folder. Each run has its result in KEY.json.gz and its entry for lists in KEY.summary.
 * Files are written atomically and there is no index, so several processes can share the folder without a lock.
 *
 * A run in progress saves the result that it would leave if it were killed. The marker KEY.running hides that partial
 * result while the process lives, so nothing has to be repaired after a kill, and reading needs no disk space.
 */
export class History {
  readonly folder: string;
  readonly #limits: HistoryLimits;
  /** Settles when all pending writes of this process have ended. */
  #writing: Promise<unknown> = Promise.resolve();
  /** The run that `keepPartial` saves. */
  #partial: { readonly key: string; readonly socket: LivenessSocket | null } | null = null;

  constructor(folder: string, limits: HistoryLimits = { historyMaxRuns: 0, historyMaxMib: 0 }) {
    this.folder = folder;
    this.#limits = limits;
  }

  /**
   * Saves a result under this id and time, and deletes the oldest results beyond the limits. Does not call `report` if
   * the run is already saved, or is too old to keep. The result replaces that of `keepPartial`. Rejects with OUTPUT_FAILED.
   */
  keep(id: string, atUnixMs: number, report: BuildReport): Promise<void> {
    return this.#inTurn('the result', () => this.#keep(keyOf(id, atUnixMs), report));
  }

  /**
   * Saves the result so far of this process's run. Lists leave it out until `endPartial`, or the end of the process.
   * Rejects with OUTPUT_FAILED, and the previous save then stays.
   */
  keepPartial(id: string, atUnixMs: number, report: BuildReport): Promise<void> {
    return this.#inTurn('the result so far', async () => {
      // The generators need the processor meanwhile.
      const result = await this.#pack(await report(), constants.Z_BEST_SPEED);
      const isFirst = this.#partial === null;
      this.#partial ??= { key: keyOf(id, atUnixMs) + partialEnd, socket: await openLivenessSocket(this.folder) };
      const { key, socket } = this.#partial;
      const owner: Owner = { ...systemProcesses.self(), socket: socket?.name ?? null };
      await this.#write(key, markerEnd, JSON.stringify(owner));
      await this.#write(key, resultEnd, result);
      // The limits must also hold if every run is killed.
      if (isFirst) await this.#prune();
    });
  }

  /** Ends the run of `keepPartial`. Lists show its last save, unless `keep` has replaced it. Rejects with OUTPUT_FAILED. */
  endPartial(): Promise<void> {
    return this.#inTurn('the end of the run', async () => {
      if (this.#partial === null) return;
      const { key, socket } = this.#partial;
      this.#partial = null;
      socket?.close();
      await removeMarker(this.#path(key, markerEnd));
    });
  }

  /** Resolves when all pending writes of this process have succeeded or failed. */
  async settled(): Promise<void> {
    await this.#writing;
  }

  /** Lists the saved runs. Never rejects: unreadable files are reported in `problems`. */
  async list(): Promise<RunList> {
    await this.#writing;
    const [runs, problems]: [KeptRun[], string[]] = [[], []];
    const keys = await this.#endedNames().then(keysIn, (error: unknown) => {
      problems.push(`${this.folder}: cannot be read: ${(error as Error).message}`);
      return [];
    });
    const saved: (KeptRun | null)[] = [];
    for (let at = 0; at < keys.length; at += summariesAtOnce)
      saved.push(...(await Promise.all(keys.slice(at, at + summariesAtOnce).map((key) => this.#savedSummary(key)))));
    for (const [at, key] of keys.entries()) {
      try {
        runs.push(saved[at] ?? (await this.#summaryOf(key)));
      } catch (error) {
        // Another process may have deleted the run in the meantime.
        if ((await sizeOf(this.#path(key))) !== null) problems.push((error as Error).message);
      }
    }
    return { runs: newestFirst(runs), problems };
  }

  /** Returns the result of a run in the list. Rejects with RESULT_UNREADABLE. */
  async open(key: string): Promise<RunReport> {
    return readResult(await this.#bytesOf(key), this.#path(key));
  }

  /** Like `open`, but does not parse the JSON, because that would block a node. Only gzip's checksum verifies it. */
  async json(key: string): Promise<Uint8Array> {
    const bytes = await this.#bytesOf(key);
    const json = await decompress(bytes, this.#path(key));
    // A file without gzip has no checksum, so parse it to check it.
    if (json === bytes) await readResult(bytes, this.#path(key));
    return json;
  }

  /** Returns why the result of the run with this id or key cannot be read, or null if there is no such problem. */
  async problemOf(id: string): Promise<string | null> {
    // Ignore a folder that cannot be read, because `list` reports it.
    const keys = await this.#names().then(keysIn, () => []);
    for (const key of keys.filter((each) => id !== '' && each.endsWith(id))) {
      try {
        await this.#summaryOf(key);
      } catch (error) {
        return (error as Error).message;
      }
    }
    return null;
  }

  #inTurn(subject: string, write: () => Promise<void>): Promise<void> {
    if (this.#limits.historyMaxRuns === 0) return Promise.resolve();
    const written = this.#writing.then(write);
    this.#writing = written.catch(() => undefined);
    return written.catch((cause: unknown) => {
      const message = `${subject} is not kept in ${this.folder}: ${(cause as Error).message}`;
      throw new TuttiError('OUTPUT_FAILED', message, { cause });
    });
  }

  #path(key: string, end = resultEnd): string {
    return join(this.folder, key + end);
  }

  #bytesOf(key: string): Promise<Uint8Array> {
    return readBinaryFile(this.#path(key), maxResultBytes).catch((error: unknown) => {
      throw unreadableResult(this.#path(key), `cannot be read: ${(error as Error).message}`, error);
    });
  }

  /** Returns the names of the history's files, newest first. */
  async #names(): Promise<readonly string[]> {
    const names = await readdir(this.folder).catch((error: unknown) => {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
      throw error;
    });
    return names
      .filter((name) => ownName.test(name))
      .sort()
      .reverse();
  }

  /** Like `#names`, without the files of runs that are still going. */
  async #endedNames(): Promise<readonly string[]> {
    const names = await this.#names();
    const going = new Set<string>();
    for (const marker of names.filter((name) => name.endsWith(markerEnd)))
      if (await isRunGoing(join(this.folder, marker))) going.add(keyIn(marker));
    return names.filter((name) => !going.has(keyIn(name)));
  }

  /** The summary file is only a cache. If it is missing, damaged or out of date, this reads the result instead. */
  async #summaryOf(key: string): Promise<KeptRun> {
    return (await this.#savedSummary(key)) ?? summarize(await this.open(key), key, timeOf(key));
  }

  async #savedSummary(key: string): Promise<KeptRun | null> {
    const saved = await readFile(this.#path(key, summaryEnd), 'utf8')
      .then((json) => summaryShape.parse(JSON.parse(json)))
      .catch(() => null);
    return saved?.bytes === (await sizeOf(this.#path(key))) ? { ...saved.run, key } : null;
  }

  async #keep(key: string, build: BuildReport): Promise<void> {
    const { historyMaxRuns } = this.#limits;
    const keys = keysIn(await this.#names());
    // Skip a run that is already saved or too old to keep. A node that restarts replays its log, and so tries to save
    // old runs again.
    if (keys.includes(key) || keys.filter((other) => other > key).length >= historyMaxRuns) return;
    const report = await build();
    const result = await this.#pack(report);
    const summary = { bytes: result.length, run: summarize(report, key, timeOf(key)) };
    await this.#write(key, summaryEnd, JSON.stringify(summary));
    // The result first overwrites the partial one, so that a kill at any instant leaves the run exactly once.
    await this.#write(this.#partial?.key ?? key, resultEnd, result);
    if (this.#partial !== null) await rename(this.#path(this.#partial.key), this.#path(key));
    await this.#prune();
  }

  /** Compresses a result, and creates the folder. Throws if the limit or the disk has no room for the result. */
  async #pack(report: RunReport, level = constants.Z_DEFAULT_COMPRESSION): Promise<Buffer> {
    const { historyMaxMib } = this.#limits;
    const result = await promisify(gzip)(await jsonInSlices(report), { level });
    if (result.length > historyMaxMib * mib) throw new Error(`it is larger than HISTORY_MAX_MIB (${historyMaxMib})`);
    await mkdir(this.folder, { recursive: true, mode: 0o700 });
    const { bavail, bsize } = await statfs(this.folder);
    if (bavail * bsize - result.length < reservedMib * mib)
      throw new Error(`less than ${reservedMib} MiB of the disk would be left`);
    return result;
  }

  async #write(key: string, end: string, content: string | Buffer): Promise<void> {
    const draft = this.#path(key, `.${randomUUID()}.tmp`);
    await replaceFileAsync(this.#path(key, end), content, { mode: 0o600, draft });
  }

  async #prune(): Promise<void> {
    const { historyMaxRuns, historyMaxMib } = this.#limits;
    const names = await this.#endedNames();
    for (const name of names) if (name.endsWith(markerEnd)) await removeMarker(join(this.folder, name));
    const keys = keysIn(names);
    let bytes = 0;
    for (const [newer, key] of keys.entries()) {
      bytes += (await sizeOf(this.#path(key))) ?? 0;
      if (newer < historyMaxRuns && bytes <= historyMaxMib * mib) continue;
      for (const end of [resultEnd, summaryEnd]) await rm(this.#path(key, end), { force: true });
    }
    const leftOver = names.filter((name) => name.endsWith('.tmp') || !keys.includes(keyIn(name)));
    for (const path of leftOver.map((name) => join(this.folder, name))) {
      const found = await stat(path).catch(() => null);
      if (found !== null && Date.now() - found.mtimeMs > abandonedMs) await rm(path, { force: true });
    }
  }
}

const keyOf = (id: string, atUnixMs: number): string =>
  `${new Date(atUnixMs).toISOString().replaceAll(':', '')}-${id.replace(/[^\w-]/g, '_').slice(0, 60)}`;

const keyIn = (name: string): string => ownName.exec(name)![1]!;

const keysIn = (names: readonly string[]): readonly string[] =>
  names.filter((name) => name.endsWith(resultEnd)).map((name) => name.slice(0, -resultEnd.length));

const timeOf = (key: string): string => key.replace(/^(.{13})(..)(.{7}).*/, '$1:$2:$3');

const sizeOf = (path: string): Promise<number | null> =>
  stat(path).then(
    ({ size }) => size,
    () => null,
  );
