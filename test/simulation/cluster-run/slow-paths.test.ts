import { expect, it, vi } from 'vitest';
import { unlessAborted } from '../../../node/src/lib/async/deferred.ts';
import { checkFinished } from './checks.ts';
import { planText, runningAt, SimulatedCluster } from './simulated-cluster.ts';

const largePlan = `${planText(50, 5)}# ${'x'.repeat(100_000)}\n`;

it('a large plan stays out of the log of a run in progress, whether it is new or a repeat', async () => {
  const sim = new SimulatedCluster(1, 3);
  await sim.untilFormed();
  const { consensus, runtime } = sim.leader()!;
  const submit = (submissionId: string): Promise<unknown> => runtime.runs.submit({ planText: largePlan, submissionId });
  void submit('first');
  await sim.until(() => (sim.runMs() ?? -1) > 0);
  const proposed = vi.spyOn(consensus, 'propose').mock.calls;
  const answers = Promise.allSettled([submit('first'), submit('second')]);
  await sim.untilOver();
  expect(await answers).toMatchObject([
    { value: { runId: checkFinished(sim).run.id, created: false } },
    { reason: { code: 'RUN_IN_PROGRESS' } },
  ]);
  expect(Math.max(...proposed.map(([command]) => command.length))).toBeLessThan(largePlan.length);
});

it('a large plan runs if the run in progress ends before the log decides', async () => {
  const sim = await runningAt(1_000);
  const { id, runtime } = sim.leader()!;
  void runtime.leading()!.propose({ kind: 'abortRun', runId: sim.lastRunId, reason: 'stopped' });
  const runId = await sim.submit(largePlan, id);
  expect(sim.run(id)).toMatchObject({ id: runId, planText: largePlan });
});

it(
  'measurements wait for a slow path, the load does not, and the run waits for the measurements',
  { tags: 'long' },
  async () => {
    const sim = await runningAt(0, { seconds: 120 });
    const { world } = sim;
    // The path has room for one command in 14 seconds.
    const logTransfer = (): object => ({ movedAtMs: 0, isBacklogged: world.nowMs % 14_000 > 50 });
    Object.assign(sim.leader()!.consensus, { logTransfer });
    expect(await sim.untilOver(170_000)).toBe(false);
    expect(await sim.untilOver(600_000)).toBe(true);
    expect(checkFinished(sim).report.books).toMatchObject({ fired: 6_000, lost: 0 });
  },
);

it.each([
  { advancesForMs: 60_000, phase: 'finished' },
  { advancesForMs: 10_000, phase: 'aborted' },
])(
  'a download of a minute that advances for $advancesForMs ms leaves the run $phase',
  async ({ advancesForMs, phase }) => {
    const sim = new SimulatedCluster(1, 3);
    sim.provideFiles = async (largeFiles, signal, onProgress) => {
      for (let ms = 0; ms < advancesForMs; ms += 500) sim.world.after(ms, onProgress!);
      const ended = new Promise<void>((resolve) => void sim.world.after(60_000, resolve));
      await unlessAborted(ended, signal, () => new Error('stalled'));
      return { largeFiles, release: () => Promise.resolve() };
    };
    await sim.untilFormed();
    void sim.leader()!.runtime.runs.submit({
      planText: planText(50, 2).replace('GET', 'PUT, bodyFile: video.bin'),
      files: { 'video.bin': { bytes: 5_000_000, sha256: '0'.repeat(64), tables: [] } },
      submissionId: 'first',
    });
    await sim.untilOver();
    expect(sim.run('n0')!.phase.name).toBe(phase);
  },
);
