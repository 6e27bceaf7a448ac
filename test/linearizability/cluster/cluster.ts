import { join } from 'node:path';
import { waitFor } from '../../../scripts/lib/wait-for.ts';
import { attempt } from '../clients/ask.ts';
import { Network } from './network.ts';
import { NodeProcess, raftPort } from './node-process.ts';
import type { NodeOptions } from './node-process.ts';
import { SmallDisk } from './small-disk.ts';

const names = ['a', 'b', 'c', 'd', 'e'];
/**
 * The nodes whose disks can be filled. These disks are in memory, where a sync costs nothing, so they must not be a
 * majority: each commit also waits for a real disk.
 */
const namesWithSmallDisk = ['d', 'e'];
/** Many times what a working cluster needs, even on a busy machine. */
export const patienceMs = 180_000;
const attemptTimeoutMs = 2_000;

/** Five nodes, each on its own network, and what they report about themselves. */
export class Cluster {
  readonly nodes: readonly NodeProcess[];
  readonly network: Network;

  private constructor(nodes: readonly NodeProcess[], network: Network) {
    this.nodes = nodes;
    this.network = network;
  }

  /**
   * Founds the cluster, and resolves once all nodes have connected. Before that, the loss of one could leave too few
   * votes.
   */
  static async found(options: Pick<NodeOptions, 'directory' | 'transport' | 'broken' | 'leases'>): Promise<Cluster> {
    const network = await Network.open(names);
    const list = names.map((name) => `${name}=${network.address(name)}:${raftPort}`).join(',');
    const placeOf = (id: string): Pick<NodeOptions, 'id' | 'host' | 'on'> => ({
      id,
      host: network.address(id),
      on: network.on(id),
    });
    const disks = new Map<string, SmallDisk>();
    for (const id of namesWithSmallDisk) {
      disks.set(id, await SmallDisk.mount(join(options.directory, `disk-of-${id}`)));
    }
    const nodes = names.map(
      (id) => new NodeProcess({ ...options, ...placeOf(id), nodes: list, smallDisk: disks.get(id) ?? null }),
    );
    await Promise.all(nodes.map((node) => node.start()));
    await waitFor('five nodes to have met', patienceMs, async () => {
      const statuses = await Promise.all(nodes.map((node) => node.status()));
      return statuses.every((status) => (status?.membership as { unmet: number } | null)?.unmet === 0);
    });
    return new Cluster(nodes, network);
  }

  /** Processes that ended unexpectedly. */
  get crashes(): readonly string[] {
    return this.nodes.flatMap(({ crashes }) => crashes);
  }

  /** Returns how many log lines of all nodes begin with `message`, over all their starts. */
  said(message: string): number {
    return this.nodes.reduce((sum, node) => sum + node.said(message), 0);
  }

  get delayedSyncs(): number {
    return this.nodes.reduce((sum, node) => sum + node.delayedSyncs, 0);
  }

  /** Returns the node that leads the highest term according to the nodes, or null. */
  async leader(): Promise<NodeProcess | null> {
    const statuses = await Promise.all(this.nodes.map(async (node) => ({ node, status: await node.status() })));
    const leading = statuses.filter(({ status }) => status?.leading === true);
    leading.sort((one, other) => (other.status!.term as number) - (one.status!.term as number));
    return leading[0]?.node ?? null;
  }

  /** Resolves when each node has answered a read, for which it must have caught up. */
  async serves(): Promise<void> {
    const ask = async ({ http }: NodeProcess): Promise<boolean> =>
      (await attempt(http, { method: 'GET', path: '/keys/recovered' }, attemptTimeoutMs)).outcome === 'ok';
    const crash = (): string | null => this.crashes[0] ?? null;
    await Promise.all(this.nodes.map((node) => waitFor(`${node.id} to serve`, patienceMs, () => ask(node), crash)));
  }

  /** Rejects unless all members reach the same state, to the last byte. Call this when nobody writes any more. */
  async requireEqualStates(): Promise<void> {
    const digests = await waitFor('the members to have applied the same', patienceMs, async () => {
      const seen = await Promise.all(this.nodes.map((node) => node.digest()));
      const indexes = new Set(seen.map((one) => one?.appliedIndex));
      return indexes.size === 1 && !indexes.has(undefined) && seen.map((one) => String(one!.digest));
    });
    if (new Set(digests).size > 1) throw new Error(`the members differ: ${digests.join(', ')}`);
  }
}
