import { expect, it } from 'vitest';
import { isOver } from '../../../node/src/cluster/state/reducer/transitions.ts';
import { standbyOf } from '../../../node/src/cluster/state/standby.ts';
import { reportInput } from '../../../node/src/cluster/state/views.ts';
import { buildReport } from '../../../node/src/load/aggregate/build-report.ts';
import { planText, SimulatedCluster } from './simulated-cluster.ts';

const hooks = 'setup: [{ request: { path: / } }]\nteardown: [{ request: { path: / } }]\n';

/** Kills all nodes when the run is in a phase, and starts them again with a log in which it has these rules. */
async function restartedIn(phase: string, rules: number, more = '') {
  const sim = new SimulatedCluster(1, 3, 300, 300_000);
  await sim.untilFormed();
  void sim
    .leader()!
    .runtime.runs.submit({ planText: planText(30, 20) + more, submissionId: 'one' })
    .catch(String);
  const last = () => sim.run(sim.leader()!.id);
  await sim.until(() => last()?.phase.name === phase && (phase !== 'running' || sim.runMs()! > 3_000));
  const before = buildReport(reportInput(last()!));
  const ids = [...sim.nodes.keys()];
  for (const id of ids) sim.kill(id);
  const { log } = sim.cluster;
  const at = log.findIndex(({ data }) => Buffer.from(data).includes('submitRun'));
  const submission = JSON.parse(Buffer.from(log[at]!.data).toString()) as object;
  log[at] = { ...log[at]!, data: Buffer.from(JSON.stringify({ ...submission, rules })) };
  sim.jobs.length = 0;
  for (const id of ids) sim.boot(id);
  await sim.until(() => ids.every((id) => isOver(sim.run(id)?.phase ?? { name: 'preparing' })));
  await sim.until(() => false, 5_000);
  expect(sim.bugs).toEqual([]);
  return { sim, before, after: buildReport(reportInput(sim.run('n0')!)) };
}

it.each(['preparing', 'ready', 'scheduled', 'running'])(
  'a run that 0.9.0 left %s is aborted, keeps what was counted, and starts no generator',
  async (phase) => {
    const { sim, before, after } = await restartedIn(phase, 5);
    expect(sim.run('n0')!.phase).toMatchObject({
      name: 'aborted',
      reason: expect.stringContaining('earlier release') as string,
    });
    expect(sim.jobs).toEqual([]);
    expect(after.totals.requests).toBe(before.totals.requests);
  },
);

it.each(['preparing', 'running'])('a run that this release left %s goes on', async (phase) => {
  expect((await restartedIn(phase, 6)).after.run.ended).toBe('completed');
});

it.each([
  ['scheduled', 'aborted'],
  ['draining', 'finished'],
])('a run with a teardown that 0.9.0 left %s is %s without sending it', async (phase, state) => {
  const { sim, after } = await restartedIn(phase, 5, hooks);
  expect([after.run.state, after.teardown?.state, sim.jobs]).toEqual([state, 'skipped', []]);
});

it('a run that 0.9.0 finished has no standby load', async () => {
  const { sim } = await restartedIn('finished', 5, 'standby: { rps: 3, workers: 3 }\n');
  const run = sim.run('n0')!;
  expect([standbyOf(run), standbyOf({ ...run, rules: 6 }) === null, sim.jobs]).toEqual([null, false, []]);
});
