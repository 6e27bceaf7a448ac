import { describe, expect, it } from 'vitest';
import { runOfKey } from '../../../node/src/cli/cluster/find-run.ts';
import { followRun } from '../../../node/src/cli/cluster/follow-run.ts';
import { reloadedRun } from '../../../node/src/cli/cluster/reload.ts';
import { sendPlan } from '../../../node/src/cli/cluster/submit.ts';
import { SourcedCluster } from './shared-source.ts';
import { settled, simulatedClient } from './simulated-client.ts';
import { closedPlanText, others, planText, runningAt, SimulatedCluster } from './simulated-cluster.ts';

/** Returns a cluster on which another run has followed a run of 100 requests. */
async function overtaken(prepare: (sim: SimulatedCluster) => unknown = () => undefined) {
  const sim = await runningAt(0, { seconds: 2 });
  const own = sim.lastRunId;
  prepare(sim);
  await sim.untilOver();
  return { sim, own, next: await sim.submit(planText(5, 60)) };
}

const completed = (id: string) => ({ run: { id, ended: 'completed' }, totals: { requests: 100 } });

describe('following a run', () => {
  it.each(['/run', '/result'])('gives its own result if the next run starts before %s responds', async (slow) => {
    const sim = await runningAt(0, { seconds: 2 });
    const own = sim.lastRunId;
    let lost = 0;
    const client = simulatedClient(sim, {
      losesResponse: ({ path }) =>
        path === slow && sim.run(sim.leader()!.id)?.phase.name === 'finished' && lost++ === 0,
    });
    const result = followRun(client, own);
    await sim.until(() => lost > 0);
    await sim.submit(planText(5, 60));
    expect(await settled(sim, result)).toMatchObject(completed(own));
  });

  it('finds the result in the history of any node, also without a leader', async () => {
    const { sim, own } = await overtaken(({ cluster }) => (cluster.diskOf('n0').keepsRuns = false));
    expect(await settled(sim, followRun(simulatedClient(sim), own))).toMatchObject(completed(own));
    const [survivor] = others(sim, sim.leader()!.id).toReversed();
    for (const id of others(sim, survivor!)) sim.kill(id);
    expect(await settled(sim, followRun(simulatedClient(sim), own))).toMatchObject(completed(own));
  });

  it('fails without a history, and never takes the result of another run', async () => {
    const { sim, own, next } = await overtaken(({ cluster }) => (cluster.diskOf('n0').keepsRuns = false));
    const client = simulatedClient(sim, { nodes: ['n0'] });
    await expect(settled(sim, followRun(client, own))).rejects.toThrow(
      `${own} has ended, and ${next} has started since`,
    );
    await expect(settled(sim, followRun(simulatedClient(sim), own.slice(0, -1)))).rejects.toThrow('has started since');
  });

  it('fails with the result of a survivor if the majority is lost', async () => {
    const sim = await runningAt(3_000);
    for (const id of others(sim, others(sim, sim.leader()!.id)[0]!)) sim.kill(id);
    await expect(settled(sim, followRun(simulatedClient(sim), sim.lastRunId))).rejects.toMatchObject({
      code: 'NO_LEADER',
      report: { run: { id: sim.lastRunId, incomplete: true } },
    });
  });

  it.each([
    [600_000, { run: { ended: 'completed' } }],
    [0, { code: 'NO_LEADER' }],
  ])('through an outage, if the run may resume within %i ms, ends in %o', async (resumeWithinMs, expected) => {
    const sim = new SimulatedCluster(1, 1, 300, resumeWithinMs);
    await sim.untilFormed();
    const runId = await sim.submit(planText(2, 25));
    sim.world.after(3_000, () => sim.kill('n0'));
    sim.world.after(18_000, () => sim.boot('n0'));
    const outcome = followRun(simulatedClient(sim), runId).catch((error: unknown) => error);
    expect(await settled(sim, outcome)).toMatchObject(expected);
  });

  it('leaves or stops the run at a cancellation, but never stops the next run', async () => {
    const { sim, own, next } = await overtaken();
    const cancel = (runId: string, onCancel: 'leave' | 'stop') =>
      settled(sim, followRun(simulatedClient(sim), runId, { cancelled: AbortSignal.abort(), onCancel }));
    expect(await cancel(own, 'stop')).toMatchObject(completed(own));
    await expect(cancel(next, 'leave')).rejects.toThrow('interrupted');
    await sim.until(() => false, 4_000);
    expect(sim.run('n0')?.phase.name).toBe('running');
    expect(await cancel(next, 'stop')).toMatchObject({ run: { id: next, ended: 'stopped' } });
  });

  it('can begin again with only the key of its submission', async () => {
    const sim = new SimulatedCluster(1, 3);
    const client = simulatedClient(sim);
    const accepted = await settled(sim, sendPlan(client, { displayName: 'plan', text: planText(1, 1) }, 'job'));
    await sim.untilOver();
    await sim.submit(planText(1, 1));
    const found = Promise.all([runOfKey(client, 'job'), runOfKey(client, 'other')]);
    expect(await settled(sim, found)).toEqual([accepted.run_id, null]);
  });
});

describe('a reload whose plan is queued', () => {
  async function queued() {
    const cluster = new SourcedCluster({ isWatched: true, onReload: 'next' });
    const { sim, source, plans } = cluster;
    await sim.untilFormed();
    await sim.submit(closedPlanText(1, 4));
    source.put(planText(50, 2));
    const client = simulatedClient(sim, { deliveryOf: (id) => plans.get(id) });
    const notes: string[] = [];
    const result = reloadedRun(client, (note) => notes.push(note)).then((runId) => followRun(client, runId));
    await sim.until(() => notes.length > 0);
    return { cluster, sim, source, result };
  }

  it('gets the result of that plan, although the leader dies and another run gets in first', async () => {
    const { cluster, sim, source, result } = await queued();
    source.fail(true);
    cluster.restart(sim.leader()!.id);
    await sim.untilOver();
    const other = await sim.submit(closedPlanText(2, 3));
    source.fail(false);
    const report = await settled(sim, result);
    expect(report.run.id).not.toBe(other);
    expect(report.totals.requests).toBe(100);
  });

  it.each([
    ['@2 has replaced it', planText(7, 2)],
    ['it was deleted', null],
  ])('fails if %s', async (reason, text) => {
    const { sim, source, result } = await queued();
    source.put(text);
    await expect(settled(sim, result)).rejects.toThrow(reason);
  });
});
