import type { Clock } from '../../../lib/clock.ts';
import type { Log } from '../../../lib/log.ts';
import { diskFailed } from '../disk/disk-errors.ts';
import type { PreallocatedFile } from './segment.ts';

const firstPauseMs = 500;
const longestPauseMs = 60_000;

export interface PreallocationOptions {
  readonly path: string;
  /** Tries to create the file. If there is no space for it, leaves nothing behind and resolves with null. */
  readonly attempt: () => Promise<PreallocatedFile | null>;
  readonly clock: Clock;
  readonly log: Log;
  /** Called once, at the first attempt that finds no space. */
  readonly onShort: () => void;
  /** Called as soon as an attempt fails, whether or not a write is waiting for the file. */
  readonly onFailure: (error: unknown) => void;
}

/**
 * Prepares a file that no write is waiting for yet. If the disk has no space for it, the log can still be written to,
 * so the attempts become less frequent: under a full quota, each one writes zeros up to the limit, and its syncs
 * compete with those of the log.
 */
export class Preallocation {
  readonly #options: PreallocationOptions;
  readonly #made: Promise<PreallocatedFile | null>;
  #isNeeded = false;
  #isClosed = false;
  #wake: () => void = () => undefined;

  constructor(options: PreallocationOptions) {
    this.#options = options;
    this.#made = this.#make();
    this.#made.catch(options.onFailure);
  }

  /**
   * Tries again at once, because a write is now waiting for the file. Resolves with null if there is still no space;
   * the caller then has to wait for it.
   */
  finish(): Promise<PreallocatedFile | null> {
    this.#isNeeded = true;
    this.#wake();
    return this.#made;
  }

  /** Tries again at once, because there may be space now. */
  retry(): void {
    this.#wake();
  }

  /** Makes no further attempt after the one in progress. */
  close(): Promise<PreallocatedFile | null> {
    this.#isClosed = true;
    return this.finish();
  }

  async #make(): Promise<PreallocatedFile | null> {
    const { path, attempt, log, onShort } = this.#options;
    let isShort = false;
    try {
      for (let pauseMs = firstPauseMs; ; pauseMs = Math.min(2 * pauseMs, longestPauseMs)) {
        const file = await attempt();
        if (file !== null && isShort) log.warn({ path }, 'the disk has space for the next log file again');
        if (file === null && !isShort) onShort();
        if (file !== null || this.#isNeeded) return file;
        if (!isShort) log.warn({ path }, shortageMessage(path));
        isShort = true;
        await this.#pause(pauseMs);
        if (this.#isClosed) return null;
      }
    } catch (error) {
      throw diskFailed(path, error);
    }
  }

  #pause(pauseMs: number): Promise<void> {
    const { clock } = this.#options;
    return new Promise((resolve) => {
      const cancel = clock.at(clock.nowMs() + pauseMs, resolve);
      this.#wake = () => {
        cancel();
        resolve();
      };
    });
  }
}

function shortageMessage(path: string): string {
  return (
    `the disk has no space for the next log file, ${path}: writing continues until the current file is full; ` +
    'then this node waits for free space and cannot lead'
  );
}
