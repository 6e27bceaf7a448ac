// Measures what many generators cost their node's main thread, and the memory of all processes:
//   scripts/with-node test/bench/large-node.ts [--generators 32] [--steps 30] [--seconds 30]
// The node and its generators are real. So that two cores can run them, the generators send little, but each reports
// the measurements of 3,000 requests a second. The node also serves /live every second, and /metrics every 15 seconds.
// Prints JSON. Needs Linux.
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { sumBy } from '../../node/src/lib/sum.ts';
import { TestCluster } from '../e2e/support/cluster.ts';
import { exitOnSignals } from '../support/end-with-us.ts';
import { childrenOf } from './endurance/resources.ts';
import { busySecond } from './large-node/busy-second.ts';
import { loggingPauses, pausesIn } from './pauses/pause-log.ts';

const { values } = parseArgs({
  options: {
    generators: { type: 'string', default: '32' },
    steps: { type: 'string', default: '30' },
    seconds: { type: 'string', default: '30' },
  },
});
const [generators, steps, seconds] = [Number(values.generators), Number(values.steps), Number(values.seconds)];
if (![generators, steps, seconds].every((each) => Number.isInteger(each) && each >= 1))
  throw new Error('--generators, --steps and --seconds must be whole numbers from 1');
exitOnSignals();

const target = createServer((_request, response) => void setTimeout(() => response.end('ok'), 50));
await once(target.listen(0, '127.0.0.1'), 'listening');
const plan = {
  config: { baseUrl: `http://127.0.0.1:${(target.address() as AddressInfo).port}`, duration: seconds + 60 },
  load: { model: 'rps', target: 2 },
  scenarios: [{ name: 'visit', steps: Array.from({ length: steps }, (_, at) => ({ request: { path: `/${at}` } })) }],
};
const cluster = await TestCluster.prepare(1);
const fromProc = (pid: number, file: string): string => readFileSync(`/proc/${pid}/${file}`, 'latin1');
const mainThreadMs = (pid: number): number => parseInt(fromProc(pid, 'schedstat')) / 1e6;
const memoryMib = (pid: number): number => Number(/^Pss:\s*(\d+)/m.exec(fromProc(pid, 'smaps_rollup'))![1]) / 1_024;

async function get(path: string): Promise<void> {
  const response = await fetch(`http://${cluster.member('a').api}${path}`);
  const text = await response.text();
  if (!response.ok) throw new Error(`GET ${path}: ${text}`);
}

try {
  const { directory, processes } = cluster;
  const [measurements, pauses] = [join(directory, 'measurements.json'), join(directory, 'pauses')];
  writeFileSync(measurements, JSON.stringify(busySecond(plan, Math.ceil(3_000 / steps))));
  const busy = new URL(`large-node/busy-generator.ts?file=${encodeURIComponent(measurements)}`, import.meta.url);
  const flags = { generators: values.generators, 'config-timeout-secs': '600' };
  // With quicker ticks, the timers of so many generators would take a core.
  cluster.startNode('a', flags, { NODE_OPTIONS: `--import ${busy.href} ${loggingPauses(pauses, 20)}` });
  await cluster.formed();
  const [pid, submittedMs] = [processes.pidOf('a'), Date.now()];
  await cluster.submit(JSON.stringify(plan), 'large-node');
  await cluster.runReaches('running', 0, 600_000);
  const preparationPauses = pausesIn(pauses, 'main', submittedMs);
  const [startMs, usedMs] = [Date.now(), mainThreadMs(pid)];
  let nodeMib = 0;
  for (let second = 1; second <= seconds; second++) {
    await sleep(Math.max(0, startMs + second * 1_000 - Date.now()));
    await get('/live');
    if (second % 15 === 0) await get('/metrics');
    nodeMib = Math.max(nodeMib, memoryMib(pid));
  }
  const figures = {
    mainThreadPercent: Math.round((100 * (mainThreadMs(pid) - usedMs)) / (Date.now() - startMs)),
    preparationPauses,
    nodePauses: pausesIn(pauses, 'main', startMs),
    generatorPauses: pausesIn(pauses, 'generator', startMs),
    nodeMib: Math.round(nodeMib),
    mibPerGenerator: Math.round(sumBy(childrenOf(pid), memoryMib) / generators),
    countedRequests: (await cluster.report()).totals.requests,
  };
  console.log(JSON.stringify(figures));
} finally {
  await cluster.stop();
  target.close().closeAllConnections();
}
