import type { ChildProcess } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { findProcess } from '../../node/src/api-server/hosts/process/host-process.ts';
import { readHosts, type StoredHost } from '../../node/src/api-server/hosts/process/stored-hosts.ts';
import type { Host } from '../../node/src/api-server/hosts/host-provider.ts';
import { type ApiServerConnection, connectApiServer } from '../../node/src/cli/cluster/connect-api-server.ts';
import { ClusterClient } from '../../node/src/cli/cluster/client.ts';
import { reachDesiredState } from '../../node/src/cli/cluster/reach-desired-state.ts';
import { systemClock } from '../../node/src/lib/clock.ts';
import { Processes } from './processes.ts';
import { waitFor } from './wait-for.ts';

/** Enough for a very busy machine. If the api-server ends, nobody waits for it. */
const patienceMs = 10 * 60_000;
/** A busy cluster may have no leader for many seconds. */
const askPatienceMs = 60_000;

/** A `tutti api-server` on this machine, which runs the nodes of a cluster. */
export class HealingCluster {
  readonly client: ApiServerConnection['client'];
  /** Further processes may join, such as a target. `stop` ends them too. */
  readonly processes: Processes;
  readonly #directory = mkdtempSync(join(tmpdir(), 'tutti-heal-'));
  readonly #address: string;
  readonly #apiServer: ApiServerConnection;

  constructor(address: string) {
    this.#address = address;
    this.processes = new Processes(this.#directory);
    this.#apiServer = connectApiServer({ apiServer: `http://${address}` });
    this.client = this.#apiServer.client;
  }

  /** Starts the api-server, which `ready` waits for. The settings are its own and those of its nodes. */
  launch(environment: Record<string, string> = {}, program = 'node/bin/tutti'): ChildProcess {
    const flags = ['--api-server-addr', this.#address, '--api-server-data-dir', this.#hostsDirectory];
    return this.processes.start('api-server', [program, 'api-server', ...flags, '--log-format', 'text'], {
      API_SERVER_BASE_URL: `http://${this.#address}`,
      ...environment,
    });
  }

  /** Resolves when the api-server answers. */
  async ready(): Promise<void> {
    const isUp = async (): Promise<boolean> => (await this.client.hosts()).length > 0;
    await waitFor('the api-server', patienceMs, isUp, this.processes.firstDead);
  }

  get #hostsDirectory(): string {
    return join(this.#directory, 'hosts');
  }

  /** Returns the hosts with their processes. */
  stored(): readonly StoredHost[] {
    return readHosts(join(this.#hostsDirectory, 'hosts.json')).hosts;
  }

  /** Waits until the cluster is as desired. Calls `say` whenever something else is missing. */
  healed(say: (missing: string) => void = () => undefined): Promise<readonly Host[]> {
    return reachDesiredState(this.#apiServer, { patienceMs, say });
  }

  /** Returns a client for the nodes that there are now, which repeats a request for up to `withinMs`. */
  async nodes(withinMs = askPatienceMs): Promise<ClusterClient> {
    const nodes = (await this.client.hosts()).map(({ apiUrl }) => apiUrl);
    return new ClusterClient({ nodes, token: null, patienceMs: withinMs });
  }

  /** The api-server stops its nodes. If it has failed itself, they are still running. */
  async stop(): Promise<void> {
    if (this.processes.pids().length > 0) await this.processes.kill('api-server', 'SIGTERM');
    for (const { process: host } of this.stored()) {
      const left = host === null ? null : findProcess(host, systemClock);
      left?.signal('SIGKILL');
      await left?.ended;
    }
    await this.processes.stopAll();
    rmSync(this.#directory, { recursive: true, force: true });
  }
}
