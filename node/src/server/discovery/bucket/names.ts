// The objects in GCS_DISCOVERY_BUCKET. `cluster` is CLUSTER_ID.

/** Holds the founders of a cluster. */
export const foundersObject = (cluster: string): string => `${cluster}/founders`;

/** The object at this prefix plus a node id says which process has that id, and at which address. */
export const nodesPrefix = (cluster: string): string => `${cluster}/nodes/`;

/** Holds what the leader reports about the cluster and its run. */
export const healthObject = (cluster: string): string => `${cluster}/health.json`;

/**
 * The object at this prefix plus a submission's digest names the cluster that started it. All clusters share the
 * prefix.
 */
export const startedPrefix = '_started/';
