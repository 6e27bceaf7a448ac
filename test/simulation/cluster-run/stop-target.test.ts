import { describe, expect, it } from 'vitest';
import type { ClusterClient } from '../../../node/src/cli/cluster/client.ts';
import { stopCurrentRun, stopRun } from '../../../node/src/cli/cluster/stop-run.ts';
import type { LiveView } from '../../../node/src/load/result/progress.ts';
import { settled, simulatedClient } from './simulated-client.ts';
import { others, planText, runningAt, SimulatedCluster } from './simulated-cluster.ts';

const ways = {
  'tutti stop': (client: ClusterClient) => stopCurrentRun(client),
  'POST /stop': (client: ClusterClient) => client.post('/stop', {}, null),
  'an older tutti stop': async (client: ClusterClient) =>
    stopRun(client, (await client.get<{ run_id: string }>('/health')).run_id),
  'the live page': async (client: ClusterClient) =>
    stopRun(client, (await client.get<LiveView>('/live')).run!.progress.runId),
};
type Way = keyof typeof ways;

/** Returns a cluster in its second run. The snapshots are from the first run, which is all that `behind` knows. */
async function inSecondRun({ size = 3, behind = '' } = {}) {
  const sim = new SimulatedCluster(1, size, 300, 300_000);
  await sim.untilFormed();
  const first = await sim.submit(planText(5, 2));
  await sim.until(() => (sim.runMs() ?? 0) > 500);
  for (const id of sim.nodes.keys()) sim.snapshot(id);
  if (behind !== '') sim.kill(behind);
  await sim.untilOver();
  const second = await sim.submit(planText(5, 100), 'n1');
  await sim.until(() => sim.run('n1')?.id === second && (sim.nodes.get('n1')!.runtime.runMs(second) ?? 0) > 8_000);
  return { sim, first, second };
}

function restartOnly(sim: SimulatedCluster, ...ids: readonly string[]): void {
  for (const id of sim.nodes.keys()) sim.kill(id);
  for (const id of ids) sim.boot(id);
}

async function expectNoMoreLoad(sim: SimulatedCluster): Promise<void> {
  const sent = sim.witness.iterations.length;
  for (const id of sim.cluster.listed) if (!sim.nodes.has(id)) sim.boot(id);
  await sim.until(() => false, 20_000);
  expect([sim.witness.iterations.length, sim.bugs]).toEqual([sent, []]);
}

describe('a node that has restarted with the snapshot of an earlier run', () => {
  it.each(Object.keys(ways) as Way[])('stops the run in its log at %s', async (way) => {
    const { sim, first, second } = await inSecondRun();
    restartOnly(sim, 'n0');
    expect(sim.run('n0')?.id).toBe(first);
    const stopped = settled(sim, ways[way](simulatedClient(sim, { nodes: ['n0'] })));
    await expect(stopped).rejects.toThrow(`${second}: the load has stopped on n0`);
    await expectNoMoreLoad(sim);
  });

  it('names no run while it reads a long log, and still takes the stop', async () => {
    const { sim, second } = await inSecondRun();
    sim.cluster.diskOf('n0').replayMs = 300;
    restartOnly(sim, 'n0');
    const client = simulatedClient(sim);
    expect(await settled(sim, client.get('/health'), 1_000)).toMatchObject({ run_id: null });
    await expect(settled(sim, stopCurrentRun(client))).rejects.toThrow(second);
    await expectNoMoreLoad(sim);
  });

  it('refuses a stop of the earlier run, and lets the later one resume', async () => {
    const { sim, first } = await inSecondRun();
    restartOnly(sim, 'n0');
    await expect(settled(sim, stopRun(simulatedClient(sim), first))).rejects.toMatchObject({ code: 'RUN_NOT_FOUND' });
    expect(sim.storedStops.size).toBe(0);
  });
});

describe('a node that has missed the start of the current run', () => {
  it.each(['tutti stop', 'POST /stop'] as const)(
    'does not report the earlier run to %s during an election',
    async (way) => {
      const { sim, second } = await inSecondRun({ behind: 'n0' });
      sim.cluster.electionDelayMs = 3_000;
      restartOnly(sim, 'n0', 'n1');
      expect(await settled(sim, ways[way](simulatedClient(sim, { nodes: ['n0'] })))).toMatchObject({ run_id: second });
      await expectNoMoreLoad(sim);
    },
  );

  it('does not keep the stop from a slower node, without a majority', async () => {
    const { sim, second } = await inSecondRun({ size: 5, behind: 'n0' });
    restartOnly(sim, 'n0', 'n1');
    sim.pause('n1');
    sim.world.after(500, () => sim.resume('n1'));
    const stopped = stopCurrentRun(simulatedClient(sim)).catch(String);
    expect(await sim.until(() => sim.storedStops.get('n1')?.at(-1)?.runId === second, 5_000)).toBe(true);
    expect(await settled(sim, stopped)).toContain(`${second}: the load has stopped on n0, n1`);
    await expectNoMoreLoad(sim);
  });
});

describe('a stop leaves the next run alone', () => {
  async function expectSpared(sim: SimulatedCluster, stopped: Promise<unknown>, onNext: () => void): Promise<void> {
    const outcome = stopped.catch(String);
    const { id } = sim.leader()!;
    await sim.until(() => sim.run(id)?.phase.name === 'finished');
    const next = await sim.submit(planText(5, 60), id);
    onNext();
    expect(await settled(sim, outcome)).toContain(`${next} continues`);
    await sim.until(() => false, 5_000);
    expect(sim.run(id)?.phase.name).toBe('running');
  }

  it('if its response is lost, and the command repeats it', async () => {
    const sim = await runningAt(500);
    let isLossy = true;
    const client = simulatedClient(sim, { losesResponse: ({ path }) => isLossy && path === '/stop' });
    await expectSpared(sim, stopCurrentRun(client), () => (isLossy = false));
  });

  it('if the node reaches the leader only after the run has ended', async () => {
    const sim = await runningAt(0, { seconds: 2 });
    const [near] = others(sim, sim.leader()!.id) as [string];
    await sim.until(() => sim.run(sim.leader()!.id)?.phase.name === 'finished');
    sim.cluster.cutOff(near);
    const stopped = sim.nodes.get(near)!.runtime.runs.stop({ tenant: null, runId: null });
    await sim.until(() => false, 50);
    await expectSpared(sim, stopped, () => sim.cluster.heal(near));
  });
});
