import type { Consensus } from '../consensus.ts';
import type { ObservedEvent } from '../observation/observers.ts';

/**
 * Shares one subscription among all callers that wait for the same event of a member. With one subscription for each
 * command, every event would call thousands of filters.
 */
export class SharedSubscription {
  readonly #listeners = new Set<() => void>();

  /** Listeners are called for each event that passes `filter`, if `condition` then returns true. */
  constructor(consensus: Consensus<unknown>, filter: (event: ObservedEvent) => boolean, condition: () => boolean) {
    consensus.subscribe(() => {
      if (!condition()) return;
      for (const listener of this.#listeners) listener();
    }, filter);
  }

  /** Calls `listener` each time. Returns a function that ends the subscription. */
  subscribe(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }
}

/** Knows whether the member has ended, and calls its listeners when it ends. */
export class MemberEnd extends SharedSubscription {
  #isOver = false;

  constructor(consensus: Consensus<unknown>) {
    const isStopped = ({ kind }: { readonly kind: string }): boolean => kind === 'stopped';
    super(consensus, isStopped, () => (this.#isOver = true));
  }

  get isOver(): boolean {
    return this.#isOver;
  }
}
