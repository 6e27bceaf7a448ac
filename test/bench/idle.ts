// Measures how much processor time an idle cluster takes: three key-value nodes on loopback, beside three members of
// etcd with the same heartbeat:
//   scripts/with-node test/bench/idle.ts [seconds, 60] [grpc | tcp] [rounds, 3]
// Prints the percentage of one core for leader and followers, soon after the start and five minutes later, as JSON:
// medians over rounds with new clusters. A round takes 6 minutes. Needs Linux and Debian's etcd-server.
import { loadavg } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { exitOnSignals } from '../support/end-with-us.ts';
import { waitFor } from '../../scripts/lib/wait-for.ts';
import { KeyValueNode } from '../integration/key-value/node.ts';
import { EtcdCluster } from './etcd/clusters.ts';
import { findEtcd } from './etcd/etcd-member.ts';
import { median } from '../support/quantile.ts';
import { missedTargets } from './targets.ts';
import { cpuMs } from './cpu-time.ts';
import { directoryOnDisk } from './directory-on-disk.ts';

/** By then a node has compiled its modules and collected its first garbage. */
const startedMs = 10_000;
/**
 * V8 takes minutes to optimise code that runs only 20 times a second. A follower's share falls by a third within the
 * first five.
 */
const settledMs = 300_000;

const seconds = Number(process.argv[2] ?? 60);
if (!Number.isInteger(seconds) || seconds < 1) throw new Error('usage: idle.ts [seconds, at least 1]');
const transport = process.argv[3] ?? 'grpc';
const rounds = Number(process.argv[4] ?? 3);
if (!Number.isInteger(rounds) || rounds < 1)
  throw new Error('usage: idle.ts [seconds] [transport] [rounds, at least 1]');
const disk = directoryOnDisk('idle-bench-');
const ids = ['a', 'b', 'c'];
const nodes = ids.map((id, at) => `${id}=127.0.0.1:${17_770 + at}`).join(',');

interface Pids {
  readonly leader: number;
  readonly followers: readonly number[];
}

interface Shares {
  readonly leaderCpuPercent: number;
  readonly followerCpuPercents: readonly number[];
}

/** Measures each process's share of a core for `seconds`, from that instant or, if it has passed, from now. */
async function sharesFrom(instantMs: number, clusters: readonly Pids[]): Promise<readonly Shares[]> {
  await delay(instantMs - performance.now());
  const before = new Map(
    clusters.flatMap(({ leader, followers }) => [leader, ...followers]).map((pid) => [pid, cpuMs(pid)]),
  );
  const fromMs = performance.now();
  await delay(seconds * 1_000);
  const tookMs = performance.now() - fromMs;
  const percentOf = (pid: number): number => Math.round(((cpuMs(pid) - before.get(pid)!) / tookMs) * 10_000) / 100;
  return clusters.map(({ leader, followers }) => ({
    leaderCpuPercent: percentOf(leader),
    followerCpuPercents: followers.map(percentOf),
  }));
}

interface Round {
  readonly started: readonly Shares[];
  readonly settled: readonly Shares[];
  readonly elections: number;
}

const termOf = async (nodes: readonly KeyValueNode[]): Promise<number> =>
  Math.max(...(await Promise.all(nodes.map(async (node) => (await node.status()).term))));

/** Starts a new cluster of each kind and measures both. Lists tutti's figures first. */
async function measure(directory: string): Promise<Round> {
  const etcd = await EtcdCluster.start(join(directory, 'etcd'), await findEtcd());
  const running: KeyValueNode[] = [];
  try {
    running.push(
      ...(await Promise.all(ids.map((id) => KeyValueNode.start(id, nodes, directory, ['--transport', transport])))),
    );
    const leader = await waitFor('a leader of three', 20_000, async () => {
      const all = await Promise.all(running.map((node) => node.status()));
      if (all.some(({ membership }) => membership?.unmet !== 0)) return false;
      return running.find((_, at) => all[at]!.leading) ?? false;
    });
    const formedMs = performance.now();
    const termBefore = await termOf(running);
    const pids = [
      { leader: leader.pid, followers: running.filter((node) => node !== leader).map(({ pid }) => pid) },
      { leader: etcd.leader.pid!, followers: etcd.followers.map(({ pid }) => pid!) },
    ];
    const started = await sharesFrom(formedMs + startedMs, pids);
    const settled = await sharesFrom(formedMs + settledMs, pids);
    return { started, settled, elections: (await termOf(running)) - termBefore };
  } finally {
    await Promise.all([etcd.stop(), ...running.map((node) => node.kill())]);
  }
}

/** All followers of all rounds count equally. */
function medians(shares: readonly Shares[]): {
  readonly leaderCpuPercent: number;
  readonly followerCpuPercent: number;
} {
  return {
    leaderCpuPercent: median(shares.map(({ leaderCpuPercent }) => leaderCpuPercent)),
    followerCpuPercent: median(shares.flatMap(({ followerCpuPercents }) => followerCpuPercents)),
  };
}

exitOnSignals();
const seen: Round[] = [];
for (let round = 0; round < rounds; round += 1) {
  seen.push(await measure(join(disk, String(round))));
  process.stderr.write(`${JSON.stringify(seen.at(-1))}\n`);
}
const phase = (of: 'started' | 'settled'): Readonly<Record<'tutti' | 'etcd', ReturnType<typeof medians>>> => ({
  tutti: medians(seen.map((round) => round[of][0]!)),
  etcd: medians(seen.map((round) => round[of][1]!)),
});
const elections = seen.reduce((sum, round) => sum + round.elections, 0);
const settled = phase('settled');
const missed = missedTargets([
  { what: 'CPU of the leader in percent', is: settled.tutti.leaderCpuPercent, atMost: 3 },
  { what: 'CPU of a follower in percent', is: settled.tutti.followerCpuPercent, atMost: 1.5 },
]);
const results = { started: phase('started'), settled, elections, load: loadavg()[0] };
console.log(JSON.stringify({ seconds, transport, rounds, ...results, missedTargets: missed }));
