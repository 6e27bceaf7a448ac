import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ClusterHealth } from '../../../node/src/server/api/health.ts';
import { silentLog } from '../../../node/src/lib/log.ts';
import { startNode } from '../../../node/src/server/start.ts';
import { checkNodeSettings, type Flags, readSettings } from '../../../node/src/settings/read.ts';
import { waitFor } from '../../../scripts/lib/wait-for.ts';
import { freePorts } from '../../support/ports.ts';

const waitMs = 40_000;

interface Place {
  readonly raft: string;
  readonly api: string;
}

/**
 * Runs whole nodes on loopback in the test's own process, for tests of what nodes report about each other. A process of
 * its own would cost each node more than a second of processor time. Tests that need a process to end are in test/e2e.
 */
export class LocalNodes {
  readonly directory = mkdtempSync(join(tmpdir(), 'tutti-local-'));
  readonly places: Readonly<Record<string, Place>>;
  readonly #stops = new Map<string, () => Promise<void>>();
  readonly #lines = new Map<string, string[]>();
  /** An error that would have ended the process. After it, nothing that the node reports proves anything. */
  #fatal: string | null = null;

  private constructor(places: Readonly<Record<string, Place>>) {
    this.places = places;
  }

  /**
   * Reserves addresses for a, b, c and so on, and starts nothing. `hosts` are the hosts of the Raft ports, 127.0.0.1 by
   * default.
   */
  static async prepare(size: number, hosts: readonly string[] = []): Promise<LocalNodes> {
    const ports = await freePorts(2 * size);
    const places = Array.from({ length: size }, (_, at) => [
      String.fromCharCode('a'.charCodeAt(0) + at),
      { raft: `${hosts[at] ?? '127.0.0.1'}:${ports[2 * at]}`, api: `127.0.0.1:${ports[2 * at + 1]}` },
    ]);
    return new LocalNodes(Object.fromEntries(places) as Readonly<Record<string, Place>>);
  }

  get ids(): readonly string[] {
    return Object.keys(this.places);
  }

  /**
   * Starts a node at its address, with the list of all nodes, unless `flags` replace those settings. An empty flag is
   * left out.
   */
  async start(at: string, flags: Flags = {}): Promise<void> {
    const { raft, api } = this.places[at]!;
    const given: Flags = {
      nodeId: at,
      nodes: this.ids.map((id) => `${id}=${this.raft(id)}`).join(),
      bindAddress: raft,
      healthAddress: api,
      dataDirectory: join(this.directory, at),
      configSource: 'api',
      generators: '1',
      ...flags,
    };
    const settings = readSettings(
      {},
      Object.fromEntries(Object.entries(given).filter(([, value]) => value !== '')) as Flags,
    );
    checkNodeSettings(settings, {});
    const stopping = new AbortController();
    const say = (_fields: object, message: string): void => void this.log(at).push(message);
    const starting = startNode(settings, {
      log: { ...silentLog, info: say, warn: say, error: say },
      identify: () => undefined,
      stopped: stopping.signal,
      isRestarting: () => false,
      onFatal: (error) => (this.#fatal ??= `${at} cannot go on: ${String(error)}`),
    });
    this.#stops.set(at, async () => {
      this.#stops.delete(at);
      stopping.abort();
      await (await starting).close();
    });
    await starting.catch((error: unknown) => {
      this.#stops.delete(at);
      throw error;
    });
  }

  raft(at: string): string {
    return this.places[at]!.raft;
  }

  async stop(at: string): Promise<void> {
    await this.#stops.get(at)!();
  }

  async restart(at: string, flags: Flags = {}): Promise<void> {
    await this.stop(at);
    await this.start(at, flags);
  }

  /** Returns the log of this node over all its starts. */
  log(at: string): string[] {
    const known = this.#lines.get(at) ?? [];
    this.#lines.set(at, known);
    return known;
  }

  async health(at: string): Promise<ClusterHealth> {
    return (await (await fetch(`http://${this.places[at]!.api}/health/cluster`)).json()) as ClusterHealth;
  }

  /** Resolves with the health of the node once it fulfils the condition. */
  reports(at: string, what: string, holds: (health: ClusterHealth) => boolean): Promise<ClusterHealth> {
    const ask = async (): Promise<ClusterHealth> => {
      const health = await this.health(at);
      if (!holds(health)) throw new Error(JSON.stringify(health));
      return health;
    };
    return waitFor(`${at} to report ${what}`, waitMs, ask, () => this.#fatal);
  }

  /** Rejects, after all nodes have stopped, if a node failed or did not stop properly. */
  async stopAll(): Promise<void> {
    const ends = await Promise.allSettled([...this.#stops.values()].map((stop) => stop()));
    rmSync(this.directory, { recursive: true, force: true });
    if (this.#fatal !== null) throw new Error(this.#fatal);
    for (const end of ends) if (end.status === 'rejected') throw end.reason;
  }
}
