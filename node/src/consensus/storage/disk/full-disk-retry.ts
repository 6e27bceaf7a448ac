import type { Clock } from '../../../lib/clock.ts';
import type { Log } from '../../../lib/log.ts';
import { isDiskFull } from './disk-errors.ts';

/** How often to check whether there is space again. */
const retryMs = 500;

/**
 * Repeats a write that found no free space until there is some. No promise has been made that depends on that write,
 * and during the wait, the node gives up its leadership as it does for any slow write (ADR 41; scenario W8). A write is
 * repeated in full; a sync that failed on its own never is (scenario W5).
 */
export class FullDiskRetry {
  readonly #clock: Clock;
  readonly #log: Log;
  readonly #waking = new Set<() => void>();
  #mayWait = false;
  #isFull = false;

  constructor(clock: Clock, log: Log) {
    this.#clock = clock;
    this.#log = log;
  }

  /** From now on, writes wait for space. Until then, while the node is starting, a full disk is an ordinary error. */
  startWaiting(): void {
    this.#mayWait = true;
  }

  /** Makes all waiting writes fail with the error of the full disk. */
  stopWaiting(): void {
    this.#mayWait = false;
    for (const wake of this.#waking) wake();
  }

  /** Runs `write` until it finds space. `undo` removes what a failed attempt has left. */
  async run<T>(path: string, write: () => Promise<T>, undo: () => Promise<void> = () => Promise.resolve()): Promise<T> {
    for (;;) {
      try {
        const written = await write();
        this.#found(path);
        return written;
      } catch (error) {
        if (!isDiskFull(error) || !this.#mayWait) throw error;
        await undo();
        this.#missed(path);
        if (!(await this.#pause())) throw error;
      }
    }
  }

  #missed(path: string): void {
    if (this.#isFull) return;
    this.#isFull = true;
    this.#log.error({ path }, `the disk is full at ${path}: waiting for free space; this node cannot lead until then`);
  }

  #found(path: string): void {
    if (!this.#isFull) return;
    this.#isFull = false;
    this.#log.warn({ path }, 'the disk has free space again');
  }

  /** Resolves with false if there is no point in waiting any longer. */
  #pause(): Promise<boolean> {
    return new Promise((resolve) => {
      const wake = (): void => {
        cancel();
        this.#waking.delete(wake);
        resolve(this.#mayWait);
      };
      const cancel = this.#clock.at(this.#clock.nowMs() + retryMs, wake);
      this.#waking.add(wake);
    });
  }
}
