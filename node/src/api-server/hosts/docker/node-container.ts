import { createHash } from 'node:crypto';
import type { ContainerOptions, Mount } from 'dockerode';
import { tarOf } from '../../../lib/files/tar.ts';
import { joiningSettings, oneMachineDefaults } from '../joining.ts';
import { splitSecrets } from '../machines/secret-settings.ts';

/** The label whose value is the cluster's name. Containers and volumes without this label are never touched. */
export const clusterLabel = 'tutti.cluster';
export const founderLabel = 'tutti.founder';
/** A container that was created with other settings is not started again, but replaced. */
const settingsLabel = 'tutti.settings';

export const dataFolder = '/data';
/** It lies in the node's volume, because Docker copies nothing else into a read-only container. */
const secretsFile = 'secret-settings.json';

const clusterPort = 7000;
const apiPort = 8080;
const apiPortKey = `${apiPort}/tcp`;
/** An alias that all nodes share in their networks, so that clients reach any of them. */
export const endpoint = { Aliases: ['nodes'] };

/** What the containers of all nodes have in common. */
export interface ContainerTemplate {
  readonly cluster: string;
  readonly image: string;
  readonly networks: readonly { readonly name: string; readonly id: string }[];
  readonly labels: Readonly<Record<string, string>>;
  readonly mounts: readonly Mount[];
  /** Entries for /etc/hosts, as NAME:ADDRESS. */
  readonly extraHosts: readonly string[];
  /** The settings of the nodes. */
  readonly environment: Readonly<Record<string, string>>;
  /** The URL at which the nodes reach this api-server. */
  readonly baseUrl: string;
  readonly apiScheme: 'http' | 'https';
  /** Whether this process, and therefore its clients, are in the nodes' network. */
  readonly isInside: boolean;
  /** The range of ports on 127.0.0.1 for the nodes' APIs. */
  readonly apiPorts: { readonly first: number; readonly last: number };
}

/** Returns the host:port at which other nodes reach this node. A container's name is also its host name. */
export const nodeName = (id: string): string => `${id}:${clusterPort}`;

/** Returns the settings of one node. */
export function containerEnvironment(
  { baseUrl, environment }: Pick<ContainerTemplate, 'baseUrl' | 'environment'>,
  { id, founds }: { readonly id: string; readonly founds: boolean },
): Record<string, string> {
  return {
    ...oneMachineDefaults,
    ...environment,
    ...joiningSettings({ id, name: nodeName(id), baseUrl, founds }),
    CLUSTER_BIND_ADDR: `0.0.0.0:${clusterPort}`,
    CLUSTER_HEALTH_ADDR: `0.0.0.0:${apiPort}`,
    CLUSTER_DATA_DIR: dataFolder,
  };
}

/** Returns a node's container, with its volume as its disk and the restricted privileges of docker-compose.yml. */
export function nodeContainer(
  template: ContainerTemplate,
  node: { readonly id: string; readonly founds: boolean },
): ContainerOptions {
  const { apiPorts, cluster, extraHosts, image, labels, mounts, networks } = template;
  const { shown } = splitSecrets(template.environment);
  const environment = {
    ...containerEnvironment({ ...template, environment: shown }, node),
    CLUSTER_SETTINGS_FROM: `${dataFolder}/${secretsFile}`,
  };
  const options: ContainerOptions = {
    name: node.id,
    // The node's API refuses requests that are addressed to any name but that of its host.
    Hostname: node.id,
    Image: image,
    Cmd: ['node'],
    Env: Object.entries(environment).map(([name, value]) => `${name}=${value}`),
    Labels: { ...labels, [clusterLabel]: cluster },
    ExposedPorts: { [apiPortKey]: {} },
    HostConfig: {
      Init: true,
      ReadonlyRootfs: true,
      Tmpfs: { '/tmp': '' },
      CapDrop: ['ALL'],
      SecurityOpt: ['no-new-privileges:true'],
      Mounts: [{ Type: 'volume', Source: node.id, Target: dataFolder }, ...mounts],
      PortBindings: { [apiPortKey]: [{ HostIp: '127.0.0.1', HostPort: `${apiPorts.first}-${apiPorts.last}` }] },
      NetworkMode: networks[0]!.name,
      ...(extraHosts.length > 0 && { ExtraHosts: extraHosts }),
    },
    NetworkingConfig: { EndpointsConfig: { [networks[0]!.name]: endpoint } },
  };
  // The digest includes the networks' ids, because a container cannot join a network that was deleted and created again
  // under the same name.
  const digest = createHash('sha256')
    .update(JSON.stringify([options, networks]))
    .digest('hex');
  return { ...options, Labels: { ...options.Labels, [settingsLabel]: digest } };
}

/** Returns the archive for `dataFolder` with the settings that `docker inspect` must not show. */
export const secretsArchive = ({ environment }: ContainerTemplate): Buffer =>
  tarOf([{ path: secretsFile, isExecutable: false, content: Buffer.from(splitSecrets(environment).secretJson) }]);

/** Returns whether a container with these labels was created with these options. */
export const isCurrent = (labels: Readonly<Record<string, string>>, { Labels }: ContainerOptions): boolean =>
  labels[settingsLabel] === Labels[settingsLabel];

/** Returns the address of a node's API in its network. */
export const networkUrl = (id: string, scheme: string): string => `${scheme}://${id}:${apiPort}`;

/** Returns the address of a node's API on the engine's machine, or null while the container has no port there. */
export function publishedUrl(
  scheme: string,
  ports: Readonly<Record<string, readonly { readonly HostPort: string }[] | null | undefined>>,
): string | null {
  const [published] = ports[apiPortKey] ?? [];
  return published === undefined ? null : `${scheme}://127.0.0.1:${published.HostPort}`;
}
