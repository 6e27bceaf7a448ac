import type { Clock } from '../../lib/clock.ts';
import type { TuttiError } from '../../lib/errors.ts';
import { LastMessage } from '../../lib/log-throttle.ts';
import type { Log } from '../../lib/log.ts';
import type { Discovery } from './discovery.ts';

export interface NodeListOptions {
  readonly discovery: Pick<Discovery, 'watch'>;
  readonly onChange: () => void;
  readonly clock: Clock;
  readonly log: Log;
}

/** Follows a discovery, and keeps its last list while it fails. A failure that repeats is logged only once. */
export class NodeList {
  readonly #options: NodeListOptions;
  readonly close: () => void;
  #addresses: readonly string[] | null = null;
  #answeredMs = 0;
  readonly #problem = new LastMessage();

  constructor(options: NodeListOptions) {
    this.#options = options;
    this.close = options.discovery.watch(
      (addresses) => this.#answered(addresses),
      (error) => this.#failed(error),
    );
  }

  /** Returns the host:port of each node, or null before the first answer. */
  current(): readonly string[] | null {
    return this.#addresses;
  }

  /** Returns the list if the last answer is younger than this, or null. */
  fresh(withinMs: number): readonly string[] | null {
    return this.#options.clock.nowMs() - this.#answeredMs < withinMs ? this.#addresses : null;
  }

  /** Why the last request failed, or null. */
  problem(): string | null {
    return this.#problem.text;
  }

  #answered(addresses: readonly string[]): void {
    this.#answeredMs = this.#options.clock.nowMs();
    this.#problem.clear();
    if (addresses.join() === this.#addresses?.join()) return;
    this.#addresses = addresses;
    this.#options.onChange();
  }

  #failed({ code, message }: TuttiError): void {
    if (this.#problem.changesTo(message))
      this.#options.log.warn({ code }, `cannot look up the other nodes: ${message}`);
  }
}
