import { describe, expect, it } from 'vitest';
import { agentKey } from '../../../node/src/cluster/state/state.ts';
import { exitCodeOf } from '../../../node/src/load/judge/exit-code.ts';
import { checkFinished } from './checks.ts';
import { planText, SimulatedCluster } from './simulated-cluster.ts';

async function started(seed: number, thresholds: string, recording = ''): Promise<SimulatedCluster> {
  const sim = new SimulatedCluster(seed, 3);
  await sim.untilFormed();
  await sim.submit(`${planText(30, 12)}${recording}\nthresholds: [${thresholds}]\n`);
  return sim;
}

describe('the thresholds of a cluster', () => {
  it.each([1, 2, 3, 4, 5])(
    'see exactly what was measured in their time window, although the leader dies in it (seed %i)',
    async (seed) => {
      const window = 'from: 4s, to: 8s';
      const sim = await started(
        seed,
        `{ metric: requests, expect: count >= 0, ${window} }, { metric: responseTime, expect: min >= 1s, ${window} },
         { metric: responseTime, expect: max < 1s, ${window} }`,
      );
      await sim.until(() => (sim.runMs() ?? 0) >= 5_000 + 150 * seed);
      sim.kill(sim.leader()!.id);
      expect(await sim.untilOver()).toBe(true);
      const { run, report } = checkFinished(sim);
      const measured = run.agents.flatMap(({ agent, lastInterval }) =>
        sim.witness.cuts
          .get(agentKey(agent))!
          .filter(({ number }) => number <= lastInterval && number >= 4 && number < 8),
      );
      const requests = measured.reduce((sum, { books }) => sum + books.answered, 0);
      expect(requests).toBeGreaterThan(50);
      // The simulated generators take a microsecond longer in each second.
      expect(report.thresholds).toMatchObject([
        { actual: requests, passed: true },
        { actual: 1.004, passed: false },
        { actual: 1.007, passed: true },
      ]);
      expect(exitCodeOf(report)).toBe(99);
    },
  );

  it.each([1, 2, 3, 4, 5, 6])(
    'see each value of a metric once, whoever dies (seed %i)',
    { tags: 'long' },
    async (seed) => {
      const sim = await started(
        seed,
        '{ metric: total, expect: count > 0, from: 4s, to: 8s }, { metric: level, expect: last < 8, to: 8s }',
        '        record: { total: 1, level: 1, wait: 1 }\nmetrics: { total: { type: count }, level: { type: gauge }, wait: { type: time } }',
      );
      await sim.until(() => (sim.runMs() ?? 0) >= 5_000 + 170 * seed);
      sim.kill([...sim.nodes.keys()].find((id) => (id === sim.leader()!.id) === seed % 3 > 0)!);
      expect(await sim.untilOver()).toBe(true);
      const { run, report } = checkFinished(sim);
      const values = run.agents
        .flatMap(({ agent, lastInterval }) =>
          sim.witness.cuts.get(agentKey(agent))!.filter(({ number }) => number <= lastInterval),
        )
        .flatMap(({ number, books }) => Array.from({ length: books.answered }, () => number))
        .sort((one, other) => one - other);
      const sum = (some: readonly number[]): number => some.reduce((total, each) => total + each, 0);
      expect(report.metrics).toMatchObject([
        { count: values.length, sum: sum(values) },
        { last: values.at(-1) },
        { p50: values[Math.ceil(values.length / 2) - 1] },
      ]);
      expect(sum(report.timeline!.map(({ metrics }) => metrics?.['total']?.sum ?? 0))).toBe(sum(values));
      expect(report.thresholds).toMatchObject([
        { actual: sum(values.filter((each) => each >= 4 && each < 8)) },
        { actual: 7 },
      ]);
    },
  );

  it.each([1, 2, 3])('stop the run if one with abortOnFail fails, whoever leads then (seed %i)', async (seed) => {
    const sim = await started(
      seed,
      '{ metric: requests, expect: count > 9 }, { metric: requests, expect: count < 60, abortOnFail: true }',
    );
    await sim.until(() => (sim.runMs() ?? 0) >= 4_500);
    sim.kill(sim.leader()!.id);
    expect(await sim.untilOver()).toBe(true);
    const { report } = checkFinished(sim);
    expect(report.run.ended).toBe('stopped');
    expect(report.run.durationMs).toBeGreaterThan(5_000);
    expect(report.run.durationMs).toBeLessThan(12_000);
    expect(report.thresholds).toMatchObject([{ passed: true }, { passed: false, stoppedRun: true }]);
    expect(exitCodeOf(report)).toBe(99);
  });
});
