// Measures whole nodes in distant regions, with CLUSTER_TIMINGS=auto, while they form a cluster, run a plan, lose their
// leader and a region, and restart together:
//   scripts/with-node test/bench/large-cluster.ts [nodes, 100] [regions, 20] [grpc | tcp] [seconds per sample, 10] [slowdown]
// A cluster of ten nodes gives the cost of an idle learner to compare with. The shares of a core leave out the generators.
// On a small machine the nodes' time runs slower, and a share is the processor time per second of their time.
// The durations mostly show how fast this machine is, since it does the work of all nodes. Needs Linux, root, Go, and
// 16 GB of memory. Prints one line of JSON, and each stage on standard error as soon as it is reached.
import { readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { arrivalOf } from '../support/distance/target.ts';
import { exitOnSignals } from '../support/end-with-us.ts';
import { LargeCluster, type PlacedNode, ring, slowdownFor } from '../support/large-cluster/large-cluster.ts';
import {
  type LifeCycle,
  requestsPerNodeAndSecond,
  runLifeCycle,
  type Stage,
} from '../support/large-cluster/life-cycle.ts';
import { cpuMs } from './cpu-time.ts';
import { directoryOnDisk } from './directory-on-disk.ts';
import { missedTargets } from './targets.ts';

const [nodes, regions] = [Number(process.argv[2] ?? 100), Number(process.argv[3] ?? 20)];
const [transport, seconds] = [process.argv[4] ?? 'grpc', Number(process.argv[5] ?? 10)];
if (!(regions >= 5 && nodes > regions && seconds > 0))
  throw new Error(
    'usage: large-cluster.ts [nodes, more than regions] [regions, at least 5] [transport] [seconds] [slowdown]',
  );
const slowdown = Number(process.argv[6] ?? slowdownFor(nodes));
const layout = { nodes, regions, transport, slowdown };

interface Cost {
  readonly cpuPercent: number;
  readonly residentMb: number;
}

async function costOf({ processes }: LargeCluster, { host }: PlacedNode): Promise<Cost> {
  const pid = processes.pidOf(host);
  const [beforeMs, fromMs] = [cpuMs(pid), performance.now()];
  await delay(slowdown * seconds * 1_000);
  const residentKb = Number(/VmRSS:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'latin1'))![1]);
  return {
    cpuPercent: Math.round((10_000 * slowdown * (cpuMs(pid) - beforeMs)) / (performance.now() - fromMs)) / 100,
    residentMb: Math.round(residentKb / 1024),
  };
}

/** Returns what the target saw, in the nodes' time. */
function timingsOf({ report, hits, faultMs, stopMs }: LifeCycle): Record<string, number> {
  const gapMs = (slowdown * 1_000) / (requestsPerNodeAndSecond * nodes);
  const beforeFault = hits.filter(({ atMs }) => atMs < faultMs);
  // A busy machine delays most requests, so the earliest one shows best when a region's schedule began.
  const startsMs = [...Map.groupBy(beforeFault, ({ region }) => region)].map(
    ([region, own]) =>
      Math.min(...own.map((hit) => hit.atMs - arrivalOf(hit) * gapMs)) - (ring(layout).r0![region] ?? 0) / 2,
  );
  // Requests are under way for a while, and the nodes brake at different arrivals.
  const due = Math.max(...hits.filter(({ atMs }) => atMs < stopMs - slowdown * 1_000).map(arrivalOf));
  const missing = due - hits.filter((hit) => arrivalOf(hit) < due).length;
  const lostNodes = report.nodes.filter(({ lost }) => lost !== null).length;
  return {
    startSkewMs: Math.round((10 * (Math.max(...startsMs) - Math.min(...startsMs))) / slowdown) / 10,
    stopToLastRequestMs: Math.round((hits.at(-1)!.atMs - stopMs) / slowdown),
    shareLostSeconds: Math.round((10 * missing) / lostNodes / requestsPerNodeAndSecond) / 10,
  };
}

exitOnSignals();
const directory = directoryOnDisk('large-cluster-');
const large = await LargeCluster.prepare(layout, join(directory, 'large'));

const stages: Partial<Record<Stage, { seconds: number; term: number }>> = {};
const costs: Partial<Record<'idleLeader' | 'idleLearner' | 'idleLearnerOfTen' | 'leaderInRun', Cost>> = {};
let sinceMs = performance.now();
const lifeCycle = await runLifeCycle(large, async (stage, leader) => {
  stages[stage] = {
    seconds: Math.round((performance.now() - sinceMs) / 1_000),
    term: (await large.health(leader)).term,
  };
  if (stage === 'formed') {
    [costs.idleLeader, costs.idleLearner] = await Promise.all([
      costOf(large, leader),
      costOf(large, large.loneLearner),
    ]);
  } else if (stage === 'running') costs.leaderInRun = await costOf(large, leader);
  process.stderr.write(`${stage}: ${JSON.stringify({ ...stages[stage], ...costs })}\n`);
  sinceMs = performance.now();
});
await large.stop();
const observed = { ...timingsOf(lifeCycle), received: lifeCycle.hits.length, books: lifeCycle.report.books };

const small = await LargeCluster.prepare({ nodes: 10, regions: 5, transport, slowdown }, join(directory, 'small'));
small.start();
await small.connected();
// The learner of the large cluster also had time to compile its code.
await delay(slowdown * seconds * 1_000);
costs.idleLearnerOfTen = await costOf(small, small.loneLearner);
await small.stop();

const growth = costs.idleLearner!.cpuPercent / costs.idleLearnerOfTen.cpuPercent;
const missed = missedTargets([
  // The leader serves all nodes on one thread, which needs room for an election or a result.
  { what: 'CPU of the leader during a run, in percent', is: costs.leaderInRun!.cpuPercent, atMost: 80 },
  // The margin is for the noise of so small a share.
  { what: 'CPU of an idle learner, as a multiple of that among ten nodes', is: growth, atMost: 1.25 },
]);
const cores = availableParallelism();
console.log(JSON.stringify({ ...layout, cores, stages, ...costs, ...observed, missedTargets: missed }));
