// Measures writes of 256 bytes to three members on loopback, for tutti's consensus and for etcd:
//   scripts/with-node test/bench/etcd.ts [rounds, 5] [seconds, 3]
// Each cluster has its own best client, and both sync to the same disk. Prints medians of interleaved rounds and their
// ratios to etcd's as JSON; exit code 1 if a target is missed. Needs Debian's etcd-server (3.4) on the PATH, and Go to
// build etcd's client.
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { loadavg } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { exitOnSignals } from '../support/end-with-us.ts';
import { directoryOnDisk } from './directory-on-disk.ts';
import { findEtcd } from './etcd/etcd-member.ts';
import { goTool } from '../support/go-tool.ts';
import { EtcdCluster, OurCluster } from './etcd/clusters.ts';
import type { BenchCluster } from './etcd/clusters.ts';
import { median } from '../support/quantile.ts';
import { missedTargets } from './targets.ts';
import type { Target } from './targets.ts';

const run = promisify(execFile);
const warmUpSeconds = 1;
/**
 * Each cluster serves writes for this long before it is measured, because V8 takes that long to compile all frequent
 * code.
 */
const servedSeconds = 15;
const inFlightLevels = [256, 64, 1];
const maxRepeated = 5;

const rounds = Number(process.argv[2] ?? 5);
const seconds = Number(process.argv[3] ?? 3);
if (!Number.isInteger(rounds) || rounds < 1 || !(seconds > 0)) throw new Error('usage: etcd.ts [rounds] [seconds]');

interface Figures {
  readonly perSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
}

/** A kind of cluster, with its clients. */
interface Contender {
  readonly start: (directory: string) => Promise<BenchCluster>;
  /** Keys are client names, values the commands that write for the given time and print figures. */
  readonly clients: Readonly<Record<string, (port: number, inFlight: number, seconds: number) => readonly string[]>>;
}

const etcd = await findEtcd();
const put = await goTool('etcd-put', join(import.meta.dirname, 'etcd/put'));

const ours = (transport: string): Contender => {
  const client = (mode: string) => (port: number, inFlight: number, ofSeconds: number) => {
    const words = [transport, port, inFlight, ofSeconds, warmUpSeconds, mode].map(String);
    return [process.execPath, join(import.meta.dirname, 'etcd/client.ts'), ...words];
  };
  const clients = { [`${transport}, together`]: client('together'), [`${transport}, single`]: client('single') };
  return { start: (directory) => OurCluster.start(directory, transport), clients };
};
const contenders: readonly Contender[] = [
  {
    start: (directory) => EtcdCluster.start(directory, etcd),
    clients: {
      etcd: (port, inFlight, ofSeconds) => [
        put,
        '-endpoint',
        `127.0.0.1:${port}`,
        '-in-flight',
        String(inFlight),
        '-seconds',
        String(ofSeconds),
        '-warm-up-seconds',
        String(warmUpSeconds),
      ],
    },
  },
  ours('grpc'),
  ours('tcp'),
];

/** Keys are a client and its number of writes in flight. There is one value for each round. */
const seen = new Map<string, Figures[]>();

/** Measurements that were repeated because the leader changed, which happens on a busy machine. */
let repeated = 0;

/** Each client gets a new cluster, so that none works with a log that another has made long. */
async function measure({ start, clients }: Contender): Promise<void> {
  for (const [name, commandOf] of Object.entries(clients)) {
    let figures = await attempt(start, commandOf);
    for (; typeof figures === 'string'; figures = await attempt(start, commandOf)) {
      process.stderr.write(`${name}: ${figures}\n`);
      repeated++;
      if (repeated > maxRepeated) throw new Error(`${repeated} measurements failed, the last one: ${figures}`);
    }
    for (const [inFlight, of] of figures) {
      const key = `${name}/${inFlight}`;
      seen.set(key, [...(seen.get(key) ?? []), of]);
      process.stderr.write(`${key}: ${JSON.stringify(of)}\n`);
    }
  }
}

/** Measures one cluster with each number of writes in flight. Returns the reason instead if that fails. */
async function attempt(
  start: Contender['start'],
  commandOf: Contender['clients'][string],
): Promise<Map<number, Figures> | string> {
  const directory = mkdtempSync(join(disk, 'cluster-'));
  const cluster = await start(directory);
  const write = async (inFlight: number, ofSeconds: number): Promise<Figures> => {
    const [file, ...args] = commandOf(cluster.leaderPort, inFlight, ofSeconds);
    return JSON.parse((await run(file!, args)).stdout) as Figures;
  };
  try {
    await write(inFlightLevels[0]!, servedSeconds);
    const figures = new Map<number, Figures>();
    for (const inFlight of inFlightLevels) figures.set(inFlight, await write(inFlight, seconds));
    return figures;
  } catch (error) {
    return (error as { stderr?: string }).stderr?.trim() ?? String(error);
  } finally {
    await cluster.stop();
    rmSync(directory, { recursive: true });
  }
}

function medians(key: string): Figures {
  const all = seen.get(key)!;
  const medianOf = (name: keyof Figures): number => median(all.map((figures) => figures[name]));
  return { perSecond: medianOf('perSecond'), p50Ms: medianOf('p50Ms'), p99Ms: medianOf('p99Ms') };
}

exitOnSignals();
const disk = directoryOnDisk('etcd-bench-');
const loadBefore = loadavg()[0]!;
for (let round = 0; round < rounds; round++) for (const contender of contenders) await measure(contender);
const round2 = (value: number): number => Math.round(value * 100) / 100;
const results = [...seen.keys()].map((key) => {
  const [client, inFlight] = key.split('/') as [string, string];
  const figures = medians(key);
  const theirs = medians(`etcd/${inFlight}`);
  return {
    client,
    inFlight: Number(inFlight),
    perSecond: Math.round(figures.perSecond),
    p50Ms: round2(figures.p50Ms),
    p99Ms: round2(figures.p99Ms),
    throughputOfEtcds: round2(figures.perSecond / theirs.perSecond),
    medianLatencyOfEtcds: round2(figures.p50Ms / theirs.p50Ms),
  };
});
const missed = missedTargets(
  results.flatMap(({ client, inFlight, throughputOfEtcds, medianLatencyOfEtcds }): Target[] => {
    const what = `${client}, ${inFlight} in flight`;
    const isAlone = inFlight === 1;
    if (client === 'etcd' || (isAlone && !client.endsWith('together'))) return [];
    const latency = { what: `${what}: latency of etcd's`, is: medianLatencyOfEtcds };
    if (isAlone) return [{ ...latency, atMost: client.startsWith('tcp') ? 0.7 : 1 }];
    const atLeast = client.endsWith('together') ? 4 : 2;
    return [{ what: `${what}: throughput of etcd's`, is: throughputOfEtcds, atLeast }];
  }),
);
const loads = { loadBefore, loadAfter: loadavg()[0] };
console.log(JSON.stringify({ rounds, seconds, repeated, ...loads, results, missedTargets: missed }));
