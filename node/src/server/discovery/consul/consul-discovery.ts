import { consulDiscovery } from '../../../consensus/discovery/consul/consul-discovery.ts';
import { announcedRole } from '../../../consensus/discovery/discovered-cluster.ts';
import type { Discovery, Registration } from '../../../consensus/discovery/discovery.ts';
import { NodeList } from '../../../consensus/discovery/node-list.ts';
import type { MembershipPolicy, PolicyEvents } from '../../../consensus/discovery/membership/membership-reconciler.ts';
import type { Consensus } from '../../../consensus/member/consensus.ts';
import type { ConsulAddress } from '../../../integrations/consul/http.ts';
import { systemClock } from '../../../lib/clock.ts';
import { TuttiError } from '../../../lib/errors.ts';
import type { Settings } from '../../../settings/schema.ts';
import { consulAddress } from '../../clients/consul-address.ts';
import { apiScheme } from '../../api/https.ts';
import type { NodeContext } from '../../node-context.ts';
import { wantedAdmissions } from '../../../consensus/discovery/membership/admissions.ts';
import type { ClusterSearch, Departure, DiscoveryMethod, FoundCluster } from '../discovery-method.ts';
import type { Founding, LocatedNode } from '../founding.ts';
import { type HostAndPort, reachableAddress } from '../own-address.ts';
import { unlessStopped } from '../unless-stopped.ts';
import { FoundersElection } from './founders-election.ts';
import { FoundingRecord } from './founding-record.ts';
import { LeaveOnStop } from './leave.ts';
import { claimName, releaseName } from './name-claim.ts';
import { type ConsulNames, consulNames } from './names.ts';

const claimAgainAfterMs = 1_000;
/** A leader usually admits a node sooner. After this time, a warning tells the operator what to do. */
const admissionTakesMs = 30_000;
/** A stopping node waits no longer than this for Consul. */
const releaseTimeoutMs = 2_000;

/** Consul, and where other machines reach this node's cluster port. */
export interface ConsulEndpoints {
  readonly consul: ConsulAddress;
  readonly address: HostAndPort;
}

/** Reads the settings that DISCOVERY_MODE=consul needs. Rejects with SETTINGS_INVALID. */
export async function readConsulEndpoints(settings: Settings): Promise<ConsulEndpoints> {
  const consul = consulAddress(settings);
  return { consul, address: await reachableAddress(settings, consul.url) };
}

export interface ConsulDiscoveryOptions {
  readonly node: NodeContext;
  readonly consul: ConsulAddress;
  readonly self: LocatedNode;
  /** The address of `self`, split into host and port. */
  readonly address: HostAndPort;
  /** host:port of the HTTP API, as Consul reaches it. */
  readonly apiAddress: string;
}

/**
 * With DISCOVERY_MODE=consul, nodes register with Consul, and use it to agree on the founders and to find each other's
 * addresses.
 */
export class ConsulDiscovery implements DiscoveryMethod {
  readonly origin = 'Consul';
  readonly namesFounders = true;
  readonly isRegistered = true;
  readonly #options: ConsulDiscoveryOptions;
  readonly #names: ConsulNames;
  readonly #discovery: Discovery;
  readonly #expectedNodes: number;
  #founderCount: number;
  #addresses: NodeList | null = null;
  /** Null while this node is not registered. */
  #role: Registration['role'] | null = null;
  #onAddresses: () => void = () => undefined;
  #hasName = false;

  constructor(options: ConsulDiscoveryOptions) {
    this.#options = options;
    const { node, consul, self, apiAddress } = options;
    const { settings, hooks } = node;
    this.#names = consulNames(settings, self.nodeId);
    // Settings that had neither were refused earlier.
    this.#expectedNodes = settings.expectNodes ?? (settings.minPeers ?? 0) + 1;
    this.#founderCount = this.#expectedNodes;
    const { serviceName, cluster } = this.#names;
    const healthUrl = `${apiScheme(settings)}://${apiAddress}/health/cluster`;
    const dns = settings.consulDns;
    this.#discovery = consulDiscovery({ consul, dns, serviceName, cluster, healthUrl, log: hooks.log });
  }

  readonly addresses = (): readonly string[] => this.#addresses?.current() ?? [];

  readonly founderCount = (): number => this.#founderCount;

  readonly announced = (): Promise<void> => this.#register();

  async findCluster(search: ClusterSearch): Promise<FoundCluster> {
    const { node } = this.#options;
    const { known, self } = search;
    await this.#claimName(search);
    this.#role = 'forming';
    void this.#register();
    this.#addresses = new NodeList({
      discovery: this.#discovery,
      clock: systemClock,
      log: node.hooks.log,
      onChange: () => this.#onAddresses(),
    });
    const founding = known ?? (await this.#electFounders(search));
    this.#founderCount = founding.founders.length;
    const isListed = founding.founders.some(({ id }) => id === self.nodeId);
    // A founder with a new disk has lost the votes it gave, so it joins the cluster like any other node.
    const isFounder = isListed && (known !== null || founding.clusterId === null);
    // A node that already knows the founding was admitted earlier, and the members expect every node in the list.
    if (!isListed && known === null) await this.#waitForAdmission(search, founding);
    return { founding, joins: !isFounder };
  }

  createPolicy(consensus: Consensus<unknown>, founding: Founding, { onAddresses }: PolicyEvents): MembershipPolicy {
    const { consul, node } = this.#options;
    const key = this.#names.foundingKey;
    const record = new FoundingRecord({ consensus, consul, key, founding, log: node.hooks.log });
    const tagRole = (): void => {
      const role = announcedRole(consensus);
      if (this.#role === null || role === this.#role) return;
      this.#role = role;
      void this.#register();
    };
    const unsubscribe = consensus.subscribe(({ kind }) => {
      tagRole();
      if (kind === 'leadershipGained') void record.update();
    });
    tagRole();
    this.#onAddresses = onAddresses;
    return {
      decide: wantedAdmissions,
      onLocated: () => void record.update(),
      close: () => {
        unsubscribe();
        record.close();
      },
    };
  }

  createDeparture(founding: Founding): Departure {
    const { consul, node } = this.#options;
    return new LeaveOnStop({ node, consul, founding, foundingKey: this.#names.foundingKey });
  }

  /** Removes this node from Consul. Never rejects. */
  async close(): Promise<void> {
    this.#addresses?.close();
    this.#role = null;
    await this.#discovery.unregister(this.#options.self.nodeId);
    if (!this.#hasName) return;
    this.#hasName = false;
    const { consul, node, self } = this.#options;
    const key = this.#names.nameKey;
    await releaseName({ consul, key, self }, releaseTimeoutMs).catch((thrown: unknown) => {
      // The next process with this name finds that nobody answers for the claim and takes it over.
      node.hooks.log.debug({ key, why: TuttiError.from(thrown).message }, 'could not release the name of this node');
    });
  }

  /** Resolves once Consul has the current role, or after a short time. Never rejects. */
  async #register(): Promise<void> {
    if (this.#role === null) return;
    const { node, self, apiAddress } = this.#options;
    const { nodeId, incarnation, address } = self;
    const registration = { nodeId, incarnation, address, apiAddress, role: this.#role, region: node.settings.region };
    await this.#discovery.register(registration).catch((thrown: unknown) => {
      // The discovery keeps trying, and warns if Consul refuses.
      node.hooks.log.debug({ why: TuttiError.from(thrown).message }, 'not registered with Consul yet');
    });
  }

  /** Retries while Consul does not answer. */
  async #claimName({ identify, onWaiting, self, signal }: ClusterSearch): Promise<void> {
    const { consul } = this.#options;
    while (!this.#hasName) {
      try {
        await unlessStopped(claimName({ consul, key: this.#names.nameKey, self, identify }), signal);
        this.#hasName = true;
      } catch (thrown) {
        const error = TuttiError.from(thrown);
        if (error.code !== 'CONSUL_FAILED') throw error;
        onWaiting(error.message);
        const pause = new Promise<void>((resolve) => {
          systemClock.at(systemClock.nowMs() + claimAgainAfterMs, resolve);
        });
        await unlessStopped(pause, signal);
      }
    }
  }

  async #electFounders({ identify, onWaiting, self, signal }: ClusterSearch): Promise<Founding> {
    const { consul, node } = this.#options;
    const election = new FoundersElection({
      consul,
      key: this.#names.foundingKey,
      self,
      identify,
      onWaiting,
      log: node.hooks.log,
      addresses: this.addresses,
      expectedNodes: this.#expectedNodes,
    });
    this.#onAddresses = () => election.retry();
    try {
      return await unlessStopped(election.founding, signal);
    } finally {
      election.close();
    }
  }

  async #waitForAdmission({ admitted, onWaiting, signal }: ClusterSearch, { founders }: Founding): Promise<void> {
    const key = this.#names.foundingKey;
    const names = founders.map(({ id }) => id).join(', ');
    onWaiting(`the cluster was founded by ${names}; waiting for its leader to admit this node`);
    const cancel = systemClock.at(systemClock.nowMs() + admissionTakesMs, () =>
      this.#options.node.hooks.log.warn(
        { key },
        `no leader has admitted this node within ${admissionTakesMs / 1000} s. The cluster was founded by ${names}; if they are gone for ` +
          `good, delete the key ${key} from Consul's KV and restart the remaining nodes, which will then found a new cluster`,
      ),
    );
    await unlessStopped(admitted, signal).finally(cancel);
  }
}
