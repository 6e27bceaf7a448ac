import { expect, it } from 'vitest';
import { agentMethods, encodeRunQuestion } from '../../../node/src/cluster/state/agent-messages.ts';
import { encodeSnapshot } from '../../../node/src/cluster/state/snapshot.ts';
import { TuttiError } from '../../../node/src/lib/errors.ts';
import { others, planText, SimulatedCluster } from './simulated-cluster.ts';

const passed = { 'env.TOKEN': 'from-the-pipeline' };
const plan = planText(30, 10);

async function formed(seed = 1): Promise<{ readonly sim: SimulatedCluster; readonly leader: string }> {
  const sim = new SimulatedCluster(seed, 3);
  await sim.untilFormed();
  return { sim, leader: sim.leader()!.id };
}

/** Counts the nodes that return the values of the run to a peer. */
async function holders(sim: SimulatedCluster, runId: string): Promise<number> {
  const answers: boolean[] = [];
  for (const id of sim.nodes.keys())
    sim.nodes
      .get(others(sim, id)[0]!)!
      .consensus.request(id, agentMethods.passedValues, encodeRunQuestion({ runId }), 1_000)
      .then(
        () => answers.push(true),
        () => answers.push(false),
      );
  await sim.until(() => answers.length === sim.nodes.size);
  return answers.filter(Boolean).length;
}

function refuse(sim: SimulatedCluster, ids: readonly string[], method: string): void {
  for (const id of ids)
    sim.nodes
      .get(id)!
      .consensus.handle(method, () => Promise.reject(new TuttiError('NOT_SET_UP', `no handler for "${method}"`)));
}

it.each([1, 2, 3])(
  'passed values survive a leader that dies as it accepts them, and end with the run (%i)',
  async (seed) => {
    const { sim, leader } = await formed(seed);
    const runId = await sim.submit(plan, leader, passed);
    sim.kill(leader);
    await sim.until(() => (sim.runMs() ?? 0) > 1_000);
    sim.boot(leader);
    await sim.untilOver();
    expect(sim.run(leader)!.tables.at(-1)!.slots).toHaveLength(3);
    for (const job of sim.jobs.splice(0)) expect(job.passed).toEqual(passed);
    expect(await holders(sim, runId)).toBe(0);
    const snapshot = Buffer.from(encodeSnapshot(sim.leader()!.consensus.replicated.state())).toString();
    expect(snapshot + JSON.stringify(sim.lines)).not.toContain('from-the-pipeline');
    await sim.submit(plan);
    await sim.until(() => sim.jobs.length === 3);
    expect(sim.jobs.map((job) => job.passed)).toEqual([undefined, undefined, undefined]);
    expect(sim.bugs).toEqual([]);
  },
);

it('a node that cannot get the values takes no part', async () => {
  const { sim } = await formed();
  await sim.submit(plan, 'n0', passed);
  await sim.until(() => (sim.runMs() ?? 0) > 1_000);
  refuse(sim, ['n0', 'n1'], agentMethods.passedValues);
  sim.kill('n2');
  sim.boot('n2');
  await sim.untilOver();
  expect(sim.jobs).toHaveLength(3);
  expect(JSON.stringify(sim.lines)).toContain('get the values of --pass-env');
});

it('the standby load keeps the values, whereas those of a refused plan expire', async () => {
  const { sim } = await formed();
  const runId = await sim.submit(`${plan}standby: { rps: 3, workers: 3 }\n`, 'n0', passed);
  await expect(sim.submit(plan, 'n0', { 'env.TOKEN': 'other' })).rejects.toMatchObject({ code: 'RUN_IN_PROGRESS' });
  await sim.until(() => false, 61_000);
  expect(sim.jobs.map((job) => job.passed)).toEqual(Array.from({ length: 6 }, () => passed));
  expect([await holders(sim, runId), await holders(sim, sim.lastRunId)]).toEqual([3, 0]);
});

it('no run starts while only the leader has the values', async () => {
  const { sim, leader } = await formed();
  refuse(sim, others(sim, leader), agentMethods.keepPassedValues);
  await expect(sim.submit(plan, leader, passed)).rejects.toThrow('no other node has confirmed');
  expect(sim.run(leader)).toBeNull();
});

it('a leader that lacks a secret is not taken for an older one', async () => {
  const { sim, leader } = await formed();
  sim.notSetUp.add(leader);
  await expect(sim.submit(plan, others(sim, leader)[0], passed)).rejects.toMatchObject({ code: 'NOT_SET_UP' });
});

it('all nodes get the key for digests without asking for it', async () => {
  const { sim, leader } = await formed();
  refuse(sim, [...sim.nodes.keys()], agentMethods.digestKey);
  await sim.submit(plan, leader);
  await sim.until(() => sim.jobs.length === 3);
  expect(sim.jobs.map(({ digestKey }) => digestKey)).toEqual(Array(3).fill(`key of ${leader}`));
});

it.each([1, 2, 3])('a restarted node asks for the key for digests, which nothing stores (%i)', async (seed) => {
  const { sim, leader } = await formed(seed);
  const [restarted, other] = others(sim, leader);
  await sim.submit(planText(10, 10), leader);
  await sim.until(() => (sim.runMs() ?? 0) > 1_000);
  sim.kill(restarted!);
  sim.boot(restarted!);
  await sim.until(() => sim.jobs.length === 4);
  expect(sim.jobs.map(({ digestKey }) => digestKey)).toEqual(Array(4).fill(`key of ${leader}`));
  const snapshot = Buffer.from(encodeSnapshot(sim.nodes.get(other!)!.consensus.replicated.state())).toString();
  expect(snapshot + JSON.stringify(sim.lines)).not.toContain(`key of ${leader}`);
});
