import type { ServiceRegistration } from '../../../integrations/consul/services.ts';
import { formatAddress } from '../../../lib/net/address.ts';
import type { Registration } from '../discovery.ts';

/** Distinguishes the instances of one cluster from others of the same service. */
export function clusterTag(cluster: string): string {
  return `cluster-${cluster}`;
}

/** A node's current role, as a tag of its service. */
export type RoleTag = Registration['role'];

export interface Registrant extends Omit<Registration, 'address' | 'role'> {
  readonly serviceName: string;
  readonly cluster: string;
  readonly host: string;
  /** The cluster's port, not that of the API. */
  readonly port: number;
  /** The URL that Consul checks. If null, Consul connects to the cluster's port instead. */
  readonly healthUrl: string | null;
}

/**
 * Consul removes a node whose check has failed for this long. It accepts no shorter time, and looks for such nodes
 * every 30 s.
 */
const deregisterAfter = '1m';
const timeout = '2s';

/**
 * Returns the node's id in Consul. It contains the incarnation, so that the entry from before a disk was wiped is not
 * mistaken for the entry of the new member.
 */
export function serviceId({ serviceName, cluster, nodeId, incarnation }: Registrant): string {
  return `${serviceName}-${cluster}-${nodeId}-${incarnation.slice(0, 8)}`;
}

function checkOf({ healthUrl, host, port }: Registrant): ServiceRegistration['check'] {
  if (healthUrl === null) return { name: 'connect', tcp: formatAddress(host, port), timeout };
  // Consul's agent may not know the authority of the API's certificate, and the check sends nothing secret.
  return { name: `GET ${new URL(healthUrl).pathname}`, http: healthUrl, tlsskipverify: true, timeout };
}

/** The check starts as passing, because a node that registers is alive. */
export function registrationOf(node: Registrant, role: RoleTag): ServiceRegistration {
  const { serviceName, cluster, nodeId, region, host, port, apiAddress } = node;
  return {
    id: serviceId(node),
    name: serviceName,
    address: host,
    port,
    tags: [role, clusterTag(cluster)],
    meta: { node_id: nodeId, region, cluster_id: cluster, api: apiAddress },
    check: {
      ...checkOf(node),
      interval: '5s',
      status: 'passing',
      deregistercriticalserviceafter: deregisterAfter,
    },
  };
}
