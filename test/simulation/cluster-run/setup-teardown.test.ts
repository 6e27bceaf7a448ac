import { describe, expect, it } from 'vitest';
import { encodeSnapshot } from '../../../node/src/cluster/state/snapshot.ts';
import { agentKey } from '../../../node/src/cluster/state/state.ts';
import { reportInput, runProgress } from '../../../node/src/cluster/state/views.ts';
import { buildReport } from '../../../node/src/load/aggregate/build-report.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { byDepth } from '../../support/depth.ts';
import { faults, stop, strike } from './faults.ts';
import { closedPlanText, others, planText, SimulatedCluster } from './simulated-cluster.ts';

const once = 'setup:\n  - request: { method: POST, path: / }\nteardown:\n  - request: { method: DELETE, path: / }\n';

/** Gives a plan a fixed number of iterations instead of its duration. */
const fixed = (text: string, iterations: number): string =>
  text.replace(/ {2}duration: .*\n/, '').replace('load:\n', `load:\n  iterations: ${iterations}\n`);

async function submitted(text: string, seed = 1, electionTimeoutMaxMs = 300): Promise<SimulatedCluster> {
  const sim = new SimulatedCluster(seed, 3, electionTimeoutMaxMs);
  await sim.untilFormed();
  await sim.submit(text);
  return sim;
}

const runningAt = (sim: SimulatedCluster, runMs: number): Promise<boolean> =>
  sim.until(() => (sim.runMs() ?? -1) >= runMs);
const partsOf = (sim: SimulatedCluster): readonly string[] => sim.witness.once.map(({ part }) => part);

/** Waits until the part runs, and returns its node. */
async function nodeRunning(sim: SimulatedCluster, part: string): Promise<string> {
  await sim.until(() => partsOf(sim).includes(part));
  return sim.witness.once.at(-1)!.slot.split('/')[0]!;
}

/** Waits for the end, and checks what must hold whatever has happened. */
async function ended(sim: SimulatedCluster): Promise<RunReport> {
  expect(await sim.untilOver(), 'the run never ended').toBe(true);
  expect(sim.bugs).toEqual([]);
  const state = [...sim.nodes.values()][0]!.consensus.replicated.state();
  expect(Buffer.from(encodeSnapshot(state)).toString() + JSON.stringify(sim.lines)).not.toContain('from-the-setup');
  const report = buildReport(reportInput(state.run!));
  const { iterations } = sim.witness;
  const { planned, fired, lost, balanced } = report.books;
  expect(balanced, JSON.stringify(report.books)).toBe(true);
  expect(new Set(iterations.map(({ number }) => number)).size, 'an iteration ran twice').toBe(iterations.length);
  expect(new Set(partsOf(sim)).size, 'a part ran twice').toBe(partsOf(sim).length);
  if (report.setup !== undefined) {
    const teardowns = sim.witness.once.filter(({ part }) => part === 'teardown');
    expect([...iterations, ...teardowns].filter(({ hasValues }) => !hasValues)).toEqual([]);
    if (report.teardown!.state === 'succeeded' && !sim.target.isUndone) expect(teardowns).toHaveLength(1);
  }
  if (planned === null) return report;
  expect(iterations.every(({ number }) => number < report.run.plannedIterations!)).toBe(true);
  // Only the target knows how many of the lost ones were sent.
  expect(iterations.length).toBeGreaterThanOrEqual(fired);
  expect(iterations.length).toBeLessThanOrEqual(fired + lost);
  return report;
}

describe('a fixed number of iterations', () => {
  it('gives one to each of ten users on three nodes, and ends with the last', { tags: 'long' }, async () => {
    const sim = await submitted(fixed(closedPlanText(10, 1), 10));
    sim.target.iterationMs = () => 36_000;
    const { books, run, verdict } = await ended(sim);
    const startsMs = sim.witness.iterations.map(({ atMs }) => atMs);
    expect(Math.max(...startsMs) - Math.min(...startsMs)).toBeLessThan(50);
    expect([books.planned, books.answered, run.ended, verdict.kind]).toEqual([10, 10, 'completed', 'valid']);
    expect(run.durationMs).toBeLessThan(36_100);
    expect(sim.world.nowMs - startsMs[0]!).toBeLessThan(37_000);
  });

  it('keeps fast users busy, with few entries in the log', async () => {
    const sim = await submitted(fixed(closedPlanText(12, 1), 12_000));
    sim.target.iterationMs = () => 4;
    const { books, run, verdict } = await ended(sim);
    expect([books.answered, verdict.kind]).toEqual([12_000, 'valid']);
    expect(run.durationMs).toBeLessThan(4_000 * 1.05);
    expect(sim.run('n0')!.iterations!.holders.reduce((sum, { number }) => sum + number, 0)).toBeLessThan(300);
  });

  it('does not leave iterations with a slow node', async () => {
    const sim = await submitted(fixed(closedPlanText(6, 1), 600));
    sim.target.iterationMs = (slot) => (slot.startsWith('n1/') ? 1_000 : 20);
    const { books, run } = await ended(sim);
    expect(books.answered).toBe(600);
    // The four fast users alone need three seconds.
    expect(run.durationMs).toBeLessThan(4_100);
  });

  it('counts a rate for the planned time of its iterations', async () => {
    const sim = await submitted(fixed(planText(0.5, 1), 3));
    sim.target.iterationMs = () => 100;
    const { books, run } = await ended(sim);
    expect([books.planned, books.answered, Math.round(run.durationMs / 50) * 50]).toEqual([3, 3, 6_000]);
  });

  it('ends at the duration if that comes first', async () => {
    const sim = await submitted(closedPlanText(6, 3).replace('load:\n', 'load:\n  iterations: 5000\n'));
    const { books, run } = await ended(sim);
    expect(books).toMatchObject({ planned: sim.witness.iterations.length, lost: 0 });
    expect([run.durationMs, run.plannedIterations]).toEqual([3_000, 5_000]);
  });

  it.each([300, 5_000])(
    'loses none when the leader shuts down, with elections of %i ms',
    { tags: 'long' },
    async (electionMs) => {
      const sim = await submitted(fixed(closedPlanText(6, 1), 400), 1, electionMs);
      await runningAt(sim, 1_500);
      void sim.end(sim.leader()!.id);
      expect((await ended(sim)).books).toMatchObject({ planned: 400, answered: 400, lost: 0 });
    },
  );

  it('names the node that took some with it', async () => {
    const sim = await submitted(fixed(closedPlanText(6, 1), 400));
    await runningAt(sim, 2_500);
    const { id } = sim.leader()!;
    sim.kill(id);
    const { books, nodes, verdict } = await ended(sim);
    expect([books.planned, verdict.kind]).toEqual([400, 'degraded']);
    expect(books.lost).toBeGreaterThan(0);
    expect(nodes.find(({ node }) => node === id)!.lost!.arrivals).toBe(books.lost);
  });
});

describe('config.gracefulStop', () => {
  async function withIterationsOf(iterationMs: number, gracefulStop?: string): Promise<SimulatedCluster> {
    const key = gracefulStop === undefined ? '' : `  gracefulStop: ${gracefulStop}\n`;
    const sim = await submitted(closedPlanText(6, 2).replace('config:\n', `config:\n${key}`));
    sim.target.iterationMs = () => iterationMs;
    await runningAt(sim, 4_000);
    return sim;
  }

  it.each([
    [50_000, '1m', { answered: 6, unanswered: 0 }],
    [20_000, '10s', { answered: 0, unanswered: 6 }],
  ])('lets iterations of %i ms go on for %s', { tags: 'long' }, async (iterationMs, gracefulStop, books) => {
    expect((await ended(await withIterationsOf(iterationMs, gracefulStop))).books).toMatchObject(books);
  });

  it.each(['1h', undefined])('is shortened by a stop if it is %s', async (gracefulStop) => {
    const sim = await withIterationsOf(20_000, gracefulStop);
    stop(sim);
    const { books, run, nodes } = await ended(sim);
    expect([books.unanswered, run.ended]).toEqual([6, 'completed']);
    expect(nodes.map(({ state }) => state)).toEqual(['finished', 'finished', 'finished']);
  });

  it('does not keep a node that shuts down from reporting', async () => {
    const sim = await withIterationsOf(50_000, '1m');
    void sim.end(others(sim, sim.leader()!.id)[0]!);
    const { books, nodes } = await ended(sim);
    expect(books).toMatchObject({ answered: 4, unanswered: 2 });
    expect(nodes.map(({ state }) => state)).toEqual(['finished', 'finished', 'finished']);
  });
});

describe('setup and teardown', () => {
  const plan = closedPlanText(6, 12) + once;

  it('reach a restarted node after the one that ran the setup has died', async () => {
    const sim = await submitted(plan);
    const id = await nodeRunning(sim, 'setup');
    expect(runProgress(sim.run(id)!, 0).stage).toBe('setup');
    await runningAt(sim, 500);
    strike(sim, id, 'restart', 1_000);
    const report = await ended(sim);
    expect([report.setup!.state, report.teardown!.state]).toEqual(['succeeded', 'succeeded']);
    expect(sim.witness.iterations.map(({ slot }) => slot)).toContain(agentKey(sim.nodes.get(id)!.self));
    expect(sim.witness.once[1]!.atMs).toBeGreaterThan(sim.witness.iterations.at(-1)!.atMs);
  });

  it('run on nodes that lost their generators in the run before', async () => {
    const sim = await submitted(closedPlanText(6, 12));
    await runningAt(sim, 500);
    for (const { generators } of sim.nodes.values()) for (const index of [0, 1]) generators!.killGenerator(index);
    await sim.untilOver();
    sim.witness.iterations.length = 0;
    const runId = await sim.submit(closedPlanText(6, 1) + once);
    await sim.until(() => [...sim.nodes.keys()].every((id) => sim.run(id)!.id === runId));
    expect((await ended(sim)).setup!.state).toBe('succeeded');
  });

  it.each([
    ['a duration', plan],
    ['iterations', fixed(closedPlanText(6, 1), 400) + once],
  ])('the teardown of a run with %s follows the death of every generator, and of the leader', async (_name, text) => {
    const sim = await submitted(text);
    await runningAt(sim, 500);
    for (const { generators } of sim.nodes.values()) for (const index of [0, 1]) generators!.killGenerator(index);
    await sim.until(() => sim.run(sim.leader()!.id)!.phase.name !== 'running');
    sim.kill(sim.leader()!.id);
    const { run, teardown } = await ended(sim);
    expect([run.state, run.ended, teardown!.state]).toEqual([
      'aborted',
      'no node is left that can send load',
      'succeeded',
    ]);
  });

  it('a failed setup aborts the run without load or teardown', async () => {
    const sim = await submitted(plan);
    sim.target.fails = 'setup';
    const { run, teardown } = await ended(sim);
    expect([run.state, run.ended]).toEqual(['aborted', 'the setup failed: step "one": status 500']);
    expect([teardown!.state, partsOf(sim), sim.witness.iterations]).toEqual(['skipped', ['setup'], []]);
  });

  it('a failed setup reports the part of the teardown that it has run', async () => {
    const sim = await submitted(plan);
    Object.assign(sim.target, { fails: 'setup', isUndone: true });
    const { run, setup, teardown } = await ended(sim);
    expect([run.state, setup!.state, partsOf(sim)]).toEqual(['aborted', 'failed', ['setup']]);
    expect(setup).not.toHaveProperty('teardown');
    expect(teardown).toMatchObject({ state: 'succeeded', durationMs: 5 });
  });

  it.each([
    ['setup', 'aborted'],
    ['teardown', 'finished'],
  ] as const)('a %s whose node dies is not repeated', async (part, state) => {
    const sim = await submitted(plan);
    const id = await nodeRunning(sim, part);
    strike(sim, id, 'restart', 100);
    const report = await ended(sim);
    expect([report.run.state, report[part]!.state]).toEqual([state, 'failed']);
    expect(report[part]!.reason).toContain(`node ${id} was lost`);
  });

  it('the run is aborted if the values die with their node', async () => {
    const sim = await submitted(plan);
    const id = await nodeRunning(sim, 'setup');
    await sim.until(() => sim.run(id)!.setup!.outcome !== undefined);
    sim.kill(id);
    const { run, teardown } = await ended(sim);
    expect([run.state, teardown!.state, sim.witness.iterations]).toEqual(['aborted', 'skipped', []]);
    expect(run.ended).toContain('get the values of the setup');
  });

  it.each([
    [1_000, 'succeeded', 'succeeded'],
    [60_000, 'failed', 'skipped'],
  ])('a stop during a setup of %i ms', async (onceMs, ...states) => {
    const sim = await submitted(plan);
    sim.target.onceMs = onceMs;
    await nodeRunning(sim, 'setup');
    stop(sim);
    const { run, setup, teardown } = await ended(sim);
    expect([run.ended, sim.witness.iterations, setup!.state, teardown!.state]).toEqual(['stopped', [], ...states]);
  });

  it('the teardown follows a stop, outlasts a change of leader, and reports its failure', async () => {
    const sim = await submitted(plan);
    await runningAt(sim, 500);
    Object.assign(sim.target, { fails: 'teardown', onceMs: 90_000 });
    stop(sim);
    const id = await nodeRunning(sim, 'teardown');
    sim.cluster.depose();
    const { run, teardown } = await ended(sim);
    expect(run.ended).toBe('stopped');
    expect(teardown).toMatchObject({ state: 'failed', node: id, reason: 'step "one": status 500' });
  });
});

const seeds = Number(process.env['SEEDS'] ?? byDepth({ all: 20, soak: 1_000 }));
const first = Number(process.env['FIRST_SEED'] ?? 1);

it(
  `with random faults, nothing runs twice and every iteration is accounted for, for ${seeds} seeds`,
  { tags: 'long' },
  async () => {
    for (let seed = first; seed < first + seeds; seed++) {
      try {
        await simulate(seed);
      } catch (error) {
        throw new Error(`seed ${seed}: ${(error as Error).message}`, { cause: error });
      }
    }
  },
);

async function simulate(seed: number): Promise<void> {
  const iterations = [7, 150, 300][seed % 3]!;
  const load = seed % 4 === 0 ? planText(50, 1) : closedPlanText(8, 1);
  const sim = await submitted(fixed(load, iterations) + once, seed, seed % 5 === 0 ? 2_000 : 300);
  const { random } = sim.world;
  const at = (act: () => void): unknown => sim.world.after(random.between(0, 2_500 + 20 * iterations), act);
  const leader = sim.leader()!.id;
  const victim = random.chance(0.6) ? leader : random.pick(others(sim, leader));
  for (let times = random.between(1, 4); times >= 1; times--)
    at(() => strike(sim, victim, random.pick(faults), random.between(20, 7_000)));
  if (random.chance(0.5)) at(() => sim.cluster.depose());
  if (random.chance(0.15)) at(() => stop(sim));
  const { books, nodes, run } = await ended(sim);
  if (run.state === 'aborted') return expect(run.ended).toMatch(/^stopped$|setup|knows when the run began/);
  if (run.ended === 'completed') expect(books.planned).toBe(iterations);
  for (const node of nodes) if (node.node !== victim) expect(node).toMatchObject({ state: 'finished', lost: null });
}
