import type Docker from 'dockerode';
import type { Container, ContainerInfo } from 'dockerode';
import { exitCodes } from '../../../lib/exit-codes.ts';
import { lastMessage } from '../supervisor.ts';
import type { Machine, Platform } from '../machines/platform.ts';
import { engineError, unlessGone } from './engine-errors.ts';
import {
  clusterLabel,
  type ContainerTemplate,
  dataFolder,
  endpoint,
  founderLabel,
  isCurrent,
  networkUrl,
  nodeContainer,
  nodeName,
  publishedUrl,
  secretsArchive,
} from './node-container.ts';

/** The time that a node gets to hand over its load, as in docker-compose.yml. */
const graceMs = 30_000;
/** The status with which the engine responds to a signal for a container that has exited. */
const isNotRunning = 409;

/** Runs each node in a container, with a volume of the same name as its disk. */
export class DockerPlatform implements Platform {
  readonly most: number;
  readonly pollMs = 1_000;
  readonly #docker: Docker;
  readonly #template: ContainerTemplate;
  readonly #filters: { readonly label: string[] };

  constructor(docker: Docker, template: ContainerTemplate) {
    this.#docker = docker;
    this.#template = template;
    this.most = template.apiPorts.last - template.apiPorts.first + 1;
    this.#filters = { label: [`${clusterLabel}=${template.cluster}`] };
  }

  /** Lists one machine for each volume, because a missing container can be created again. */
  async list(): Promise<readonly Machine[]> {
    const { Volumes: volumes } = await this.#docker.listVolumes({ filters: this.#filters }).catch(engineError);
    const machines = await Promise.all(
      volumes.map(({ Name, Labels }) => this.#machine(Name, Labels[founderLabel] === 'true')),
    );
    return machines.toSorted((a, b) => a.number - b.number);
  }

  async create(number: number, isFounder: boolean): Promise<string> {
    const { cluster, labels } = this.#template;
    const id = `${cluster}-node-${number}`;
    const own = { [clusterLabel]: cluster, [founderLabel]: String(isFounder) };
    const volume = await this.#docker.createVolume({ Name: id, Labels: { ...labels, ...own } }).catch(engineError);
    // The engine also reports success if a volume with this name already exists.
    const found: { readonly Labels: Readonly<Record<string, string>> | null } = await volume
      .inspect()
      .catch(engineError);
    if (found.Labels?.[clusterLabel] === cluster) return id;
    throw new Error(`there is a volume ${id} that does not belong to this cluster`);
  }

  async start(id: string): Promise<void> {
    const { Labels } = await this.#docker.getVolume(id).inspect().catch(engineError);
    const options = nodeContainer(this.#template, { id, founds: Labels?.[founderLabel] === 'true' });
    const found = await this.#find(id);
    if (found !== null && isCurrent(found.Config.Labels, options))
      return this.#startWithSecrets(this.#container(found));
    if (found !== null) await this.#delete(found);
    const created = await this.#docker.createContainer(options).catch(engineError);
    // Older engines accept only one network for a new container.
    for (const { name } of this.#template.networks.slice(1)) {
      const connection = { Container: id, EndpointConfig: endpoint };
      await this.#docker.getNetwork(name).connect(connection).catch(engineError);
    }
    await this.#startWithSecrets(created);
  }

  async whyEnded(id: string): Promise<string> {
    const found = await this.#find(id);
    if (found === null) return 'its container was deleted';
    const { Error: problem, ExitCode, OOMKilled } = found.State;
    if (problem !== '') return problem;
    if (OOMKilled) return 'it ran out of memory';
    // A signal ended the node, so its last log line does not explain the exit.
    if (ExitCode > exitCodes.restart) return `exit code ${ExitCode}`;
    const output = await this.#container(found).logs({ stdout: true, stderr: true, tail: 1 }).catch(engineError);
    // Each part of the output begins with a header of eight bytes.
    const said = lastMessage(output.subarray(8).toString('utf8'));
    return `exit code ${ExitCode}${said === '' ? '' : `: ${said}`}`;
  }

  async remove(id: string): Promise<void> {
    await this.#end(id, 'SIGTERM');
    await unlessGone(this.#docker.getVolume(id).remove());
  }

  /** Deletes the container too, so that `docker compose down` leaves only volumes. */
  async stop(id: string): Promise<void> {
    // After this signal, the node remains a member. The container's init does not pass on SIGABRT, which does the same.
    await this.#end(id, 'SIGUSR2');
  }

  async #startWithSecrets(container: Container): Promise<void> {
    await container.putArchive(secretsArchive(this.#template), { path: dataFolder }).catch(engineError);
    await container.start().catch(engineError);
  }

  async #machine(id: string, isFounder: boolean): Promise<Machine> {
    const found = await this.#find(id);
    const { apiScheme, isInside } = this.#template;
    const network = networkUrl(id, apiScheme);
    const published = publishedUrl(apiScheme, found?.NetworkSettings.Ports ?? {});
    const isRunning = found?.State.Running ?? false;
    const hasStarted = found !== null && found.State.Status !== 'created';
    return {
      id,
      isFounder,
      isRunning,
      number: Number(/\d+$/.exec(id)?.[0]),
      name: nodeName(id),
      apiUrl: isInside ? network : (published ?? network),
      publishedUrl: published,
      startedAt: hasStarted ? new Date(found.State.StartedAt).toISOString() : null,
      exitCode: hasStarted && !isRunning ? found.State.ExitCode : null,
    };
  }

  /** Resolves with null if this cluster has no such container. */
  async #find(id: string): Promise<ContainerInfo | null> {
    const found = await unlessGone(this.#docker.getContainer(id).inspect());
    return found?.Config.Labels[clusterLabel] === this.#template.cluster ? found : null;
  }

  #container({ Id }: ContainerInfo): Container {
    return this.#docker.getContainer(Id);
  }

  async #end(id: string, signal: NodeJS.Signals): Promise<void> {
    const found = await this.#find(id);
    if (found === null) return;
    const container = this.#container(found);
    const abortSignal = AbortSignal.timeout(graceMs);
    // Start waiting before the signal is sent, so that the exit is not missed. After the grace period, the container is
    // killed below.
    const ended = container.wait({ abortSignal }).catch(() => null);
    if ((await unlessGone(container.kill({ signal }), isNotRunning)) !== null) await ended;
    await this.#delete(found);
  }

  async #delete(container: ContainerInfo): Promise<void> {
    await unlessGone(this.#container(container).remove({ force: true }));
  }
}
