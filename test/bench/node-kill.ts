// What a node that is killed during a run costs the load: which arrivals are missing at the target, and how long the
// survivors pause.
//   scripts/with-node test/bench/node-kill.ts [rounds, 5]
// Three nodes on loopback with `lan` timings; each round kills the leader at 2,000 iterations/s, then a follower at
// 500. The time that an idle process lost meanwhile is subtracted, so run this on a quiet machine. JSON on standard
// output; exit code 1 if a target is missed.
import { loadavg } from 'node:os';
import { setTimeout as delay } from 'node:timers/promises';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';
import { TestCluster } from '../e2e/support/cluster.ts';
import { monotonicNowMs, type Pause } from '../e2e/support/pause-recorder.ts';
import { type Hits, startRecorder } from '../e2e/support/recorder.ts';
import { exitOnSignals } from '../support/end-with-us.ts';
import { median } from '../support/quantile.ts';
import { lostBetween, startWitness } from './witness.ts';
import { missedTargets } from './targets.ts';

interface Case {
  readonly victim: 'leader' | 'follower';
  readonly ratePerSecond: number;
}
const cases: readonly Case[] = [
  { victim: 'leader', ratePerSecond: 2_000 },
  { victim: 'follower', ratePerSecond: 500 },
];
const durationMs = 10_000;
const killAtMs = 5_000;
/**
 * The survivors send the dead node's share from the horizon on, which is up to 1.5 s ahead, plus 300 ms to notice that
 * it is gone.
 */
const longestMissingMs = 1_500 + 300;
const longestPauseMs = 50;
/** The recorder's first answers are slow until V8 has compiled its code. */
const warmUpRequests = 2_000;
const warmUpConnections = 50;

const rounds = Number(process.argv[2] ?? 5);
if (!Number.isInteger(rounds) || rounds < 1) throw new Error('usage: node-kill.ts [rounds, at least 1]');

const plan = (baseUrl: string, ratePerSecond: number): string => `
version: "1.0"
config: { baseUrl: "${baseUrl}", duration: ${durationMs / 1_000}s }
load: { model: rps, target: ${ratePerSecond} }
scenarios: [{ name: hit, steps: [{ request: { method: GET, path: "/hit/\${iteration}" } }] }]
`;

interface Round {
  readonly report: RunReport;
  readonly hits: Hits;
  readonly killedAtMs: number;
  readonly pauses: readonly (readonly Pause[])[];
}

interface Figures {
  readonly missing: number;
  /** From the first to the last missing arrival. */
  readonly missingMs: number;
  /** Of one survivor, between two arrivals that follow each other. */
  readonly pauseMs: number;
}

/**
 * Nobody asks the nodes anything while the load is measured: on two cores, the answers would take processor time from
 * the generators, most of all during the takeover.
 */
async function measure({ victim, ratePerSecond }: Case): Promise<Round> {
  const witness = startWitness();
  const recorder = await startRecorder();
  const cluster = await TestCluster.start(3);
  try {
    for (let sent = 0; sent < warmUpRequests; sent += warmUpConnections) {
      const warmUp = async (): Promise<string> => (await fetch(`${recorder.baseUrl}/warm-up`)).text();
      await Promise.all(Array.from({ length: warmUpConnections }, warmUp));
    }
    await cluster.submit(plan(recorder.baseUrl, ratePerSecond), 'node-kill');
    const { elapsedMs } = await cluster.runReaches('running');
    await delay(killAtMs - elapsedMs);
    const leader = await cluster.leader();
    const killed = victim === 'leader' ? leader : cluster.members.find(({ id }) => id !== leader)!.id;
    const killedAtMs = monotonicNowMs();
    await cluster.processes.kill(killed, 'SIGKILL');
    await delay(durationMs - killAtMs);
    await cluster.runReaches('finished');
    const hits = await recorder.hits();
    return { report: await cluster.report(), hits, killedAtMs, pauses: [...(await witness.pauses()), hits.pauses] };
  } finally {
    await cluster.stop();
    await recorder.stop();
    await witness.stop();
  }
}

function figuresOf({ ratePerSecond }: Case, { report, hits, killedAtMs, pauses }: Round): Figures {
  const plannedMs = (number: number): number => (number * 1_000) / ratePerSecond;
  const arrivals = hits.numbers
    .map((number, index) => ({ number, atMs: hits.instantsMs[index]! }))
    .sort((a, b) => a.atMs - b.atMs);
  const startMs = Math.min(...arrivals.map(({ number, atMs }) => atMs - plannedMs(number)));
  const arrived = new Set(hits.numbers);
  const planned = (ratePerSecond * durationMs) / 1_000;
  const missing = Array.from({ length: planned }, (_, number) => number).filter((number) => !arrived.has(number));
  const survivors = [0, 1, 2].filter((stripe) => stripe !== (missing[0] ?? 0) % 3);
  const takeoverMs = report.stripeChanges[0]?.fromMs ?? Infinity;
  /** Arrivals are dealt out by number: to three nodes before the takeover, to the two survivors after it. */
  const senderOf = (number: number): number => (plannedMs(number) < takeoverMs ? number % 3 : survivors[number % 2]!);
  const pausesOf = (survivor: number): readonly number[] => {
    const own = arrivals.filter(({ number, atMs }) => atMs < startMs + durationMs && senderOf(number) === survivor);
    return own.slice(1).map(({ atMs }, index) => {
      const fromMs = own[index]!.atMs;
      return atMs - fromMs - lostBetween(pauses, fromMs, atMs);
    });
  };
  const lostMs = lostBetween(pauses, killedAtMs, killedAtMs + longestMissingMs);
  return {
    missing: missing.length,
    missingMs: Math.round(plannedMs(missing.at(-1) ?? 0) - plannedMs(missing[0] ?? 0) - lostMs),
    pauseMs: Math.round(Math.max(0, ...survivors.flatMap(pausesOf))),
  };
}

exitOnSignals();
const results = [];
for (const each of cases) {
  const figures: Figures[] = [];
  while (figures.length < rounds) {
    figures.push(figuresOf(each, await measure(each)));
    console.error(`${each.victim} ${figures.length} of ${rounds}: ${JSON.stringify(figures.at(-1))}`);
  }
  results.push({ ...each, rounds: figures });
}
const missed = missedTargets(
  results.flatMap(({ victim, rounds: figures }) => [
    {
      what: `longest time without the ${victim}'s arrivals, in ms`,
      is: Math.max(...figures.map(({ missingMs }) => missingMs)),
      atMost: longestMissingMs,
    },
    {
      what: `longest pause of a survivor after the ${victim} was killed, in ms, median`,
      is: median(figures.map(({ pauseMs }) => pauseMs)),
      atMost: longestPauseMs,
    },
  ]),
);
console.log(JSON.stringify({ load: loadavg()[0], results, missedTargets: missed }));
