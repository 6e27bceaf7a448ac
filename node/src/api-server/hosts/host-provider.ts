/** A machine, container or process that runs one node. */
export interface Host {
  /** The host or host:port at which the other nodes reach it: its name in /current_hosts. */
  readonly name: string;
  /** The address of its HTTP API. */
  readonly apiUrl: string;
  /** When the node was last started (ISO 8601), or null if it is not running. */
  readonly runningSince: string | null;
  /** Why the node is not running, or null. */
  readonly problem: string | null;
}

/**
 * Runs hosts for the nodes of one cluster. It knows nothing of the cluster: the leader says how many hosts should run,
 * and which host is no longer a member. A provider restarts a failed host with its old disk, and replaces the host if
 * it keeps failing.
 */
export interface HostProvider {
  /** The largest number of hosts that it can run. */
  readonly most: number;
  /** Resumes the existing hosts. If there are none, creates `count` new hosts. */
  start(count: number): Promise<void>;
  /** Returns the hosts that should be running, including those that are being restarted. */
  hosts(): Promise<readonly Host[]>;
  /**
   * Starts hosts in the background until at least `count` are running. Never stops a host, because only the cluster
   * knows which node it can spare. Rejects with DATA_DIR_UNUSABLE if the number cannot be stored.
   */
  ensure(count: number): Promise<void>;
  /**
   * Stops a host that the cluster has removed permanently, and deletes its disk, in the background. Does nothing if
   * there is no such host.
   */
  remove(name: string): Promise<void>;
  /** Stops the provider. Resolves once nothing that needs this process is running. */
  close(): Promise<void>;
}
