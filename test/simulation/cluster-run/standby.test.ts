import { describe, expect, it } from 'vitest';
import { reportInput } from '../../../node/src/cluster/state/views.ts';
import { buildReport } from '../../../node/src/load/aggregate/build-report.ts';
import { planText, SimulatedCluster } from './simulated-cluster.ts';

const text = (standby: string): string => planText(30, 3).replace('scenarios:', `standby: ${standby}\nscenarios:`);

async function completed(standby: string): Promise<SimulatedCluster> {
  const sim = new SimulatedCluster(1, 3);
  await sim.untilFormed();
  await sim.submit(text(standby));
  expect(await sim.untilOver()).toBe(true);
  return sim;
}

/** Counts what the target receives in the given time. */
async function receivedWithin(sim: SimulatedCluster, seconds: number): Promise<number> {
  const count = (): number => [...sim.witness.firedBy.values()].flat().length;
  const before = count();
  await pass(sim, seconds);
  return count() - before;
}

async function pass(sim: SimulatedCluster, seconds: number): Promise<void> {
  let isOver = false;
  sim.world.after(seconds * 1_000, () => (isOver = true));
  await sim.until(() => isOver);
}

const standbyRate = async (sim: SimulatedCluster): Promise<number | undefined> => {
  const answer: { rate?: number | undefined }[] = [];
  void sim.nodes
    .get('n1')!
    .runtime.runs.progress()
    .then(({ standbyPerSecond: rate }) => answer.push({ rate }));
  await sim.until(() => answer.length > 0);
  return answer[0]!.rate;
};

async function stop(sim: SimulatedCluster): Promise<string> {
  const answers: string[] = [];
  const asked = sim.nodes.get('n2')!.runtime.runs.stop({ tenant: null, runId: null });
  asked.then(
    ({ runId }) => answers.push(runId),
    (error: unknown) => answers.push(String(error)),
  );
  await sim.until(() => answers.length > 0);
  return answers[0]!;
}

describe('standby load', () => {
  it('follows a completed run at its rate until it is stopped, and is not part of the report', async () => {
    const sim = await completed('{ rps: 12, workers: 6 }');
    await pass(sim, 2);
    const report = buildReport(reportInput(sim.run('n0')!));
    expect(await standbyRate(sim)).toBe(12);
    expect(Math.abs((await receivedWithin(sim, 20)) - 240)).toBeLessThanOrEqual(6);
    expect(buildReport(reportInput(sim.run('n0')!))).toEqual(report);
    expect(await stop(sim)).toBe(sim.run('n0')!.id);
    expect(await standbyRate(sim)).toBeUndefined();
    await pass(sim, 1);
    expect(await receivedWithin(sim, 20)).toBe(0);
    expect(await stop(sim)).toContain('no run is in progress');
    expect(sim.bugs).toEqual([]);
  });

  it('ends with the next plan', async () => {
    const sim = await completed('{ rps: 12, workers: 6 }');
    await pass(sim, 5);
    await sim.submit(planText(10, 4));
    await sim.until(() => sim.run('n0')?.phase.name === 'running');
    expect(await sim.untilOver()).toBe(true);
    await pass(sim, 1);
    expect(await receivedWithin(sim, 10)).toBe(0);
    expect(buildReport(reportInput(sim.run('n0')!)).totals.iterations).toBe(40);
  });

  it('is sent by no more nodes than there are workers, and pauses on a node that is cut off', async () => {
    const sim = await completed('{ rps: 10 }');
    await pass(sim, 2);
    const first = sim.run('n0')!.tables.at(-1)!.slots[0]!.split('/')[0]!;
    expect(Math.abs((await receivedWithin(sim, 10)) - 100)).toBeLessThanOrEqual(6);
    sim.cluster.cutOff(first);
    await pass(sim, 10);
    expect(Math.abs((await receivedWithin(sim, 10)) - 50)).toBeLessThanOrEqual(6);
    sim.cluster.heal(first);
    await pass(sim, 5);
    expect(Math.abs((await receivedWithin(sim, 10)) - 100)).toBeLessThanOrEqual(6);
  });

  it('does not follow a run that was stopped, or a plan that asks for none', async () => {
    const idle = await completed('{ workers: 2, rps: 0.0 }');
    expect(await receivedWithin(idle, 10)).toBe(0);
    const sim = new SimulatedCluster(1, 3);
    await sim.untilFormed();
    await sim.submit(text('{ rps: 12 }'));
    await sim.until(() => (sim.runMs() ?? -1) >= 1_000);
    await stop(sim);
    expect(await sim.untilOver()).toBe(true);
    expect(await receivedWithin(sim, 10)).toBe(0);
  });
});
