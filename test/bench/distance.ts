// What distance costs three nodes with round trips of 100, 190 and 250 ms, by the counts and the clock of the target:
//   scripts/with-node test/bench/distance.ts [timings, wan auto]
// With CLUSTER_SECRET_FILE set, the nodes use that secret.
// Prints a line of JSON for each choice of timings. Needs Linux, Go, and root or user namespaces.
import { loadavg } from 'node:os';
import { setTimeout as delay } from 'node:timers/promises';
import { prepareDistantCluster, type DistantCluster } from '../e2e/support/distant-cluster.ts';
import { monotonicNowMs } from '../e2e/support/pause-recorder.ts';
import { arrivalOf, type Hit } from '../support/distance/target.ts';
import { median } from '../support/quantile.ts';

const ratePerSecond = 300;
/** The way from each region to the target. */
const oneWayMs: Readonly<Record<string, number>> = { us: 0, eu: 50, asia: 95 };
const rounded = (value: number): number => Math.round(value * 10) / 10;

/** Compares the start times that the regions' requests imply. */
function startSkewMs(hits: readonly Hit[]): number {
  const startsMs = [...Map.groupBy(hits, ({ region }) => region)].map(
    ([region, own]) =>
      median(own.map((hit) => hit.atMs - (arrivalOf(hit) * 1_000) / ratePerSecond)) - oneWayMs[region]!,
  );
  return rounded(Math.max(...startsMs) - Math.min(...startsMs));
}

/** Runs a plan for three seconds, causes the fault, and stops the run at a follower. */
async function measure({ cluster, target }: DistantCluster, fault: (leader: string) => Promise<void>) {
  const earlier = (await target.hits()).length;
  await cluster.submit(target.plan('5m', ratePerSecond), `after-${earlier}`);
  await cluster.runReaches('running', 3_000);
  const leader = await cluster.leader();
  await fault(leader);
  const stopMs = monotonicNowMs();
  await cluster.postTo(leader === 'eu' ? 'asia' : 'eu', '/stop', {});
  await cluster.runReaches('finished');
  const resultMs = Math.round(monotonicNowMs() - stopMs);
  const { books } = await cluster.report();
  if (!books.balanced) process.exitCode = 1;
  const hits = (await target.hits()).slice(earlier);
  // The nodes brake at different arrivals, so gaps after the stop are no loss.
  const due = Math.max(...hits.filter(({ atMs }) => atMs < stopMs).map(arrivalOf));
  const missing = due - hits.filter((hit) => arrivalOf(hit) < due).length;
  return { hits, books, missing, resultMs, lastRequestMs: Math.round(hits.at(-1)!.atMs - stopMs) };
}

for (const timings of process.argv.length > 2 ? process.argv.slice(2) : ['wan', 'auto']) {
  const distant = await prepareDistantCluster();
  const { cluster } = distant;
  let killed = '';
  const kill = (node: string): Promise<void> => cluster.processes.kill((killed = node), 'SIGKILL');
  try {
    const flags = { timings, 'secret-file': process.env['CLUSTER_SECRET_FILE'] ?? '' };
    await distant.start(flags);
    const healthy = await measure(distant, () => Promise.resolve());
    const leaderless = await measure(distant, kill);
    cluster.startNode(killed, flags);
    // If the leader has no connection to that node yet, the run starts on two nodes, and a share is half of the load.
    for (const { id } of cluster.members)
      await cluster.until(`${id} to be connected to all`, async () => (await cluster.health(id)).cluster_formed);
    const reduced = await measure(distant, (leader) => kill(leader).then(() => delay(22_000)));
    console.log(
      JSON.stringify({
        timings,
        startSkewMs: startSkewMs(healthy.hits),
        stopToLastRequestMs: healthy.lastRequestMs,
        stopToLastRequestWithoutLeaderMs: leaderless.lastRequestMs,
        stopToResultMs: healthy.resultMs,
        shareLostWithLeaderSeconds: rounded(reduced.missing / (ratePerSecond / 3)),
        // These are part of that loss. A busy machine drops arrivals, and a long election leaves them unfired.
        dropped: reduced.books.dropped,
        notFired: reduced.books.notFired,
        machineLoad: loadavg()[0],
      }),
    );
  } finally {
    await distant.stop();
  }
}
