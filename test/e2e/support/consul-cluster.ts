import { Resolver } from 'node:dns/promises';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ConsulAgent } from '../../support/consul/agent.ts';
import { TestCluster } from './cluster.ts';

const roles = ['forming', 'follower', 'leader'] as const;
type Role = (typeof roles)[number];

let services = 0;
/** Gives a cluster a service name of its own, so that several tests can share a Consul. */
export const ownService = (): Record<string, string> => ({ 'consul-service-name': `cluster-${(services += 1)}` });

interface Registered {
  readonly id: string;
  readonly node: string;
  readonly tags: readonly string[];
  readonly address: string;
  readonly isPassing: boolean;
}

/** Node processes that find each other through a real Consul. */
export class ConsulCluster {
  readonly nodes: TestCluster;
  readonly #consul: ConsulAgent;
  readonly #service: string;
  readonly #flags: Readonly<Record<string, string>>;
  readonly #env: Record<string, string>;

  private constructor(
    nodes: TestCluster,
    consul: ConsulAgent,
    flags: Record<string, string>,
    env: Record<string, string>,
  ) {
    this.nodes = nodes;
    this.#consul = consul;
    this.#flags = flags;
    this.#service = flags['consul-service-name'] ?? 'loadtest-cluster';
    this.#env = env;
  }

  /** Reserves names and ports. No node runs yet. */
  static async prepare(
    consul: ConsulAgent,
    size: number,
    flags: Record<string, string> = {},
    env: Record<string, string> = {},
  ): Promise<ConsulCluster> {
    return new ConsulCluster(await TestCluster.prepare(size), consul, flags, env);
  }

  get ids(): readonly string[] {
    return this.nodes.members.map(({ id }) => id);
  }

  start(
    ids: readonly string[] = this.ids,
    flags: Readonly<Record<string, string>> = {},
    env: Record<string, string> = {},
    program?: string,
  ): void {
    const own = { nodes: '', 'discovery-mode': 'consul', 'consul-addr': this.#consul.address, 'expect-nodes': '3' };
    for (const id of ids)
      this.nodes.startNode(id, { ...own, ...this.#flags, ...flags }, { ...this.#env, ...env }, program);
  }

  /**
   * Waits until each of these nodes reports a cluster of exactly them, all connected. Returns the id of the cluster.
   */
  async formed(ids: readonly string[] = this.ids): Promise<string> {
    // On a busy machine, the start of several processes can take most of one wait.
    for (const id of ids) await this.nodes.until(`${id} to answer`, () => this.nodes.health(id));
    const clusterOf = async (id: string): Promise<string | null> => {
      const { cluster_formed: isFormed, cluster_id: cluster, members } = await this.nodes.health(id);
      const bound = members.filter((member) => member.bound && member.connected).map((member) => member.id);
      if (isFormed && bound.sort().join() === [...ids].sort().join()) return cluster;
      throw new Error(`${id} reports ${JSON.stringify({ isFormed, members })}`);
    };
    return this.nodes.until(`${ids.join(', ')} to be in one cluster of their own`, async () => {
      // A founder shows its own id until it learns that another founder has won (ADR 40).
      const clusters = await Promise.all(ids.map(clusterOf));
      return new Set(clusters).size === 1 && (clusters[0] ?? false);
    });
  }

  /** Waits until all of these nodes name one of themselves as the leader. */
  leader(among: readonly string[] = this.ids): Promise<string> {
    return this.nodes.until(`one leader of ${among.join(', ')}`, async () => {
      const leaders = await Promise.all(among.map(async (id) => (await this.nodes.health(id)).leader_id));
      const [leader] = leaders;
      return new Set(leaders).size === 1 && leader != null && among.includes(leader) && leader;
    });
  }

  /** Returns the entries of the service in Consul's catalogue. */
  async catalogue(): Promise<readonly Registered[]> {
    const text = await this.#consul.get(`/v1/health/service/${this.#service}`);
    const entries = JSON.parse(text) as {
      readonly Service: {
        readonly ID: string;
        readonly Tags: readonly string[];
        readonly Address: string;
        readonly Port: number;
        readonly Meta: Record<string, string>;
      };
      readonly Checks: readonly { readonly Status: string; readonly ServiceID: string }[];
    }[];
    return entries.map(({ Service, Checks }) => ({
      id: Service.ID,
      node: Service.Meta.node_id ?? '',
      tags: Service.Tags,
      address: `${Service.Address}:${Service.Port}`,
      isPassing: Checks.every(({ Status }) => Status === 'passing'),
    }));
  }

  /**
   * Returns the last result of the only node's health check, or '' before the first one. The catalogue gets it minutes
   * later.
   */
  async checked(): Promise<string> {
    const checks = JSON.parse(await this.#consul.get('/v1/agent/checks')) as Readonly<
      Record<string, { readonly ServiceName: string; readonly Output: string }>
    >;
    return Object.values(checks).find(({ ServiceName }) => ServiceName === this.#service)?.Output ?? '';
  }

  /** Returns the ports that DNS lists for a role, sorted. Each node has a port of its own. */
  async portsByDns(role: Role): Promise<readonly number[]> {
    const resolver = new Resolver();
    resolver.setServers([this.#consul.dnsAddress]);
    const found = await resolver.resolveSrv(`${role}.${this.#service}.service.consul`).catch((error: unknown) => {
      if ((error as NodeJS.ErrnoException).code === 'ENOTFOUND') return [];
      throw error;
    });
    return found.map(({ port }) => port).sort();
  }

  /**
   * Waits until Consul lists exactly these nodes as healthy, in its catalogue and by DNS, each with the role that the
   * node itself reports. Returns the leader.
   */
  correctlyTagged(ids: readonly string[] = this.ids): Promise<string> {
    return this.nodes.until(`Consul to know the roles of ${ids.join(', ')}`, async () => {
      const said = await Promise.all(ids.map(async (id) => [id, (await this.nodes.health(id)).state] as const));
      const entries = (await this.catalogue()).filter(({ isPassing }) => isPassing);
      for (const role of roles) {
        const truth = said.filter(([, state]) => state === role).map(([id]) => id);
        const tagged = entries.filter(({ tags }) => tags.includes(role)).map(({ node }) => node);
        const ports = truth.map((id) => Number(this.nodes.member(id).raft.split(':')[1]));
        const found = await this.portsByDns(role);
        if (tagged.sort().join() !== truth.sort().join() || found.join() !== ports.sort().join())
          throw new Error(`${role}: nodes ${truth.join()}, tags ${tagged.join()}, ports by DNS ${found.join()}`);
      }
      const leaders = said.filter(([, state]) => state === 'leader');
      return entries.length === ids.length && leaders.length === 1 && leaders[0]![0];
    });
  }

  /** Waits until exactly these healthy nodes have the tag of this role. */
  async tagged(role: string, ids: readonly string[]): Promise<void> {
    await this.nodes.until(`Consul to list as ${role}: ${ids.join(', ')}`, async () => {
      const entries = await this.catalogue();
      const found = entries.filter(({ tags, isPassing }) => isPassing && tags.includes(role)).map(({ node }) => node);
      return found.sort().join() === [...ids].sort().join();
    });
  }

  logText(id: string): string {
    return readFileSync(join(this.nodes.directory, `${id}.log`), 'utf8');
  }

  stop(): Promise<void> {
    return this.nodes.stop();
  }
}
