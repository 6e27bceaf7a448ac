import { expect, it } from 'vitest';
import { describeLoad } from '../../../../node/src/load/plan/describe-load.ts';
import { schedulesOf } from '../../../../node/src/load/plan/schedules.ts';
import { mix, rate, users } from './a-mix.ts';
import { planOf, problemsOf } from './a-plan.ts';

const stages = (more = ''): string => `load: { model: rps, stages: [{ target: 9, duration: 20s }], ${more} }`;

it.each([
  ['the shared load comes first', mix([users(2), '', ''], undefined, rate(5)), ['b, c 0-60', 'a 0-60']],
  [
    'a duration counts from after',
    mix([rate(1, 'after: 10s'), users(1, 'after: 10s, duration: 5s')]),
    ['a 10-60', 'b 10-15'],
  ],
  ['the run ends with its last load', mix([rate(1, 'duration: 5s'), stages('after: 30s')], ''), ['a 0-5', 'b 30-50']],
  ['only the shared load holds its last stage', mix(['', stages()], undefined, stages()), ['a 0-60', 'b 0-20']],
  ['a duration holds the last stage', mix([stages('duration: 30s'), rate(1)]), ['a 0-30', 'b 0-60']],
])('%s', (_, text, expected) => {
  const times = schedulesOf(planOf(text)).map(
    ({ name, startMs, endMs }) => `${name} ${startMs / 1000}-${endMs / 1000}`,
  );
  expect(times).toEqual(expected);
});

it.each([
  [users(4, 'after: 0s, duration: 60s'), 'load: { model: concurrent }'],
  [rate(5, 'maxInFlight: 4'), rate(5)],
])('stores a single %s as the load of the plan', (load, shared) => {
  expect(planOf(mix([load]))).toStrictEqual(planOf(mix([''], 'duration: 60s, workers: 4', shared)));
});

it('gives each load its own users, iterations, pacing and regions', () => {
  const own = users(3, 'iterationsPerUser: 4, pacing: { min: 1s, max: 2s }, regions: { eu: 80, us: 20 }');
  const schedules = schedulesOf(
    planOf(mix(['', own, rate(1), 'load: { model: concurrent }'], 'duration: 60s, workers: 7', rate(5))),
  );
  expect(schedules.map(({ workers }) => workers)).toEqual([7, 3, null, 10]);
  expect(schedules[1]!.load).toEqual({
    model: 'concurrent',
    iterations: 12,
    iterationsPerUser: 4,
    pacing: { minMs: 1_000, maxMs: 2_000 },
    regions: [
      { name: 'eu', weight: 80 },
      { name: 'us', weight: 20 },
    ],
  });
});

it.each([
  ['load: is missing', mix([rate(1), ''])],
  ['load: has no effect', mix([rate(1)], undefined, rate(1))],
  ['config.workers: has no effect', mix([rate(1)], 'duration: 1s, workers: 2')],
  ['config.workers: cannot be combined with load.users', mix([''], 'duration: 1s, workers: 2', users(2))],
  [
    'config.workers: cannot be combined with load.maxInFlight',
    mix([''], 'duration: 1s, workers: 2', rate(2, 'maxInFlight: 3')),
  ],
  ['config.duration: is missing', mix([stages(), rate(1)], '')],
])('refuses a plan whose %s', (problem, text) => {
  expect(problemsOf(text)).toEqual([expect.stringContaining(` ${problem}`)]);
});

it.each([
  [`${rate(1)}, weight: 2`, 'weight: has no effect'],
  ['load: { model: rps }', 'load.target: is missing'],
  [rate(1, 'after: 60s'), 'load.after: must be less than config.duration (1m)'],
  [rate(1, 'after: 50s, duration: 11s'), 'load: ends after 61s'],
  [stages('after: 50s'), 'load: ends after 70s'],
  [stages('duration: 10s'), 'load.duration: is shorter than the stages'],
  [users(1, 'stages: [{ target: 2, duration: 1s }]'), 'load.users: cannot be combined with stages'],
  [users(1, 'iterations: 2, iterationsPerUser: 2'), 'load.iterations: cannot be combined'],
  [users(2, 'iterationsPerUser: 1000000000'), 'load.iterationsPerUser: allows at most'],
  [users(1, 'pacing: { min: 2s, max: 1s }'), 'load.pacing.min: is greater than max'],
  [users(1, 'iterations: rows'), 'load.iterations: '],
  [users(1, 'maxInFlight: 5'), 'load.maxInFlight: '],
  [rate(1, 'pacing: 1s'), 'load.pacing: '],
  [rate(1, 'regions: {}'), 'load.regions: expected 1 to'],
  [rate(1, 'regions: { eu: -1 }'), 'load.regions.eu: '],
])('refuses a scenario with %s', (keys, problem) => {
  expect(problemsOf(mix([rate(1), keys]))).toEqual([expect.stringContaining(` scenarios[1].${problem}`)]);
});

it.each([
  [
    [rate(200), users(3, 'pacing: 5s, after: 10s, duration: 20s')],
    '200 iterations/s + 3 concurrent users paced at 5s for 20s after 10s',
  ],
  [[rate(0.1), rate(0.2), users(1), users(2), users(3)], '5 loads with 0.3 iterations/s and 6 concurrent users in all'],
  [[users(1), rate(2)], '1 concurrent user + 2 iterations/s'],
  // Trends hold this text.
  [[users(1)], '1 concurrent users'],
])('describes the loads in one line (%#)', (loads, text) => {
  expect(describeLoad(planOf(mix(loads)))).toBe(text);
});
