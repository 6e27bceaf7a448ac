import type { NodeId } from '../raft/types.ts';
import type { Discovery } from './discovery.ts';

/** Lists these addresses, and those of the nodes that are registered with the returned object. */
export function staticDiscovery(addresses: readonly string[]): Discovery {
  const registered = new Map<NodeId, string>();
  const watchers = new Set<() => void>();
  const current = (): readonly string[] => [...new Set([...addresses, ...registered.values()])];
  const changed = (): Promise<void> => {
    for (const report of watchers) report();
    return Promise.resolve();
  };
  return {
    register({ nodeId, address }) {
      registered.set(nodeId, address);
      return changed();
    },
    unregister(nodeId) {
      registered.delete(nodeId);
      return changed();
    },
    getNodes: () => Promise.resolve(current()),
    watch(onNodes) {
      const report = (): void => {
        if (watchers.has(report)) onNodes(current());
      };
      watchers.add(report);
      queueMicrotask(report);
      return () => void watchers.delete(report);
    },
  };
}
