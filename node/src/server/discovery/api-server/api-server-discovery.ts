import type { HostsState } from '../../../cluster/state/state.ts';
import {
  apiServerDiscovery,
  type MembershipPolicy,
  NodeList,
  otherAddresses,
  type PolicyEvents,
  type Situation,
  survey,
} from '../../../consensus/joining.ts';
import type { Consensus } from '../../../consensus/index.ts';
import { keysFor } from '../../../consensus/network.ts';
import { ApiServerClient } from '../../../integrations/api-server/client.ts';
import { systemClock, sleep } from '../../../lib/clock.ts';
import { TuttiError } from '../../../lib/errors.ts';
import { type HostAndPort, parseAddress } from '../../../lib/net/address.ts';
import type { Settings } from '../../../settings/schema.ts';
import type { Close } from '../../close-all.ts';
import type { NodeContext } from '../../node-context.ts';
import { DepartedMember } from '../departed-member.ts';
import type { ClusterSearch, Departure, DiscoveredMember, DiscoveryMethod, FoundCluster } from '../discovery-method.ts';
import type { Founding, LocatedNode } from '../founding.ts';
import { reachableAddress } from '../own-address.ts';
import { unlessStopped } from '../../waiting.ts';
import { HostsController } from './hosts-controller.ts';
import { changesByHosts } from './hosts-policy.ts';
import { askToJoin, canAskToJoin } from './join-request.ts';

const retryMs = 500;
/** If the api-server has not responded for this long, its list is too old to prove that a host is gone. */
const freshMs = 5_000;

/** Where the api-server is, and where other machines reach this node's cluster port. */
export interface ApiServerEndpoints {
  readonly baseUrl: URL;
  readonly address: HostAndPort;
}

/** Reads the settings that DISCOVERY_MODE=api-server needs. Rejects with SETTINGS_INVALID. */
export async function readApiServerEndpoints(settings: Settings): Promise<ApiServerEndpoints> {
  const { apiServerBaseUrl, bindAddress, hostName } = settings;
  // `checkNodeSettings` has made sure that the URL is set.
  const baseUrl = new URL(apiServerBaseUrl ?? '');
  if (hostName === null) return { baseUrl, address: await reachableAddress(settings, baseUrl) };
  const address = parseAddress(hostName, bindAddress.port);
  if (typeof address === 'string') throw new TuttiError('SETTINGS_INVALID', `HOST_NAME: ${address}`);
  return { baseUrl, address };
}

/**
 * With DISCOVERY_MODE=api-server, one node founds the cluster alone, and the others join it. `tutti api-server` says
 * which hosts there are and how many there should be.
 */
export class ApiServerDiscovery implements DiscoveryMethod {
  readonly origin = 'the api-server';
  readonly isRegistered = false;
  readonly namesFounders = false;
  readonly #node: NodeContext;
  readonly #client: ApiServerClient;
  readonly #hosts: NodeList;
  readonly #self: LocatedNode;
  #onChange: () => void = () => undefined;
  #onDecision: () => void = () => undefined;
  #restarting: () => HostsState['restarting'] = () => null;

  constructor(node: NodeContext, baseUrl: URL, self: LocatedNode) {
    this.#node = node;
    this.#self = self;
    this.#client = new ApiServerClient(baseUrl, node.token);
    const { log } = node.hooks;
    const discovery = apiServerDiscovery({ client: this.#client, clock: systemClock, random: Math.random, log });
    this.#hosts = new NodeList({ discovery, clock: systemClock, log, onChange: () => this.#onChange() });
  }

  readonly addresses = (): readonly string[] => this.#hosts.current() ?? [];

  readonly founderCount = (): number => 1;

  readonly announced = (): Promise<void> => Promise.resolve();

  async findCluster(search: ClusterSearch): Promise<FoundCluster> {
    const { admitted, known, onWaiting, signal } = search;
    const founding = known ?? (await this.#decide(search));
    // If the founding has a cluster id, the cluster exists already and must admit this node. A founding on disk has a
    // cluster id only if this node left the cluster or was removed.
    if (founding.clusterId !== null) {
      onWaiting('found a cluster; waiting for its leader to admit this node');
      const ended = new AbortController();
      void this.#askToJoin(ended.signal);
      await unlessStopped(admitted, signal).finally(() => ended.abort());
    }
    const isFounder = founding.founders.some(({ id }) => id === this.#self.nodeId);
    return { founding: { ...founding, clusterId: null }, joins: founding.clusterId !== null || !isFounder };
  }

  createPolicy(_consensus: Consensus<unknown>, _founding: Founding, on: PolicyEvents): MembershipPolicy {
    this.#onChange = on.onAddresses;
    this.#onDecision = on.onDecision;
    return {
      decide: (situation: Situation) =>
        changesByHosts(situation, { hosts: this.#hosts.fresh(freshMs), restarting: this.#restarting() }),
    };
  }

  createDeparture(founding: Founding): Departure {
    return new DepartedMember(this.#node, founding);
  }

  /** Starts to keep the cluster at its desired size whenever this node leads. Returns the function that stops this. */
  control({ consensus, runtime, state }: DiscoveredMember): Close {
    this.#restarting = () => state().hosts?.restarting ?? null;
    const controller = new HostsController({
      consensus,
      runtime,
      state,
      client: this.#client,
      clock: systemClock,
      log: this.#node.hooks.log,
      ownAddress: this.#self.address,
      session: this.#self.session,
      hosts: () => this.#hosts.fresh(freshMs),
      onRecorded: () => this.#onDecision(),
      // The process shuts down gracefully, with the exit code that tells its host to restart it.
      restart: () => void process.kill(process.pid, 'SIGABRT'),
    });
    return () => controller.close();
  }

  close(): void {
    this.#hosts.close();
  }

  /**
   * Resolves once this node may found a cluster, or has found an existing one. A node with a new disk never founds a
   * second cluster.
   */
  async #decide({ identify, onWaiting, signal }: ClusterSearch): Promise<Founding> {
    for (;;) {
      const hosts = this.#hosts.current();
      const { member, silent } = await survey(this.#self, hosts ?? [], identify);
      if (member !== null) {
        return { founders: [{ id: member.nodeId, address: member.address }], clusterId: member.clusterId };
      }
      if (hosts === null) onWaiting(this.#hosts.problem() ?? 'asking the api-server for the list of hosts');
      else if (!this.#node.settings.bootstrapHost) {
        onWaiting('no host belongs to a cluster yet; the one with BOOTSTRAP_HOST=true founds it');
      } else if (silent.length > 0) onWaiting(`waiting for ${silent.join(', ')}, which may know of a cluster`);
      else return { founders: [{ id: this.#self.nodeId, address: this.#self.address }], clusterId: null };
      await unlessStopped(sleep(systemClock, retryMs), signal);
    }
  }

  /**
   * Asks one host after the other until this node is admitted. Where RaftApi cannot be used, the leader finds this node
   * through the api-server a little later.
   */
  async #askToJoin(ended: AbortSignal): Promise<void> {
    const { security, hooks, token } = this.#node;
    const options = { tls: keysFor(this.#self.nodeId, security), token };
    const hasEnded = (): boolean => ended.aborted;
    while (!hasEnded()) {
      const others = otherAddresses(this.#self.address, this.#hosts.current() ?? []);
      for (const host of others.filter((address) => canAskToJoin(address, options))) {
        const why = await askToJoin(host, this.#self, options).then(
          () => null,
          (thrown: unknown) => TuttiError.from(thrown).message,
        );
        if (why === null || hasEnded()) return;
        hooks.log.debug({ host, why }, 'request to join failed; retrying');
      }
      await sleep(systemClock, retryMs);
    }
  }
}
