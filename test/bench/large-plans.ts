// How long the heartbeats of a cluster pause when it receives a large plan, in each of many shapes, and whether the
// leader keeps its place:
//   scripts/with-node test/bench/large-plans.ts [rounds, 3]
// Three nodes on loopback with `lan` timings. The time that an idle process lost meanwhile is subtracted, so run this on
// a quiet machine. JSON on standard output; exit code 1 if a target is missed.
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { loadavg, tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { ClusterHealth } from '../../node/src/server/api/health.ts';
import { TestCluster } from '../e2e/support/cluster.ts';
import { monotonicNowMs, type Pause } from '../e2e/support/pause-recorder.ts';
import { exitOnSignals } from '../support/end-with-us.ts';
import { largePlan, type LargeShape, largeShapes } from '../support/large-plans.ts';
import { median } from '../support/quantile.ts';
import { missedTargets } from './targets.ts';
import { longestBetween, startWitness } from './witness.ts';

/** The shortest election timeout of the `lan` timings, less the interval of the heartbeats. */
const longestPauseMs = 100;
/** The pauses are written every 100 ms. */
const writtenAfterMs = 300;

const rounds = Number(process.argv[2] ?? 3);
if (!Number.isInteger(rounds) || rounds < 1) throw new Error('usage: large-plans.ts [rounds, at least 1]');
exitOnSignals();
const folder = mkdtempSync(join(tmpdir(), 'tutti-pauses-'));
const witness = startWitness();
const cluster = await TestCluster.prepare(3);

async function main(): Promise<void> {
  const recorder = resolve('test/bench/large-plans/record-pauses.ts');
  for (const { id } of cluster.members) {
    cluster.startNode(id, {}, { NODE_OPTIONS: `--import=${recorder}`, TUTTI_PAUSES: folder });
  }
  const { term } = await cluster.formed();
  await delay(1_000);
  const figures = new Map<LargeShape, number[]>(largeShapes.map((shape) => [shape, []]));
  for (let round = 0; round < rounds; round += 1) {
    for (const shape of largeShapes) {
      figures.get(shape)!.push(await pauseDuring(shape));
      console.error(`${shape}: ${figures.get(shape)!.at(-1)} ms`);
    }
  }
  const results = [...figures].map(([shape, pausesMs]) => ({ shape, medianMs: median(pausesMs), pausesMs }));
  const terms = (await health()).term - term;
  const missed = missedTargets([
    { what: 'elections', is: terms, atMost: 0 },
    ...results.map(({ shape, medianMs }) => ({ what: `pause, ${shape}`, is: medianMs, atMost: longestPauseMs })),
  ]);
  console.log(JSON.stringify({ load: loadavg()[0], elections: terms, results, missedTargets: missed }));
}

/** Posts the plan to the leader, and returns the longest pause of any node until the run has ended. */
async function pauseDuring(shape: LargeShape): Promise<number> {
  const fromMs = monotonicNowMs();
  const leader = await cluster.leader();
  const response = await fetch(`http://${cluster.member(leader).api}/config`, {
    method: 'POST',
    headers: { 'content-type': 'application/yaml', connection: 'close' },
    body: largePlan(shape),
  });
  await response.text();
  if (response.ok) await cluster.runReaches('finished');
  const toMs = monotonicNowMs();
  await delay(writtenAfterMs);
  const lost = longestBetween(await witness.pauses(), fromMs, toMs);
  return Math.max(0, Math.round(longestBetween(cluster.processes.pids().map(pausesOf), fromMs, toMs) - lost));
}

const health = (): Promise<ClusterHealth> => cluster.client.get<ClusterHealth>('/health/cluster');

function pausesOf(pid: number): Pause[] {
  const file = join(folder, String(pid));
  if (!existsSync(file)) return [];
  const lines = readFileSync(file, 'utf8').trim().split('\n');
  return lines.map((line) => JSON.parse(line) as Pause);
}

try {
  await main();
} finally {
  await cluster.stop();
  await witness.stop();
  rmSync(folder, { recursive: true });
}
