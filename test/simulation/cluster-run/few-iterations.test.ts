import { expect, it } from 'vitest';
import { reportInput } from '../../../node/src/cluster/state/views.ts';
import { buildReport } from '../../../node/src/load/aggregate/build-report.ts';
import { checked, get, started, textOf } from './mixed-loads.ts';

it.for([
  [1, 2],
  [0.5, 3],
  [2, 1],
] as const)('a rate of %d with %d iterations lasts as planned', async ([target, iterations]) => {
  const scenarios = [{ name: 'visit', steps: get('/') }];
  const text = textOf({ load: { model: 'rps', target, iterations }, scenarios });
  const { run, report } = await checked(await started(text));
  const plannedMs = (1_000 * iterations) / target;
  expect(report).toMatchObject({
    run: { durationMs: plannedMs },
    verdict: { kind: 'valid' },
  });
  // The run of an earlier release keeps its figures.
  expect(buildReport(reportInput({ ...run, rules: 5 })).run.durationMs).toBeLessThan(plannedMs);
});

it('a rate that falls to 0 ends with its last iteration', async () => {
  const stages = [
    { target: 2, duration: '1s' },
    { target: 0, duration: '1500ms' },
    { target: 0, duration: '1m' },
  ];
  const scenarios = [{ name: 'visit', steps: get('/') }];
  const { report } = await checked(await started(textOf({ load: { model: 'rps', stages, iterations: 3 }, scenarios })));
  expect(report.run.durationMs).toBeLessThan(4_000);
});

it('each of several loads has its planned rate, the last one too', async () => {
  const scenarios = [
    { name: 'fill', load: { model: 'rps', target: 0.2, iterations: 2 }, steps: get('/') },
    { name: 'read', load: { model: 'rps', target: 0.5, iterations: 3, afterScenario: 'fill' }, steps: get('/') },
  ];
  const { report } = await checked(await started(textOf({ scenarios })));
  expect(report.loads!.map(({ iterationsPerSecond }) => iterationsPerSecond)).toEqual([0.2, 0.5]);
});
