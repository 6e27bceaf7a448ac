import { describe, expect, it } from 'vitest';
import { reportInput } from '../../../node/src/cluster/state/views.ts';
import { buildReport } from '../../../node/src/load/aggregate/build-report.ts';
import { exitCodeOf } from '../../../node/src/load/judge/exit-code.ts';
import { byDepth } from '../../support/depth.ts';
import { strike } from './faults.ts';
import { others, SimulatedCluster } from './simulated-cluster.ts';

const steps = [{ request: { method: 'GET', path: '/' } }];
/** n2 is the only node in the south of a cluster of three. */
const inRegions = { model: 'rps', target: 10, regions: { north: 1, south: 1 } };
const users = { model: 'concurrent', users: 6 };

const textOf = (load: object, duration: string, more: object = {}): string =>
  JSON.stringify({
    version: '1.0',
    config: { baseUrl: 'http://127.0.0.1:17400', duration },
    load,
    scenarios: [{ name: 'only', steps }],
    ...more,
  });

async function formed(seed = 1, size = 3, resumeWithinMs = 0): Promise<SimulatedCluster> {
  const sim = new SimulatedCluster(seed, size, seed % 4 === 0 ? 2_000 : 300, resumeWithinMs);
  await sim.untilFormed();
  return sim;
}

async function pass(sim: SimulatedCluster, ms: number): Promise<void> {
  let hasPassed = false;
  sim.world.after(ms, () => (hasPassed = true));
  await sim.until(() => hasPassed, ms + 1);
}

async function resultOf(sim: SimulatedCluster) {
  expect(await sim.untilOver(), 'the run never ended').toBe(true);
  expect(sim.bugs).toEqual([]);
  const report = buildReport(reportInput(sim.run('n0')!));
  expect(report.books.balanced).toBe(true);
  return report;
}

const seeds = Number(process.env['SEEDS'] ?? byDepth({ quick: 1, all: 10, soak: 300 }));
const first = Number(process.env['FIRST_SEED'] ?? 1);

async function forEachSeed(simulate: (seed: number) => Promise<void>): Promise<void> {
  for (let seed = first; seed < first + seeds; seed++)
    await simulate(seed).catch((error: unknown) => {
      throw new Error(`seed ${seed}: ${String(error)}`, { cause: error });
    });
}

it(`a stop without a majority is final, whichever nodes restart, for ${seeds} seeds`, () =>
  forEachSeed(async (seed) => {
    const size = seed % 3 === 0 ? 5 : 3;
    const sim = await formed(seed, size, seed % 5 === 0 ? 0 : 300_000);
    const { random } = sim.world;
    sim.writeMs = random.between(1, 800);
    const asked = random.pick([...sim.nodes.keys()]);
    await sim.submit(textOf(random.pick([inRegions, users]), '60s', random.pick([{}, { teardown: steps }])));
    await sim.until(() => sim.run(asked) !== null);
    await pass(sim, random.between(0, random.pick([500, 4_000])));
    const lost = others(sim, asked).slice(0, (size + 1) / 2);
    for (const id of lost) sim.kill(id);
    await pass(sim, random.between(0, 3_000));

    const stoppedAtMs = sim.world.nowMs;
    let answer = '';
    sim.nodes
      .get(asked)!
      .runtime.runs.stop({ tenant: null, runId: null })
      .catch((error: unknown) => (answer = String(error)));
    await sim.until(() => answer !== '');
    const braked = [...sim.nodes.keys()];
    expect(answer).toContain(`has stopped on ${braked.join(', ')},`);

    // One node that has confirmed the stop is enough, as long as it is part of the next majority.
    const witness = random.pick(braked);
    for (const id of braked) if (random.chance(0.8)) strike(sim, id, random.pick(['kill', 'end'] as const), 0);
    await pass(sim, random.between(9_000, 20_000));
    for (const id of sim.cluster.listed.filter((each) => !sim.nodes.has(each)))
      sim.world.after(id === witness ? 0 : random.between(0, 8_000), () => sim.boot(id));
    await sim.until(() => sim.nodes.size === size);
    const report = await resultOf(sim);
    expect(sim.witness.iterations.filter(({ atMs }) => atMs > stoppedAtMs + 100)).toEqual([]);
    expect([report.run.ended, exitCodeOf(report)]).toEqual(['stopped', 105]);

    await sim.untilFormed();
    const next = await sim.submit(textOf(users, '1s'));
    await sim.until(() => sim.run('n0')?.id === next);
    expect((await resultOf(sim)).run.ended).toBe('completed');
  }));

describe('an outage during the preparation', () => {
  async function expectNoLoss(seed: number): Promise<void> {
    const sim = await formed(seed);
    const { random } = sim.world;
    const slowMs = random.between(600, 3_000);
    sim.slowStartMs.set(random.pick(['n0', 'n1']), slowMs);
    await sim.submit(textOf(inRegions, '4s', random.pick([{}, { setup: steps }])));
    // The leader needs up to 400 ms to notice an outage.
    await pass(sim, random.between(0, slowMs - 500));
    const victim = random.pick(['n2', 'n2', ...['n0', 'n1'].filter((id) => !sim.slowStartMs.has(id))]);
    const fault = random.pick(['cutOff', 'pause', 'restart', 'end'] as const);
    const lastsMs = random.between(20, 4_000);
    if (fault === 'end') void sim.end(victim).then(() => sim.world.after(lastsMs / 2, () => sim.boot(victim)));
    else strike(sim, victim, fault, lastsMs);
    await pass(sim, 12_000);
    const { run, books, missing } = await resultOf(sim);
    expect([run.ended, books.fired, sim.witness.iterations.length]).toEqual(['completed', 40, 40]);
    expect(sim.witness.iterations.filter(({ slot }) => slot.startsWith('n2'))).toHaveLength(20);
    expect(missing).not.toContain('n2');
  }

  it(`costs no arrival if it is short, for ${seeds} seeds`, () => forEachSeed(expectNoLoss));

  it('costs no arrival if the leader shuts down, and its successor could start at once', () => expectNoLoss(140));

  it.each([
    ['kill', 'region south lost its last node before the start, and none was back within 6s'],
    ['restart', 'node n2 of region south is connected, but was not prepared within 6s'],
  ] as const)('aborts the run with the true reason if it lasts (%s)', async (fault, reason) => {
    const sim = await formed();
    sim.cold.add('n2');
    await sim.submit(textOf(inRegions, '4s'));
    strike(sim, 'n2', fault, 500);
    expect((await resultOf(sim)).run.ended).toContain(reason);
  });

  it('does not make the cluster refuse the plan', async () => {
    const sim = await formed();
    sim.cluster.cutOff('n2');
    await pass(sim, 8_000);
    sim.world.after(2_000, () => sim.cluster.heal('n2'));
    await sim.submit(textOf(inRegions, '1s'));
    expect((await resultOf(sim)).books.fired).toBe(10);
  });

  it('may hit the only node that has the values of the setup', async () => {
    const sim = await formed();
    await sim.submit(textOf(inRegions, '1s', { setup: steps }));
    await sim.until(() => sim.run(sim.leader()!.id)?.setup?.outcome !== undefined);
    strike(sim, sim.leader()!.id, 'cutOff', 2_800);
    expect((await resultOf(sim)).books.fired).toBe(10);
  });

  it.each([
    ['preparing', 2_000, 10],
    ['preparing', 31_000, 0],
    ['ready', 2_000, 10],
    ['ready', 31_000, 0],
  ])('of all nodes, in the phase %s and for %i ms, lets the run send %i arrivals', async (phase, awayMs, sent) => {
    const sim = await formed(1, 3, 30_000);
    await sim.submit(textOf(inRegions, '1s'));
    await sim.until(() => sim.run(sim.leader()!.id)?.phase.name === phase);
    sim.cluster.log.splice(sim.cluster.committed);
    for (const id of sim.cluster.listed) strike(sim, id, 'restart', awayMs);
    await pass(sim, awayMs);
    await resultOf(sim);
    expect(sim.witness.iterations).toHaveLength(sent);
  });
});

it('a leader that has restarted during the graceful stop lets the other nodes finish', { tags: 'long' }, async () => {
  const sim = await formed();
  sim.target.iterationMs = () => 25_000;
  await sim.submit(textOf(users, '1s'));
  await sim.until(() => sim.run('n0')?.phase.name === 'draining');
  strike(sim, 'n0', 'restart', 100);
  for (let elections = 0; elections < 10 && sim.leader()?.id !== 'n0'; elections++) {
    sim.cluster.depose();
    await pass(sim, 800);
  }
  expect(sim.leader()?.id).toBe('n0');
  expect(await resultOf(sim)).toMatchObject({ run: { ended: 'completed' }, books: { answered: 4 } });
});
