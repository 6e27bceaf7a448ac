import { once } from 'node:events';
import { extname } from 'node:path';
import { Worker } from 'node:worker_threads';
import type { ProvidedFiles } from '../../cluster/agent/context.ts';
import { TuttiError } from '../../lib/errors.ts';
import {
  type FileSummary,
  isOutside,
  largeFileProblem,
  type NamedFile,
  normalized,
} from '../../load/plan/plan-files.ts';
import type { LargeFile } from '../../load/plan/plan.ts';
import { type FilePlace, type FoundFile, type LocalFile, unreadable } from './places.ts';
import { unlessAborted } from '../../lib/async/deferred.ts';

/** Reads the large files of plans. Looks for each file in this node's places (folders or buckets), in order. */
export class LargeFiles {
  readonly #places: readonly FilePlace[];
  readonly #closed = new AbortController();
  /** The last summary and digest of each file, so that reading a plan again or repeating a run is quick. */
  readonly #summaries = new Map<string, { readonly key: string; readonly summary: Promise<FileSummary> }>();
  readonly #digests = new Map<string, { readonly version: string; readonly sha256: string }>();

  constructor(places: readonly FilePlace[]) {
    this.#places = places;
  }

  /**
   * Resolves with null if there is no such file. Rejects with PLAN_INVALID if it is too large, and with SOURCE_FAILED
   * or GCS_FAILED if it cannot be read. If the signal aborts, the reading continues for the next call.
   */
  async summarize(file: NamedFile, signal: AbortSignal): Promise<FileSummary | null> {
    const found = await this.#find(file.path, signal);
    if (found === null) return null;
    const problem = largeFileProblem(file, found.bytes);
    if (problem !== null) throw new TuttiError('PLAN_INVALID', problem);
    const key = JSON.stringify([found.version, file.formats]);
    if (this.#summaries.get(found.name)?.key !== key) {
      const summary = this.#summarize(found, file.formats);
      this.#summaries.set(found.name, { key, summary });
      summary.catch(() => this.#summaries.delete(found.name));
    }
    const { summary } = this.#summaries.get(found.name)!;
    const tooSlow = `still reading ${found.name}; try again in a moment`;
    return unlessAborted(summary, signal, () => new TuttiError('SOURCE_FAILED', tooSlow));
  }

  /**
   * Makes the files available on this machine and checks their digests. Rejects with a message that names the file and
   * the remedy, also as soon as the signal aborts; it then keeps no copies. `onProgress` is called during downloads.
   */
  async provide(files: readonly LargeFile[], signal: AbortSignal, onProgress?: () => void): Promise<ProvidedFiles> {
    const fetched: LocalFile[] = [];
    const release = async (): Promise<void> => {
      await Promise.all(fetched.map((each) => each.release()));
    };
    for (const file of files) {
      const fetching = this.#fetchChecked(file, signal, onProgress);
      try {
        const tooSlow = `ran out of time while reading ${file.path}; raise CLUSTER_CONFIG_TIMEOUT_SECS on all nodes`;
        fetched.push(await unlessAborted(fetching, signal, () => new TuttiError('SOURCE_FAILED', tooSlow)));
      } catch (error) {
        fetching.then((late) => late.release()).catch(() => undefined);
        await release();
        throw error;
      }
    }
    return { largeFiles: files.map((file, at) => ({ ...file, location: fetched[at]!.location })), release };
  }

  close(): void {
    this.#closed.abort();
  }

  async #fetchChecked(
    { path, bytes, sha256 }: LargeFile,
    signal: AbortSignal,
    onProgress?: () => void,
  ): Promise<LocalFile> {
    const found = await this.#find(path, signal);
    if (found === null) throw new TuttiError('SOURCE_FAILED', this.#missing(path));
    // The message does not reveal the actual digest, because a client that knows a file's digest can use that file.
    const differs = new TuttiError(
      'SOURCE_FAILED',
      `${found.name} is not the file that the plan was checked with (${bytes} bytes, SHA-256 ${sha256}); put the same file there`,
    );
    const known = this.#digests.get(found.name);
    const digest = known?.version === found.version ? known.sha256 : null;
    if (found.bytes !== bytes || (digest ?? sha256) !== sha256) throw differs;
    const local = await found.fetch(signal, onProgress);
    try {
      const isChecked = digest !== null && !local.isCopy;
      if (!isChecked && (await this.#read(found, local, [], signal)).sha256 !== sha256) throw differs;
      return local;
    } catch (error) {
      await local.release();
      throw error;
    }
  }

  #missing(path: string): string {
    if (this.#places.length === 0)
      return `${path} is too large to travel with the plan; put it into a folder on every node, and set CLUSTER_FILES_DIR to that folder`;
    return `${path} is too large to travel with the plan, and is not in ${this.#places.map(({ name }) => name).join(' or ')}; put it there`;
  }

  async #find(path: string, signal: AbortSignal): Promise<FoundFile | null> {
    if (isOutside(path)) return null;
    for (const place of this.#places) {
      const found = await place.find(normalized(path), signal);
      if (found !== null) return found;
    }
    return null;
  }

  async #summarize(found: FoundFile, formats: NamedFile['formats']): Promise<FileSummary> {
    const { signal } = this.#closed;
    const local = await found.fetch(signal);
    return this.#read(found, local, formats, signal).finally(() => local.release());
  }

  /** Summarizes the file on a worker thread, because the main thread has to send heartbeats. */
  async #read(
    { name, version }: FoundFile,
    { location }: LocalFile,
    formats: NamedFile['formats'],
    signal: AbortSignal,
  ): Promise<FileSummary> {
    const entry = new URL(`../../load/validate/summary-worker${extname(import.meta.url)}`, import.meta.url);
    const worker = new Worker(entry, { workerData: [location, formats] });
    try {
      const [summary] = (await once(worker, 'message', { signal })) as [FileSummary];
      this.#digests.set(name, { version, sha256: summary.sha256 });
      return summary;
    } catch (cause) {
      throw unreadable(name, cause);
    } finally {
      // Any relevant failure has been reported above, so later errors are ignored.
      void worker.on('error', () => undefined).terminate();
    }
  }
}
