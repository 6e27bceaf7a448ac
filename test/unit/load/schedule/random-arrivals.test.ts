import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { sum } from '../../../../node/src/lib/sum.ts';
import type { Load } from '../../../../node/src/load/plan/plan.ts';
import { schedulesOf } from '../../../../node/src/load/plan/schedules.ts';
import { arrivalsBefore, arrivalTimeMs, evenly, withRate } from '../../../../node/src/load/schedule/arrivals.ts';
import { ScenarioDealer } from '../../../../node/src/load/schedule/choose-scenario.ts';
import { planOf } from '../plan/a-plan.ts';
import { curvedRates, type Rate } from './curves.ts';

const planWith = (load: string, weights = [1]) =>
  planOf(`config: { baseUrl: 'http://shop.example' }
load: { model: rps, arrivals: random, ${load} }
scenarios: [${weights.map((weight, at) => `{ name: s${at}, weight: ${weight}, steps: [{ request: { path: / } }] }`).join()}]`);
const timesOf = (load: Load, count: number) => Array.from({ length: count }, (_, index) => arrivalTimeMs(load, index));
const mean = (values: readonly number[]) => sum(values) / values.length;

/** The mean wait at one worker that serves in order. */
function meanWait(times: readonly number[], serviceOf: (index: number) => number) {
  let freeAt = 0;
  return mean(times.map((at, index) => (freeAt = Math.max(at, freeAt) + serviceOf(index)) - serviceOf(index) - at));
}

const steadyRates = fc
  .oneof(fc.integer({ min: 1, max: 5_000 }), fc.double({ min: 0.01, max: 300, noNaN: true }))
  .map((ratePerSecond): Rate => ({ model: 'rps', ratePerSecond }));
const loads = fc
  .tuple(fc.oneof(steadyRates, curvedRates), fc.nat(9), fc.integer({ min: 1, max: 90_000 }), fc.option(fc.nat(999)))
  .map(([rate, seed, lengthMs, more]) => {
    const even = more === null ? rate : { ...rate, iterations: more + 1 };
    return { even, random: { ...even, random: { seed, lengthMs } }, lengthMs };
  });

describe('random arrivals', () => {
  const missOfFormula = (times: readonly number[], use: number) =>
    Math.abs(meanWait(times, () => use) / use / (use / 2 / (1 - use)) - 1);

  it.each([1, 2])('wait as the M/D/1 formula says, with the arbitrary seed %i', (seed) => {
    const times = timesOf({ model: 'rps', ratePerSecond: 1_000, random: { seed, lengthMs: 600_000 } }, 600_000);
    for (const use of [0.5, 0.8, 0.9]) expect(missOfFormula(times, use)).toBeLessThan(0.05);
  });

  it.each([1_000, 2_000, 3_000, 6_000, 12_000, 60_000])('of a plan are typical in a run of only %i', (count) => {
    const times = timesOf(planWith(`target: 1000, iterations: ${count}`).load, count);
    for (const use of [0.5, 0.8]) expect(missOfFormula(times, use)).toBeLessThan(0.1);
  });

  it('have exponential gaps, and counts whose variance is their mean', () => {
    const { load } = planWith('target: 1000, duration: 20m');
    const times = timesOf(load, 100_001);
    const gaps = times.slice(1).map((at, index) => at - times[index]!);
    for (const ms of [0.01, 0.5, 1, 3]) expect(mean(gaps.map((gap) => Number(gap > ms)))).toBeCloseTo(Math.exp(-ms), 2);
    for (const ms of [10, 100, 1_000]) {
      const counts = Array.from(
        { length: 1_200 },
        (_, at) => arrivalsBefore(load, (at + 1) * ms) - arrivalsBefore(load, at * ms),
      );
      expect(Math.abs(mean(counts.map((count) => (count - ms) ** 2)) / ms - 1)).toBeLessThan(0.12);
    }
  });

  it('have the total of even arrivals', () => {
    fc.assert(
      fc.property(loads, ({ even, random, lengthMs }) => {
        expect(arrivalsBefore(random, lengthMs)).toBe(arrivalsBefore(even, lengthMs));
      }),
      { numRuns: 2_000 },
    );
  });

  it('keep their past and exact books when the rate changes or the run goes on for longer', () => {
    const changes = fc.array(fc.tuple(fc.nat(40_000), fc.oneof(steadyRates, curvedRates)), { maxLength: 3 });
    fc.assert(
      fc.property(loads, changes, fc.nat(150_000), ({ even, random }, list, ms) => {
        let [load, evenLoad, fromMs]: [Load, Load, number] = [random, even, 0];
        for (const [laterMs, { ratePerSecond, curve }] of list) {
          const [before, pastMs] = [load, Math.min(ms, (fromMs += laterMs))];
          load = withRate(load, fromMs, ratePerSecond, curve);
          evenLoad = withRate(evenLoad, fromMs, ratePerSecond, curve);
          expect(arrivalsBefore(load, pastMs)).toBe(arrivalsBefore(before, pastMs));
        }
        const count = arrivalsBefore(load, ms);
        if (count > 0) expect(arrivalTimeMs(load, count - 1)).toBeLessThan(ms);
        expect(arrivalTimeMs(load, count)).toBeGreaterThanOrEqual(ms);
        expect(Math.abs(count - arrivalsBefore(evenLoad, ms))).toBeLessThan(5 * Math.sqrt(count) + 10);
        expect(evenly(load)).toEqual(evenLoad);
      }),
      { numRuns: 500 },
    );
  });

  it('go on without a gap at a change: twice the rate halves the time to each later arrival', () => {
    const { load } = planWith('target: 100, duration: 1m');
    for (let fromMs = 1_000; fromMs < 60_000; fromMs += 1_000) {
      const waitMs = (each: Load) => arrivalTimeMs(each, arrivalsBefore(load, fromMs)) - fromMs;
      expect(waitMs(withRate(load, fromMs, 200))).toBeCloseTo(waitMs(load) / 2, 6);
    }
  });

  it('are in order, and the same for a node that computes only some of them', () => {
    const { load } = planWith('stages: [{ target: 3000, duration: 50s }, { target: 0, duration: 50s }]');
    const times = timesOf(load, 150_000);
    expect(times.every((at, index) => at >= (times[index - 1] ?? 0) && at < 100_000)).toBe(true);
    const copy = structuredClone(load);
    fc.assert(fc.property(fc.nat(149_999), (index) => arrivalTimeMs(copy, index) === times[index]));
  });

  it('of two loads have different bursts', () => {
    const load = 'load: { model: rps, target: 5, duration: 9s, arrivals: random }, steps: [{ request: { path: / } }]';
    const plan = planOf(
      `{ config: { baseUrl: 'http://a.example' }, scenarios: [{ name: a, ${load} }, { name: b, ${load} }] }`,
    );
    expect(new Set(schedulesOf(plan).flatMap((each) => timesOf(each.load, 45))).size).toBe(90);
  });
});

describe('the scenarios of random arrivals', () => {
  function dealt(count: number, weights: number[]) {
    const plan = planWith(`target: 1000, iterations: ${count}`, weights);
    const dealer = new ScenarioDealer(plan, schedulesOf(plan)[0]!);
    return {
      dealer,
      times: timesOf(plan.load, count),
      order: Array.from({ length: count }, (_, at) => dealer.deal(at, at)),
    };
  }

  it.each([10, 1_000, 70_000])('keep their weights in %i iterations, and use each row of their data', (count) => {
    const { dealer, order } = dealt(count, [6, 3, 1]);
    const ranks = [0, 1, 2].map((scenario) => dealer.ranksAmong([scenario]));
    const seen = [0, 0, 0];
    expect(order.every((scenario, at) => ranks[scenario]!(at, at) === seen[scenario]!++)).toBe(true);
    expect(seen).toEqual([6, 3, 1].map((weight) => (weight * count) / 10));
  });

  it('come independently, so a rare and costly one causes the wait of the M/G/1 formula', () => {
    const { times, order } = dealt(600_000, [95, 5]);
    const [use, meanSquare] = [0.95 * 0.2 + 0.05 * 10, 0.95 * 0.2 ** 2 + 0.05 * 10 ** 2];
    const wait = meanWait(times, (at) => (order[at] === 0 ? 0.2 : 10));
    expect(Math.abs(wait / (meanSquare / 2 / (1 - use)) - 1)).toBeLessThan(0.1);
  });

  // Baselines have met these bursts. So never update the values.
  it('and their times are the same in every run and release', () => {
    const { times, order } = dealt(70_000, [6, 3, 1]);
    expect([order.slice(0, 40).join(''), times[0], times[40_000], times[69_999]].join(' ')).toMatchInlineSnapshot(
      `"0011000000110000001000012010020000000011 0.1261591911277417 39703.91736958454 69999.99871335599"`,
    );
  });
});
