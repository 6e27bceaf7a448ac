import {
  announcedRole,
  type MembershipPolicy,
  NodeList,
  type PolicyEvents,
  wantedAdmissions,
} from '../../../consensus/joining.ts';
import type { Consensus, Registration } from '../../../consensus/index.ts';
import { systemClock, sleep } from '../../../lib/clock.ts';
import { TuttiError } from '../../../lib/errors.ts';
import type { NodeContext } from '../../node-context.ts';
import type { ClusterSearch, Departure, DiscoveryMethod, FoundCluster } from '../discovery-method.ts';
import type { Founding, LocatedNode } from '../founding.ts';
import { unlessStopped } from '../../waiting.ts';
import { FoundersElection } from './founders-election.ts';
import { FoundingRecord } from './founding-record.ts';
import { LeaveOnStop } from './leave.ts';
import { claimName, nameTaken, releaseName } from './name-claim.ts';
import type { Registry } from './registry.ts';

const claimAgainAfterMs = 1_000;
/** A leader usually admits a node sooner. After this time, a warning tells the operator what to do. */
const admissionTakesMs = 30_000;
/** A stopping node waits no longer than this for the registry. */
const releaseTimeoutMs = 2_000;

export interface OwnRegistration {
  readonly node: NodeContext;
  readonly self: LocatedNode;
  /** host:port of the HTTP API, as others reach it. */
  readonly apiAddress: string;
}

/**
 * With DISCOVERY_MODE=consul or gcs, nodes announce themselves in a registry, and use it to agree on the founders and
 * to find each other's addresses (ADR 95).
 */
export class RegistryDiscovery implements DiscoveryMethod {
  readonly origin: string;
  readonly namesFounders = true;
  readonly isRegistered = true;
  readonly #options: OwnRegistration;
  readonly #registry: Registry;
  readonly #expectedNodes: number;
  #founderCount: number;
  #addresses: NodeList | null = null;
  /** Null while this node is not registered. */
  #role: Registration['role'] | null = null;
  #onAddresses: () => void = () => undefined;
  #hasName = false;

  constructor(options: OwnRegistration, registry: Registry) {
    this.#options = options;
    this.#registry = registry;
    this.origin = registry.store.name;
    const { settings } = options.node;
    // `checkNodeSettings` has made sure that one of the two is set.
    this.#expectedNodes = settings.expectNodes ?? (settings.minPeers ?? 0) + 1;
    this.#founderCount = this.#expectedNodes;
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
      discovery: this.#registry.discovery,
      clock: systemClock,
      log: node.hooks.log,
      onChange: () => this.#onAddresses(),
    });
    const founding = known ?? (await this.#electFounders(search));
    this.#founderCount = founding.founders.length;
    const listed = founding.founders.find(({ id }) => id === self.nodeId);
    const isListed = listed !== undefined;
    // A founder with a new disk has lost the votes it gave, so it joins the cluster like any other node.
    const hasSameDisk = (listed?.incarnation ?? self.incarnation) === self.incarnation;
    const isFounder = isListed && (known !== null || (founding.clusterId === null && hasSameDisk));
    // A node that already knows the founding was admitted earlier, and the members expect every node in the list.
    if (!isListed && known === null) await this.#waitForAdmission(search, founding);
    return { founding, joins: !isFounder };
  }

  createPolicy(consensus: Consensus<unknown>, founding: Founding, { onAddresses }: PolicyEvents): MembershipPolicy {
    const { store, foundingKey: key } = this.#registry;
    const record = new FoundingRecord({ consensus, store, key, founding, log: this.#options.node.hooks.log });
    // A founder that has lost its disk waits here instead of in `findCluster`.
    const isLeftOut = (): boolean => founding.clusterId !== null && consensus.status().membership === null;
    const cancelWarning = this.#warnIfNotAdmitted(founding, isLeftOut);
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
        cancelWarning();
        record.close();
      },
    };
  }

  createDeparture(founding: Founding): Departure {
    const { store, foundingKey } = this.#registry;
    return new LeaveOnStop({ node: this.#options.node, store, founding, foundingKey });
  }

  /** Removes this node from the registry. Never rejects. */
  async close(): Promise<void> {
    this.#addresses?.close();
    this.#role = null;
    await this.#registry.discovery.unregister(this.#options.self.nodeId);
    if (!this.#hasName) return;
    this.#hasName = false;
    const { node, self } = this.#options;
    const { store, nameKey: key } = this.#registry;
    await releaseName({ store, key, self }, releaseTimeoutMs).catch((thrown: unknown) => {
      // The next process with this name finds that the holder of the claim is gone, and takes the claim over.
      node.hooks.log.debug({ key, why: TuttiError.from(thrown).message }, 'could not release the name of this node');
    });
  }

  /** Resolves once the registry has the current role, or after a short time. Never rejects. */
  async #register(): Promise<void> {
    if (this.#role === null) return;
    const { node, self, apiAddress } = this.#options;
    const { nodeId, incarnation, address } = self;
    const registration = { nodeId, incarnation, address, apiAddress, role: this.#role, region: node.settings.region };
    await this.#registry.discovery.register(registration).catch((thrown: unknown) => {
      // The discovery keeps trying, and warns if the registry refuses.
      node.hooks.log.debug({ why: TuttiError.from(thrown).message }, `not registered with ${this.origin} yet`);
    });
  }

  /** Retries while the registry does not respond, or while the node that this one replaces is still running. */
  async #claimName({ identify, onWaiting, self, signal }: ClusterSearch): Promise<void> {
    const { store, nameKey: key, replacesNodes } = this.#registry;
    for (;;) {
      try {
        const holder = await unlessStopped(claimName({ store, key, self, identify }), signal);
        this.#hasName = holder === null;
        if (holder === null) return;
        if (!replacesNodes) throw nameTaken(self, holder);
        onWaiting(`another process at ${holder} still has the node id "${self.nodeId}"; waiting until it has stopped`);
      } catch (thrown) {
        const error = TuttiError.from(thrown);
        if (error.code !== store.failureCode) throw error;
        onWaiting(error.message);
      }
      await unlessStopped(sleep(systemClock, claimAgainAfterMs), signal);
    }
  }

  async #electFounders({ identify, onWaiting, self, signal }: ClusterSearch): Promise<Founding> {
    const { node } = this.#options;
    const election = new FoundersElection({
      registry: this.#registry,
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

  async #waitForAdmission({ admitted, onWaiting, signal }: ClusterSearch, founding: Founding): Promise<void> {
    onWaiting(`the cluster was founded by ${namesOf(founding)}; waiting for its leader to admit this node`);
    await unlessStopped(admitted, signal).finally(this.#warnIfNotAdmitted(founding, () => true));
  }

  /** Returns the function that cancels the warning. */
  #warnIfNotAdmitted(founding: Founding, isWaiting: () => boolean): () => void {
    const key = this.#registry.foundingKey;
    return systemClock.at(systemClock.nowMs() + admissionTakesMs, () => {
      if (!isWaiting()) return;
      this.#options.node.hooks.log.warn(
        { key },
        `no leader has admitted this node within ${admissionTakesMs / 1000} s. The cluster was founded by ${namesOf(founding)}; if they are gone for ` +
          `good, delete the key ${key} from ${this.origin} and restart the remaining nodes, or give all of them another CLUSTER_ID; they will then found a new cluster`,
      );
    });
  }
}

const namesOf = ({ founders }: Founding): string => founders.map(({ id }) => id).join(', ');
