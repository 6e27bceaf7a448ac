import { joiningSettings, type JoiningNode } from '../joining.ts';

export const clusterPort = 7000;
export const apiPort = 8080;

export interface InstanceSettings {
  /** The URL at which the nodes reach this api-server. */
  readonly baseUrl: string;
  /** The settings that all nodes share. */
  readonly environment: Readonly<Record<string, string>>;
}

export type InstanceNode = Pick<JoiningNode, 'id' | 'founds'>;

/** Returns the settings of one node, without those that are empty. */
export function instanceEnvironment(
  { baseUrl, environment }: InstanceSettings,
  { id, founds }: InstanceNode,
): Readonly<Record<string, string>> {
  const all = {
    CLUSTER_CONFIG_SOURCE: 'api',
    ...environment,
    // Paths on this machine mean nothing on other machines.
    CLUSTER_DATA_DIR: '',
    GOOGLE_APPLICATION_CREDENTIALS: '',
    // Without a name, the node announces the address from which it reaches the api-server, which Google assigns.
    ...joiningSettings({ id, name: '', baseUrl, founds }),
    CLUSTER_BIND_ADDR: `0.0.0.0:${clusterPort}`,
    CLUSTER_HEALTH_ADDR: `0.0.0.0:${apiPort}`,
  };
  return Object.fromEntries(Object.entries(all).filter(([, value]) => value !== ''));
}

/** Returns the settings of one node as NAME=value lines, for systemd and Docker. */
export const settingsText = (settings: InstanceSettings, node: InstanceNode): string =>
  Object.entries(instanceEnvironment(settings, node))
    .map(([name, value]) => `${name}=${value}\n`)
    .join('');
