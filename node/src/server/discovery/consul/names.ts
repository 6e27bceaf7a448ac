import type { Settings } from '../../../settings/schema.ts';

const defaultService = 'loadtest-cluster';
const defaultCluster = 'default';

/** The names under which Consul knows a cluster and its nodes. */
export interface ConsulNames {
  readonly serviceName: string;
  /** CLUSTER_ID. */
  readonly cluster: string;
  /** The KV key that holds the founders of the cluster. */
  readonly foundingKey: string;
  /** The KV key that says which process has this node's name. */
  readonly nameKey: string;
}

export function consulNames({ serviceName: service, clusterName }: Settings, nodeId: string): ConsulNames {
  const serviceName = service ?? defaultService;
  const cluster = clusterName ?? defaultCluster;
  const prefix = `${serviceName}/${cluster}`;
  return { serviceName, cluster, foundingKey: `${prefix}/founders`, nameKey: `${prefix}/nodes/${nodeId}` };
}
