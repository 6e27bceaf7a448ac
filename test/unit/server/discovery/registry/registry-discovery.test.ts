import { describe, expect, it, onTestFinished } from 'vitest';
import { silentLog } from '../../../../../node/src/lib/log.ts';
import type { FoundCluster } from '../../../../../node/src/server/discovery/discovery-method.ts';
import type { LocatedNode } from '../../../../../node/src/server/discovery/founding.ts';
import { RegistryDiscovery } from '../../../../../node/src/server/discovery/registry/registry-discovery.ts';
import type { NodeContext } from '../../../../../node/src/server/node-context.ts';
import { readSettings } from '../../../../../node/src/settings/read.ts';
import { errorWith } from '../../../../support/error-with.ts';
import { MemoryStore } from './memory-store.ts';

/** Nodes that expect two founders. Each start has a new disk and a new address. */
class Nodes {
  readonly store = new MemoryStore();
  readonly running = new Map<string, LocatedNode>();
  readonly #replacesNodes: boolean;
  #starts = 0;

  constructor(replacesNodes: boolean) {
    this.#replacesNodes = replacesNodes;
  }

  start(nodeId: string, onWaiting: (reason: string) => void = () => undefined): Promise<FoundCluster> {
    const start = (this.#starts += 1);
    const address = `10.0.0.${start}:7000`;
    const self = {
      nodeId,
      incarnation: `disk${start}`,
      session: `s${start}`,
      clusterId: null,
      isLearner: false,
      address,
    };
    this.running.set(address, self);
    const node = { settings: readSettings({ CLUSTER_EXPECT_NODES: '2' }), hooks: { log: silentLog } } as NodeContext;
    const method = new RegistryDiscovery(
      { node, self, apiAddress: '' },
      {
        store: this.store,
        foundingKey: 'founders',
        nameKey: `nodes/${nodeId}`,
        replacesNodes: this.#replacesNodes,
        discovery: {
          register: () => Promise.resolve(),
          unregister: () => Promise.resolve(),
          watch: (onNodes) => {
            onNodes([...this.running.keys()]);
            return () => undefined;
          },
        },
      },
    );
    onTestFinished(() => method.close());
    return method.findCluster({
      self,
      known: null,
      identify: (at) => Promise.resolve(this.running.get(at) ?? null),
      admitted: new Promise(() => undefined),
      signal: new AbortController().signal,
      onWaiting,
    });
  }
}

describe('nodes that meet in a registry', () => {
  it('write the founding as earlier releases read it from Consul, and refuse an id that is in use', async () => {
    const nodes = new Nodes(false);
    const found = await Promise.all([nodes.start('a'), nodes.start('b')]);
    expect(found.map(({ joins }) => joins)).toEqual([false, false]);
    expect(JSON.parse(nodes.store.keys.get('founders')!.text)).toEqual({
      formatVersion: 1,
      founders: [
        { id: 'a', address: '10.0.0.1:7000' },
        { id: 'b', address: '10.0.0.2:7000' },
      ],
      clusterId: null,
    });
    await expect(nodes.start('a')).rejects.toMatchObject(
      errorWith(
        'SETTINGS_INVALID',
        'two processes call themselves "a": one at 10.0.0.1:7000, and this one at 10.0.0.3',
      ),
    );
  });

  it('wait for the node that they replace, and then join even if the founding is not marked yet', async () => {
    const nodes = new Nodes(true);
    const [first] = await Promise.all([nodes.start('a'), nodes.start('b')]);
    expect(first.joins).toBe(false);
    const reasons: string[] = [];
    const replacement = await nodes.start('a', (reason) => {
      reasons.push(reason);
      nodes.running.delete('10.0.0.1:7000');
    });
    expect(reasons[0]).toContain('another process at 10.0.0.1:7000 still has the node id "a"');
    expect(replacement).toEqual({ founding: first.founding, joins: true });
    expect(nodes.store.keys.get('nodes/a')!.text).toContain('10.0.0.3:7000');
  });
});
