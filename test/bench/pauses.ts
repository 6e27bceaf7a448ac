// Finds the pauses of tutti's event loops during a long run, under `tutti run` and on a node at the same time:
//   scripts/with-node test/bench/pauses.ts [--seconds 600]
// Each has one generator, sends 500 requests a second to an HTTPS site of 50 ms, and serves /metrics every 15 seconds.
// Prints JSON. Needs Linux and Go.
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { TestCluster } from '../e2e/support/cluster.ts';
import { endWithUs, exitOnSignals } from '../support/end-with-us.ts';
import { freePorts } from '../support/ports.ts';
import { loggingPauses, pausesIn, startControl } from './pauses/pause-log.ts';
import { startSite } from './site-runs/sites.ts';

const seconds = Number(parseArgs({ options: { seconds: { type: 'string', default: '600' } } }).values.seconds);
if (!Number.isInteger(seconds) || seconds < 1) throw new Error('--seconds must be a whole number from 1');
const requestsPerSecond = 500;
const scrapeSeconds = 15;
exitOnSignals();

const cluster = await TestCluster.prepare(1);
const { directory, processes } = cluster;
const steps = ['a', 'b', 'c', 'd', 'e'].map((name) => ({
  name,
  request: { path: '/', headers: { 'X-Id': '${uuid}' } },
}));
const planFor = (baseUrl: string): string =>
  JSON.stringify({
    config: { baseUrl, skipTlsVerify: true, duration: seconds },
    load: { model: 'rps', target: requestsPerSecond / steps.length },
    scenarios: [{ name: 'visit', steps }],
    thresholds: [{ metric: 'responseTime', expect: 'p95 < 1m' }],
  });

type Environment = Record<string, string>;
const metricsAddress = `127.0.0.1:${(await freePorts(1))[0]!}`;

async function runAlone(plan: string, environment: Environment): Promise<void> {
  const file = join(directory, 'plan.json');
  writeFileSync(file, plan);
  const command = ['node/bin/tutti', 'run', file, '--generators=1', '--no-history', '--metrics-addr', metricsAddress];
  const child = endWithUs(processes.start('alone', command, environment));
  await once(child, 'exit');
  // This marks the end as expected, so that it fails no wait for the node.
  await processes.kill('alone', 'SIGTERM');
}

async function runOnNode(plan: string, environment: Environment): Promise<void> {
  cluster.startNode('a', {}, environment);
  await cluster.formed();
  await cluster.submit(plan, 'pauses');
  await sleep(seconds * 1_000);
  await cluster.runReaches('finished');
}

async function measure(run: typeof runAlone, address: string): Promise<object> {
  const site = await startSite({ seconds, isSecure: true, delayMs: 50 });
  const file = join(directory, `pauses-${site.pid}`);
  const control = startControl(file);
  const ended = run(planFor(site.url), { NODE_OPTIONS: loggingPauses(file) });
  const startMs = await Promise.race([site.firstRequestMs(), ended]);
  if (typeof startMs !== 'number') throw new Error(`no request arrived\n${processes.lastWords()}`);
  for (let second = scrapeSeconds; second < seconds; second += scrapeSeconds) {
    await sleep(Math.max(0, startMs + second * 1_000 - Date.now()));
    const response = await fetch(`http://${address}/metrics`);
    const text = await response.text();
    if (!response.ok) throw new Error(`GET /metrics: ${text}`);
  }
  await ended;
  control.kill();
  const { requests } = await site.counts();
  await site.stop();
  if (requests < 0.9 * requestsPerSecond * seconds)
    throw new Error(`only ${requests} requests arrived\n${processes.lastWords()}`);
  const endMs = startMs + seconds * 1_000;
  return {
    requests,
    control: pausesIn(file, 'control', startMs, endMs),
    generator: pausesIn(file, 'generator', startMs, endMs),
    mainThread: pausesIn(file, 'main', startMs, endMs),
    mainThreadAfterwards: pausesIn(file, 'main', endMs),
  };
}

try {
  const [alone, node] = await Promise.all([
    measure(runAlone, metricsAddress),
    measure(runOnNode, cluster.member('a').api),
  ]);
  console.log(JSON.stringify({ alone, node }));
} finally {
  await cluster.stop();
}
