import { existsSync, mkdirSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { createServer } from 'node:net';
import type { Environment } from '../../../settings/fields.ts';
import type { Host, HostProvider } from '../host-provider.ts';
import { allRecoveredMs, decide, type HostHealth } from '../decide.ts';
import { type End, Supervisor, type SupervisorOptions } from '../supervisor.ts';
import { findProcess, type HostProcess, startProcess } from './host-process.ts';
import { hostName, nodeEnvironment, type NodePlace } from './node-environment.ts';
import { readHosts, type StoredHost, type StoredHosts, writeHosts } from './stored-hosts.ts';

export interface ProcessProviderOptions extends SupervisorOptions, Pick<NodePlace, 'baseUrl' | 'secretFile'> {
  /** Contains the list of hosts, and a folder for each of them. */
  readonly directory: string;
  /** The command that runs a node with the settings in its environment. */
  readonly command: readonly string[];
  readonly environment: Environment;
  /** The scheme of the nodes' API. */
  readonly apiScheme: 'http' | 'https';
  readonly firstPorts: Ports;
}

/** On one machine, more nodes would only slow each other down. */
const mostHosts = 64;
/** The time that a node gets to hand over its load and its leadership before it is killed. */
const graceMs = 30_000;

/**
 * Runs each node as a process on this machine, with a folder as its disk. Unlike the machine provider, it has no
 * platform to ask: it keeps its hosts, their states and their count in a file, and notices at once when a node exits.
 */
export class ProcessProvider implements HostProvider {
  readonly most = mostHosts;
  readonly #options: ProcessProviderOptions;
  readonly #file: string;
  #stored: StoredHosts;
  readonly #supervisor: Supervisor;
  readonly #processes = new Map<string, HostProcess>();
  readonly #removals = new Set<Promise<void>>();

  /** Starts nothing yet. Throws DATA_DIR_UNUSABLE if the list of hosts cannot be read. */
  constructor(options: ProcessProviderOptions) {
    this.#options = options;
    this.#supervisor = new Supervisor(options, () => this.#turn());
    this.#file = join(options.directory, 'hosts.json');
    this.#stored = readHosts(this.#file);
  }

  async start(count: number): Promise<void> {
    const { baseUrl, clock, log } = this.#options;
    if (this.#stored.hosts.length === 0) return this.ensure(count);
    for (const host of this.#stored.hosts) {
      const process = host.process === null ? null : findProcess(host.process, clock);
      if (process === null) continue;
      log.info({ processId: process.id.pid }, `${host.id} is still running`);
      this.#follow(host.id, process, this.#supervisor.startedMs(host.startedAt));
      if (host.process?.baseUrl === baseUrl) continue;
      log.warn({}, `restarting ${host.id}, because the address of the api-server has changed`);
      process.signal('SIGABRT');
    }
    for (const host of this.#stored.hosts) if (host.state === 'removed') this.#delete(host);
    this.#supervisor.takeTurn();
  }

  hosts(): Promise<readonly Host[]> {
    return Promise.resolve(
      this.#active().map((host) => {
        const { isRunning, problem } = this.#supervisor.attemptOf(host.id);
        const runningSince = isRunning ? host.startedAt : null;
        return { name: hostName(host), apiUrl: this.#apiUrl(host), runningSince, problem };
      }),
    );
  }

  // This function is async so that a disk error becomes a rejection.
  // oxlint-disable-next-line typescript/require-await
  async ensure(count: number): Promise<void> {
    if (count !== this.#stored.count) this.#store({ ...this.#stored, count });
    this.#supervisor.takeTurn();
  }

  // oxlint-disable-next-line typescript/require-await
  async remove(name: string): Promise<void> {
    const host = this.#stored.hosts.find((one) => hostName(one) === name && one.state !== 'removed');
    if (host === undefined) return;
    this.#options.log.info({ host: host.id }, `the cluster has removed ${host.id}; deleting its disk`);
    this.#delete(this.#change(host.id, { state: 'removed' }));
  }

  /**
   * Shuts the nodes down gracefully. They get the signal for a restart and therefore remain members, so the next start
   * brings back the same cluster.
   */
  async close(): Promise<void> {
    await this.#supervisor.close();
    const running = [...this.#processes.values()];
    await Promise.all([...running.map((process) => this.#end(process, 'SIGABRT')), ...this.#removals]);
  }

  async #turn(): Promise<number> {
    const { clock, patience } = this.#options;
    const decision = decide(this.#health(), this.#stored.count, clock.nowMs(), patience);
    for (const id of decision.replace) {
      this.#change(id, { state: 'replaced' });
      this.#supervisor.logReplacement(id, this.#directoryOf(id));
    }
    const created: string[] = [];
    while (created.length < decision.create) created.push((await this.#create()).id);
    for (const id of [...decision.start, ...created]) await this.#launch(id);
    return Math.min(decision.againMs, this.#deleteReplaced());
  }

  /** Deletes the disks of replaced hosts once all others have been running for a while. Returns when to try again. */
  #deleteReplaced(): number {
    const { clock, patience } = this.#options;
    const replaced = this.#stored.hosts.filter(({ state }) => state === 'replaced');
    if (replaced.length === 0) return Infinity;
    const dueMs = allRecoveredMs(this.#health(), patience);
    if (dueMs > clock.nowMs()) return dueMs;
    for (const { id } of replaced) this.#delete(this.#change(id, { state: 'removed' }));
    return Infinity;
  }

  #active(): readonly StoredHost[] {
    return this.#stored.hosts.filter(({ state }) => state === 'active');
  }

  #health(): readonly HostHealth[] {
    return this.#active().map(({ id }) => this.#supervisor.attemptOf(id));
  }

  #isWanted(id: string): boolean {
    return !this.#supervisor.closed.aborted && this.#active().some((host) => host.id === id);
  }

  async #create(): Promise<StoredHost> {
    const { firstPorts } = this.#options;
    const used = new Set(this.#stored.hosts.flatMap(({ clusterPort, apiPort }) => [clusterPort, apiPort]));
    for (let number = this.#stored.next; ; number += 1) {
      const ports = portsOf(number, firstPorts);
      const both = Object.values(ports) as readonly number[];
      if (both.some((port) => used.has(port)) || !(await Promise.all(both.map(isFree))).every(Boolean)) continue;
      const [id, isFounder] = [`node-${number}`, this.#stored.hosts.length === 0];
      const host: StoredHost = { id, ...ports, state: 'active', process: null, startedAt: null, isFounder };
      // Create the folder first, because a stored host without a folder counts as having lost its disk.
      mkdirSync(this.#directoryOf(id), { recursive: true, mode: 0o700 });
      this.#store({ ...this.#stored, next: number + 1, hosts: [...this.#stored.hosts, host] });
      return host;
    }
  }

  /** Starts the process of a host. If that fails, the process is treated as if it had exited. */
  async #launch(id: string): Promise<void> {
    const { command, environment, secretFile, baseUrl, clock, unixMs, log } = this.#options;
    // The cluster may have removed it while others were starting.
    if (!this.#isWanted(id)) return;
    const host = this.#stored.hosts.find((one) => one.id === id)!;
    const directory = this.#directoryOf(id);
    const founds = host.isFounder && this.#mayFound(id);
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    const startedMs = clock.nowMs();
    const program = {
      command,
      environment: nodeEnvironment(environment, host, { baseUrl, directory, founds, secretFile }),
      logFile: join(directory, 'log'),
    };
    const process = await startProcess(program).catch((error: unknown) => {
      this.#failed(id, startedMs, { exitCode: null, why: `it cannot be started: ${String(error)}` });
      return null;
    });
    if (process === null) return;
    this.#follow(id, process, startedMs);
    this.#change(id, { process: { ...process.id, baseUrl }, startedAt: new Date(unixMs()).toISOString() });
    log.info({ processId: process.id.pid }, `started ${id}: ${this.#apiUrl(host)}`);
  }

  /** A founder that has lost its disk would found a second cluster, so it joins the others if there are any. */
  #mayFound(id: string): boolean {
    const others = this.#stored.hosts.filter((one) => one.id !== id);
    return existsSync(this.#directoryOf(id)) || !others.some((one) => existsSync(this.#directoryOf(one.id)));
  }

  #follow(id: string, process: HostProcess, startedMs: number): void {
    this.#processes.set(id, process);
    this.#supervisor.running(id, startedMs);
    void process.ended.then((end) => this.#failed(id, startedMs, end));
  }

  #failed(id: string, startedMs: number, end: End): void {
    this.#processes.delete(id);
    this.#supervisor.ended(id, startedMs, end, this.#isWanted(id));
    if (this.#isWanted(id)) this.#supervisor.takeTurn();
  }

  /** Ends the process of a host, then deletes its disk and forgets it. */
  #delete({ id }: StoredHost): void {
    const removal = (async () => {
      // Wait for the current turn, which may be starting this host.
      await this.#supervisor.turns;
      const process = this.#processes.get(id);
      if (process !== undefined) await this.#end(process, 'SIGTERM');
      await rm(this.#directoryOf(id), { recursive: true, force: true });
      this.#supervisor.attempts.delete(id);
      this.#store({ ...this.#stored, hosts: this.#stored.hosts.filter((one) => one.id !== id) });
    })()
      .catch((error: unknown) => {
        const message = `cannot delete ${this.#directoryOf(id)}; will retry at the next start: ${String(error)}`;
        this.#options.log.error({ host: id }, message);
      })
      .finally(() => this.#removals.delete(removal));
    this.#removals.add(removal);
  }

  async #end(process: HostProcess, signal: NodeJS.Signals): Promise<void> {
    const { clock } = this.#options;
    process.signal(signal);
    const cancel = clock.at(clock.nowMs() + graceMs, () => process.signal('SIGKILL'));
    await process.ended;
    cancel();
  }

  #change(id: string, change: Partial<StoredHost>): StoredHost {
    const hosts = this.#stored.hosts.map((host) => (host.id === id ? { ...host, ...change } : host));
    this.#store({ ...this.#stored, hosts });
    return hosts.find((host) => host.id === id)!;
  }

  #store(stored: StoredHosts): void {
    writeHosts(this.#file, stored);
    this.#stored = stored;
  }

  #apiUrl({ apiPort }: StoredHost): string {
    return `${this.#options.apiScheme}://127.0.0.1:${apiPort}`;
  }

  #directoryOf(id: string): string {
    return join(this.#options.directory, id);
  }
}

/** How many consecutive ports are used for each purpose (cluster or API) before the numbers wrap around. */
const rangeSize = 900;

interface Ports {
  readonly clusterPort: number;
  readonly apiPort: number;
}

/** Returns the ports of the host with this number, counted from 1. */
const portsOf = (number: number, first: Ports): Ports => ({
  clusterPort: first.clusterPort + ((number - 1) % rangeSize),
  apiPort: first.apiPort + ((number - 1) % rangeSize),
});

/** Resolves with true if this port of 127.0.0.1 is free. */
function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', () => resolve(false));
    server.listen({ host: '127.0.0.1', port }, () => server.close(() => resolve(true)));
  });
}
