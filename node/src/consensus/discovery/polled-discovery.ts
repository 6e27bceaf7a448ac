import type { Backoff } from '../../lib/async/backoff.ts';
import type { Clock } from '../../lib/clock.ts';
import { startPolling } from '../../lib/async/polling.ts';
import type { Discovery } from './discovery.ts';

const backoff: Backoff = { firstMs: 500, maxMs: 5_000 };

export interface PollTiming {
  readonly clock: Clock;
  /** Returns a number in [0, 1). */
  readonly random: () => number;
}

/** Creates a discovery that polls a list which another system maintains. Nodes do not register. */
export function polledDiscovery(
  read: (signal?: AbortSignal) => Promise<readonly string[]>,
  { intervalMs, clock, random }: PollTiming & { readonly intervalMs: number },
): Discovery {
  return {
    register: () => Promise.resolve(),
    unregister: () => Promise.resolve(),
    getNodes: () => read(),
    watch: (onNodes, onFailure) =>
      startPolling({
        request: read,
        onAnswer: (addresses) => {
          onNodes(addresses);
          return intervalMs;
        },
        onFailure,
        backoff,
        clock,
        random,
      }),
  };
}
