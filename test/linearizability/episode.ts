import { waitFor } from '../../scripts/lib/wait-for.ts';
import { Random } from '../simulation/world/random.ts';
import { runFaults } from './nemeses/campaign.ts';
import { Client } from './clients/client.ts';
import { Cluster, patienceMs } from './cluster/cluster.ts';
import type { FaultRecord, Operation } from './history/history.ts';
import { HistoryFiles } from './history/history-files.ts';
import { Lane } from './clients/lanes.ts';
import { leasedReads } from './cluster/leased-reads.ts';
import { nemeses } from './nemeses/all.ts';

const clientsPerLane = 3;
/** How many operations the clients must complete after each round of faults. They need a fraction of a second. */
const operationsToRecover = 50;

export interface EpisodeOptions {
  readonly directory: string;
  readonly transport: string;
  readonly leases: boolean;
  readonly broken: string | null;
  readonly seconds: number;
  readonly seed: number;
  /** The kinds of faults. */
  readonly faults: readonly string[];
}

export interface Summary {
  readonly faults: readonly FaultRecord[];
  /** For each round of faults, the time from its end until every node answered and the clients made progress. */
  readonly recoveriesMs: readonly number[];
  readonly elections: number;
  readonly snapshots: { readonly taken: number; readonly installed: number };
  /** The number of files that hold the history (history-files.ts). */
  readonly parts: number;
  readonly delayedSyncs: number;
  readonly leasedReads: number;
  /** Problems other than the history: a cluster that does not recover, a node that ends, members that differ. */
  readonly problems: readonly string[];
}

/** Five nodes, fifteen clients and the faults of one seed. */
export class Episode {
  readonly #history: HistoryFiles;
  readonly #options: EpisodeOptions;
  readonly #faults: FaultRecord[] = [];
  readonly #recoveriesMs: number[] = [];
  readonly #problems: string[] = [];
  #startNs = process.hrtime.bigint();
  #operations = 0;
  #healedNs = 0;
  /** Operations that began after the last healing and were answered. */
  #answeredSince = 0;

  constructor(options: EpisodeOptions) {
    this.#options = options;
    this.#history = new HistoryFiles(options.directory);
  }

  async run(): Promise<Summary> {
    const cluster = await Cluster.found(this.#options);
    this.#startNs = process.hrtime.bigint();
    const registers = ['r1', 'r2', 'r3'].map((name) => new Lane(name, 'register'));
    const lanes = [...registers, ...['s1', 's2'].map((name) => new Lane(name, 'set'))];
    const clients = lanes.flatMap((lane, at) => this.#clientsOf(cluster, lane, at * clientsPerLane));
    let isOver = false;
    const end = (): void => void (isOver = true);
    // A client ends early only because of an error, after which it is pointless to continue.
    const working = clients.map((client) => client.run(() => isOver).finally(end));
    const faults = this.#runFaults(cluster, () => isOver).finally(end);
    for (const result of await Promise.allSettled([faults, ...working])) {
      if (result.status === 'rejected') this.#note(result.reason);
    }
    if (this.#problems.length === 0) {
      await this.#look(cluster, lanes, clients).catch((error: unknown) => this.#note(error));
    }
    await Promise.all(cluster.nodes.map((node) => node.saveData()));
    return {
      faults: this.#faults,
      recoveriesMs: this.#recoveriesMs,
      elections: cluster.said('elected leader of term '),
      snapshots: {
        taken: cluster.said('snapshot of the state after entry'),
        installed: cluster.said('continuing from the snapshot'),
      },
      parts: this.#history.parts,
      delayedSyncs: cluster.delayedSyncs,
      leasedReads: leasedReads((message) => cluster.said(message)),
      problems: [...this.#problems, ...cluster.crashes],
    };
  }

  readonly #nowNs = (): number => Number(process.hrtime.bigint() - this.#startNs);

  #clientsOf({ nodes }: Cluster, lane: Lane, first: number): Client[] {
    return Array.from({ length: clientsPerLane }, (_, at) => {
      const number = first + at;
      return new Client({
        number,
        lane,
        nowNs: this.#nowNs,
        nodes: nodes.map(({ http }) => http),
        repeats: at % 2 === 1,
        random: new Random(this.#options.seed, `client ${number}`),
        record: (operation) => this.#record(operation),
      });
    });
  }

  #record(operation: Operation): void {
    this.#history.write(operation);
    this.#operations++;
    if (operation.end.outcome === 'ok' && operation.callNs > this.#healedNs) this.#answeredSince++;
  }

  #runFaults(cluster: Cluster, isOver: () => boolean): Promise<void> {
    const { seed, seconds, faults } = this.#options;
    const { nodes, network } = cluster;
    const context = { nodes, network, random: new Random(seed, 'nemesis'), leader: () => cluster.leader() };
    return runFaults(context, {
      nemeses: nemeses.filter(({ kind }) => faults.includes(kind)),
      seconds,
      isOver,
      nowNs: this.#nowNs,
      recovered: (healedNs) => this.#recovered(cluster, healedNs),
      onFault: (fault) => {
        this.#faults.push(fault);
        this.#say(`${fault.what} (${((fault.endNs - fault.startNs) / 1e9).toFixed(1)} s)`);
      },
    });
  }

  async #recovered(cluster: Cluster, healedNs: number): Promise<void> {
    [this.#healedNs, this.#answeredSince] = [healedNs, 0];
    await cluster.serves();
    const getOn = (): Promise<boolean> => Promise.resolve(this.#answeredSince >= operationsToRecover);
    await waitFor('the clients to get on', patienceMs, getOn);
    const tookMs = Math.round((this.#nowNs() - healedNs) / 1e6);
    this.#recoveriesMs.push(tookMs);
    this.#say(`healed; all nodes serve again after ${(tookMs / 1_000).toFixed(1)} s; ${this.#operations} operations`);
  }

  /** Reads each object once everything is quiet, as part of the history, and requires that all members are equal. */
  async #look(cluster: Cluster, lanes: readonly Lane[], clients: readonly Client[]): Promise<void> {
    for (const [at, lane] of lanes.entries()) {
      for (const key of lane.keys()) await clients[at * clientsPerLane]!.operate(key, { op: 'read' });
    }
    await cluster.requireEqualStates();
  }

  #note(error: unknown): void {
    this.#problems.push(error instanceof Error ? error.message : String(error));
  }

  #say(message: string): void {
    process.stderr.write(`${(this.#nowNs() / 1e9).toFixed(0).padStart(5)} s  ${message}\n`);
  }
}
