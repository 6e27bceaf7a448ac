import { isLoopback } from '../../lib/net/loopback.ts';

export interface BindSettings {
  /** The bind address as the operator wrote it. */
  readonly bindHost: string;
  readonly hasSecret: boolean;
  readonly hasMutualTls: boolean;
  /** Whether the operator has set CLUSTER_INSECURE=true. */
  readonly insecure: boolean;
}

/**
 * Returns why the Raft port may not be opened with these settings, or null. Anyone who can reach an open port can join
 * the cluster and point a load test at any target. So a port beyond loopback requires a shared secret or certificates,
 * unless the operator explicitly allows an insecure one.
 */
export function insecureBindProblem(bind: BindSettings): string | null {
  if (isLoopback(bind.bindHost) || bind.hasSecret || bind.hasMutualTls || bind.insecure) return null;
  return (
    `CLUSTER_BIND_ADDR: ${bind.bindHost} can be reached from other machines, but CLUSTER_SECRET is not set. ` +
    'Give all nodes the same random secret, or their own CLUSTER_TLS_CERT_FILE, CLUSTER_TLS_KEY_FILE and CLUSTER_TLS_CA_FILE. ' +
    'Otherwise, bind to 127.0.0.1, or set CLUSTER_INSECURE=true to let anyone join'
  );
}
