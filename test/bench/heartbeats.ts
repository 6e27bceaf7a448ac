// Measures the cost of a heartbeat in clusters of 3 to 50 voters, beside etcd's raft library:
//   scripts/with-node test/bench/heartbeats.ts [simulated seconds, 60]
// The consensus cores run in one process on virtual time, and their messages are encoded but not sent. Sizes do not
// include what gRPC, HTTP, TCP and TLS add. Prints medians of interleaved rounds as JSON. Needs Go to build etcd's
// part.
import { loadavg } from 'node:os';
import { timingProfiles } from '../../node/src/consensus/raft/types.ts';
import { exitOnSignals } from '../support/end-with-us.ts';
import { median } from '../support/quantile.ts';
import { startEtcdRaft } from './heartbeats/etcd.ts';
import type { Cost } from './heartbeats/ours.ts';
import { measureOurs } from './heartbeats/ours.ts';

const clusterSizes = [3, 5, 7, 13, 25, 50];
const roundCount = 5;
const { heartbeatMs } = timingProfiles.lan;

const seconds = Number(process.argv[2] ?? 60);
if (!Number.isInteger(seconds) || seconds < 1) throw new Error('usage: heartbeats.ts [seconds, at least 1]');

const rounded = (value: number): number => Math.round(value * 10) / 10;

function summary(rounds: readonly Cost[]): Readonly<Record<string, number>> {
  const { messages, bytes, heartbeats } = rounds[0]!;
  return {
    messagesPerSecond: rounded(messages / seconds),
    bytesPerSecond: rounded(bytes / seconds),
    bytesPerHeartbeatAndAnswer: rounded(bytes / heartbeats),
    cpuUsPerHeartbeatAndAnswer: rounded(median(rounds.map(({ cpuUs }) => cpuUs / heartbeats))),
  };
}

exitOnSignals();
const etcd = await startEtcdRaft();
const costs = clusterSizes.map((size) => ({ size, tutti: [] as Cost[], etcd: [] as Cost[] }));
// What is compiled and grown on the way is not a heartbeat's.
measureOurs(clusterSizes.at(-1)!, seconds);
await etcd.measure(clusterSizes.at(-1)!, seconds, heartbeatMs);
for (let round = 0; round < roundCount; round += 1) {
  for (const of of costs) {
    of.tutti.push(measureOurs(of.size, seconds));
    of.etcd.push(await etcd.measure(of.size, seconds, heartbeatMs));
  }
}
etcd.stop();
const sizes = costs.map((of) => ({ size: of.size, tutti: summary(of.tutti), etcd: summary(of.etcd) }));
console.log(JSON.stringify({ seconds, heartbeatMs, rounds: roundCount, load: loadavg()[0], sizes }, null, 2));
