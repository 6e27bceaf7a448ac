import { describe, expect, it } from 'vitest';
import { actualLoadText } from '../../../node/src/load/figures/run.ts';
import { TuttiError } from '../../../node/src/lib/errors.ts';
import type { LoadChange } from '../../../node/src/load/schedule/requested-change.ts';
import { checkFinished } from './checks.ts';
import { others, planText, SimulatedCluster } from './simulated-cluster.ts';

async function running(seed: number): Promise<SimulatedCluster> {
  const sim = new SimulatedCluster(seed, 3);
  await sim.untilFormed();
  await sim.submit(planText(50, 10));
  await sim.until(() => (sim.runMs() ?? 0) >= 3_000);
  return sim;
}

/** Resolves with "changed", or with the code of the error. */
async function changeLoad(sim: SimulatedCluster, at: string, change: LoadChange, runId = sim.run(at)!.id) {
  let outcome: string | null = null;
  sim.nodes
    .get(at)!
    .runtime.runs.changeLoad({ runId, change })
    .then(
      () => (outcome = 'changed'),
      (error: unknown) => (outcome = TuttiError.from(error).code),
    );
  await sim.until(() => outcome !== null);
  return outcome;
}

describe('a change of the load that a user asks for', () => {
  it.each([1, 2, 3, 4, 5])('takes effect once, even if the leader dies meanwhile (seed %i)', async (seed) => {
    const sim = await running(seed);
    const leader = sim.leader()!.id;
    sim.world.after(seed * 3, () => sim.kill(leader));
    expect(await changeLoad(sim, others(sim, leader)[0]!, { ratePerSecond: 100, durationMs: 15_000 })).toBe('changed');
    expect(await sim.untilOver()).toBe(true);
    const { report } = checkFinished(sim);
    expect(report.loadChanges).toMatchObject([{ ratePerSecond: 100, durationMs: 15_000 }]);
    expect(actualLoadText(report)).toMatch(/, changed at 0:0\d \(\d+\/s to 100\/s, duration \d+ s to 15 s\)$/);
    expect(report.timeline!.find(({ fromMs }) => fromMs === 12_000)).toMatchObject({ started: 100 });
    expect(report.stages).toMatchObject([
      { fromMs: 0, planned: { to: 50 }, lacksMeasurements: true },
      { fromMs: report.loadChanges[0]!.fromMs, toMs: 15_000, planned: { to: 100 } },
    ]);
    expect(report.stages![1]!.offeredPerSecond).toBeGreaterThan(90);
    expect(report.events!.map(({ kind }) => kind).sort()).toEqual(['leaderElected', 'loadChanged', 'nodeLost']);
  });

  it('is refused for another run, for another load model, and after the end', async () => {
    const sim = await running(1);
    expect(await changeLoad(sim, 'n1', { ratePerSecond: 9 }, 'another')).toBe('RUN_NOT_FOUND');
    expect(await changeLoad(sim, 'n1', { users: 9 })).toBe('PLAN_INVALID');
    expect(await sim.untilOver()).toBe(true);
    expect(await changeLoad(sim, 'n1', { ratePerSecond: 9 })).toBe('RUN_NOT_FOUND');
    expect(checkFinished(sim).report.books.planned).toBe(500);
  });
});
