import { createHash } from 'node:crypto';
import type { StorageClient } from '../../../integrations/google/storage/client.ts';
import type { HostAndPort } from '../../../lib/net/address.ts';
import type { Settings } from '../../../settings/schema.ts';
import type { ApiBackend } from '../../api/backend.ts';
import { gcsClient } from '../../clients/gcs-access.ts';
import type { Close } from '../../close-all.ts';
import type { StartedPlans } from '../../plan-source/source.ts';
import { reachableAddress } from '../own-address.ts';
import { parseClaim } from '../registry/name-claim.ts';
import { type OwnRegistration, RegistryDiscovery } from '../registry/registry-discovery.ts';
import type { KeyStore, Registry } from '../registry/registry.ts';
import { BucketStore } from './bucket-store.ts';
import { reportHealth } from './health-report.ts';
import { foundersObject, healthObject, nodesPrefix, startedPrefix } from './names.ts';

/** Google bills each request. Followers poll less often, since the log tells them the addresses of new members. */
const pollMs = { forming: 1_000, leader: 2_000, follower: 15_000 } as const;
const timeoutMs = 5_000;

/** The client of the bucket, and where other machines reach this node's cluster port. */
export interface BucketEndpoints {
  readonly client: StorageClient;
  readonly address: HostAndPort;
}

/** Reads the settings that DISCOVERY_MODE=gcs needs. Rejects with SETTINGS_INVALID. */
export async function readBucketEndpoints(settings: Settings): Promise<BucketEndpoints> {
  const api = new URL(settings.gcsApiEndpoint ?? 'https://storage.googleapis.com');
  return { client: await gcsClient(settings, 'write'), address: await reachableAddress(settings, api) };
}

/**
 * With DISCOVERY_MODE=gcs, nodes find each other through a bucket. The bucket also records which plans were started,
 * since a cluster without disks forgets that. And it holds the leader's health report, since users may have no way to
 * reach a node.
 */
export class BucketDiscovery extends RegistryDiscovery {
  readonly startedPlans: StartedPlans;
  readonly #own: OwnRegistration;
  readonly #store: KeyStore;

  constructor(own: OwnRegistration, client: StorageClient) {
    const registry = bucketRegistry(own, client);
    super(own, registry);
    this.#own = own;
    this.#store = registry.store;
    this.startedPlans = startedPlansIn(registry.store);
  }

  publish(backend: ApiBackend): Close {
    const { node, apiAddress } = this.#own;
    const key = healthObject(clusterOf(node.settings));
    return reportHealth({ store: this.#store, key, backend, apiAddress, log: node.hooks.log });
  }
}

const clusterOf = ({ clusterName }: Settings): string => clusterName ?? 'default';

function bucketRegistry({ node: { settings }, self }: OwnRegistration, client: StorageClient): Registry {
  const cluster = clusterOf(settings);
  let role: keyof typeof pollMs = 'forming';
  const store = new BucketStore(client, settings.gcsDiscoveryBucket!, () => pollMs[role]);
  const addressesIn = (claims: readonly string[]): string[] =>
    claims.flatMap((text) => parseClaim(text)?.address ?? []);
  return {
    store,
    // The claim of a node's id holds its address, so a node has nothing else to register.
    discovery: {
      register: (registration) => {
        ({ role } = registration);
        return Promise.resolve();
      },
      unregister: () => Promise.resolve(),
      watch: (onNodes, onFailure) =>
        store.watchAll(nodesPrefix(cluster), (claims) => onNodes(addressesIn(claims)), onFailure),
    },
    foundingKey: foundersObject(cluster),
    nameKey: `${nodesPrefix(cluster)}${self.nodeId}`,
    replacesNodes: true,
  };
}

/** Keeps one key for each plan, which only the first cluster that starts the plan can create. */
export function startedPlansIn(store: KeyStore): StartedPlans {
  const keyOf = (version: string): string => `${startedPrefix}${createHash('sha256').update(version).digest('hex')}`;
  const isTaken: StartedPlans['isTaken'] = async (plan, clusterId) => {
    const stored = await store.read(keyOf(plan), timeoutMs);
    return stored !== null && stored.text !== JSON.stringify({ plan, clusterId });
  };
  return {
    isTaken,
    take: async (plan, clusterId) =>
      (await store.writeIf(keyOf(plan), JSON.stringify({ plan, clusterId }), null, timeoutMs)) ||
      !(await isTaken(plan, clusterId)),
  };
}
