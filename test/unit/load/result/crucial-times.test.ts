import { expect, it } from 'vitest';
import { crucialTimes } from '../../../../node/src/load/aggregate/crucial-times.ts';
import { schedulesOf } from '../../../../node/src/load/plan/schedules.ts';
import { termsOf } from '../../../../node/src/load/schedule/load-changes.ts';
import { World } from '../../../simulation/cluster-run/world.ts';
import { planOf } from '../plan/a-plan.ts';

/** Returns the spans of each peak, in seconds. */
function peaksOf(load: object, more: object = {}): number[][][] {
  const scenarios = [{ name: 'a', steps: [{ request: { path: '/' } }] }];
  const plan = planOf(JSON.stringify({ config: { baseUrl: 'http://shop.example' }, load, scenarios, ...more }));
  const schedule = schedulesOf(plan)[0]!;
  const terms = termsOf(schedule);
  const reported = { schedule, terms, fromMs: schedule.startMs, toMs: schedule.endMs, planned: null, users: null };
  return crucialTimes(plan, [reported], reported, [{ fromMs: schedule.startMs, terms }]).map(({ spans }) =>
    spans.map(({ fromMs, toMs }) => [fromMs, toMs].map((ms) => Math.round(ms) / 1_000)),
  );
}

// prettier-ignore
it.each([
  ['a level load', '0:10 10:10 20:10', []],
  ['a ramp that is held', '0:0 10:100 30:100 40:0', [[[10, 30]]]],
  ['a hold in two stages', '0:0 10:100 11:100 30:100 40:0', [[[10, 30]]]],
  ['two equal spikes', '0:0 10:100 12:100 20:0 30:100 32:100 40:0', [[[10, 12], [30, 32]]]],
  ['a lower spike and a higher one', '0:0 10:99 12:99 20:0 30:100 32:100 40:0', [[[30, 32]]]],
  ['a ramp', '0:0 100:100', [[[90, 100]]]],
  ['a ramp down', '0:100 100:0', [[[0, 10]]]],
  ['a tip', '0:0 10:0 20:100 40:0 50:0', [[[10, 40]], [[19, 22]]]],
  ['a tip that is held for a moment', '0:0 10:0 20:100 20.5:100 30.5:0', [[[10, 30.5]], [[19, 21.5]]]],
])('finds the peak of %s', (_, curve, peaks) => {
  const points = curve.split(' ').map((point) => point.split(':').map(Number) as [number, number]);
  const stages = points.slice(1).map(([s, target], at) => ({ target, duration: `${(s - points[at]![0]) * 1_000}ms` }));
  for (const model of ['rps', 'concurrent']) expect(peaksOf({ model, start: points[0]![1], stages })).toEqual(peaks);
});

function peaksOfLog(seed: number, seconds: number, rateAt: (second: number) => number, keys = {}): number[][][] {
  const { random } = new World(seed);
  const times: number[] = [0];
  for (let time = 0; (time -= Math.log(1 - random.next()) / rateAt(time)) < seconds;) times.push(Math.floor(time));
  const data = { log: { content: ['time', ...times].join('\n') } };
  return peaksOf({ model: 'timestamps', times: 'log.time', ...keys }, { data });
}

const seeds = Array.from({ length: 50 }, (_, seed) => seed + 1);

it.each([1, 20])('takes the busiest seconds of %d random rows a second for no peak', (rate) => {
  const withPeak = seeds.filter((seed) => peaksOfLog(seed, 120, () => rate).length > 0);
  expect(withPeak.length).toBeLessThanOrEqual(3);
});

it.each([
  [{}, 40, 44],
  [{ speed: 2, after: 10 }, 30, 32],
  [{ speed: 0.5 }, 80, 88],
])('finds a burst among random rows with %j', (keys, from, to) => {
  for (const seed of seeds) {
    const [peak] = peaksOfLog(seed, 120, (second) => (second >= 40 && second < 44 ? 80 : 20), keys);
    expect(peak![0]![0]).toBeGreaterThanOrEqual(from);
    expect(peak!.at(-1)![1]).toBeLessThanOrEqual(to);
  }
});
