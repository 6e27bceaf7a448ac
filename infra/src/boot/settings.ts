import { keySettings } from './credentials.ts';
import { raftPort, type PlannedNode } from '../plan/cluster-plan.ts';

/** The buckets of a stack and the names of their objects. */
export interface Buckets {
  readonly config: string;
  readonly planObject: string;
  /** The list of the nodes that found the cluster. */
  readonly foundersObject: string;
  readonly results: string;
}

/** How often the leader checks for a new plan. It is short, since a user who uploads one is waiting. */
const pollSecs = 10;

/**
 * Returns the settings of one node as lines `NAME=value` (docs/settings.md), for its instance attribute
 * `tutti-settings`. The list of nodes has its own attribute, `cluster-nodes`, which the node watches, since it changes
 * while the node runs. The HTTP API listens only on loopback, and users reach it by SSH through Identity-Aware Proxy;
 * if the nodes have credentials, it also requires a token. Settings must not contain secrets, since everyone who can
 * see the instance can read its attributes.
 */
export function nodeSettings(node: PlannedNode, buckets: Buckets, hasCredentials: boolean): string {
  const settings = {
    CLUSTER_NODE_ID: node.id,
    CLUSTER_ROLE: node.role,
    DISCOVERY_MODE: 'gce',
    CLUSTER_FOUNDERS: `gs://${buckets.config}/${buckets.foundersObject}`,
    CLUSTER_REGION: node.region,
    CLUSTER_BIND_ADDR: `${node.internalIp}:${raftPort}`,
    CLUSTER_TIMINGS: 'auto',
    CLUSTER_ELECTION_PRIORITY: String(node.electionPriority),
    // With `keys: none`, only the firewall protects the nodes.
    ...(hasCredentials ? keySettings : { CLUSTER_INSECURE: 'true' }),
    CLUSTER_CONFIG_SOURCE: 'gcs',
    GCS_CONFIG_BUCKET: buckets.config,
    GCS_CONFIG_OBJECT: buckets.planObject,
    GCS_POLL_SECS: String(pollSecs),
    // A plan that is uploaded during a run starts after it, so that users need not wait before they upload.
    CLUSTER_ON_RELOAD: 'next',
    GCS_RESULTS_BUCKET: buckets.results,
    LOG_FORMAT: 'json',
  };
  return Object.entries(settings)
    .map(([name, value]) => `${name}=${value}\n`)
    .join('');
}
