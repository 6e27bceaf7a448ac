/** The part of Docker's client that is used here. The types from DefinitelyTyped do not say that labels can be null. */
declare module 'dockerode' {
  type Labels = Readonly<Record<string, string>>;
  interface Filters {
    readonly filters: { readonly label: readonly string[] };
  }

  export interface ContainerInfo {
    readonly Id: string;
    readonly Name: string;
    readonly Image: string;
    readonly State: {
      readonly Status: string;
      readonly Running: boolean;
      readonly StartedAt: string;
      readonly ExitCode: number;
      readonly OOMKilled: boolean;
      readonly Error: string;
    };
    readonly Config: { readonly Hostname: string; readonly Labels: Labels };
    readonly HostConfig: { readonly ExtraHosts: readonly string[] | null };
    readonly Mounts: readonly {
      readonly Type: string;
      readonly Name?: string;
      readonly Source: string;
      readonly Destination: string;
      readonly RW: boolean;
    }[];
    readonly NetworkSettings: {
      readonly Networks: Readonly<Record<string, unknown>>;
      readonly Ports: Readonly<Record<string, readonly { readonly HostPort: string }[] | null>>;
    };
  }

  export interface Endpoint {
    readonly Aliases: readonly string[];
  }

  export interface Mount {
    readonly Type: string;
    readonly Source: string;
    readonly Target: string;
    readonly ReadOnly?: boolean;
  }

  export interface ContainerOptions {
    readonly name: string;
    readonly Hostname: string;
    readonly Image: string;
    readonly Cmd: readonly string[];
    readonly Env: readonly string[];
    readonly Labels: Labels;
    readonly ExposedPorts: Readonly<Record<string, object>>;
    readonly HostConfig: {
      readonly Init: boolean;
      readonly ReadonlyRootfs: boolean;
      readonly Tmpfs: Readonly<Record<string, string>>;
      readonly CapDrop: readonly string[];
      readonly SecurityOpt: readonly string[];
      readonly Mounts: readonly Mount[];
      readonly PortBindings: Readonly<
        Record<string, readonly { readonly HostIp: string; readonly HostPort: string }[]>
      >;
      readonly NetworkMode: string;
      readonly ExtraHosts?: readonly string[];
    };
    readonly NetworkingConfig: {
      readonly EndpointsConfig: Readonly<Record<string, Endpoint>>;
    };
  }

  export interface Container {
    inspect(): Promise<ContainerInfo>;
    start(): Promise<unknown>;
    /** Unpacks a tar archive into a folder, also while the container does not run. */
    putArchive(archive: Buffer, options: { readonly path: string }): Promise<unknown>;
    kill(options: { readonly signal: string }): Promise<unknown>;
    /** Resolves when the container has ended. */
    wait(options: { readonly abortSignal: AbortSignal }): Promise<unknown>;
    remove(options: { readonly force: boolean }): Promise<unknown>;
    logs(options: { readonly stdout: boolean; readonly stderr: boolean; readonly tail: number }): Promise<Buffer>;
  }

  export interface Volume {
    inspect(): Promise<{ readonly Name: string; readonly Labels: Labels | null }>;
    remove(): Promise<unknown>;
  }

  export interface Network {
    inspect(): Promise<{ readonly Id: string }>;
    connect(options: { readonly Container: string; readonly EndpointConfig: Endpoint }): Promise<unknown>;
  }

  /** Every method rejects with an error that has the engine's `statusCode`, or the `code` of the connection's failure. */
  export default class Docker {
    constructor(options: { readonly timeout: number });
    getContainer(idOrName: string): Container;
    createContainer(options: ContainerOptions): Promise<Container>;
    getImage(name: string): { inspect(): Promise<{ readonly Id: string }> };
    getNetwork(name: string): Network;
    getVolume(name: string): Volume;
    createVolume(options: { readonly Name: string; readonly Labels: Labels }): Promise<Volume>;
    listVolumes(
      options: Filters,
    ): Promise<{ readonly Volumes: readonly { readonly Name: string; readonly Labels: Labels }[] }>;
  }
}
