import { setTimeout as delay } from 'node:timers/promises';
import type { ClusterHealth } from '../../../node/src/server/api/health.ts';
import type { RunProgress } from '../../../node/src/cluster/coordinator/run-service.ts';
import { waitFor } from '../../../scripts/lib/wait-for.ts';
import { earliestEndMs, leaderAmong } from '../../support/rehearsed-run.ts';
import type { Machines } from './machines.ts';
import { run } from './run-command.ts';
import type { SimulatedCloud } from './simulated-cloud.ts';

interface Node {
  readonly machine: string;
  readonly health: ClusterHealth;
}

/**
 * Uses the API of the nodes, which listens only on the loopback of their machines, from within their network
 * namespaces.
 */
export class ClusterClient {
  readonly #world: SimulatedCloud;
  readonly #machines: Machines;
  readonly #signal: AbortSignal;

  constructor(world: SimulatedCloud, signal: AbortSignal) {
    this.#world = world;
    this.#machines = world.machines;
    this.#signal = signal;
  }

  /**
   * Waits until this many nodes agree that they form the cluster and all of them are voters, and returns the leader.
   */
  formed(count: number, timeoutMs: number): Promise<Node> {
    return this.#waitFor(`${count} nodes to form a cluster`, timeoutMs, async () => {
      const nodes = await this.all();
      const leaders = new Set(nodes.map(({ health }) => health.leader_id));
      const agree = nodes.every(({ health }) => health.cluster_formed && health.peers === count);
      const leader = leaderAmong(nodes);
      const vote = leader?.health.members.every(({ role }) => role === 'voter') === true;
      if (nodes.length === count && agree && leaders.size === 1 && leader !== undefined && vote) return leader;
      throw new Error(JSON.stringify(nodes.map(({ health }) => health)));
    });
  }

  leader(timeoutMs: number): Promise<Node> {
    return this.#waitFor('a leader', timeoutMs, async () => leaderAmong(await this.all()) ?? false);
  }

  newLeader(than: string, timeoutMs: number): Promise<string> {
    return this.#waitFor(`a leader that is not ${than}`, timeoutMs, async () => {
      const leader = leaderAmong(await this.all())?.health.node_id;
      return leader !== undefined && leader !== than && leader;
    });
  }

  /**
   * Waits until the run of a plan has sent load for this long. Resolves with the earliest `performance.now()` at which
   * it can end, or with the reason if it has already ended.
   */
  running(
    plan: string,
    elapsedMs: number,
    timeoutMs: number,
  ): Promise<{ readonly endMs: number } | { readonly over: string }> {
    return this.#waitFor(`the run of ${plan} to start`, timeoutMs, async () => {
      const askedAtMs = performance.now();
      const progress = await this.ask<RunProgress>('/run');
      const { planName, state, reason } = progress;
      if (planName !== plan) return false;
      if (state === 'aborted' || state === 'finished') return { over: `${state}: ${reason ?? ''}` };
      return state === 'running' && progress.elapsedMs >= elapsedMs && { endMs: earliestEndMs(progress, askedAtMs) };
    });
  }

  /** Returns the health of all nodes that answer. */
  async all(): Promise<readonly Node[]> {
    const asked = this.#machines.names.map(async (machine) => ({
      machine,
      health: await this.askOne<ClusterHealth>(machine, '/health/cluster'),
    }));
    return (await Promise.allSettled(asked)).flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value] : []));
  }

  /** Returns the first answer of any node. */
  ask<Body>(path: string): Promise<Body> {
    return Promise.any(this.#machines.names.map((machine) => this.askOne<Body>(machine, path)));
  }

  /** Returns the answer of the node on this machine. */
  async askOne<Body>(machine: string, path: string): Promise<Body> {
    const there = this.#machines.get(machine);
    if (!there.isOn) throw new Error(`${machine} is off`);
    const curl = ['curl', '--fail', '--silent', '--show-error', '--max-time', '3', `http://127.0.0.1:8080${path}`];
    const token = this.#world.apiToken;
    if (token !== null) curl.push('--oauth2-bearer', token);
    return JSON.parse(await run('nsenter', [`--net=/proc/${there.pid}/ns/net`, '--', ...curl])) as Body;
  }

  #waitFor<Value>(what: string, timeoutMs: number, ask: () => Promise<Value | false>): Promise<Value> {
    // Each question starts curl several times, which takes processor time from the nodes.
    const askLater = (): Promise<Value | false> => delay(500).then(ask);
    return waitFor(what, timeoutMs, askLater, () =>
      this.#signal.aborted ? 'was interrupted' : this.#machines.firstEnded(),
    );
  }
}
