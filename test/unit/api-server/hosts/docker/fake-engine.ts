import type Docker from 'dockerode';
import type { Container, ContainerInfo, ContainerOptions, Volume } from 'dockerode';

type Labels = Readonly<Record<string, string>>;

const failure = (statusCode: number, message: string): Error =>
  Object.assign(new Error(`(HTTP code ${statusCode})`), { statusCode, json: { message } });

/** The part of a Docker engine that the api-server uses, in memory. */
export class FakeEngine {
  readonly containers = new Map<string, ContainerInfo>();
  readonly volumes = new Map<string, Labels | null>();
  readonly networks = new Map([['shop_tutti', 'network-1']]);
  readonly created: ContainerOptions[] = [];
  /** What was done to containers, such as "start shop-node-1". */
  readonly calls: string[] = [];
  /** The last archive that each container has got. */
  readonly archives = new Map<string, { readonly path: string; readonly archive: Buffer }>();
  lastWords = '';

  readonly client = {
    getContainer: (name: string) => this.#container(name),
    createContainer: (options: ContainerOptions) => this.#create(options),
    getImage: (name: string) => ({
      inspect: () => (name === 'tutti:2' ? Promise.resolve({ Id: 'sha256:2' }) : this.#missing(`image ${name}`)),
    }),
    getNetwork: (name: string) => ({
      inspect: () => this.#found(this.networks.get(name), `network ${name}`).then((Id) => ({ Id })),
      connect: ({ Container: id }: { readonly Container: string }) => this.#did(`connect ${id} to ${name}`),
    }),
    getVolume: (name: string) => this.#volume(name),
    createVolume: ({ Name, Labels }: { readonly Name: string; readonly Labels: Labels }) => {
      if (!this.volumes.has(Name)) this.volumes.set(Name, Labels);
      return Promise.resolve(this.#volume(Name));
    },
    listVolumes: ({ filters }: { readonly filters: { readonly label: readonly string[] } }) => {
      const [name, value] = filters.label[0]!.split('=') as [string, string];
      const all = [...this.volumes].map(([Name, Labels]) => ({ Name, Labels: Labels ?? {} }));
      return Promise.resolve({ Volumes: all.filter(({ Labels }) => Labels[name] === value) });
    },
  } as unknown as Docker;

  /** Adds a container that runs. */
  add(name: string, labels: Labels, more: Partial<ContainerInfo> = {}): void {
    this.containers.set(name, {
      Id: name,
      Name: `/${name}`,
      Image: 'sha256:1',
      HostConfig: { ExtraHosts: null },
      Mounts: [],
      State: { Status: 'running', Running: true, StartedAt: '2026-01-31T12:00:00.123456789Z', ...ended(0) },
      Config: { Hostname: name, Labels: labels },
      NetworkSettings: { Networks: { shop_tutti: {} }, Ports: { '8080/tcp': [{ HostPort: '8081' }] } },
      ...more,
    });
  }

  end(name: string, exitCode: number): void {
    const found = this.containers.get(name)!;
    const State = { ...found.State, ...ended(exitCode), Status: 'exited', Running: false };
    this.containers.set(name, { ...found, State });
  }

  #container(name: string): Container {
    const inspect = (): Promise<ContainerInfo> => this.#found(this.containers.get(name), `container ${name}`);
    return {
      inspect,
      start: () => {
        const { Config } = this.containers.get(name)!;
        this.add(name, Config.Labels);
        return this.#did(`start ${name}`);
      },
      putArchive: (archive, { path }) => Promise.resolve(this.archives.set(name, { path, archive })),
      kill: async ({ signal }) => {
        if (!(await inspect()).State.Running) throw failure(409, `container ${name} is not running`);
        this.end(name, 0);
        return this.#did(`${signal} ${name}`);
      },
      wait: () => Promise.resolve(),
      remove: () => {
        this.containers.delete(name);
        return this.#did(`delete ${name}`);
      },
      logs: () => Promise.resolve(Buffer.from(`\u0001\0\0\0\0\0\0\u0009${this.lastWords}\n`)),
    };
  }

  #create(options: ContainerOptions): Promise<Container> {
    if (this.containers.has(options.name)) {
      return Promise.reject(failure(409, `The container name "/${options.name}" is already in use`));
    }
    this.created.push(options);
    this.add(options.name, options.Labels);
    this.end(options.name, 0);
    return Promise.resolve(this.#container(options.name));
  }

  #volume(name: string): Volume {
    return {
      inspect: () => this.#found(this.volumes.get(name), `volume ${name}`).then((Labels) => ({ Name: name, Labels })),
      remove: () => {
        this.volumes.delete(name);
        return this.#did(`delete the volume ${name}`);
      },
    };
  }

  #did(call: string): Promise<Buffer> {
    this.calls.push(call);
    return Promise.resolve(Buffer.alloc(0));
  }

  #found<Value>(value: Value | undefined, what: string): Promise<Value> {
    return value === undefined ? this.#missing(what) : Promise.resolve(value);
  }

  #missing(what: string): Promise<never> {
    return Promise.reject(failure(404, `no such ${what}`));
  }
}

const ended = (ExitCode: number): Pick<ContainerInfo['State'], 'ExitCode' | 'OOMKilled' | 'Error'> => ({
  ExitCode,
  OOMKilled: false,
  Error: '',
});
