// Runs three nodes with several loads, HTTP/2, code and metrics, and causes a fault every few minutes:
//   scripts/with-node test/bench/endurance.ts [--minutes 120] [--fault-seconds 180] [--rate 200] [--keep DIR]
// Prints JSON; exit code 1 if the accounting disagrees with the target, or if memory, descriptors or disk keep growing.
// Growth is judged only in a run of at least an hour. --keep saves the result, the readings and the logs. Needs Linux.
import { cpSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';
import { TestCluster } from '../e2e/support/cluster.ts';
import { tutti } from '../e2e/support/tutti.ts';
import { exitOnSignals } from '../support/end-with-us.ts';
import { childrenOf, growthProblems, peaksOf, type Reading, readResources } from './endurance/resources.ts';
import { accountingProblems, startTarget, writePlan } from './endurance/workload.ts';

const { values } = parseArgs({
  options: {
    minutes: { type: 'string', default: '120' },
    'fault-seconds': { type: 'string', default: '180' },
    rate: { type: 'string', default: '200' },
    keep: { type: 'string' },
  },
});
const [minutes, faultSeconds, rate] = [Number(values.minutes), Number(values['fault-seconds']), Number(values.rate)];
if (!(Number.isInteger(minutes) && minutes >= 1 && faultSeconds >= 10 && rate >= 1))
  throw new Error('--minutes must be a whole number from 1, --fault-seconds at least 10, and --rate at least 1');
/** Memory rises for many minutes between V8's full collections, and the log between snapshots. */
const isGrowthJudged = minutes >= 60;
const readEveryMs = 5_000;
/** The cluster gets this long after its last fault. */
const calmEndMs = 30_000;
exitOnSignals();

const target = await startTarget();
const cluster = await TestCluster.prepare(3);
const { directory, members, processes } = cluster;
const start = (id: string): void => cluster.startNode(id, { 'resume-within-secs': '300' }, { PLAN_ALLOW_CODE: 'true' });

async function restart(ids: readonly string[], signal: NodeJS.Signals, downMs: number): Promise<void> {
  await Promise.all(ids.map((id) => processes.kill(id, signal)));
  await sleep(downMs);
  for (const id of ids) start(id);
}

async function pause(id: string): Promise<void> {
  process.kill(processes.pidOf(id), 'SIGSTOP');
  await sleep(4_000);
  process.kill(processes.pidOf(id), 'SIGCONT');
}

/** No fault ends a process of node a, because a restart would hide a leak. */
const faults = Object.entries<(victim: string) => unknown>({
  'the leader is killed': (victim) => cluster.makeLeader(victim).then(() => restart([victim], 'SIGKILL', 3_000)),
  'the target closes its connections': () => target.closeConnections(),
  'a generator is killed': (victim) => childrenOf(processes.pidOf(victim)).map((pid) => process.kill(pid, 'SIGKILL')),
  'a node restarts gracefully': (victim) => restart([victim], 'SIGTERM', 0),
  'the leader is paused': (victim) => cluster.makeLeader(victim).then(() => pause(victim)),
  'the majority is killed': () => restart(['b', 'c'], 'SIGKILL', 12_000),
  'node a takes the lead': () => cluster.makeLeader('a'),
});

/** Resolves with the number of faults. Rejects if a node ends by itself, or if the cluster does not recover. */
async function causeFaults(endMs: number): Promise<number> {
  let count = 0;
  for (; performance.now() + faultSeconds * 1_000 < endMs - calmEndMs; count += 1) {
    await sleep(faultSeconds * 1_000);
    const [name, cause] = faults[count % faults.length]!;
    console.error(`${new Date().toISOString()} sending: ${await cluster.firing()}; next fault: ${name}`);
    await cause(count % 2 === 0 ? 'b' : 'c');
    await cluster.formed();
    await cluster.runReaches('running');
  }
  return count;
}

const readings: Reading[] = [];
const scrapeProblems = new Set<string>();

/** Also scrapes node a as Prometheus and the live page would, because they may leak too. */
async function observe(endMs: number): Promise<void> {
  for (; performance.now() < endMs; await sleep(readEveryMs)) {
    readings.push(readResources(cluster));
    for (const path of ['/metrics', '/live']) {
      const url = `http://${cluster.member('a').api}${path}`;
      const status = await fetch(url, { signal: AbortSignal.timeout(60_000) })
        .then((response) => response.arrayBuffer().then(() => response.status))
        .catch(String);
      if (status !== 200) scrapeProblems.add(`GET ${path}: ${status}`);
    }
  }
}

try {
  for (const { id } of members) start(id);
  await cluster.formed();
  const [plan, out] = [writePlan(directory, target.url, minutes, rate), join(directory, 'result.json')];
  const nodes = members.map(({ api }) => api).join();
  const submitted = tutti(['submit', plan, '--wait', '--quiet', '--node', nodes, '--out', out]).then((ended) => {
    console.error(ended.stdout + ended.stderr);
    if (!existsSync(out)) throw new Error(`tutti submit exited with ${ended.code} and without a result`);
  });
  await Promise.race([cluster.runReaches('running'), submitted]);
  const endMs = performance.now() + minutes * 60_000;
  const [faultCount] = await Promise.all([causeFaults(endMs), observe(endMs), submitted]);
  const report = JSON.parse(readFileSync(out, 'utf8')) as RunReport;
  const peaks = peaksOf(readings);
  const problems = [
    ...accountingProblems(report, target.counts),
    ...(isGrowthJudged ? growthProblems(peaks) : []),
    ...scrapeProblems,
    ...[processes.firstDead() ?? []].flat(),
  ];
  const loads = report.loads?.map(({ name, books }) => ({ name, ...books, target: target.counts.get(name) }));
  const byQuarter = Object.fromEntries([...peaks].map(([name, each]) => [name, each.map(Math.round).join(' ')]));
  console.log(JSON.stringify({ minutes, faults: faultCount, loads, byQuarter, isGrowthJudged, problems }, null, 2));
  process.exitCode = problems.length === 0 ? 0 : 1;
} finally {
  await processes.stopAll();
  writeFileSync(join(directory, 'readings.json'), JSON.stringify(readings));
  if (values.keep !== undefined)
    cpSync(directory, values.keep, {
      recursive: true,
      filter: (path) => path === directory || /\.(json|log)$/.test(path),
    });
  await cluster.stop();
  target.close();
}
