import { constants } from 'node:fs';
import { type FileHandle, mkdir, open, readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import zlib from 'node:zlib';
import { type Clock, sleep } from '../lib/clock.ts';
import { TuttiError } from '../lib/errors.ts';
import type { Log } from '../lib/log.ts';
import { formatCount, formatCounted } from '../lib/text/format-number.ts';
import { type Output, type RunOutput, type SampleBatch, samplesHeaderOf } from '../load/running.ts';

/** Rows wait in memory up to this size, which is about 100,000 of them. */
const maxWaitingBytes = 16 * 1024 * 1024;
/** How long the end of a run waits for the disk. */
const closeTimeoutMs = 10_000;
/** At most a megabyte before compression, so that a file comes close to its limit. */
const batchesPerWrite = 16;
/** A folder with less room gets no new file, which would hold hardly more than the header. */
const minFreeBytes = 256 * 1024;
const fullPipePauseMs = 5;
const tooSlow = 'the disk did not keep up';

export interface SamplesOptions {
  readonly clock: Clock;
  readonly log: Log;
}

/** A file that is open for appending. */
export interface SamplesFile {
  readonly path: string;
  readonly handle: Pick<FileHandle, 'truncate' | 'close'> & {
    write(bytes: Uint8Array): Promise<{ readonly bytesWritten: number }>;
  };
  /** The size of the file when it was opened. */
  readonly bytes: number;
  /** What to write before the first row. */
  readonly header: string;
  /** The size that the file must not exceed, and what to say when it is reached. */
  readonly limit?: { readonly bytes: number; readonly why: string };
}

/**
 * Returns the output of `--samples`. The first run replaces the file, and later runs of this process append to it.
 * Rejects with SETTINGS_INVALID if the file holds anything but samples, as does `ready` if it cannot be written.
 */
export async function samplesToFile(path: string, options: SamplesOptions): Promise<Output> {
  const refuse = (error: unknown): never => {
    throw new TuttiError('SETTINGS_INVALID', `--samples: cannot write ${path}: ${whyOf(error)}`, { cause: error });
  };
  if (await holdsOtherData(path).catch(refuse))
    throw new TuttiError(
      'SETTINGS_INVALID',
      `--samples: ${path} holds something other than samples: choose another file, or delete this one`,
    );
  let replace = constants.O_TRUNC;
  let lastHeader = '';
  return (run) => {
    const header = samplesHeaderOf(run);
    // A later plan with other splits has other columns.
    const isHeaderNew = header !== lastHeader;
    lastHeader = header;
    // Without O_NONBLOCK, a pipe that nobody reads would keep this process from ever ending.
    const flags = constants.O_WRONLY | constants.O_CREAT | constants.O_APPEND | constants.O_NONBLOCK | replace;
    replace = 0;
    const opening = open(path, flags).then(async (handle) => ({
      path,
      handle,
      bytes: (await handle.stat()).size,
      header: isHeaderNew ? header : '',
    }));
    const writer = new SamplesWriter(run.id, () => opening, options);
    // A run without requests still leaves a file with the header.
    const ready = opening.then(() => writer.onSamples({ csv: new Uint8Array(), rows: 0 }), refuse);
    return { ready, onSamples: writer.onSamples, close: () => writer.close() };
  };
}

export interface SamplesFolder {
  readonly directory: string;
  readonly maxMib: number;
  readonly node: () => string;
  readonly unixMs: () => number;
}

/**
 * Returns the output of SAMPLES_DIR, which creates a file when this node has sent its first requests of a run. Rejects
 * with SETTINGS_INVALID if the folder cannot be created.
 */
export async function samplesToFolder(folder: SamplesFolder, options: SamplesOptions): Promise<Output> {
  const { directory, maxMib, node, unixMs } = folder;
  await mkdir(directory, { recursive: true }).catch((error: unknown) => {
    const message = `SAMPLES_DIR: cannot create ${directory}: ${whyOf(error)}`;
    throw new TuttiError('SETTINGS_INVALID', message, { cause: error });
  });
  const why = `${directory} has reached SAMPLES_MAX_MIB, ${maxMib} MiB; move its files away, or raise the limit`;
  const create = async (runId: string, header: string): Promise<SamplesFile> => {
    await mkdir(directory, { recursive: true });
    const names = (await readdir(directory)).filter((name) => name.endsWith('.csv.gz'));
    let freeBytes = maxMib * 1024 * 1024;
    for (const name of names) freeBytes -= (await statOrNull(join(directory, name)))?.size ?? 0;
    if (freeBytes < minFreeBytes) throw new Error(why);
    // A plan chooses its run id, which therefore must not be able to name a path.
    const parts = [new Date(unixMs()).toISOString().replaceAll(':', ''), runId, node()];
    const path = join(
      directory,
      `${parts.map((part) => part.replace(/[^\w.-]/g, '_').slice(0, 100)).join('-')}.csv.gz`,
    );
    return { path, handle: await open(path, 'ax'), bytes: 0, header, limit: { bytes: freeBytes, why } };
  };
  return (run) => new SamplesWriter(run.id, () => create(run.id, samplesHeaderOf(run)), options);
}

/**
 * Writes the rows of one run in the background, and drops those that the file cannot take. It compresses each write on
 * its own, so that the file is valid gzip even if this process is killed.
 */
export class SamplesWriter implements RunOutput {
  readonly #runId: string;
  readonly #open: () => Promise<SamplesFile>;
  readonly #options: SamplesOptions;
  #file: SamplesFile | null = null;
  #fileBytes = 0;
  #waiting: SampleBatch[] = [];
  /** Includes the rows that are being written. */
  #waitingBytes = 0;
  #writing: Promise<void> | null = null;
  readonly #rows = { received: 0, written: 0 };
  #emptyCells = 0;
  /** Why the first rows were dropped. */
  #problem: string | null = null;
  /** Whether nothing more is written. */
  #hasStopped = false;

  /** `open` is called when the first rows arrive. */
  constructor(runId: string, open: () => Promise<SamplesFile>, options: SamplesOptions) {
    this.#runId = runId;
    this.#open = open;
    this.#options = options;
  }

  readonly onSamples = (batch: SampleBatch): void => {
    this.#rows.received += batch.rows;
    if (this.#hasStopped) return;
    if (this.#waitingBytes + batch.csv.length > maxWaitingBytes) return this.#noteProblem(tooSlow);
    this.#waiting.push(batch);
    this.#waitingBytes += batch.csv.length;
    this.#writing ??= this.#writeWaiting();
  };

  async close(): Promise<void> {
    const { clock, log } = this.#options;
    await new Promise<void>((resolve) => {
      const cancel = clock.at(clock.nowMs() + closeTimeoutMs, resolve);
      void Promise.resolve(this.#writing).then(cancel).then(resolve);
    });
    this.#hasStopped = true;
    const { received, written } = this.#rows;
    const dropped = received - written;
    const fields = { run: this.#runId, file: this.#file?.path, rows: written, dropped };
    if (dropped > 0)
      log.warn(
        fields,
        `dropped ${formatCount(dropped)} of ${formatCounted(received, 'sample')}: ${this.#problem ?? tooSlow}`,
      );
    else if (this.#file !== null) log.info(fields, `wrote ${formatCounted(written, 'sample')}`);
    if (this.#emptyCells > 0)
      log.warn(
        { run: this.#runId, emptyCells: this.#emptyCells },
        `left ${formatCounted(this.#emptyCells, 'cell')} of the samples' urls, reasons and splits empty, because masking ` +
          'their secrets would have slowed the load; raise GENERATORS, or add machines',
      );
    const closed = Promise.resolve(this.#writing)
      .then(() => this.#file?.handle.close())
      .catch((error: unknown) => log.warn(fields, `samples may be missing: ${whyOf(error)}`));
    if (this.#writing === null) await closed;
  }

  async #writeWaiting(): Promise<void> {
    try {
      if (this.#file === null) {
        this.#fileBytes = (this.#file = await this.#open()).bytes;
        if (this.#file.header !== '') await this.#write(this.#file, Buffer.from(this.#file.header));
      }
      while (this.#waiting.length > 0) {
        const batches = this.#waiting.splice(0, batchesPerWrite);
        const csv = Buffer.concat(batches.map((batch) => batch.csv));
        if (!(await this.#write(this.#file, csv))) break;
        this.#waitingBytes -= csv.length;
        for (const { rows, emptyCells = 0 } of batches) {
          this.#rows.written += rows;
          this.#emptyCells += emptyCells;
        }
      }
    } catch (error) {
      this.#stop(`cannot write the file: ${whyOf(error)}`);
      // A full disk may have taken part of a row. A pipe cannot be truncated, and the warning has been logged already.
      await this.#file?.handle.truncate(this.#fileBytes).catch(() => undefined);
    }
    this.#writing = null;
  }

  /** Returns false if writing has stopped. */
  async #write({ path, handle, limit }: SamplesFile, csv: Buffer): Promise<boolean> {
    const bytes = isGzip(path) ? await promisify(zlib.gzip)(csv, { level: zlib.constants.Z_BEST_SPEED }) : csv;
    if (limit !== undefined && this.#fileBytes + bytes.length > limit.bytes) this.#stop(limit.why);
    for (let done = 0; done < bytes.length;) {
      if (this.#hasStopped) return false;
      try {
        done += (await handle.write(bytes.subarray(done))).bytesWritten;
      } catch (error) {
        if (codeOf(error) !== 'EAGAIN') throw error;
        await sleep(this.#options.clock, fullPipePauseMs);
      }
    }
    this.#fileBytes += bytes.length;
    return true;
  }

  #stop(why: string): void {
    this.#noteProblem(why);
    this.#problem = why;
    this.#hasStopped = true;
    this.#waiting = [];
  }

  #noteProblem(why: string): void {
    if (this.#problem === null)
      this.#options.log.warn({ run: this.#runId }, `dropping samples, while the run continues: ${why}`);
    this.#problem ??= why;
  }
}

const isGzip = (path: string): boolean => /\.gz$/i.test(path);

/** Returns whether a file would lose something other than the samples of an earlier run. */
async function holdsOtherData(path: string): Promise<boolean> {
  const found = await statOrNull(path);
  if (found === null || !found.isFile() || found.size === 0) return false;
  const handle = await open(path, 'r');
  const { buffer, bytesRead } = await handle.read(Buffer.alloc(1_024)).finally(() => handle.close());
  const start = buffer.subarray(0, bytesRead);
  const options = { finishFlush: zlib.constants.Z_SYNC_FLUSH };
  const text = isGzip(path) ? await promisify(zlib.gunzip)(start, options).catch(() => '') : start;
  return !text.toString().startsWith('time,run_ms,');
}

const statOrNull = (path: string): Promise<{ readonly size: number; isFile(): boolean } | null> =>
  stat(path).catch((error: unknown) => {
    if (codeOf(error) === 'ENOENT') return null;
    throw error;
  });

const codeOf = (error: unknown): string | undefined => (error as NodeJS.ErrnoException).code;

const reasons: Readonly<Record<string, string>> = {
  ENOENT: 'there is no such directory',
  ENOTDIR: 'a part of the path is not a directory',
  EISDIR: 'that is a directory',
  EEXIST: 'a file of that name exists',
  EACCES: 'permission denied',
  EROFS: 'the file system is read-only',
  ENOSPC: 'the disk is full',
  ENXIO: 'nothing reads from that pipe',
  EPIPE: 'nothing reads from that pipe',
};

const whyOf = (error: unknown): string => reasons[codeOf(error) ?? ''] ?? codeOf(error) ?? (error as Error).message;
