// Measures how long writes are interrupted when the leader is killed, suspended or stopped, for three members of
// tutti's consensus and of etcd:
//   scripts/with-node test/bench/failover.ts [rounds, 100] [SIGKILL | SIGSTOP | SIGTERM, all three]
// The time runs from the fault to the next write that succeeds, for a client that tries again every 2 ms. Every fourth
// round also measures etcd, with the timeouts of tutti's `lan` timings (50 and 300 ms) and with the shortest that it
// accepts (30 and 150 ms). Prints JSON; exit code 1 if tutti misses a target. Needs Debian's etcd-server (3.4) on the
// PATH.
import { mkdtempSync } from 'node:fs';
import { loadavg } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { exitOnSignals } from '../support/end-with-us.ts';
import { directoryOnDisk } from './directory-on-disk.ts';
import { findEtcd } from './etcd/etcd-member.ts';
import type { Contender, Fault, Member } from './failover/contender.ts';
import { EtcdMembers } from './failover/etcd.ts';
import { OurMembers } from './failover/ours.ts';
import { missedTargets } from './targets.ts';

const retryMs = 2;
const patienceMs = 20_000;
/** etcd takes part only in every fourth round, because its two clusters take twice as long as tutti's. */
const roundsPerEtcds = 4;
/** Each member serves this many writes before the fault, from `WRITERS` clients. */
const writesBefore = 400;
const writerCount = 4;
const targetsMs: Readonly<Record<string, { readonly p50: number; readonly p99: number }>> = {
  SIGKILL: { p50: 25, p99: 300 },
  SIGSTOP: { p50: 300, p99: 600 },
  SIGTERM: { p50: 30, p99: 30 },
};
const allFaults: readonly Fault[] = ['SIGKILL', 'SIGSTOP', 'SIGTERM'];

const rounds = Number(process.argv[2] ?? 100);
const faults = allFaults.filter((fault) => fault === (process.argv[3] ?? fault));
if (!Number.isInteger(rounds) || rounds < 1 || faults.length === 0)
  throw new Error(`usage: failover.ts [rounds, at least 1] [${allFaults.join(' | ')}]`);
exitOnSignals();
const etcd = await findEtcd();
const directory = directoryOnDisk('failover-bench-');

/**
 * Writes to the survivors in turn, every 2 ms, until one write succeeds, and returns how long that took. It does not
 * wait for earlier writes: one that a member forwarded to the lost leader hangs until the loss is detected.
 */
async function untilWritten(survivors: readonly Member[], value: string): Promise<number> {
  const fromMs = performance.now();
  const tookMs: number[] = [];
  for (let attempt = 0; tookMs.length === 0; attempt += 1) {
    if (performance.now() - fromMs > patienceMs) throw new Error(`no write succeeded within ${patienceMs} ms`);
    void survivors[attempt % survivors.length]!.write(value).then((isWritten) => {
      if (isWritten) tookMs.push(performance.now() - fromMs);
    });
    await delay(retryMs);
  }
  return tookMs[0]!;
}

/** Sends writes to each member first, because the first requests of a process are slow. */
async function inUse(members: readonly Member[]): Promise<void> {
  for (const member of members) {
    const writer = async (): Promise<void> => {
      for (let write = 0; write < writesBefore / writerCount; write += 1) await member.write('before');
    };
    await Promise.all(Array.from({ length: writerCount }, writer));
  }
}

async function round(contender: Contender, fault: Fault, number: number): Promise<number> {
  let leader = await contender.settled();
  // On a busy machine the leader may have changed in the meantime.
  while (!(await leader.write('before'))) leader = await contender.settled();
  const survivors = contender.members.filter(({ id }) => id !== leader.id);
  await inUse(contender.members);
  leader.signal(fault);
  const tookMs = await untilWritten(survivors, `${fault} ${number}`);
  if (fault === 'SIGSTOP') leader.signal('SIGCONT');
  else {
    await leader.ended();
    await contender.restart(leader.id);
  }
  // Otherwise the next cluster would lose its leader while a member of this one still starts on the same cores.
  await contender.settled();
  return tookMs;
}

function figuresOf(
  tookMs: readonly number[],
): Readonly<Record<'rounds' | 'p50Ms' | 'p90Ms' | 'p99Ms' | 'maxMs', number>> {
  const sorted = tookMs.toSorted((x, y) => x - y);
  /** The nearest-rank quantile. */
  const quantile = (q: number): number => Math.round(sorted[Math.ceil(q * sorted.length) - 1]! * 10) / 10;
  return {
    rounds: sorted.length,
    p50Ms: quantile(0.5),
    p90Ms: quantile(0.9),
    p99Ms: quantile(0.99),
    maxMs: quantile(1),
  };
}

const loadBefore = loadavg()[0]!;
const contenders: Contender[] = [];
try {
  const ours = await OurMembers.start(directory);
  contenders.push(ours);
  for (const [heartbeatMs, electionTimeoutMs, firstPort] of [
    [50, 300, 17_800],
    [30, 150, 17_820],
  ] as const) {
    const own = mkdtempSync(join(directory, 'etcd-'));
    contenders.push(await EtcdMembers.start(etcd, { directory: own, firstPort, heartbeatMs, electionTimeoutMs }));
  }
  const tookMs = new Map<string, number[]>();
  for (const fault of faults) {
    for (let number = 0; number < rounds; number += 1) {
      const line: number[] = [];
      for (const contender of number % roundsPerEtcds === 0 ? contenders : [ours]) {
        const key = `${contender.name}/${fault}`;
        line.push(await round(contender, fault, number));
        tookMs.set(key, [...(tookMs.get(key) ?? []), line.at(-1)!]);
      }
      console.error(`${fault} ${number + 1} of ${rounds}: ${line.map((ms) => ms.toFixed(1)).join(', ')} ms`);
    }
  }
  const results = [...tookMs].map(([key, all]) => {
    const [contender, fault] = key.split('/SIG') as [string, string];
    return { contender, fault: `SIG${fault}`, ...figuresOf(all) };
  });
  const missed = missedTargets(
    results
      .filter(({ contender }) => contender === ours.name)
      .flatMap(({ fault, p50Ms, p99Ms }) => [
        { what: `${fault}, median`, is: p50Ms, atMost: targetsMs[fault]!.p50 },
        { what: `${fault}, p99`, is: p99Ms, atMost: targetsMs[fault]!.p99 },
      ]),
  );
  const loads = { loadBefore, loadAfter: loadavg()[0] };
  console.log(JSON.stringify({ retryMs: retryMs, ...loads, results, missedTargets: missed }));
} finally {
  await Promise.all(contenders.map((contender) => contender.stop()));
}
