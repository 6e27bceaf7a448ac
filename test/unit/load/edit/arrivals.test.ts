import { expect, test } from 'vitest';
import { differInLoadAlone } from '../../../../node/src/cluster/state/reducer/load-change.ts';
import { applyOverrides, planFor, type PlanOverrides, withRaisedLoad } from '../../../../node/src/load/editing.ts';
import { describeLoad } from '../../../../node/src/load/parsing.ts';
import { changedLoads } from '../../../../node/src/load/schedule/requested-change.ts';
import { latestTerms } from '../../../../node/src/load/schedule/schedule-tables.ts';
import { planOf } from '../plan/a-plan.ts';
import { patternIn } from '../../../../node/src/load/plan/describe-load.ts';
import { Script } from '../../cluster/state/reducer/script.ts';

const [even, users, log] = ['rps, target: 5', 'concurrent, users: 2', 'timestamps, times: log.time'];
const random = `${even}, arrivals: random`;
const textOf = (...loads: string[]) => `config: { baseUrl: 'http://shop.example', duration: 10s }
data: { log: { rows: [{ time: 0 }, { time: 0 }, { time: 9 }] } }
scenarios:
${loads.map((load, at) => `  - { name: s${at}, load: { model: ${load} }, steps: [{ request: { path: / } }] }`).join('\n')}`;
const planWith = (options: PlanOverrides, ...loads: string[]) => planOf(applyOverrides(textOf(...loads), options).text);
const searchOf = (...loads: string[]) =>
  withRaisedLoad({ text: textOf(...loads), plan: planWith({}, ...loads), displayName: 'plan.yaml' }, 's0');

test.each<[string, PlanOverrides, string[]]>([
  ['5 iterations/s at random times + 2 concurrent users', { arrivals: 'random' }, [even, users]],
  ['ramp from 1 to 9 iterations/s at random times', { arrivals: 'random' }, ['ramp, min: 1, max: 9, rampDuration: 9']],
  ['5 iterations/s', { arrivals: 'even' }, [random]],
  ['7 iterations/s at random times', { rate: 7 }, [random]],
  ['7 iterations/s at random times', { rate: 7, arrivals: 'random' }, [users]],
  ['3 concurrent users', { users: 3 }, [random]],
  [
    '3 timestamps (pattern 2c719efe) at speed 1, up to 2 iterations/s (random within each second)',
    { arrivals: 'random' },
    [log],
  ],
  ['only the first 2s of 3 timestamps (pattern 2c719efe) at speed 1, up to 2 iterations/s', { duration: '2s' }, [log]],
  ['5 loads with 25 iterations/s in all, 1 of them at random times', {}, [even, even, even, even, random]],
])('the load is "%s" with %j', (expected, options, loads) => {
  expect(describeLoad(planWith(options, ...loads))).toBe(expected);
});

test('two logs with the same rows, peak and length are different loads', () => {
  const loadOf = (time: number) => describeLoad(planOf(textOf(log).replace('{ time: 9', `{ time: ${time} }, $&`)));
  expect(patternIn(loadOf(1))).not.toBe(patternIn(loadOf(5)));
});

test('even arrivals are the default, and users have none', () => {
  expect(planWith({}, `${even}, arrivals: even`)).toEqual(planWith({}, even));
  expect(() => planWith({ arrivals: 'random' }, users)).toThrow('--arrivals is for a rate');
});

test.each([
  [random, undefined, '8 iterations/s at random times + 5 iterations/s'],
  [random, 'even', '8 iterations/s + 5 iterations/s'],
  [users, 'random', '8 iterations/s at random times + 5 iterations/s at random times'],
] as const)('a search on "%s" with --arrivals %s sends %s', async (load, arrivals, expected) => {
  const run = { purpose: 'search', ratePerSecond: 8, durationMs: 5_000, pauseMs: 0 } as const;
  const { plan } = await planFor({ ...(await searchOf(load, even)), arrivals }, run, { number: 1, fromMs: 0 });
  expect(describeLoad(plan)).toBe(expected);
});

test('timestamps take a shorter duration, but no other amount, no change in mid-run and no search', async () => {
  expect(planWith({ duration: '2s' }, log).durationMs).toBe(2_000);
  for (const options of [{ rate: 1 }, { users: 1 }, { iterations: 1 }])
    expect(() => planWith(options, log)).toThrow('change its speed');
  const plan = planWith({}, log);
  for (const change of [{ ratePerSecond: 1 }, { durationMs: 60_000 }])
    expect(() => changedLoads(plan, latestTerms(plan, []), change, 0)).toThrow('timestamps');
  await expect(searchOf(log)).rejects.toThrow('several speeds');
  await expect(searchOf(even, log)).rejects.toThrow('--scenario');
});

test('a reloaded plan can change a random rate and its duration, but not the spacing or a speed', () => {
  const continues = (from: string, to: string, options = {}) =>
    differInLoadAlone(planWith({}, from), planWith(options, to));
  expect([continues(random, random, { rate: 9, duration: '1m' }), continues(log, log)]).toEqual([true, true]);
  expect([continues(even, random), continues(log, `${log}, speed: 2`), continues(log, even)]).not.toContain(true);
});

test('an upload with another speed is refused with the reason', () => {
  const script = new Script();
  script.submit('k@1', 'run-1', textOf(log), 'gcs');
  expect(JSON.stringify(script.submit('k@2', 'run-2', textOf(`${log}, speed: 2`), 'gcs'))).toContain('timestamps');
});
