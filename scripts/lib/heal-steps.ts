import type { RunProgress } from '../../node/src/cluster/coordinator/run-service.ts';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';
import type { HealingCluster } from './healing-cluster.ts';
import { waitFor } from './wait-for.ts';

const runTimeoutMs = 120_000;
const submission = { 'content-type': 'application/yaml', 'idempotency-key': 'heal' };

/** The load test that goes on meanwhile. It is stopped at the end. */
const plan = (baseUrl: string): string => `
version: '1.0'
config: { baseUrl: '${baseUrl}', duration: 24h }
load: { model: rps, target: 50 }
scenarios:
  - { name: health, steps: [{ request: { method: GET, path: /health } }] }
`;

export interface StepTime {
  readonly result: string;
  /** Until every node sees the whole cluster again. */
  readonly tookMs: number;
}

export interface Healing {
  readonly steps: readonly StepTime[];
  readonly report: RunReport;
}

/**
 * Starts a cluster of three nodes and a load test, kills two of the nodes, changes their number to six and back to three,
 * and restarts them one after the other. Tells each step, and how long it took.
 */
export async function demonstrateHealing(
  cluster: HealingCluster,
  shopAddress: string,
  say: (line: string) => void,
): Promise<Healing> {
  const steps: StepTime[] = [];
  const step = async (command: string, result: string, act: () => unknown): Promise<void> => {
    say(`\n$ ${command}`);
    const startedMs = performance.now();
    await act();
    const hosts = await cluster.healed((missing) => say(`  ${missing}`));
    const tookMs = performance.now() - startedMs;
    say(`  after ${(tookMs / 1_000).toFixed(1)} s: ${result} (${hosts.map(({ name }) => name).join(', ')})`);
    steps.push({ result, tookMs });
  };

  await step('tutti api-server', 'three nodes form a cluster', async () => {
    cluster.launch();
    await cluster.ready();
  });
  await startLoad(cluster, shopAddress);
  say(`\n$ tutti submit    (50 requests a second to ${shopAddress}, until the end)`);
  const pids = cluster.stored().flatMap(({ process: host }) => host?.pid ?? []);
  const killed = pids.slice(0, 2);
  await step(
    `kill -KILL ${killed.join(' ')}`,
    'the cluster had lost its majority, and has all three nodes again',
    () => {
      for (const pid of killed) process.kill(pid, 'SIGKILL');
    },
  );
  await step('tutti scale 6', 'six nodes', () => cluster.client.change({ numberReplicas: 6 }));
  await step('tutti scale 3', 'three nodes', () => cluster.client.change({ numberReplicas: 3 }));
  await step('tutti restart --rolling', 'every node has been restarted', () =>
    cluster.client.change({ runningSince: 'now' }),
  );
  say('\n$ tutti stop');
  return { steps, report: await stopLoad(cluster) };
}

/** Resolves when the load test is under way. */
async function startLoad(cluster: HealingCluster, shopAddress: string): Promise<void> {
  const { processes } = cluster;
  processes.start('shop', [process.execPath, 'examples/shop/server.ts', shopAddress]);
  const isUp = async (): Promise<boolean> => (await fetch(`http://${shopAddress}/health`)).ok;
  await waitFor('the shop to answer', runTimeoutMs, isUp, processes.firstDead);
  const nodes = await cluster.nodes();
  await nodes.post('/config', submission, plan(`http://${shopAddress}`));
  await waitFor('the load test', runTimeoutMs, async () => (await nodes.get<RunProgress>('/run')).state === 'running');
}

async function stopLoad(cluster: HealingCluster): Promise<RunReport> {
  const nodes = await cluster.nodes();
  await nodes.post('/stop', {}, null);
  const hasEnded = async (): Promise<boolean> => (await nodes.get<RunProgress>('/run')).state === 'finished';
  await waitFor('the end of the load test', runTimeoutMs, hasEnded);
  return nodes.get<RunReport>('/result');
}
