import type { Backoff } from '../../lib/async/backoff.ts';
import type { RetryTiming } from '../../lib/clock.ts';
import { startPolling } from '../../lib/async/polling.ts';
import type { Discovery } from './discovery.ts';

const backoff: Backoff = { firstMs: 500, maxMs: 5_000 };

/** Creates a discovery that polls a list which another system maintains. Nodes do not register. */
export function polledDiscovery(
  read: (signal?: AbortSignal) => Promise<readonly string[]>,
  { intervalMs, clock, random }: RetryTiming & { readonly intervalMs: number },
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
