import { expect, it } from 'vitest';
import type { LeaderContext } from '../../../../node/src/cluster/coordinator/context.ts';
import { liveRunOf, reportOf } from '../../../../node/src/cluster/coordinator/leader-runs.ts';
import { systemClock } from '../../../../node/src/lib/clock.ts';
import { createMeasurements } from '../../../../node/src/load/measure/merge.ts';
import { Script } from '../state/reducer/script.ts';

const planText = JSON.stringify({
  version: '1.0',
  config: { baseUrl: 'http://127.0.0.1:8080', duration: '6s' },
  load: { model: 'rps', target: 50 },
  scenarios: Array.from({ length: 50 }, (_, scenario) => ({
    name: `scenario ${scenario}`,
    steps: Array.from({ length: 10 }, (_step, step) => ({ request: { method: 'GET', path: `/${step}` } })),
  })),
});

it.each([
  ['the result', reportOf],
  ['the live page', async (leader: LeaderContext) => (await liveRunOf(leader))!.report],
])(
  'a leader goes on sending heartbeats while it builds %s of 500 steps in three regions',
  { tags: 'long' },
  async (_name, build) => {
    const { state, run } = Script.running(planText);
    const regions = ['asia', 'eu', 'us'].map((region, at) => {
      const measurements = createMeasurements(run.plan);
      for (const step of measurements.scenarios.flatMap(({ steps }) => steps)) {
        step.requests = 1;
        step.responseUs.record(100 * at + 50);
      }
      return { region, measurements };
    });
    const leader = {
      state: () => ({ ...state, run: { ...run, regions } }),
      presence: { downForMs: () => 0 },
      runMs: () => 1_000,
      clock: systemClock,
    } as unknown as LeaderContext;
    let turns = 0;
    let timer = setImmediate(function count() {
      turns++;
      timer = setImmediate(count);
    });

    const report = await build(leader).finally(() => clearImmediate(timer));

    expect(turns).toBeGreaterThan(30);
    expect(report.totals.requests).toBe(1_500);
    expect(report.scenarios[49]!.steps[9]!.response).toMatchObject({ count: 3, min: 0.05, p50: 0.15, max: 0.25 });
  },
);
