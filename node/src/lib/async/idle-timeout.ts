import type { Clock } from '../clock.ts';

/** A timeout that starts again with each sign of progress, so that it limits silence and not the size of a transfer. */
export class IdleTimeout {
  readonly #clock: Clock;
  readonly #idleMs: number;
  readonly #onIdle: () => void;
  #deadlineMs: number;
  #cancel: () => void;

  constructor(clock: Clock, idleMs: number, onIdle: () => void) {
    this.#clock = clock;
    this.#idleMs = idleMs;
    this.#onIdle = onIdle;
    this.#deadlineMs = clock.nowMs() + idleMs;
    this.#cancel = this.#arm();
  }

  /** Starts the timeout again, with `extraMs` added this once. Does nothing after it has fired or was cancelled. */
  refresh(extraMs = 0): void {
    this.#deadlineMs = this.#clock.nowMs() + this.#idleMs + extraMs;
  }

  cancel(): void {
    this.#cancel();
  }

  #arm(): () => void {
    // A later refresh may take back the extra time.
    const atMs = Math.min(this.#deadlineMs, this.#clock.nowMs() + this.#idleMs);
    return this.#clock.at(atMs, () => {
      if (this.#deadlineMs > atMs) this.#cancel = this.#arm();
      else this.#onIdle();
    });
  }
}

/** Calls `signal` every `intervalMs` until `work` settles, to refresh the timeout of a party that waits for it. */
export function keepAlive<Result>(
  clock: Clock,
  intervalMs: number,
  signal: () => void,
  work: Promise<Result>,
): Promise<Result> {
  const arm = (): (() => void) =>
    clock.at(clock.nowMs() + intervalMs, () => {
      cancel = arm();
      signal();
    });
  let cancel = arm();
  return work.finally(() => cancel());
}
