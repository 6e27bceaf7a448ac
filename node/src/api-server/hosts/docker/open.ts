import { hostname } from 'node:os';
import type Docker from 'dockerode';
import type { ContainerInfo, Mount } from 'dockerode';
import { TuttiError } from '../../../lib/errors.ts';
import { defaultPatience } from '../decide.ts';
import type { OpenedPlatform, PlatformOptions } from '../machines/platform.ts';
import { DockerPlatform } from './docker-platform.ts';
import { unlessGone } from './engine-errors.ts';
import { containerEnvironment, type ContainerTemplate } from './node-container.ts';

/** On one machine, more nodes would only slow each other down. */
const mostNodes = 64;
/** Longer than the engine takes to stop a container. */
const timeoutMs = 60_000;
const noNames = ['bridge', 'host', 'none'];

/**
 * Connects to the Docker engine, and takes the defaults of the settings from the container that this process runs in.
 * Rejects with SETTINGS_INVALID if that fails.
 */
export async function openDocker(options: PlatformOptions): Promise<OpenedPlatform> {
  const { default: Client } = await import('dockerode');
  return openPlatform(new Client({ timeout: timeoutMs }), options);
}

/** Like `openDocker`, with a given client. */
export async function openPlatform(docker: Docker, options: PlatformOptions): Promise<OpenedPlatform> {
  try {
    const template = await templateOf(docker, options);
    options.check(containerEnvironment(template, { id: `${template.cluster}-node-1`, founds: true }));
    const platform = new DockerPlatform(docker, template);
    return { platform, baseUrl: template.baseUrl, patience: defaultPatience };
  } catch (thrown) {
    if (thrown instanceof TuttiError) throw thrown;
    const { message } = thrown as Error;
    throw new TuttiError('SETTINGS_INVALID', `API_SERVER_PROVIDER=docker: ${message}`, { cause: thrown });
  }
}

async function templateOf(
  docker: Docker,
  { apiScheme, environment, settings }: PlatformOptions,
): Promise<ContainerTemplate> {
  const found = await unlessGone(docker.getContainer(hostname()).inspect());
  // An unrelated container may happen to be named like this machine, so compare the host name too.
  const own = found?.Config.Hostname === hostname() ? ownContainer(found) : null;
  const { apiServerAddress, apiServerBaseUrl, dockerImage, dockerLabels, dockerNetworks, firstApiPort } = settings;
  return {
    cluster: settings.hostsClusterName ?? own?.project ?? 'tutti',
    image: await imageOf(docker, dockerImage, own),
    networks: await networksOf(docker, dockerNetworks ?? own?.networks ?? []),
    labels: dockerLabels,
    mounts: own?.mounts ?? [],
    extraHosts: own?.extraHosts ?? [],
    // What a node sends to this container by its name stays on the engine's machine.
    environment: apiServerBaseUrl === null ? { ...environment, TUTTI_TRUST_NETWORK: 'true' } : environment,
    apiScheme,
    isInside: own !== null,
    baseUrl: apiServerBaseUrl ?? baseUrlOf(own, apiScheme, apiServerAddress.port),
    apiPorts: { first: firstApiPort, last: firstApiPort + mostNodes - 1 },
  };
}

async function imageOf(docker: Docker, given: string | null, own: OwnContainer | null): Promise<string> {
  if (given === null && own !== null) return own.image;
  if (given === null) throw outside('API_SERVER_DOCKER_IMAGE');
  const image = await unlessGone(docker.getImage(given).inspect());
  if (image !== null) return image.Id;
  throw new Error(`there is no image ${given}; build it, or run: docker pull ${given}`);
}

async function networksOf(docker: Docker, names: readonly string[]): Promise<ContainerTemplate['networks']> {
  if (names.length === 0) throw outside('API_SERVER_DOCKER_NETWORKS');
  const nameless = names.find((name) => noNames.includes(name));
  if (nameless !== undefined) {
    throw new Error(
      `containers in the network "${nameless}" cannot find each other by name; create one with \`docker network create\`, ` +
        'and run this container in it, or set API_SERVER_DOCKER_NETWORKS',
    );
  }
  return Promise.all(
    names.map(async (name) => {
      const network = await unlessGone(docker.getNetwork(name).inspect());
      if (network === null) throw new Error(`there is no network ${name}; run: docker network create ${name}`);
      return { name, id: network.Id };
    }),
  );
}

function baseUrlOf(own: OwnContainer | null, scheme: string, port: number): string {
  if (own === null) throw outside('API_SERVER_BASE_URL');
  return `${scheme}://${own.name}:${port}`;
}

const outside = (setting: string): Error =>
  new Error(`set ${setting}, because this api-server does not run in a container whose settings the nodes could share`);

/** What the nodes' containers inherit from the api-server's container. */
interface OwnContainer {
  readonly name: string;
  /** The image's digest, which stays the same when its tag moves on. */
  readonly image: string;
  readonly networks: readonly string[];
  /** The name of its project in docker compose, or null. */
  readonly project: string | null;
  /** Its read-only files, such as keys and tokens. */
  readonly mounts: readonly Mount[];
  readonly extraHosts: readonly string[];
}

/** Extracts what the nodes inherit from the engine's description of a container. */
function ownContainer({ Name, Image, Config, HostConfig, Mounts, NetworkSettings }: ContainerInfo): OwnContainer {
  return {
    name: Name.replace(/^\//, ''),
    image: Image,
    networks: Object.keys(NetworkSettings.Networks),
    project: Config.Labels['com.docker.compose.project'] ?? null,
    extraHosts: HostConfig.ExtraHosts ?? [],
    mounts: Mounts.flatMap((mount) => {
      // Never pass on a socket: access to the Docker engine would make a node root on this machine.
      if (mount.RW || mount.Source.endsWith('.sock') || !['bind', 'volume'].includes(mount.Type)) return [];
      const source = mount.Type === 'volume' ? mount.Name! : mount.Source;
      return [{ Type: mount.Type as 'bind' | 'volume', Source: source, Target: mount.Destination, ReadOnly: true }];
    }),
  };
}
