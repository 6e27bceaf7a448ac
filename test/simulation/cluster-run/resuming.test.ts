import { expect, it } from 'vitest';
import { checkFinished } from './checks.ts';
import { planText, SimulatedCluster } from './simulated-cluster.ts';
import { variants } from '../../support/depth.ts';

/** Runs 50 arrivals a second for a minute. All nodes go after 5 s, and may resume within 30 s. */
async function restartAll(
  how: 'kill' | 'end',
  awayMs: number,
  clockErrorMs: number,
  more = '',
): Promise<SimulatedCluster> {
  const sim = new SimulatedCluster(1, 3, 300, 30_000);
  await sim.untilFormed();
  await sim.submit(planText(50, 60) + more);
  await sim.until(() => (sim.runMs() ?? 0) >= 5_000);
  const ids = [...sim.nodes.keys()];
  for (const id of ids) void sim[how](id);
  sim.wallClockErrorMs = clockErrorMs;
  for (const id of ids) sim.world.after(awayMs, () => sim.boot(id));
  await sim.until(() => sim.nodes.size === 0);
  await sim.until(() => sim.nodes.size === ids.length);
  await sim.untilFormed();
  expect(await sim.untilOver()).toBe(true);
  return sim;
}

it.each(
  variants([
    ['kill', 0],
    ['end', 0],
    ['kill', -12_500],
    ['kill', 8_000],
  ] as const),
)(
  'a run goes on after all nodes have restarted, and sends nothing twice (%s, clock off by %i ms)',
  async (how, errorMs) => {
    const sim = await restartAll(how, 10_000, errorMs);
    const { report } = checkFinished(sim);
    expect([...sim.witness.firedBy.keys()].filter((arrival) => arrival >= 1_500)).toHaveLength(1_500);
    expect([report.run.ended, report.verdict.kind]).toEqual(['completed', 'degraded']);
  },
);

it.each(
  variants([
    ['the nodes were away for too long', 31_000, 0, ''],
    ['the wall clock is far behind', 10_000, -60_000, ''],
    ['it has a setup', 10_000, 0, '\nsetup: [{ request: { method: GET, path: / } }] \n'],
  ]),
)('a run does not go on if %s', async (_name, awayMs, errorMs, more) => {
  const sim = await restartAll('kill', awayMs, errorMs, more);
  expect(sim.run('n0')!.phase.name).toBe('aborted');
});
