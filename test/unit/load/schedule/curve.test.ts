import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { arrivalTimeMs, arrivalsBefore, defaultInFlightLimit } from '../../../../node/src/load/schedule/arrivals.ts';
import { totalAt, userChanges, usersAt, valueAt } from '../../../../node/src/load/schedule/curve.ts';
import { meanUsers } from '../../../../node/src/load/schedule/load-changes.ts';
import type { LoadCurve } from '../../../../node/src/load/plan/plan.ts';
import { curvedRates, day, loadOf, rateOf, rateStages, type Stage } from './curves.ts';
import { byDepth } from '../../../support/depth.ts';

const instants = fc.oneof(fc.integer({ min: 0, max: 300_000 }), fc.double({ min: 0, max: 300_000, noNaN: true }));

describe('arrivals at a rate that changes over time', () => {
  it('arrivalsBefore is the exact inverse of arrivalTimeMs', () => {
    fc.assert(
      fc.property(curvedRates, instants, (load, ms) => {
        const count = arrivalsBefore(load, ms);
        if (count > 0) expect(arrivalTimeMs(load, count - 1)).toBeLessThan(ms);
        expect(arrivalTimeMs(load, count)).toBeGreaterThanOrEqual(ms);
      }),
      { numRuns: 2_000 },
    );
  });

  it('arrivals are in order, and their number is the area under the curve', () => {
    const stages = fc.array(
      fc.record({ target: fc.integer({ min: 0, max: 100 }), duration: fc.integer({ min: 0, max: 10_000 }) }),
      { minLength: 1, maxLength: 8 },
    );
    fc.assert(
      fc.property(stages, fc.integer({ min: 1, max: 100 }), (list, start) => {
        const load = rateStages(list, start);
        let [ms, rate, area] = [0, start, 0];
        for (const { target, duration } of list) {
          // In 1/2000 of an arrival, so that whole numbers are exact.
          area += (rate + target) * duration;
          ms += duration;
          rate = target;
          expect(arrivalsBefore(load, ms)).toBe(Math.ceil(area / 2_000));
        }
        const times = Array.from({ length: arrivalsBefore(load, ms) }, (_, index) => arrivalTimeMs(load, index));
        expect(times).toEqual(times.toSorted((a, b) => a - b));
      }),
      { numRuns: byDepth({ quick: 40, all: 200 }) },
    );
  });

  it('a ramp takes a third of its time each for the way up, the peak and the way down, and then stays low', () => {
    const load = rateOf({ model: 'ramp', min: 10, max: 200, rampDuration: 30_000 });
    expect([10_000, 20_000, 30_000, 60_000].map((ms) => arrivalsBefore(load, ms))).toEqual([1050, 3050, 4100, 4400]);
    expect([5_000, 15_000, 25_000, 45_000].map((ms) => valueAt(load.curve!, ms))).toEqual([105, 200, 105, 10]);
    expect(defaultInFlightLimit(load)).toBe(1000);
  });

  it('days repeat, each with the same number of arrivals', () => {
    const load = day(10, 50, 100, 100_000);
    const perDay = 20 * 55 + 10 * 100 + 20 * 75 + 10 * 50 + 20 * 30 + 20 * 10;
    expect([1, 2, 17].map((days) => arrivalsBefore(load, days * 100_000))).toEqual([1, 2, 17].map((n) => n * perDay));
    expect([10, 25, 40, 55, 70, 90].map((s) => valueAt(load.curve!, 300_000 + s * 1000))).toEqual([
      55, 100, 75, 50, 30, 10,
    ]);
  });

  it('nothing starts while the rate is 0, and the next arrival comes with the next rate above 0', () => {
    const pause: Stage[] = [
      { target: 10, duration: 10_000 },
      { target: 0, duration: 0 },
      { target: 0, duration: 10_000 },
      { target: 5, duration: 0 },
      { target: 5, duration: 10_000 },
      { target: 0, duration: 0 },
    ];
    const load = rateStages(pause, 10);
    expect([10_000, 20_000, 20_001, 30_000, 1e9].map((ms) => arrivalsBefore(load, ms))).toEqual([
      100, 100, 101, 150, 150,
    ]);
    expect([99, 100, 101, 149, 150].map((index) => arrivalTimeMs(load, index))).toEqual([
      9900,
      20_000,
      20_200,
      29_800,
      Infinity,
    ]);
  });

  it('that also holds where rounding puts the area slightly above a whole number', () => {
    const slow: Stage[] = [0.1, 0.2, 0.1].map((target) => ({ target, duration: 30_000 }));
    const pause = [0, 0, 1, 1].map((target, index) => ({ target, duration: (index % 2) * 10_000 }));
    const load = rateStages([...slow, ...pause], 0.1);
    expect(load.curve!.points[3]!.total).toBeGreaterThan(12);
    expect([12, 13].map((index) => arrivalTimeMs(load, index))).toEqual([100_000, 101_000]);
  });

  it('the area under the curve at the time of an arrival is its number', () => {
    fc.assert(
      fc.property(curvedRates, fc.integer({ min: 0, max: 100_000 }), (load, index) => {
        const ms = arrivalTimeMs(load, index);
        if (ms !== Infinity) expect(totalAt(load.curve!, ms)).toBeCloseTo(index, 3);
      }),
      { numRuns: 500 },
    );
  });

  it('stays exact over 24 days at up to 20,000/s', () => {
    const dayMs = 86_400_000;
    const load = day(0, 10_000, 20_000, dayMs);
    const perDay = 86_400 * (0.2 * 10_000 + 0.1 * 20_000 + 0.2 * 15_000 + 0.1 * 10_000 + 0.2 * 5_000);
    expect(arrivalsBefore(load, 24 * dayMs)).toBe(24 * perDay);
    // The night has no load, so the first arrival of a day comes at its beginning.
    expect(arrivalTimeMs(load, 23 * perDay)).toBe(23 * dayMs);
    expect(arrivalTimeMs(load, 23 * perDay - 1)).toBeLessThan(22.8 * dayMs);
  });
});

describe('users whose number changes over time', () => {
  const curveOfUsers = (stages: Stage[], start?: number): LoadCurve =>
    loadOf({ model: 'concurrent', stages, ...(start !== undefined && { start }) }).load.curve!;
  const curves = fc
    .tuple(
      fc.array(fc.record({ target: fc.integer({ min: 0, max: 40 }), duration: fc.integer({ min: 0, max: 5_000 }) }), {
        minLength: 1,
        maxLength: 6,
      }),
      fc.integer({ min: 0, max: 40 }),
    )
    .map(([stages, start]) => curveOfUsers(stages, start));

  it('begin with one, and come and go one by one', () => {
    const curve = curveOfUsers([
      { target: 3, duration: 2_000 },
      { target: 3, duration: 1_000 },
      { target: 1, duration: 0 },
    ]);
    expect(usersAt(curve, 0)).toBe(1);
    expect([...userChanges(curve, 0)]).toEqual([
      { atMs: 500, users: 2 },
      { atMs: 1500, users: 3 },
      { atMs: 3000, users: 2 },
      { atMs: 3000, users: 1 },
    ]);
  });

  it('have the same number whether it is computed for a time or followed from change to change', () => {
    fc.assert(
      fc.property(
        curves,
        fc.integer({ min: 0, max: 20_000 }),
        fc.integer({ min: 0, max: 10_000 }),
        (curve, fromMs, ms) => {
          const changes = [...userChanges(curve, fromMs)];
          let users = usersAt(curve, fromMs);
          for (const [index, change] of changes.entries()) {
            expect(Math.abs(change.users - users)).toBe(1);
            expect(change.atMs).toBeGreaterThanOrEqual(changes[index - 1]?.atMs ?? fromMs);
            users = change.users;
          }
          // Exactly at a change, rounding decides which number applies.
          const toMs = fromMs + ms + 0.123;
          expect(usersAt(curve, toMs)).toBe(
            changes.findLast(({ atMs }) => atMs <= toMs)?.users ?? usersAt(curve, fromMs),
          );
        },
      ),
      { numRuns: 500 },
    );
  });

  it('spend as much time as the area under the curve', () => {
    const plan = loadOf({
      model: 'concurrent',
      stages: [
        { target: 10, duration: 10_000 },
        { target: 0, duration: 10_000 },
      ],
      start: 0,
    });
    const tables = [{ fromMs: 0, slots: ['a'] }];
    expect([plan.workers, plan.durationMs]).toEqual([10, 20_000]);
    expect(meanUsers(plan, tables, 20_000)).toBe(5);
    expect(totalAt(plan.load.curve!, 20_000)).toBe(100);
  });
});
