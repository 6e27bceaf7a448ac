import { describe, expect, it } from 'vitest';
import { describeLoad } from '../../../../node/src/load/plan/describe-load.ts';
import { changed, planOf, problemsOf } from './a-plan.ts';
import type { LineCurve } from '../../../../node/src/load/plan/plan.ts';

const withLoad = (load: string): string => changed('{model: concurrent}', load);
const withoutDuration = (load: string): string => withLoad(load).replace('  duration: 10s\n', '');
const points = (text: string): unknown =>
  (planOf(text).load.curve as LineCurve | undefined)?.points.map(({ atMs, value }) => [atMs / 1000, value]);

describe('a load that changes over time', () => {
  it('is a ramp of schema 1.0', () => {
    const text = withLoad('{model: ramp, min: 10, max: 200, rampDuration: 30s}');
    expect(planOf(text)).toMatchObject({ workers: null, load: { model: 'rps', ratePerSecond: 200 } });
    expect(points(text)).toEqual([
      [0, 10],
      [10, 200],
      [20, 200],
      [30, 10],
    ]);
    expect(describeLoad(planOf(text))).toBe('ramp from 10 to 200 iterations/s');
  });

  it('is the daily traffic of schema 1.0, with its ratios', () => {
    const text = withLoad('{model: dailytraffic, min: 1, mid: 5, max: 9, cycleDuration: 100s, midSustainRatio: 0.25}');
    expect(planOf(text).load.curve).toHaveProperty('repeats', true);
    expect(points(text)).toEqual([
      [0, 1],
      [20, 9],
      [30, 9],
      [50, 5],
      [75, 5],
      [95, 1],
      [100, 1],
    ]);
    expect(describeLoad(planOf(text))).toBe('daily traffic from 1 to 9 iterations/s');
  });

  it('is a list of stages for a rate, which starts at 0 and whose length is the default duration', () => {
    const stages = 'stages: [{target: 2.5, duration: 10s}, {target: 0, duration: 0}, {target: 0, duration: 1m}]';
    const text = withoutDuration(`{model: rps, ${stages}}`);
    expect(planOf(text)).toMatchObject({ durationMs: 70_000, workers: null, load: { ratePerSecond: 2.5 } });
    expect(points(text)).toEqual([
      [0, 0],
      [10, 2.5],
      [10, 0],
      [70, 0],
    ]);
    expect(planOf(withLoad('{model: rps, start: 3, stages: [{target: 1, duration: 4s}]}'))).toMatchObject({
      durationMs: 10_000,
      load: { ratePerSecond: 3 },
    });
  });

  it('is a list of stages for users, which starts with one user', () => {
    const text = withoutDuration('{model: concurrent, stages: [{target: 20, duration: 10s}]}');
    expect(planOf(text)).toMatchObject({ durationMs: 10_000, workers: 20, load: { model: 'concurrent' } });
    expect(points(text)).toEqual([
      [0, 1],
      [10, 20],
    ]);
    expect(describeLoad(planOf(text))).toBe('stages from 1 to 20 concurrent users');
  });

  it('leaves the description of a constant load as it was', () => {
    expect(describeLoad(planOf(withLoad('{model: concurrent}')))).toBe('10 concurrent users');
    expect(describeLoad(planOf(withLoad('{model: rps, target: 2.5}')))).toBe('2.5 iterations/s');
  });
});

describe('a load is refused', () => {
  const stage = 'stages: [{target: 5, duration: 20s}]';
  it.each([
    ['{model: rps}', '5:1 load.target: is missing; add "target", a number from 0.001 to 10000000, or "stages"'],
    [
      `{model: rps, target: 5, ${stage}, start: 1}`,
      '5:20 load.target: cannot be combined with stages; remove one of them',
    ],
    ['{model: rps, target: 5, start: 1}', '5:31 load.start: has no effect without stages; remove it'],
    [
      `{model: rps, ${stage}}`,
      '4:13 config.duration: is shorter than the stages, which take 20s; remove it, or shorten the stages',
    ],
    [
      '{model: concurrent, stages: [{target: 2.5, duration: 1s}]}',
      '5:45 load.stages[0].target: expected a whole number of users from 0 to 1000000, found 2.5',
    ],
    [
      '{model: ramp, min: 9, max: 5, rampDuration: 1s}',
      '5:26 load.min: is greater than max; swap them, or use stages for a load that falls first',
    ],
    ['{model: dailytraffic, min: 1, mid: 7, max: 5, cycleDuration: 1d}', '5:42 load.mid: must lie between min and max'],
    [
      '{model: dailytraffic, min: 1, mid: 3, max: 5, cycleDuration: 1d, midSustainRatio: 0.5}',
      '5:1 load: the ratios add up to 1.2; reduce them to 1 or less (what remains is the night)',
    ],
    [
      '{model: rps, stages: [{target: 0, duration: 5s}]}',
      '5:1 load: every scenario has a weight, a rate or a number of users of 0, so nothing would run; raise one of them',
    ],
  ])('%s', (load, problem) => {
    expect(problemsOf(withLoad(load))).toEqual([problem]);
  });

  it('if config says how many users there are, or if there is no duration', () => {
    const load = `{model: concurrent, stages: [{target: 5, duration: 5s}]}`;
    expect(problemsOf(withLoad(load).replace('  duration', '  workers: 5\n  duration'))).toEqual([
      '4:3 config.workers: cannot be combined with load.stages, which say how many users there are; remove it',
    ]);
    expect(problemsOf(withoutDuration('{model: concurrent}'))).toEqual([
      '2:1 config.duration: is missing; add "duration", a duration such as 30 (seconds), "500ms" or "1h30m"',
    ]);
    expect(problemsOf(withoutDuration('{model: rps, start: 1, stages: [{target: 5, duration: 0}]}'))).toEqual([
      '4:30 load.stages: the stages take 0ms in all; change their durations to a sum of 1ms to 24d',
    ]);
  });
});
