import { join } from 'node:path';
import type { Environment } from '../../../settings/fields.ts';
import { joiningSettings, oneMachineDefaults } from '../joining.ts';
import type { StoredHost } from './stored-hosts.ts';

export interface NodePlace {
  /** The URL of this api-server. */
  readonly baseUrl: string;
  /** The folder of the host. */
  readonly directory: string;
  readonly founds: boolean;
  /** The file with the secret that the nodes share. Null if the environment has a secret or keys for mutual TLS. */
  readonly secretFile: string | null;
}

/** Returns a node's environment: the api-server's environment plus the node's own settings. */
export function nodeEnvironment(
  environment: Environment,
  host: Pick<StoredHost, 'id' | 'clusterPort' | 'apiPort'>,
  { baseUrl, directory, founds, secretFile }: NodePlace,
): Record<string, string | undefined> {
  const given = Object.fromEntries(Object.entries(environment).filter(([, value]) => value !== ''));
  const address = hostName(host);
  return {
    ...oneMachineDefaults,
    ...given,
    ...joiningSettings({ id: host.id, name: address, baseUrl, founds }),
    // The api-server runs on this machine, whichever of its addresses it listens on.
    TUTTI_TRUST_NETWORK: 'true',
    CLUSTER_BIND_ADDR: address,
    CLUSTER_HEALTH_ADDR: `127.0.0.1:${host.apiPort}`,
    CLUSTER_DATA_DIR: join(directory, 'data'),
    ...(secretFile !== null && { CLUSTER_SECRET_FILE: secretFile }),
  };
}

/** Returns the name of the host in /current_hosts. */
export const hostName = ({ clusterPort }: Pick<StoredHost, 'clusterPort'>): string => `127.0.0.1:${clusterPort}`;
