import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ClusterHealth } from '../../../node/src/server/api/health.ts';
import { ClusterClient } from '../../../node/src/cli/cluster/client.ts';
import type { RunProgress } from '../../../node/src/cluster/coordinator/run-service.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { Processes } from '../../../scripts/lib/processes.ts';
import { waitFor } from '../../../scripts/lib/wait-for.ts';
import { byDepth } from '../../support/depth.ts';
import { endWithUs } from '../../support/end-with-us.ts';
import { freePorts } from '../../support/ports.ts';
import { tuttiPath } from '../../support/tutti-path.ts';

/** Far longer than anything here takes, even on a busy machine. Each wait says what did not happen. */
const waitMs = byDepth({ all: 120_000, soak: 360_000 });
/**
 * How long a run may stay aborted before a test that waits for another state fails: the next run may be about to start.
 */
const abortedTimeoutMs = 10_000;

/** A node answers with these while it is too busy or has no leader, or if it has lost the leader during the request. */
const passingStatuses = [429, 503, 504];

export interface TestMember {
  readonly id: string;
  readonly raft: string;
  readonly api: string;
  /** For a node in another network namespace: the command that enters it, and the settings that the node needs there. */
  readonly machine?: {
    readonly command: readonly string[];
    readonly flags: Readonly<Record<string, string>>;
    readonly environment: Readonly<Record<string, string>>;
  };
}

/** A line of a node's log. Lines have more fields, which depend on the event. */
export interface LogLine {
  readonly level: string;
  readonly time: string;
  readonly msg: string;
  readonly node?: string;
  readonly term?: number;
  readonly run?: string;
  readonly peer?: string;
}

const isFormed = (health: ClusterHealth): boolean =>
  health.cluster_formed && health.members.every((member) => member.connected);

/** A cluster of node processes, each with its own data directory. */
export class TestCluster {
  readonly directory = mkdtempSync(join(tmpdir(), 'tutti-e2e-'));
  readonly processes = new Processes(this.directory);
  readonly members: readonly TestMember[];
  readonly client: ClusterClient;

  constructor(members: readonly TestMember[], token: string | null = null) {
    this.members = members;
    this.client = new ClusterClient({
      nodes: members.map(({ api }) => `http://${api}`),
      token,
      patienceMs: 15_000,
    });
  }

  /** Starts nodes with these flags, and waits until they have formed a cluster. */
  static async start(size: number, flags: Readonly<Record<string, string>> = {}): Promise<TestCluster> {
    const cluster = await TestCluster.prepare(size);
    try {
      for (const { id } of cluster.members) cluster.startNode(id, flags);
      await cluster.formed();
    } catch (error) {
      const lastWords = cluster.processes.lastWords();
      await cluster.stop();
      throw new Error(`${String(error)}\n${lastWords}`, { cause: error });
    }
    return cluster;
  }

  /** Reserves names, ports and a directory. No node runs yet. `hosts` are for the Raft ports, 127.0.0.1 by default. */
  static async prepare(size: number, hosts: readonly string[] = [], token: string | null = null): Promise<TestCluster> {
    const ports = await freePorts(2 * size);
    const ids = Array.from({ length: size }, (_, index) => String.fromCharCode('a'.charCodeAt(0) + index));
    return new TestCluster(
      ids.map((id, index) => ({
        id,
        raft: `${hosts[index] ?? '127.0.0.1'}:${ports[2 * index]}`,
        api: `127.0.0.1:${ports[2 * index + 1]}`,
      })),
      token,
    );
  }

  /** Starts a node. A flag with the value '' is left out. `program` is the launcher, also of another version. */
  startNode(
    id: string,
    flags: Readonly<Record<string, string>> = {},
    environment: Record<string, string> = {},
    program = tuttiPath,
  ): void {
    const { raft, api, machine } = this.member(id);
    const list = this.members.map((member) => `${member.id}=${member.raft}`).join(',');
    const own = {
      'node-id': id,
      nodes: list,
      'bind-addr': raft,
      'health-addr': api,
      'data-dir': join(this.directory, id),
    };
    // Generators may start slowly beside those of other tests.
    const common = { 'config-source': 'api', 'config-timeout-secs': '120', generators: '1', 'log-format': 'json' };
    const all = { ...own, ...common, ...machine?.flags, ...flags };
    const given = Object.entries(all).filter(([, value]) => value !== '');
    const command = [program, 'node', ...given.flatMap(([flag, value]) => [`--${flag}`, value])];
    endWithUs(
      this.processes.start(id, [...(machine?.command ?? []), ...command], { ...machine?.environment, ...environment }),
    );
  }

  /** Asks until the answer is not false, and returns it. Rejects as soon as a node has ended by itself. */
  until<Value>(what: string, ask: () => Value | false | Promise<Value | false>): Promise<Value> {
    return waitFor(what, waitMs, ask, this.processes.firstDead);
  }

  /** Waits until a node ends by itself. Returns how it ended, with its last lines. */
  endOfNode(): Promise<string> {
    return waitFor('a node to end', waitMs, () => this.processes.firstDead() ?? false);
  }

  /** Waits until the cluster is formed and all its members are connected. */
  formed(): Promise<ClusterHealth> {
    return this.#healthOnce('the cluster to form', isFormed);
  }

  /** Waits until the cluster is formed and reports no problems. */
  wellFormed(): Promise<ClusterHealth> {
    return this.#healthOnce('a cluster without problems', (health) => isFormed(health) && health.problems.length === 0);
  }

  /** Waits until this node itself knows that it is a member. The others know that before its own log does. */
  async hasJoined(id: string): Promise<void> {
    await this.until(`${id} to have itself in its log`, async () => {
      const health = await this.health(id);
      return health.applied_index > 0 && health.members.some((member) => member.id === id && member.role !== null);
    });
  }

  /** Returns the health as this node sees it. */
  async health(id: string): Promise<ClusterHealth> {
    return (await (await fetch(`http://${this.member(id).api}/health/cluster`)).json()) as ClusterHealth;
  }

  #healthOnce(what: string, matches: (health: ClusterHealth) => boolean): Promise<ClusterHealth> {
    return this.until(what, async () => {
      const health = await this.client.get<ClusterHealth>('/health/cluster');
      if (!matches(health)) throw new Error(JSON.stringify(health));
      return health;
    });
  }

  leader(): Promise<string> {
    return this.until(
      'a leader',
      async () => (await this.client.get<ClusterHealth>('/health/cluster')).leader_id ?? false,
    );
  }

  /** Priority alone would take minutes, because the wait before a handover grows each time that the preferred node restarts. */
  makeLeader(id: string): Promise<boolean> {
    return this.until(`${id} to take over`, async () => {
      if ((await this.leader()) === id) return true;
      const body = JSON.stringify({ target_node_id: id });
      await this.client.post('/admin/leadership/transfer', { 'content-type': 'application/json' }, body);
      return false;
    });
  }

  submit(planText: string, key: string): Promise<{ readonly run_id: string; readonly created: boolean }> {
    return this.client.post('/config', { 'content-type': 'application/yaml', 'idempotency-key': key }, planText);
  }

  /**
   * Posts to one node, and again while it is too busy or has no leader. An outcome may be unknown, so the request must
   * be safe to repeat.
   */
  async postTo(
    id: string,
    path: string,
    request: Pick<RequestInit, 'headers' | 'body'>,
  ): Promise<{ readonly status: number; readonly text: string }> {
    const answer = await this.until(`${id} to answer POST ${path}`, async () => {
      const response = await fetch(`http://${this.member(id).api}${path}`, { ...request, method: 'POST' }).catch(
        // Returning the error keeps the wait from hiding a connection that the node has dropped.
        (error: unknown) => new Error(`POST ${path} to ${id} failed`, { cause: error }),
      );
      if (response instanceof Error) return response;
      const text = await response.text();
      if (passingStatuses.includes(response.status)) throw new Error(`${response.status} ${text}`);
      return { status: response.status, text };
    });
    if (answer instanceof Error) throw answer;
    return answer;
  }

  /**
   * Waits until the run is in this state, and has sent load for `elapsedMs`. Rejects with the last lines of all nodes.
   */
  async runReaches(state: string, elapsedMs = 0, timeoutMs = waitMs): Promise<RunProgress> {
    let abortedSinceMs = Infinity;
    let reason = '';
    const hasReached = async (): Promise<RunProgress | false> => {
      const progress = await this.client.get<RunProgress>('/run');
      reason = progress.reason ?? '';
      if (progress.state !== 'aborted') abortedSinceMs = Infinity;
      else abortedSinceMs = Math.min(abortedSinceMs, performance.now());
      if (progress.state !== state) throw new Error(`the run is ${progress.state}: ${reason}`);
      return progress.elapsedMs >= elapsedMs && progress;
    };
    const stopWhen = (): string | null =>
      performance.now() - abortedSinceMs > abortedTimeoutMs && state !== 'aborted'
        ? `the run was aborted: ${reason}`
        : this.processes.firstDead();
    const what = `the run to be ${state}${elapsedMs > 0 ? ` for ${elapsedMs} ms` : ''}`;
    return waitFor(what, timeoutMs, hasReached, stopWhen).catch((error: unknown) => {
      throw new Error(`${String(error)}\n${this.processes.lastWords()}`, { cause: error });
    });
  }

  /** Returns the ids of the nodes that have a share of the load now, sorted and joined. */
  async firing(): Promise<string> {
    const { nodes } = await this.client.get<RunProgress>('/run');
    const inStripes = nodes.filter((each) => each.inStripes);
    return inStripes
      .map(({ node }) => node)
      .sort()
      .join('');
  }

  report(): Promise<RunReport> {
    return this.client.get<RunReport>('/result');
  }

  /** Waits for the final report of the run after the one with this id. A node that is behind still shows that one. */
  reportAfter(runId: string): Promise<RunReport> {
    return this.until('the next run to finish', async () => {
      const report = await this.report();
      if (report.run.state !== 'finished') throw new Error(JSON.stringify(report.run));
      return report.run.id !== runId && report;
    });
  }

  /** Stops the run, and returns its final report. */
  async stopRun(): Promise<RunReport> {
    await this.client.post('/stop', {}, null);
    await this.runReaches('finished');
    return this.report();
  }

  /** Returns the complete lines that the node has logged since its first start. */
  log(id: string): readonly LogLine[] {
    const text = readFileSync(join(this.directory, `${id}.log`), 'utf8');
    return text
      .split('\n')
      .slice(0, -1)
      .map((line) => JSON.parse(line) as LogLine);
  }

  member(id: string): TestMember {
    const found = this.members.find((member) => member.id === id);
    if (found === undefined) throw new Error(`no member ${id}`);
    return found;
  }

  /** Ends all nodes and deletes their files. */
  async stop(): Promise<void> {
    await this.processes.stopAll();
    rmSync(this.directory, { recursive: true, force: true });
  }
}
