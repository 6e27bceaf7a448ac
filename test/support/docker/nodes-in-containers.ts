import { strict as assert } from 'node:assert';
import { setTimeout as delay } from 'node:timers/promises';
import { waitFor } from '../../../scripts/lib/wait-for.ts';
import type { ClusterHealth } from '../../../node/src/server/api/health.ts';
import type { RunProgress } from '../../../node/src/cluster/coordinator/run-service.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { earliestEndMs, leaderAmong, type Loss } from '../rehearsed-run.ts';
import type { Container } from './compose-project.ts';
import type { Engine } from './engine.ts';

const askTimeoutMs = 3_000;
/** A busy cluster may be between two leaders, or too slow to answer, at any moment. */
const leaderTimeoutMs = 120_000;

interface Node {
  readonly container: Container;
  readonly health: ClusterHealth;
}

/** The nodes of a project. This machine reaches them by their published ports, which may change with every start. */
export class NodesInContainers {
  readonly #engine: Engine;
  readonly #containers: () => Promise<readonly Container[]>;
  readonly #signal: AbortSignal;

  /** `signal` ends every wait. */
  constructor(engine: Engine, containers: () => Promise<readonly Container[]>, signal: AbortSignal) {
    this.#engine = engine;
    this.#containers = containers;
    this.#signal = signal;
  }

  containers(): Promise<readonly Container[]> {
    return this.#containers();
  }

  /** Waits until exactly `count` containers run and all of them report the same cluster. Returns the leader's id. */
  formed(count: number, timeoutMs: number): Promise<string> {
    let running: readonly Container[] = [];
    return this.#waitFor(`${count} nodes to form a cluster`, timeoutMs, async () => {
      // The docker command takes processor time from the nodes that start, so it runs only until all containers are
      // there.
      if (running.length !== count) running = (await this.containers()).filter(({ isRunning }) => isRunning);
      const nodes = await healthOf(running);
      if (nodes.length < running.length) running = [];
      const leaders = new Set(nodes.map(({ health }) => health.leader_id));
      const agree = nodes.every(({ health }) => health.cluster_formed && health.peers === count);
      if (nodes.length === count && agree && leaders.size === 1) return [...leaders][0]!;
      throw new Error(JSON.stringify(nodes.map(({ health }) => health)));
    });
  }

  /** Waits for another leader than this one, and returns its id. */
  async ledByAnother(than: string, timeoutMs: number): Promise<string> {
    return this.#waitFor(`a leader that is not ${than}`, timeoutMs, async () => {
      const leader = leaderAmong(await this.#nodes())?.health.node_id;
      return leader !== undefined && leader !== than && leader;
    });
  }

  /** Kills the leader's container, as a power cut would. */
  async killLeader(): Promise<{ readonly id: string; readonly container: Container }> {
    const { id, container } = await this.#leader();
    await this.#engine.docker('kill', '--signal', 'KILL', container.id);
    return { id, container };
  }

  /** Kills the containers of the leader and of one other node. */
  async killTwo(): Promise<readonly string[]> {
    const nodes = await this.#waitFor('a leader and another node', leaderTimeoutMs, async () => {
      const all = await this.#nodes();
      const leader = leaderAmong(all);
      const other = all.find((node) => node !== leader);
      return leader !== undefined && other !== undefined && [leader, other];
    });
    await this.#engine.docker('kill', ...nodes.map(({ container }) => container.id));
    return nodes.map(({ health }) => health.node_id);
  }

  /** Stops the leader's container with `docker stop`, and checks that it ended in order within its grace period. */
  async stopLeader(): Promise<{
    readonly id: string;
    readonly container: Container;
    readonly tookMs: number;
    readonly losses: readonly Loss[];
  }> {
    const { id, container } = await this.#leader();
    const startedMs = performance.now();
    await this.#engine.docker('stop', container.id);
    const tookMs = Math.round(performance.now() - startedMs);
    const stopped = (await this.containers()).find((one) => one.id === container.id);
    const log = await this.#engine.logUntilStopped(container.id);
    assert.equal(stopped?.exitCode, 0, `${id} did not end in order:\n${log}`);
    return { id, container, tookMs, losses: announcedLosses(id, log) };
  }

  /** Runs `restart`, which has to stop every container, and returns the losses of which the nodes have warned. */
  async lossesDuring(restart: () => Promise<unknown>): Promise<readonly Loss[]> {
    const nodes = await this.#waitFor('all nodes to answer', leaderTimeoutMs, async () => {
      const containers = await this.containers();
      const answering = await healthOf(containers);
      return answering.length === containers.length && answering;
    });
    // The log disappears with its container, so reading has to start before the restart. A log that is
    // already gone excuses no loss.
    const losses = nodes.map(async ({ container, health }) =>
      announcedLosses(health.node_id, await this.#engine.logUntilStopped(container.id).catch(() => '')),
    );
    const [ofNodes] = await Promise.all([Promise.all(losses), restart()]);
    return ofNodes.flat();
  }

  async start({ id }: Container): Promise<void> {
    await this.#engine.docker('start', id);
  }

  /** Waits until the run has sent load for this long. Returns the earliest `performance.now()` at which it can end. */
  async running(elapsedMs: number, timeoutMs: number): Promise<number> {
    const { run, endMs } = await this.#waitFor('the run to send load', timeoutMs, async () => {
      const askedAtMs = performance.now();
      const seen = await this.#ask<RunProgress>('/run');
      const isDue = seen.state === 'aborted' || seen.elapsedMs >= elapsedMs;
      return isDue && { run: seen, endMs: earliestEndMs(seen, askedAtMs) };
    });
    assert.notEqual(run.state, 'aborted', run.reason ?? '');
    return endMs;
  }

  /** Waits for the final report. One node may have it before another, so the report itself has to say so. */
  finished(timeoutMs: number): Promise<RunReport> {
    return this.#waitFor('the run to end', timeoutMs, async () => {
      const report = await this.#ask<RunReport>('/result');
      return ['finished', 'aborted'].includes(report.run.state) && report;
    });
  }

  /** Checks from inside that each container has only the rights that the image and docker-compose.yml intend. */
  async areLockedUp(): Promise<void> {
    for (const { id } of await this.containers()) {
      assert.equal((await this.#engine.docker('exec', id, 'id', '-u')).trim(), '1000');
      await assert.rejects(this.#engine.docker('exec', id, 'touch', '/app/x'), /Read-only file system/);
      assert.match(await this.#engine.docker('exec', id, 'cat', '/proc/1/comm'), /init|tini/);
    }
  }

  #waitFor<Value>(what: string, timeoutMs: number, ask: () => Promise<Value | false>): Promise<Value> {
    // Each question starts the docker command several times, which takes processor time from the nodes.
    const askLater = (): Promise<Value | false> => delay(500).then(ask);
    return waitFor(what, timeoutMs, askLater, () => (this.#signal.aborted ? 'was interrupted' : null));
  }

  #leader(): Promise<{ readonly id: string; readonly container: Container }> {
    return this.#waitFor('a leader', leaderTimeoutMs, async () => {
      const leader = leaderAmong(await this.#nodes());
      return leader !== undefined && { id: leader.health.node_id, container: leader.container };
    });
  }

  async #nodes(): Promise<readonly Node[]> {
    return healthOf(await this.containers());
  }

  async #ask<Body>(path: string): Promise<Body> {
    const running = (await this.containers()).filter(({ isRunning }) => isRunning);
    return Promise.any(running.map((container) => ask<Body>(container, path)));
  }
}

/** A node that is stopped waits only so long for the cluster to count its last measurements, and then warns. */
function announcedLosses(node: string, log: string): readonly Loss[] {
  return log.includes('shutting down before the cluster has counted') ? [{ node, isCertain: false }] : [];
}

/** Leaves out nodes that do not answer. */
async function healthOf(containers: readonly Container[]): Promise<readonly Node[]> {
  const asked = containers.map(async (container) => ({
    container,
    health: await ask<ClusterHealth>(container, '/health/cluster'),
  }));
  return (await Promise.allSettled(asked)).flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value] : []));
}

async function ask<Body>({ ports }: Container, path: string): Promise<Body> {
  const port = ports.get('8080/tcp');
  if (port === undefined) throw new Error('the container does not run');
  const response = await fetch(`http://127.0.0.1:${port}${path}`, { signal: AbortSignal.timeout(askTimeoutMs) });
  if (!response.ok) throw new Error(`${path}: ${response.status} ${await response.text()}`);
  return (await response.json()) as Body;
}
