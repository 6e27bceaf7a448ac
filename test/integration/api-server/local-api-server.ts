import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Host } from '../../../node/src/api-server/hosts/host-provider.ts';
import type { Patience } from '../../../node/src/api-server/hosts/decide.ts';
import { type RunningApiServer, startApiServer } from '../../../node/src/api-server/start.ts';
import { silentLog } from '../../../node/src/lib/log.ts';
import { type Flags, readSettings } from '../../../node/src/settings/read.ts';
import { waitFor } from '../../../scripts/lib/wait-for.ts';
import { endWithUs } from '../../support/end-with-us.ts';
import { messageFrom } from '../../support/helper-process.ts';
import { freePorts } from '../../support/ports.ts';

const fakeNode = [process.execPath, fileURLToPath(new URL('fake-node.ts', import.meta.url))];
const waitMs = 60_000;

export interface Answer {
  readonly status: number;
  readonly body: unknown;
}

interface StartOptions {
  readonly flags?: Flags;
  readonly environment?: Readonly<Record<string, string>>;
  readonly patience?: Patience;
}

/** An api-server in the test's own process, whose nodes are processes that know no cluster. */
export class LocalApiServer {
  readonly directory = mkdtempSync(join(tmpdir(), 'tutti-hosts-'));
  readonly log: string[] = [];
  port: number;
  readonly #flags: Flags;
  #server: RunningApiServer | null = null;

  private constructor(port: number, firstClusterPort: number, firstApiPort: number) {
    this.port = port;
    this.#flags = {
      apiServerDataDirectory: this.directory,
      firstClusterPort: String(firstClusterPort),
      firstApiPort: String(firstApiPort),
    };
  }

  static async prepare(): Promise<LocalApiServer> {
    const [port, cluster, api] = await freePorts(3);
    return new LocalApiServer(port!, cluster!, api! + 100);
  }

  async start({ flags = {}, environment = {}, patience }: StartOptions = {}): Promise<void> {
    const say = (_fields: object, message: string): void => void this.log.push(message);
    this.#server = await startApiServer({
      settings: readSettings(environment, { ...this.#flags, ...this.#address(), ...flags }),
      environment: { PATH: process.env.PATH, ...environment },
      log: { ...silentLog, info: say, warn: say, error: say },
      command: fakeNode,
      ...(patience !== undefined && { patience }),
    });
  }

  /** Starts it in a process of its own, which `kill` ends without any warning. */
  async startProcess(): Promise<{ readonly kill: () => Promise<void> }> {
    const program = fileURLToPath(new URL('api-server-process.ts', import.meta.url));
    const child = endWithUs(
      fork(program, [JSON.stringify({ flags: { ...this.#flags, ...this.#address() }, command: fakeNode })]),
    );
    await messageFrom(child);
    return {
      kill: async () => {
        child.kill('SIGKILL');
        await once(child, 'exit');
      },
    };
  }

  /** Gives the next api-server another port. */
  async move(): Promise<void> {
    [this.port = 0] = await freePorts(1);
  }

  #address(): Flags {
    return { apiServerAddress: `127.0.0.1:${this.port}` };
  }

  async stop(): Promise<void> {
    const server = this.#server;
    this.#server = null;
    await server?.close();
  }

  async end(): Promise<void> {
    await this.stop();
    rmSync(this.directory, { recursive: true, force: true });
  }

  async call(method: string, path: string, body?: object, token?: string): Promise<Answer> {
    const response = await fetch(`http://127.0.0.1:${this.port}${path}`, {
      method,
      headers: {
        ...(body !== undefined && { 'content-type': 'application/json' }),
        ...(token !== undefined && { authorization: `Bearer ${token}` }),
      },
      ...(body !== undefined && { body: JSON.stringify(body) }),
    });
    return { status: response.status, body: await response.json() };
  }

  async names(): Promise<readonly string[]> {
    return (await this.call('GET', '/current_hosts')).body as readonly string[];
  }

  /** Resolves with the environments of the nodes once so many of them answer, and all hosts run. */
  running(count: number): Promise<readonly NodeJS.ProcessEnv[]> {
    return waitFor(`${count} hosts`, waitMs, async () => {
      const hosts = (await this.call('GET', '/hosts')).body as readonly Host[];
      if (hosts.length !== count || hosts.some(({ runningSince }) => runningSince === null))
        throw new Error(`${JSON.stringify(hosts)} ${this.log.join('\n')}`);
      return Promise.all(hosts.map(async ({ apiUrl }) => (await (await fetch(apiUrl)).json()) as NodeJS.ProcessEnv));
    });
  }

  /** How often each disk has been started, by the id of its node. */
  starts(): Readonly<Record<string, number>> {
    const disks = readdirSync(this.directory).filter((name) => name.startsWith('node-'));
    return Object.fromEntries(
      disks.map((id) => [
        id,
        readFileSync(join(this.directory, id, 'data', 'starts'), 'utf8')
          .trim()
          .split('\n').length,
      ]),
    );
  }
}
