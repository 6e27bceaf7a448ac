import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { exitCodes } from '../../../node/src/lib/exit-codes.ts';
import type { Engine } from './engine.ts';

/** The parts of `docker container inspect` that the rehearsal uses. */
export interface Container {
  readonly id: string;
  /** Null if docker compose did not create it. */
  readonly service: string | null;
  readonly isRunning: boolean;
  readonly startedAtMs: number;
  readonly exitCode: number;
  /** The published ports on 127.0.0.1, by the port inside the container. */
  readonly ports: ReadonlyMap<string, number>;
}

interface Inspected {
  readonly Id: string;
  readonly State: { readonly Running: boolean; readonly StartedAt: string; readonly ExitCode: number };
  readonly Config: { readonly Labels: Readonly<Record<string, string>> };
  readonly NetworkSettings: {
    readonly Ports: Readonly<Record<string, readonly { readonly HostPort: string }[] | null>>;
  };
}

/** docker-compose.yml under a project name of its own, so that a user's running project is not touched. */
export class ComposeProject {
  /** The folder with docker-compose.yml, where commands run. */
  readonly directory: string;
  readonly #engine: Engine;
  readonly #command: readonly string[];
  readonly #environment: Readonly<Record<string, string>>;
  readonly #name: string;
  readonly #signal: AbortSignal;

  /** `command` is docker compose with its profiles, and `environment` holds the variables that its files use. */
  constructor(
    engine: Engine,
    options: {
      readonly command: readonly string[];
      readonly environment: Readonly<Record<string, string>>;
      readonly name: string;
      readonly directory: string;
      /** Interrupts every command except `down`. */
      readonly signal: AbortSignal;
    },
  ) {
    this.directory = options.directory;
    this.#engine = engine;
    this.#command = [...options.command, '--project-name', options.name];
    this.#environment = { ...options.environment, ...engine.environment };
    this.#name = options.name;
    this.#signal = options.signal;
  }

  /** Runs a command of docker compose and returns its standard output. Rejects with all of its output. */
  run(...args: readonly string[]): Promise<string> {
    return this.#run([...this.#command, ...args], this.#signal);
  }

  /**
   * Runs lines of the manual, in which `docker compose` means this project, and returns their standard output. Rejects
   * at the first command that fails, unless its exit code only says that the machine was busy.
   */
  shell(lines: string): Promise<string> {
    const prelude = `compose=("$@")
docker() { [ "$1" = compose ] && command "\${compose[@]}" "\${@:2}"; }
trap 'code=$?; case $code in ${exitCodes.generatorLimited} | ${exitCodes.nodesLost}) ;; *) exit $code ;; esac' ERR`;
    return this.#run(['bash', '-c', `${prelude}\n${lines}\nexit 0`, 'bash', ...this.#command], this.#signal);
  }

  /** Removes everything that belongs to the project, in all profiles. */
  async down(): Promise<void> {
    await this.#run([...this.#command, '--profile', '*', 'down', '--volumes']);
    const disks = await this.#list('volume', 'ls', '--quiet', '--filter', this.#ofApiServer);
    if (disks.length > 0) await this.#engine.docker('volume', 'rm', ...disks);
  }

  async #run(command: readonly string[], signal?: AbortSignal): Promise<string> {
    const [file, ...args] = command;
    const child = spawn(file!, args, {
      cwd: this.directory,
      env: { ...process.env, ...this.#environment },
      stdio: ['ignore', 'pipe', 'pipe'],
      signal,
    });
    const said = { stdout: '', stderr: '' };
    for (const name of ['stdout', 'stderr'] as const)
      child[name].setEncoding('utf8').on('data', (text: string) => (said[name] += text));
    const [code] = (await once(child, 'close')) as [number | null];
    if (code !== 0) {
      throw new Error(`${command.join(' ')} failed (${code ?? 'killed'}):\n${said.stdout}${said.stderr}`);
    }
    return said.stdout;
  }

  /** Returns all containers of these services, running or not. By default, of all services. */
  async containers(services: readonly string[] = []): Promise<readonly Container[]> {
    const all = await this.#inspect(`label=com.docker.compose.project=${this.#name}`);
    return services.length === 0 ? all : all.filter(({ service }) => services.includes(service ?? ''));
  }

  /** Returns the containers that `tutti api-server` has started for this project, running or not. */
  nodesOfApiServer(): Promise<readonly Container[]> {
    return this.#inspect(this.#ofApiServer);
  }

  get #ofApiServer(): string {
    return `label=tutti.cluster=${this.#name}`;
  }

  async #inspect(filter: string): Promise<readonly Container[]> {
    const ids = await this.#list('ps', '--all', '--quiet', '--filter', filter);
    if (ids.length === 0) return [];
    const inspected = JSON.parse(await this.#engine.docker('container', 'inspect', ...ids)) as readonly Inspected[];
    return inspected.map(containerOf);
  }

  async #list(...command: readonly string[]): Promise<readonly string[]> {
    return (await this.#engine.docker(...command)).split('\n').filter(Boolean);
  }
}

function containerOf({ Id, State, Config, NetworkSettings }: Inspected): Container {
  const ports = Object.entries(NetworkSettings.Ports).flatMap(([inside, published]) =>
    published?.[0] === undefined ? [] : [[inside, Number(published[0].HostPort)] as const],
  );
  return {
    id: Id,
    service: Config.Labels['com.docker.compose.service'] ?? null,
    isRunning: State.Running,
    startedAtMs: Date.parse(State.StartedAt),
    exitCode: State.ExitCode,
    ports: new Map(ports),
  };
}
