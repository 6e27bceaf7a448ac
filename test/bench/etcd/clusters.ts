import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { endWithUs } from '../../support/end-with-us.ts';
import { waitFor } from '../../../scripts/lib/wait-for.ts';
import { nodeOptions } from '../../integration/key-value/node.ts';
import { clientPortOf, clientUrlOf, etcdStatus, spawnEtcd } from './etcd-member.ts';

const patienceMs = 30_000;
const lowestPort = 17_780;
const ids = ['a', 'b', 'c'];

export interface BenchCluster {
  /** The port at which the leader accepts writes. */
  readonly leaderPort: number;
  stop(): Promise<void>;
}

async function kill(children: readonly ChildProcess[]): Promise<void> {
  await Promise.all(
    children.map(async (child) => {
      if (child.exitCode !== null || child.signalCode !== null) return;
      const exited = once(child, 'exit');
      child.kill('SIGKILL');
      await exited;
    }),
  );
}

/** Three processes of member.ts. */
export class OurCluster implements BenchCluster {
  readonly #children: readonly ChildProcess[];
  readonly leaderPort: number;

  private constructor(children: readonly ChildProcess[], leaderPort: number) {
    this.#children = children;
    this.leaderPort = leaderPort;
  }

  static async start(directory: string, transport: string): Promise<OurCluster> {
    const nodes = ids.map((id, at) => `${id}=127.0.0.1:${lowestPort + at}`).join(',');
    const said = ids.map(() => new Set<string>());
    const children = ids.map((id, at) => {
      const words = [id, nodes, join(directory, id), transport, String(lowestPort + 10 + at)];
      const command = [...nodeOptions, join(import.meta.dirname, 'member.ts'), ...words];
      const child = endWithUs(spawn(process.execPath, command, { stdio: ['ignore', 'pipe', 'inherit'] }));
      createInterface({ input: child.stdout }).on('line', (line) => said[at]!.add(line));
      return child;
    });
    try {
      const leader = await waitFor('a leader', patienceMs, () => {
        const at = said.findIndex((lines) => lines.has('leads'));
        return Promise.resolve(said.every((lines) => lines.has('listens')) && at >= 0 && { at });
      });
      return new OurCluster(children, lowestPort + 10 + leader.at);
    } catch (error) {
      await kill(children);
      throw error;
    }
  }

  stop(): Promise<void> {
    return kill(this.#children);
  }
}

/** Three members of Debian's etcd, with the heartbeat and election timeout of tutti's `lan` timings. */
export class EtcdCluster implements BenchCluster {
  readonly #children: readonly ChildProcess[];
  readonly #urls: readonly string[];
  readonly leaderPort: number;
  readonly leader: ChildProcess;

  private constructor(
    children: readonly ChildProcess[],
    urls: readonly string[],
    leaderPort: number,
    leader: ChildProcess,
  ) {
    this.#children = children;
    this.#urls = urls;
    this.leaderPort = leaderPort;
    this.leader = leader;
  }

  get followers(): readonly ChildProcess[] {
    return this.#children.filter((child) => child !== this.leader);
  }

  static async start(directory: string, etcd: string): Promise<EtcdCluster> {
    const options = { ids, firstPort: lowestPort, directory, heartbeatMs: 50, electionTimeoutMs: 300 };
    const children = ids.map((_, at) => spawnEtcd(etcd, options, at));
    const urls = ids.map((_, at) => clientUrlOf(options, at));
    try {
      const leader = await waitFor('etcd to lead', patienceMs, async () => {
        const all = await Promise.all(urls.map(etcdStatus));
        const at = all.findIndex(({ leads }) => leads);
        return at >= 0 && { at };
      });
      return new EtcdCluster(children, urls, clientPortOf(options, leader.at), children[leader.at]!);
    } catch (error) {
      await kill(children);
      throw error;
    }
  }

  /** Returns the newest term that any member knows. It grows with each election. */
  async term(): Promise<number> {
    const all = await Promise.all(this.#urls.map(etcdStatus));
    return Math.max(...all.map(({ term }) => term));
  }

  stop(): Promise<void> {
    return kill(this.#children);
  }
}
