import { backoffMs, sharedServiceBackoff } from '../../lib/async/backoff.ts';
import type { RetryTiming } from '../../lib/clock.ts';
import { TuttiError } from '../../lib/errors.ts';
import type { Log } from '../../lib/log.ts';
import type { Discovery, Registration } from './discovery.ts';

export interface AnnouncerOptions extends RetryTiming {
  readonly discovery: Pick<Discovery, 'register' | 'unregister'>;
  readonly node: Omit<Registration, 'role'>;
  readonly log: Log;
}

/** Keeps a member registered under its current role. It makes one call at a time, so that none overtakes another. */
export class Announcer {
  readonly #options: AnnouncerOptions;
  #role: Registration['role'] | null = null;
  #calls = Promise.resolve();
  #failures = 0;
  #cancelRetry: () => void = () => undefined;
  #closed: Promise<void> | null = null;

  constructor(options: AnnouncerOptions) {
    this.#options = options;
  }

  /** Changes the role; the first call registers the node. */
  set(role: Registration['role']): void {
    if (role === this.#role) return;
    this.#role = role;
    this.#enqueue(role);
  }

  /** Unregisters the node. Never rejects. */
  close(): Promise<void> {
    const { discovery, node, log } = this.#options;
    this.#cancelRetry();
    return (this.#closed ??= this.#calls
      .then(() => discovery.unregister(node.nodeId))
      .catch((thrown: unknown) => log.warn({}, `could not unregister this node: ${TuttiError.from(thrown).message}`)));
  }

  #enqueue(role: Registration['role']): void {
    this.#cancelRetry();
    this.#calls = this.#calls.then(() => this.#register(role));
  }

  async #register(role: Registration['role']): Promise<void> {
    const { discovery, node, clock, random, log } = this.#options;
    const isWanted = (): boolean => this.#closed === null && role === this.#role;
    if (!isWanted()) return;
    try {
      await discovery.register({ ...node, role });
      this.#failures = 0;
    } catch (thrown) {
      if (!isWanted()) return;
      this.#failures += 1;
      if (this.#failures === 1)
        log.warn({}, `could not register this node; retrying: ${TuttiError.from(thrown).message}`);
      const dueMs = clock.nowMs() + backoffMs(this.#failures, random, sharedServiceBackoff);
      this.#cancelRetry();
      this.#cancelRetry = clock.at(dueMs, () => this.#enqueue(role));
    }
  }
}
