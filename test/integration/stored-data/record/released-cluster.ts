import { cpSync, readdirSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { RunProgress } from '../../../../node/src/cluster/coordinator/run-service.ts';
import type { RunList } from '../../../../node/src/load/history/kept-run.ts';
import type { RunReport } from '../../../../node/src/load/result/schema/report.ts';
import { waitFor } from '../../../../scripts/lib/wait-for.ts';
import type { TestCluster } from '../../../e2e/support/cluster.ts';
import { isSince, type Moment, type Outcome, type Storage } from '../recording.ts';
import { type Program, runForResult } from './program.ts';
import type { Stores } from './stores.ts';

/** A node saves its unsent intervals a minute after the planned end of the run. */
const unsentTimeoutMs = 240_000;

/** Three nodes of one release, which are asked only through its own API and commands. */
export class ReleasedCluster {
  readonly ids: readonly string[];
  readonly #cluster: TestCluster;
  readonly #program: Program;
  readonly #stores: Stores;
  readonly #storage: Readonly<Record<string, Storage>>;

  constructor(cluster: TestCluster, program: Program, stores: Stores, storage: Readonly<Record<string, Storage>>) {
    this.ids = cluster.members.map(({ id }) => id);
    this.#cluster = cluster;
    this.#program = program;
    this.#stores = stores;
    this.#storage = storage;
  }

  get url(): string {
    return `http://${this.#cluster.member('a').api}`;
  }

  /** Starts all nodes, and waits until they are connected. Node a takes a snapshot every second. */
  async start(): Promise<void> {
    for (const id of this.ids) {
      const storage = this.#storage[id]!;
      const environment = {
        ...this.#stores.environment,
        CLUSTER_REGION: id === 'c' ? 'west' : 'east',
        // A busy machine must cause no election.
        CLUSTER_TIMINGS: 'custom',
        CLUSTER_HEARTBEAT_MS: '100',
        CLUSTER_ELECTION_TIMEOUT_MS: '2000',
        ...(id === 'a' && { CLUSTER_SNAPSHOT_INTERVAL_SECS: '1', CLUSTER_SNAPSHOT_THRESHOLD: '1' }),
        ...(storage !== 'wal' && { CLUSTER_STORAGE: storage }),
        ...this.#postgresOf(id),
        ...(isSince(this.#program.version, '0.5.0') && { PLAN_ALLOW_CODE: 'true' }),
      };
      this.#cluster.startNode(id, { 'config-source': '' }, environment, this.#program.path);
    }
    await this.#cluster.formed();
  }

  async kill(signal: NodeJS.Signals, ids = this.ids): Promise<void> {
    await Promise.all(ids.map((id) => this.#cluster.processes.kill(id, signal)));
  }

  /** Waits until a run of this plan is in this state, and returns its result. */
  result(planName: string, state: RunReport['run']['state']): Promise<RunReport> {
    return this.#until(`${planName} to be ${state}`, async () => {
      const result = await this.#get<RunReport>('a', '/result');
      if (result.run.planName !== planName || result.run.state !== state) throw new Error(JSON.stringify(result.run));
      return result;
    });
  }

  /**
   * Waits until a run has sent load for some seconds, and then until all nodes have counted its next intervals. For most
   * of a second from then on, all logs hold the same measurements.
   */
  async countedAnother(elapsedMs: number): Promise<void> {
    await this.#until('the run to send load', async () => {
      const progress = await this.#get<RunProgress>('a', '/run');
      return progress.state === 'running' && progress.elapsedMs >= elapsedMs;
    });
    const counted = async (): Promise<number> => (await this.#get<RunReport>('a', '/result')).totals.requests;
    const before = await counted();
    await this.#until('further intervals', async () => (await counted()) > before);
    await this.caughtUp();
  }

  /** Waits until all nodes have applied the same entries. */
  async caughtUp(): Promise<void> {
    await this.#until('all nodes to catch up', async () => {
      const all = await Promise.all(this.ids.map((id) => this.#cluster.health(id)));
      return new Set(all.map((health) => health.applied_index)).size === 1;
    });
  }

  async stopRun(): Promise<void> {
    const response = await fetch(`${this.url}/stop`, { method: 'POST' });
    if (!response.ok) throw new Error(`POST /stop: ${response.status} ${await response.text()}`);
  }

  async follower(): Promise<string> {
    const leader = await this.#cluster.leader();
    return this.ids.find((id) => id !== leader)!;
  }

  async savedUnsent(id: string): Promise<void> {
    const hasSaved = (): boolean => readdirSync(this.#directoryOf(id)).some((name) => name.startsWith('unsent-'));
    await waitFor(`${id} to save its unsent intervals`, unsentTimeoutMs, hasSaved, this.#cluster.processes.firstDead);
    // The file is complete once the node has logged its path.
    await this.#until('the file to be complete', () => JSON.stringify(this.#cluster.log(id)).includes('/unsent-'));
  }

  /** Waits until the history of each node lists this many runs. */
  async histories(count: number): Promise<Moment['runs']> {
    if (!isSince(this.#program.version, '0.3.0')) return null;
    return this.#byNode((id) =>
      this.#until(`${id} to list ${count} runs`, async () => {
        const list = await this.#get<RunList>(id, '/runs');
        return list.runs.length === count && list;
      }),
    );
  }

  /** Runs `tutti result --data-dir` for each node, or returns null if the release lacks that option. */
  async storedResults(): Promise<Readonly<Record<string, Outcome>> | null> {
    if (!isSince(this.#program.version, '0.6.0')) return null;
    return this.#byNode((id) =>
      runForResult(this.#program, ['result', '--data-dir', this.#directoryOf(id)], {
        environment: this.#postgresOf(id),
      }),
    );
  }

  /** Copies the data directories of the nodes, which must have ended. */
  copyTo(folder: string): void {
    // The lock of a killed node names this machine, and the socket beside it cannot be copied.
    const filter = (path: string): boolean => basename(path) !== 'lock' && !statSync(path).isSocket();
    for (const id of this.ids) cpSync(this.#directoryOf(id), join(folder, id), { recursive: true, filter });
  }

  #directoryOf(id: string): string {
    return join(this.#cluster.directory, id);
  }

  #postgresOf(id: string): Readonly<Record<string, string>> {
    return this.#storage[id] === 'postgres' ? { CLUSTER_POSTGRES_URL: this.#stores.postgresUrl! } : {};
  }

  async #byNode<Value>(ask: (id: string) => Promise<Value>): Promise<Readonly<Record<string, Value>>> {
    return Object.fromEntries(await Promise.all(this.ids.map(async (id) => [id, await ask(id)] as const)));
  }

  #until<Value>(what: string, ask: () => Value | false | Promise<Value | false>): Promise<Value> {
    return this.#cluster.until(what, ask);
  }

  async #get<Value>(id: string, path: string): Promise<Value> {
    const response = await fetch(`http://${this.#cluster.member(id).api}${path}`);
    if (!response.ok) throw new Error(`GET ${path}: ${response.status} ${await response.text()}`);
    return (await response.json()) as Value;
  }
}
