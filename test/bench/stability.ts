// Checks that load does not cause elections: three nodes with `lan` timings, whose generators use the whole machine,
// beside three idle members of etcd with the same heartbeat and twice the election timeout:
//   scripts/with-node test/bench/stability.ts [seconds, 600]
// An election is excused only if an idle process did not run for more than 50 ms within the election timeout before it.
// Prints JSON; exit code 1 if an election is not excused. Needs Debian's etcd-server.
import { cpus, loadavg } from 'node:os';
import { timingProfiles } from '../../node/src/consensus/raft/types.ts';
import { monotonicNowMs } from '../e2e/support/pause-recorder.ts';
import { startRecorder } from '../e2e/support/recorder.ts';
import { TestCluster } from '../e2e/support/cluster.ts';
import { exitOnSignals } from '../support/end-with-us.ts';
import { directoryOnDisk } from './directory-on-disk.ts';
import { EtcdCluster } from './etcd/clusters.ts';
import { findEtcd } from './etcd/etcd-member.ts';
import { longestBetween, startWitness } from './witness.ts';

const excusedLostMs = 50;
/** The longest time that a node waits for a silent leader. Earlier pauses of the machine do not explain an election. */
const lookBackMs = timingProfiles.lan.electionTimeoutMaxMs;
const userCount = 200;

const seconds = Number(process.argv[2] ?? 600);
if (!Number.isInteger(seconds) || seconds < 5) throw new Error('usage: stability.ts [seconds, at least 5]');

const plan = (baseUrl: string): string => `
version: "1.0"
config: { baseUrl: "${baseUrl}", duration: ${seconds}s, workers: ${userCount} }
load: { model: concurrent }
scenarios:
  - name: as fast as it goes
    steps:
      - request: { method: GET, path: /hit/0 }
`;

interface Election {
  readonly term: number;
  readonly leader: string;
  readonly atMs: number;
}

/** Finds elections in the logs of their winners. Adds `toMonotonicMs` to the wall clock of the logs. */
function electionsOf(cluster: TestCluster, toMonotonicMs: number): Election[] {
  return cluster.members
    .flatMap(({ id }) => cluster.log(id).map((line) => ({ id, line })))
    .filter(({ line }) => line.msg.startsWith('elected leader of term '))
    .map(({ id, line }) => ({ term: line.term ?? 0, leader: id, atMs: Date.parse(line.time) + toMonotonicMs }))
    .sort((a, b) => a.atMs - b.atMs);
}

exitOnSignals();
const witness = startWitness();
const recorder = await startRecorder();
const etcd = await EtcdCluster.start(directoryOnDisk('stability-bench-'), await findEtcd());
const cluster = await TestCluster.start(3, { generators: String(cpus().length) });
try {
  await cluster.submit(plan(recorder.baseUrl), 'stability');
  await cluster.runReaches('running');
  const fromMs = monotonicNowMs();
  const began = electionsOf(cluster, 0).length;
  if (began === 0) throw new Error('the first election is not in the logs: this could not see another');
  const etcdsTerm = await etcd.term();
  let load = 0;
  const looking = setInterval(() => (load = Math.max(load, loadavg()[0]!)), 1_000);
  await cluster.runReaches('finished', 0, (seconds + 60) * 1_000);
  clearInterval(looking);
  const etcdsElections = (await etcd.term()) - etcdsTerm;
  const pauses = await witness.pauses();
  const elections = electionsOf(cluster, monotonicNowMs() - Date.now())
    .slice(began)
    .map((each) => ({
      ...each,
      atMs: Math.round(each.atMs - fromMs),
      witnessLostMs: Math.round(longestBetween(pauses, each.atMs - lookBackMs, each.atMs)),
    }));
  const unexcused = elections.filter(({ witnessLostMs }) => witnessLostMs <= excusedLostMs);
  const lost = pauses
    .flat()
    .filter(({ atMs }) => atMs >= fromMs)
    .map(({ lostMs }) => lostMs);
  const { books } = await cluster.report();
  console.log(
    JSON.stringify({
      seconds,
      users: userCount,
      requests: books.answered,
      booksBalanced: books.balanced,
      highestLoad: load,
      witness: { pausesOver10Ms: lost.length, longestMs: Math.round(Math.max(0, ...lost)) },
      elections,
      unexcused: unexcused.length,
      etcdsElections,
    }),
  );
  process.exitCode = unexcused.length === 0 ? 0 : 1;
} finally {
  await Promise.all([cluster.stop(), etcd.stop()]);
  await recorder.stop();
  await witness.stop();
}
