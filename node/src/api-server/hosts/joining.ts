/** A node of the cluster that this api-server manages. */
export interface JoiningNode {
  readonly id: string;
  /** The host:port of its cluster port, as in /current_hosts. */
  readonly name: string;
  /** The URL at which it reaches this api-server. */
  readonly baseUrl: string;
  /** Whether it founds the cluster if no other host knows one. */
  readonly founds: boolean;
}

/** Returns the settings by which a node joins the cluster. Empty values clear conflicting inherited settings. */
export const joiningSettings = ({ id, name, baseUrl, founds }: JoiningNode): Record<string, string> => ({
  CLUSTER_NODES: '',
  CLUSTER_ROLE: '',
  CLUSTER_SELF_ADDR: '',
  CLUSTER_ENABLED: '',
  DISCOVERY_MODE: 'api-server',
  API_SERVER_BASE_URL: baseUrl,
  HOST_NAME: name,
  BOOTSTRAP_HOST: String(founds),
  CLUSTER_LEAVE_ON_STOP: 'true',
  CLUSTER_NODE_ID: id,
});

/** Defaults for many nodes on one machine, which the environment may replace. */
export const oneMachineDefaults = { CLUSTER_CONFIG_SOURCE: 'api', GENERATORS: '1' };
